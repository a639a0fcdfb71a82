#include "io/services/etcd/rpc/server.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/node/limits.h"
#include "io/services/etcd/rpc/methods.h"

namespace patronus::etcd {

// The first bytes of HTTP/2's connection preface, "PRI * HTTP/2.0".
constexpr std::string_view kPrefaceBegin = "PR";

// Returns false if the application has too many connections. The connection is closed only after a delay, so
// that the refused call can report the reason.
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
  ConnectionTable::Place& slot = table_.add(conn, ConnectionTable::Protocol::kGrpc, *this, remote);
  Conn& peer = *conns_.emplace(conn, std::make_unique<Conn>(*this, slot, remote, now.mono)).first->second;
  if (is_closed_) send_away(peer, now);  // its TLS handshake had begun
}

void Server::received(ConnId conn, std::string_view bytes, Now now) {
  Conn& peer = *conns_.at(conn);
  if (peer.first_bytes.size() < kPrefaceBegin.size()) {
    const std::string all = peer.first_bytes + std::string(bytes);
    peer.first_bytes = all.substr(0, kPrefaceBegin.size());
    if (!kPrefaceBegin.starts_with(peer.first_bytes)) return pass_to_http(peer, all, now);
  }
  table_.touch(peer.place);
  peer.connection.feed(now.mono, bytes);
  follow_events(peer, now);
  advance_calls(now);
  peer.touch();
  peer.heard_at = now.mono;
  recount(peer);
  // Pause now, because much more input may arrive before the next flush.
  if (peer.place.input > limits::kCrowdedInputBytes) pace_reading(peer, now);
  table_.enforce();
}

void Server::pass_to_http(const Conn& peer, const std::string& bytes, Now now) {
  const ConnId conn = peer.id;
  Remote remote = peer.from;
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
  Conn& peer = *conns_.at(conn);
  peer.unwritten -= bytes;
  peer.progress = now.mono;
  peer.touch();
}

void Server::follow_events(Conn& peer, Now now) {
  using Kind = grpc::Event::Kind;
  for (const auto& [kind, id] : peer.connection.take_events()) {
    if (kind == Kind::kBegan) begin_call(peer, id, now);
    const auto call = peer.calls.find(id);
    if (call == peer.calls.end()) continue;
    if (kind == Kind::kEnded) {
      peer.scheduled.erase(id);
      peer.calls.erase(call);
    } else if (kind == Kind::kSent) {
      call->second.sent();
    } else {
      peer.schedule(id);
    }
  }
}

void Server::begin_call(Conn& peer, grpc::CallId id, Now now) {
  std::optional<grpc::Head> head = peer.connection.take_head(id);
  if (!head) return;
  const Method* method = find_method(head->method);
  if (method == nullptr) return peer.connection.finish(id, unimplemented(head->method));
  // Probes of Kubernetes use no TLS.
  if (peer.from.lacks_tls && !method->is_health_check()) {
    return peer.connection.finish(id, {grpc::Code::kFailedPrecondition,
                                       "this port requires TLS; use an https:// address and configure the "
                                       "client with the cluster's ca.crt"});
  }
  const auto watches_health = [](const auto& call) { return call.second.method().watches_health(); };
  if (method->watches_health() && std::cmp_greater_equal(std::ranges::count_if(peer.calls, watches_health),
                                                         limits::kGrpcHealthWatchesMax))
    return peer.connection.finish(
        id, {grpc::Code::kResourceExhausted, "this connection already has a health watch"});
  ServedCall& call =
      peer.calls.try_emplace(id, dispatcher_, peer, id, *method, std::move(*head), now.mono).first->second;
  if (peer.farewell != Instant::never()) call.send_away(now);
}

void Server::advance_calls(Now now) {
  while (!queue_.empty() && !for_calls_.is_spent()) {
    const auto at = conns_.find(queue_.take());
    if (at == conns_.end()) continue;
    Conn& peer = *at->second;
    peer.is_queued = false;
    peer.touch();
    // Advance only one call per connection, then serve the other connections.
    if (peer.scheduled.empty()) continue;
    const TurnBudget::Piece piece(for_calls_);
    const grpc::CallId id = peer.scheduled.extract(peer.scheduled.begin()).value();
    if (const auto call = peer.calls.find(id); call != peer.calls.end())
      call->second.advance(now, for_calls_);
    if (!peer.scheduled.empty()) peer.schedule(*peer.scheduled.begin());
  }
}

