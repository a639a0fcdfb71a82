#include "io/http/server/http_server.h"

#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "io/api/problem.h"
#include "io/limits.h"

namespace patronus {
namespace {

http::Limits http_limits() {
  http::Limits limits;
  limits.target_bytes_max = limits::kHttpTargetBytesMax;
  limits.header_bytes_max = limits::kHttpHeaderBytesMax;
  limits.header_count_max = limits::kHttpHeadersMax;
  limits.body_bytes_max = limits::kHttpBodyBytesMax;
  limits.judged_body_bytes_max = limits::kHttpFileBytesMax;
  limits.pipeline_max = limits::kHttpPipelineMax;
  return limits;
}

}  // namespace

HttpServer::HttpServer(const ClientLimits& clients, api::Services& services, Listener& listener)
    : services_(services),
      gateway_(services.gateway),
      ports_(services.ports),
      listener_(listener),
      clients_(clients),
      streams_(gateway_.meter(), [this](ConnId conn) { touch(conn); }) {}

void HttpServer::accept(ConnId conn, const Remote& remote, Now now) {
  // Connections still arrive after the listener is closed if their TLS handshake had already begun.
  if (conns_.size() >= clients_.connections || BUGGIFY(kConnectionsFull)) admit_another(now);
  if (conns_.empty()) next_scan_ = now.mono + limits::kHttpScanInterval;
  auto one = std::make_unique<Conn>(http_limits(), remote, now);
  one->http.set_refusal_writer([this](const http::Refusal& refusal) { return refuse(refusal); });
  one->http.set_body_judge([this, conn](const http::Request& head) { return judge_body(conn, head); });
  const std::optional<auth::IpAddress> ip = auth::parse_ip(remote.ip);
  one->is_proxys = ip && services_.settings.values().trusted_proxies.contains(*ip);
  room_.add(conn, auth::client_of(remote.ip, {}, services_.settings.values().trusted_proxies).limit_key,
            one->is_proxys);
  conns_.emplace(conn, std::move(one));
  services_.metrics.http_connections = conns_.size();
}

void HttpServer::received(ConnId conn, std::string_view bytes, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  if (streams_.received(conn, bytes, now)) return;
  Conn& one = *at->second;
  one.http.feed(now.mono, bytes);
  buffered_ += one.http.buffered_bytes() - one.buffered;
  one.buffered = one.http.buffered_bytes();
  if (buffered_ > clients_.input_bytes || BUGGIFY(kInputFull))
    free_memory(&Conn::buffered, buffered_, "requests that have not arrived in full", now);
  touch(conn);
  settle(conn, now);
}

void HttpServer::end_of_input(ConnId conn, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  at->second->http.end_of_input(now.mono);
  at->second->input_ended = true;
  pauses_.next = Instant{};
  touch(conn);
  settle(conn, now);
}

void HttpServer::ended(ConnId conn) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  unwritten_ -= at->second->unwritten;
  buffered_ -= at->second->buffered;
  streams_.remove(conn);
  cancel(at->second->request);
  conns_.erase(at);
  pauses_.next = Instant{};
  room_.remove(conn);
  services_.metrics.http_connections = conns_.size();
}

ConnId HttpServer::add_call(RpcCall& call) {
  calls_.emplace(next_call_, Called{&call});
  return next_call_++;
}

void HttpServer::remove_call(ConnId call) {
  streams_.remove(call);
  const uint64_t request = calls_.extract(call).mapped().request;
  // Most calls have their answer, and then no pause is theirs.
  if (request == 0) return;
  cancel(request);
  pauses_.next = Instant{};
}

// Forgets the request of a client that has left, if it only reads or waits for its turn. Writes continue,
// since they may be in the log already, and so do checks of passwords, which count as guesses.
void HttpServer::cancel(uint64_t request) {
  const auto at = waiting_.find(request);
  if (at == waiting_.end() || !at->second.only_reads) return;
  if (at->second.replay) replay_bytes_ -= at->second.replay->body.size();
  waiting_.erase(at);
}

void HttpServer::written(ConnId conn, size_t bytes, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  at->second->http.on_written(now.mono, bytes);
  at->second->unwritten -= bytes;
  unwritten_ -= bytes;
  streams_.written(conn);
  // Requests that waited for space in the output may now be read.
  settle(conn, now);
  touch(conn);
}

void HttpServer::touch(ConnId conn) {
  const auto at = conns_.find(conn);
  if (at == conns_.end() || at->second->touched) return;
  at->second->touched = true;
  touched_.push_back(conn);
}

