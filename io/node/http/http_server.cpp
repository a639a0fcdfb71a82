#include "io/node/http/http_server.h"

#include <algorithm>
#include <utility>

#include "io/base/appender.h"
#include "io/base/limits.h"
#include "io/node/limits.h"
#include "io/node/operations/problem.h"
#include "io/protocols/http/answer_writer.h"

namespace patronus {
namespace {

http::Limits http_limits() {
  http::Limits limits;
  limits.target_bytes_max = limits::kHttpTargetBytesMax;
  limits.header_bytes_max = limits::kHttpHeaderBytesMax;
  limits.header_count_max = limits::kHttpHeadersMax;
  limits.body_bytes_max = limits::kHttpBodyBytesMax;
  limits.judged_body_bytes_max = limits::kHttpLongBodyBytesMax;
  limits.pipeline_max = limits::kHttpPipelineMax;
  return limits;
}

}  // namespace

HttpServer::Conn::Conn(HttpServer& own_server, ConnectionTable::Place& own_place, Remote other_end, Now now)
    : server(own_server),
      place(own_place),
      http(http_limits(), now.mono, now.wall),
      from(std::move(other_end)),
      client(activity::Protocol::kHttp, own_place.conn, {from.ip, from.port}, now.mono),
      began(now.mono) {}

void HttpServer::Conn::answer(http::Response&& response, const std::string& request_id, Now now) {
  server.sign(response, request_id);
  handling = false;
  // So that the client goes to another node.
  if (server.dispatcher_.is_draining()) response.close = true;
  http.respond(now.mono, now.wall, stream, std::move(response));
  touch();
}

void HttpServer::Conn::touch() {
  if (!std::exchange(touched, true)) server.touched_.push_back(place.conn);
}

HttpServer::HttpServer(api::View& node, ConnectionTable& table, Dispatcher& dispatcher)
    : node_(node), gateway_(node.gateway), ports_(node.ports), table_(table), dispatcher_(dispatcher) {}

// Connections still arrive after the listener is closed if their TLS handshake had already begun.
void HttpServer::accept(ConnId conn, const Remote& remote, Now now) {
  auto one = std::make_unique<Conn>(*this, table_.add(conn, ConnectionTable::Protocol::kHttp, *this, remote),
                                    remote, now);
  if (conns_.empty()) next_scan_ = now.mono + limits::kHttpScanInterval;
  one->http.set_refusal_writer([this](const http::Refusal& refusal) { return refuse(refusal); });
  one->http.set_body_judge([this, conn](const http::Request& head) { return judge_body(conn, head); });
  dispatcher_.attach(conn, *one);
  conns_.emplace(conn, std::move(one));
}

void HttpServer::received(ConnId conn, std::string_view bytes, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end() || dispatcher_.streams().received(conn, bytes, now)) return;
  Conn& one = *at->second;
  one.http.feed(now.mono, bytes);
  table_.set_input(one.place, one.http.buffered_bytes());
  one.heard_at = now.mono;
  one.touch();
  settle(one, now);
  // At once, since much more may be read before the flush.
  if (one.place.input > limits::kCrowdedInputBytes) pace_reading(one, now);
  table_.enforce();
}

void HttpServer::end_of_input(ConnId conn, Now now) {
  Conn& one = *conns_.at(conn);
  one.http.end_of_input(now.mono);
  one.input_ended = true;
  dispatcher_.client_left();
  one.touch();
  settle(one, now);
}

void HttpServer::ended(ConnId conn) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  dispatcher_.detach(conn);
  table_.remove(at->second->place);
  conns_.erase(at);
}

bool HttpServer::is_busy(ConnId conn) const {
  const Conn& one = *conns_.at(conn);
  return one.handling || one.is_held || one.http.is_receiving() || one.http.is_streaming() ||
         one.http.has_output() || one.place.output > 0;
}

void HttpServer::written(ConnId conn, size_t bytes, Now now) {
  Conn& one = *conns_.at(conn);
  one.http.on_written(now.mono, bytes);
  table_.set_output(one.place, one.place.output - bytes);
  dispatcher_.streams().written(conn);
  // Requests that waited for space in the output may now be read.
  settle(one, now);
  one.touch();
}

void HttpServer::settle(Conn& one, Now now) {
  // One request at a time for each connection, and the next only after the answer was sent: pipelined
  // requests must not run in parallel with a write (RFC 9112, section 9.3.2), and their answers must not
  // fill the memory if the client doesn't read them.
  while (!one.handling && !one.is_held && one.place.output == 0 && !one.http.has_output()) {
    if (for_requests_.is_spent() && one.http.has_request()) {
      one.is_held = true;
      // A proxy's connection serves many applications, and a new one has none yet.
      const bool is_known = !one.place.is_proxys && !one.place.application.empty();
      const std::string* token = is_known ? nullptr : one.http.waiting_request().header("authorization");
      return held_.add(token != nullptr ? *token : one.place.application, one.place.conn);
    }
    std::optional<http::Incoming> incoming = one.http.next_request();
    if (!incoming) return;
    one.handling = true;
    one.asked = true;
    one.stream = incoming->id;
    one.request_bytes = limits::kWaitingRequestBytes + 3 * incoming->request.target.size();
    if (one.lent) count_for_proxy(one);
    table_.touch(one.place);
    table_.set_input(one.place, one.http.buffered_bytes());
    if (one.place.is_proxys && !api::is_read(incoming->request.method))
      note_balancer_certificate(one.from.ip, incoming->request, now);
    const TurnBudget::Piece piece(for_requests_);
    dispatcher_.begin(one.place.conn, std::move(incoming->request), now);
  }
}

