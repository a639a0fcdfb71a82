#include "io/services/etcd/rpc/server.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/node/limits.h"
#include "io/protocols/auth/remote.h"
#include "io/services/etcd/rpc/methods.h"

namespace patronus::etcd {

// Of HTTP/2's "PRI * HTTP/2.0".
constexpr std::string_view kPrefaceBegin = "PR";

// The call that is refused says why, so it isn't ended here.
bool Server::Conn::claim(std::string_view application, Now now) {
  if (server.table_.claim(place, application)) return true;
  if (farewell == Instant::never()) connection.announce_end();
  farewell = std::min(farewell, now.mono + limits::kGrpcFarewellDelay);
  return false;
}

void Server::Conn::touch() {
  if (!std::exchange(is_touched, true)) server.touched_.push_back(id);
}

void Server::Conn::schedule(grpc::CallId call) {
  scheduled.insert(call);
  if (!std::exchange(is_queued, true)) server.queue_.add(place.application, id);
}

Server::Server(Gateway& gateway, Ports& ports, ConnectionTable& table, Dispatcher& dispatcher,
               ClientServer& http)
    : gateway_(gateway), ports_(ports), table_(table), dispatcher_(dispatcher), http_(http) {}

void Server::accept(ConnId conn, const Remote& remote, Now now) {
  ConnectionTable::Place& place = table_.add(conn, ConnectionTable::Protocol::kGrpc, *this, remote);
  Conn& one = *conns_.emplace(conn, std::make_unique<Conn>(*this, place, remote, now.mono)).first->second;
  if (is_closed_) send_away(one, now);  // its TLS handshake had begun
}

void Server::received(ConnId conn, std::string_view bytes, Now now) {
  Conn& one = *conns_.at(conn);
  if (one.first_bytes.size() < kPrefaceBegin.size()) {
    const std::string all = one.first_bytes + std::string(bytes);
    one.first_bytes = all.substr(0, kPrefaceBegin.size());
    if (!kPrefaceBegin.starts_with(one.first_bytes)) return pass_to_http(one, all, now);
  }
  table_.touch(one.place);
  one.connection.feed(now.mono, bytes);
  follow_events(one, now);
  advance_calls(now);
  one.touch();
  one.heard_at = now.mono;
  recount(one);
  // At once, since much more may be read before the flush.
  if (one.place.input > limits::kCrowdedInputBytes) pace_reading(one, now);
  table_.enforce();
}

void Server::pass_to_http(const Conn& one, const std::string& bytes, Now now) {
  const ConnId conn = one.id;
  Remote remote = one.from;
  remote.is_at_etcd_port = true;
  ended(conn);
  http_.accept(conn, remote, now);
  http_.received(conn, bytes, now);
}

void Server::close(ConnId conn) {
  ports_.close(conn);
  ended(conn);
}

void Server::ended(ConnId conn) {
  const auto removed = conns_.extract(conn);
  if (!removed.empty()) table_.remove(removed.mapped()->place);
}

void Server::written(ConnId conn, size_t bytes, Now now) {
  Conn& one = *conns_.at(conn);
  one.unwritten -= bytes;
  one.progress = now.mono;
  one.touch();
}

void Server::follow_events(Conn& one, Now now) {
  using Kind = grpc::Event::Kind;
  for (const auto& [kind, id] : one.connection.take_events()) {
    if (kind == Kind::kBegan) begin_call(one, id, now);
    const auto call = one.calls.find(id);
    if (call == one.calls.end()) continue;
    if (kind == Kind::kEnded) {
      one.scheduled.erase(id);
      one.calls.erase(call);
    } else if (kind == Kind::kSent) {
      call->second.sent();
    } else {
      one.schedule(id);
    }
  }
}

void Server::begin_call(Conn& one, grpc::CallId id, Now now) {
  std::optional<grpc::Head> head = one.connection.take_head(id);
  if (!head) return;
  const Method* method = find_method(head->method);
  if (method == nullptr) return one.connection.finish(id, unimplemented(head->method));
  // Probes of Kubernetes use no TLS.
  if (one.from.lacks_tls && !method->is_health_check()) {
    return one.connection.finish(id, {grpc::Code::kFailedPrecondition,
                                      "this port requires TLS; use an https:// address and configure the "
                                      "client with the cluster's ca.crt"});
  }
  const auto watches_health = [](const auto& call) { return call.second.method().watches_health(); };
  if (method->watches_health() &&
      std::cmp_greater_equal(std::ranges::count_if(one.calls, watches_health), limits::kGrpcHealthWatchesMax))
    return one.connection.finish(
        id, {grpc::Code::kResourceExhausted, "this connection already has a health watch"});
  ServedCall& call =
      one.calls.try_emplace(id, dispatcher_, one, id, *method, std::move(*head), now.mono).first->second;
  if (one.farewell != Instant::never()) call.send_away(now);
}

void Server::advance_calls(Now now) {
  while (!queue_.empty() && !for_calls_.is_spent()) {
    const auto at = conns_.find(queue_.take());
    if (at == conns_.end()) continue;
    Conn& one = *at->second;
    one.is_queued = false;
    one.touch();
    // One call each, since the others of its connection are behind those of other clients.
    if (one.scheduled.empty()) continue;
    const TurnBudget::Piece piece(for_calls_);
    const grpc::CallId id = one.scheduled.extract(one.scheduled.begin()).value();
    if (const auto call = one.calls.find(id); call != one.calls.end()) call->second.advance(now, for_calls_);
    if (!one.scheduled.empty()) one.schedule(*one.scheduled.begin());
  }
}

void Server::prepare(Now now) {
  if (std::exchange(drains_, gateway_.is_draining()) != drains_ && drains_) {
    for (const auto& [conn, one] : conns_) send_away(*one, now);
  }
  if (!conns_.empty() && now.mono >= next_scan_) scan(now);
  for_calls_.renew();
  advance_calls(now);
}

void Server::flush(Now now) {
  std::vector<ConnId> order = std::exchange(touched_, {});
  for (const ConnId conn : order) {
    if (const auto at = conns_.find(conn); at != conns_.end()) flush_one(*at->second, now);
  }
  table_.enforce();
}

void Server::flush_one(Conn& one, Now now) {
  one.is_touched = false;
  if (one.first_bytes != kPrefaceBegin && now.mono < one.farewell && !is_closed_) return;
  if (one.unwritten < limits::kGrpcUnwrittenMax) {
    std::string bytes = one.connection.take_output(limits::kGrpcUnwrittenMax - one.unwritten);
    if (const size_t size = bytes.size(); size > 0) {
      if (one.unwritten == 0 && one.connection.has_greeted()) one.progress = now.mono;
      gateway_.meter().add(limits::kSocketWork);
      one.unwritten += size - ports_.write(one.id, std::move(bytes));
      if (one.unwritten == 0 && one.connection.has_output()) one.touch();
    }
  }
  follow_events(one, now);
  if (one.connection.wants_close()) return close(one.id);
  recount(one);
  pace_reading(one, now);
}

void Server::pace_reading(Conn& one, Now now) {
  const bool pause = !table_.may_read(one.place, one.heard_at, now.mono) || !one.connection.wants_read();
  if (std::exchange(one.is_paused, pause) != pause) ports_.pause_reading(one.id, pause);
}

void Server::recount(Conn& one) {
  table_.set_input(one.place, one.connection.held_input());
  table_.set_output(one.place, one.connection.held_output() + one.unwritten);
  table_.set_kept(one.place, one.connection.kept_bytes() + one.calls.size() * limits::kWaitingRequestBytes);
}

void Server::scan(Now now) {
  next_scan_ = now.mono + limits::kHttpScanInterval;
  // Kubernetes lists everything again after `no leader`, so an election gets its time.
  if (gateway_.vouches(now)) leader_expected_ = now.mono + 2 * gateway_.contact_timeout();
  const bool has_leader = now.mono < leader_expected_;
  std::vector<ConnId> silent;
  for (const auto& [conn, one] : conns_) {
    const Duration waited = now.mono - one->progress;
    if (one->connection.has_greeted() ? one->unwritten > 0 && waited > limits::kGrpcTimeout
                                      : waited > limits::kGrpcGreetingTimeout)
      silent.push_back(conn);
    for (auto& [id, call] : one->calls) call.check(now, has_leader);
    one->connection.abandon_unread(
        now.mono, one->farewell == Instant::never() ? limits::kGrpcTimeout : limits::kGrpcFarewellTimeout);
    if (now.mono >= one->farewell) one->connection.refuse_calls();
    if (now.mono >= one->farewell || one->connection.has_output()) one->touch();
  }
  for (const ConnId conn : silent) {
    ports_.reset(conn);
    ended(conn);
  }
}

Instant Server::deadline() const {
  if (!touched_.empty() || !queue_.empty()) return Instant{};
  return conns_.empty() ? Instant::never() : next_scan_;
}

void Server::send_away(Conn& one, Now now) {
  if (one.farewell != Instant::never()) return;
  one.farewell = now.mono + limits::kGrpcFarewellDelay;
  one.connection.announce_end();
  for (auto& [id, call] : one.calls) call.send_away(now);
  one.touch();
}

// A client that is sent away connects again at once, so the listener can't wait for load balancers to notice.
void Server::close_listener(Now now) {
  if (std::exchange(is_closed_, true)) return;
  ports_.stop_listening(ListenPort::kEtcd);
  for (const auto& [conn, one] : conns_) send_away(*one, now);
}

void Server::refuse_calls() {
  for (const auto& [conn, one] : conns_) {
    one->connection.refuse_calls();
    if (one->connection.has_output() && one->unwritten == 0) one->touch();
  }
}

bool Server::may_end() const { return conns_.empty(); }

}  // namespace patronus::etcd