void Server::prepare(Now now) {
  if (std::exchange(drains_, gateway_.is_draining()) != drains_ && drains_) {
    for (const auto& [conn, peer] : conns_) send_away(*peer, now);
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

void Server::flush_one(Conn& peer, Now now) {
  peer.is_touched = false;
  if (peer.first_bytes != kPrefaceBegin && now.mono < peer.farewell && !is_closed_) return;
  if (peer.unwritten < limits::kGrpcUnwrittenMax) {
    std::string bytes = peer.connection.take_output(limits::kGrpcUnwrittenMax - peer.unwritten);
    if (const size_t size = bytes.size(); size > 0) {
      if (peer.unwritten == 0 && peer.connection.has_greeted()) peer.progress = now.mono;
      gateway_.meter().add(limits::kSocketWork);
      peer.unwritten += size - ports_.write(peer.id, std::move(bytes));
      if (peer.unwritten == 0 && peer.connection.has_output()) peer.touch();
    }
  }
  follow_events(peer, now);
  if (peer.connection.wants_close()) return close(peer.id);
  recount(peer);
  pace_reading(peer, now);
}

void Server::pace_reading(Conn& peer, Now now) {
  const bool pause = !table_.may_read(peer.place, peer.heard_at, now.mono) || !peer.connection.wants_read();
  if (std::exchange(peer.is_paused, pause) != pause) ports_.pause_reading(peer.id, pause);
}

void Server::recount(Conn& peer) {
  table_.set_input(peer.place, peer.connection.held_input());
  table_.set_output(peer.place, peer.connection.held_output() + peer.unwritten);
  table_.set_kept(peer.place,
                  peer.connection.kept_bytes() + peer.calls.size() * limits::kWaitingRequestBytes);
}

void Server::scan(Now now) {
  next_scan_ = now.mono + limits::kHttpScanInterval;
  // Allow time for an election before reporting `no leader`, because Kubernetes then lists all keys again.
  if (gateway_.vouches(now)) leader_expected_ = now.mono + 2 * gateway_.contact_timeout();
  const bool has_leader = now.mono < leader_expected_;
  std::vector<ConnId> silent;
  for (const auto& [conn, peer] : conns_) {
    const Duration waited = now.mono - peer->progress;
    if (peer->connection.has_greeted() ? peer->unwritten > 0 && waited > limits::kGrpcTimeout
                                       : waited > limits::kGrpcGreetingTimeout)
      silent.push_back(conn);
    for (auto& [id, call] : peer->calls) call.check(now, has_leader);
    peer->connection.abandon_unread(
        now.mono, peer->farewell == Instant::never() ? limits::kGrpcTimeout : limits::kGrpcFarewellTimeout);
    if (now.mono >= peer->farewell) peer->connection.refuse_calls();
    if (now.mono >= peer->farewell || peer->connection.has_output()) peer->touch();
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

void Server::send_away(Conn& peer, Now now) {
  if (peer.farewell != Instant::never()) return;
  peer.farewell = now.mono + limits::kGrpcFarewellDelay;
  peer.connection.announce_end();
  for (auto& [id, call] : peer.calls) call.send_away(now);
  peer.touch();
}

// Close the listener without waiting for load balancers to notice, because a disconnected client reconnects
// immediately.
void Server::close_listener(Now now) {
  if (std::exchange(is_closed_, true)) return;
  ports_.stop_listening(ListenPort::kEtcd);
  for (const auto& [conn, peer] : conns_) send_away(*peer, now);
}

void Server::refuse_calls() {
  for (const auto& [conn, peer] : conns_) {
    peer->connection.refuse_calls();
    if (peer->connection.has_output() && peer->unwritten == 0) peer->touch();
  }
}

bool Server::may_end() const { return conns_.empty(); }

}  // namespace patronus::etcd