void HttpServer::prepare(Now now) {
  for_requests_.renew();
  while (!held_.empty() && !for_requests_.is_spent()) {
    const auto at = conns_.find(held_.take());
    if (at == conns_.end()) continue;
    at->second->is_held = false;
    settle(*at->second, now);
  }
}

void HttpServer::sign(http::Response& response, const std::string& request_id) const {
  constexpr size_t kUsualBytes = 220;
  Appender lines(response.header_lines, kUsualBytes);
  http::add_header_line(lines, "X-Patronus-Node", node_.self);
  if (const NodeId leader = node_.control.leader_id(); !leader.empty())
    http::add_header_line(lines, "X-Patronus-Leader", leader);
  lines.add("X-Patronus-Revision: ").add_number(node_.control.applied_index().value).add("\r\n");
  http::add_header_line(lines, "X-Request-Id", request_id);
  // Browsers must not guess another type for the content, such as a script.
  lines.add("X-Content-Type-Options: nosniff\r\n");
  // Answers may hold secrets, so caches must not store them unless the route allows it.
  const bool says_so = std::ranges::any_of(response.headers, [](const http::Header& one) {
    return one.name == std::string_view("Cache-Control");
  });
  if (!says_so) lines.add("Cache-Control: no-store\r\n");
}

http::Response HttpServer::refuse(const http::Refusal& refusal) {
  const api::Origin origin{dispatcher_.new_request_id(nullptr), node_.control.leader_id()};
  api::Problem problem;
  problem.status = refusal.status;
  problem.code = refusal.code;
  problem.detail = refusal.detail;
  problem.retryable = refusal.status == 408;
  http::Response response = api::problem_response(problem, origin);
  sign(response, origin.request_id);
  return response;
}

void HttpServer::close_listener(Now now) {
  if (!std::exchange(listener_is_closed_, true)) ports_.stop_listening(ListenPort::kHttp);
  new_conns_ = 0;
  std::vector<ConnId> old;
  for (const auto& [conn, one] : conns_) {
    // A new connection may already have sent its first request, and the client could not know whether it was
    // served.
    const bool is_new = !one->asked && now.mono < one->began + limits::kDrainFirstRequest;
    if (is_new) {
      ++new_conns_;
    } else if (!std::exchange(one->draining, true)) {
      old.push_back(conn);
    }
  }
  std::sort(old.begin(), old.end());
  for (const ConnId conn : old) {
    conns_.at(conn)->http.drain();
    conns_.at(conn)->touch();
  }
}

bool HttpServer::may_end() const {
  return new_conns_ == 0 && held_.empty() && std::none_of(conns_.begin(), conns_.end(), [](const auto& one) {
           return one.second->handling || one.second->http.is_receiving() || one.second->http.has_output() ||
                  one.second->place.output > 0;
         });
}

void HttpServer::flush(Now now) {
  // Once an answer is sent, the connection's next request may be handled, which adds the connection to
  // touched_ again. The limit keeps clients that send many requests at once from blocking the others; the
  // rest follows in the next turn.
  for (size_t left = limits::kHttpFlushesPerTurn; !touched_.empty() && left > 0;) {
    std::vector<ConnId> batch = std::exchange(touched_, {});
    const size_t count = std::min(left, batch.size());
    for (size_t i = 0; i < count; ++i) flush_one(batch[i], now);
    touched_.insert(touched_.begin(), batch.begin() + static_cast<std::ptrdiff_t>(count), batch.end());
    left -= count;
  }
  table_.enforce();
}

void HttpServer::flush_one(ConnId conn, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  Conn& one = *at->second;
  one.touched = false;
  if (one.http.has_output()) {
    std::string bytes = one.http.take_output();
    const size_t size = bytes.size();
    const size_t sent = ports_.write(conn, std::move(bytes));
    one.http.on_written(now.mono, sent);
    table_.set_output(one.place, one.place.output + size - sent);
    gateway_.meter().add(limits::kSocketWork);
    // If everything was sent at once, written() isn't called.
    if (sent == size) dispatcher_.streams().written(conn);
  }
  if (one.http.wants_close()) {
    ports_.close(conn);
    ended(conn);
    return;
  }
  pace_reading(one, now);
  settle(one, now);
  table_.set_kept(one.place, one.handling ? one.request_bytes : one.http.stream_bytes());
}

void HttpServer::pace_reading(Conn& one, Now now) {
  const bool pause = !table_.may_read(one.place, one.heard_at, now.mono) || !one.http.wants_read();
  if (std::exchange(one.paused, pause) != pause) ports_.pause_reading(one.place.conn, pause);
}

void HttpServer::wake(Now now) {
  if (now.mono < next_scan_) return;
  next_scan_ = now.mono + limits::kHttpScanInterval;
  std::vector<ConnId> due;
  for (const auto& [conn, one] : conns_) {
    if (one->http.deadline() <= now.mono) due.push_back(conn);
  }
  // Sorted, because the order of a hash table must not influence what happens: simulations are repeatable.
  std::sort(due.begin(), due.end());
  for (const ConnId conn : due) {
    conns_.at(conn)->http.on_time(now.mono);
    conns_.at(conn)->touch();
  }
}

}  // namespace patronus