void HttpServer::settle(ConnId conn, Now now) {
  while (true) {
    // One request at a time for each connection, and the next only after the answer was sent: pipelined
    // requests must not run in parallel with a write (RFC 9112, section 9.3.2), and their answers must not
    // fill the memory if the client doesn't read them.
    const auto at = conns_.find(conn);
    if (at == conns_.end()) return;
    Conn& one = *at->second;
    if (one.handling || one.is_held || one.unwritten > 0 || one.http.has_output()) return;
    if (for_requests_.is_spent() && one.http.has_request()) {
      one.is_held = true;
      held_.push_back(conn);
      return;
    }
    std::optional<http::Incoming> incoming = one.http.next_request();
    if (!incoming) return;
    one.handling = true;
    one.asked = true;
    if (one.lent) count_for_proxy(conn, one);
    room_.touch(conn);
    buffered_ += one.http.buffered_bytes() - one.buffered;
    one.buffered = one.http.buffered_bytes();
    const TurnBudget::Piece piece(for_requests_);
    handle(conn, incoming->id, std::move(incoming->request), now);
  }
}

void HttpServer::serve_held(Now now) {
  for_requests_.renew();
  while (!held_.empty() && !for_requests_.is_spent()) {
    const auto at = conns_.find(held_.front());
    held_.pop_front();
    if (at == conns_.end()) continue;
    at->second->is_held = false;
    settle(at->first, now);
  }
}

void HttpServer::sign(http::Response& response, const std::string& request_id) const {
  response.headers.reserve(response.headers.size() + 6);
  response.headers.push_back({"X-Patronus-Node", services_.self});
  const NodeId leader = listener_.leader_id();
  if (!leader.empty()) response.headers.push_back({"X-Patronus-Leader", leader});
  response.headers.push_back({"X-Patronus-Revision", std::to_string(listener_.applied_index().value)});
  response.headers.push_back({"X-Request-Id", request_id});
  // Browsers must not guess another type for the content, such as a script.
  response.headers.push_back({"X-Content-Type-Options", "nosniff"});
  // Answers may hold secrets, so caches must not store them unless the route allows it.
  const bool says_so = std::any_of(response.headers.begin(), response.headers.end(),
                                   [](const http::Header& one) { return one.name == "Cache-Control"; });
  if (!says_so) response.headers.push_back({"Cache-Control", "no-store"});
}

http::Response HttpServer::refuse(const http::Refusal& refusal) {
  const api::Origin origin{services_.self + "-" + to_hex(next_request_++), listener_.leader_id()};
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
    touch(conn);
  }
}

bool HttpServer::may_end() const {
  return new_conns_ == 0 && held_.empty() && std::none_of(conns_.begin(), conns_.end(), [](const auto& one) {
           return one.second->handling || one.second->http.is_receiving() || one.second->http.has_output() ||
                  one.second->unwritten > 0;
         });
}

void HttpServer::flush(Now now) {
  serve_postponed(now);
  serve_held(now);
  pursue_restore(now);
  for (const ConnId conn : gateway_.watches().update(gateway_.store())) streams_.wake(conn);
  services_.events.update(gateway_.store(), now, streams_);
  if (services_.measurements.deadline() <= now.mono) {
    const Now cluster_time{now.mono, WallTime{gateway_.cluster_stamp(now).wall_ms}};
    services_.measurements.take(cluster_time, listener_.node_status(), gateway_.store().tables(),
                                services_.samples, streams_);
  }
  streams_.serve(now, draining_);
  serve_pauses(now);
  if (relays_.deadline() <= now.mono) end_relays(relays_.take_late(now.mono), now);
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
  if (unwritten_ > clients_.unwritten_bytes)
    free_memory(&Conn::unwritten, unwritten_, "responses that clients do not read", now);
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
    one.unwritten += size - sent;
    unwritten_ += size - sent;
    // If everything was sent at once, written() isn't called.
    if (sent == size) streams_.written(conn);
  }
  if (one.http.wants_close()) {
    ports_.close(conn);
    ended(conn);
    return;
  }
  const bool pause = !one.http.wants_read();
  if (pause != one.paused) {
    one.paused = pause;
    ports_.pause_reading(conn, pause);
  }
  settle(conn, now);
}

void HttpServer::wake(Now now) {
  if (now.mono < next_scan_) return;
  next_scan_ = now.mono + limits::kHttpScanInterval;
  leave_silent_nodes(now);
  std::vector<ConnId> due;
  for (const auto& [conn, one] : conns_) {
    if (one->http.deadline() <= now.mono) due.push_back(conn);
  }
  // Sorted, because the order of a hash table must not influence what happens: simulations are repeatable.
  std::sort(due.begin(), due.end());
  for (const ConnId conn : due) {
    conns_.at(conn)->http.on_time(now.mono);
    touch(conn);
  }
}

}  // namespace patronus
