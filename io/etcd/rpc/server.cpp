#include "io/etcd/rpc/server.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/auth/remote.h"
#include "io/etcd/rpc/methods.h"

namespace patronus::etcd {
namespace {

// When a connection has to be closed, up to this many that have calls are skipped.
constexpr int kBusyPassedOver = 8;

}  // namespace

void Server::Conn::touch() {
  if (!std::exchange(is_touched, true)) server.touched_.push_back(id);
}

void Server::Conn::schedule(grpc::CallId call) {
  scheduled.insert(call);
  if (!std::exchange(is_queued, true)) server.queue_.push_back(id);
}

Server::Server(ServerOptions options, api::Services& services, HttpServer& http)
    : options_(std::move(options)), services_(services), http_(http) {}

void Server::accept(ConnId conn, const Remote& remote, Now now) {
  for (int tries = 1; conns_.size() >= options_.connections; ++tries) {
    const std::optional<ConnId> last = room_.first_to_go();
    if (!last) break;
    room_.touch(*last);
    if (conns_.at(*last)->calls.empty() || tries == kBusyPassedOver)
      disconnect(*last, "all connections for etcd's clients are in use", now);
  }
  const auth::TrustedProxies& proxies = services_.settings.values().trusted_proxies;
  const std::optional<auth::IpAddress> ip = auth::parse_ip(remote.ip);
  room_.add(conn, auth::client_of(remote.ip, {}, proxies).limit_key, ip && proxies.contains(*ip));
  Conn& one = *conns_.emplace(conn, std::make_unique<Conn>(*this, conn, remote, now.mono)).first->second;
  one.touch();
  if (is_closed_) send_away(one, now);  // its TLS handshake had begun
  services_.metrics.etcd_connections = conns_.size();
}

void Server::received(ConnId conn, std::string_view bytes, Now now) {
  Conn& one = *conns_.at(conn);
  room_.touch(conn);
  one.connection.feed(now.mono, bytes);
  follow_events(one, now);
  advance_calls(now);
  one.touch();
  recount(one);
  if (input_ > options_.input_bytes)
    free_memory(&Conn::input, input_, "calls that have not arrived in full", now);
}

void Server::close(ConnId conn) {
  services_.ports.close(conn);
  ended(conn);
}

void Server::ended(ConnId conn) {
  const auto removed = conns_.extract(conn);
  if (removed.empty()) return;
  input_ -= removed.mapped()->input;
  output_ -= removed.mapped()->output;
  room_.remove(conn);
  services_.metrics.etcd_connections = conns_.size();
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
    return one.connection.finish(
        id,
        {grpc::Code::kFailedPrecondition,
         "this port needs TLS; begin the address with https://, and give the client the cluster's ca.crt"});
  }
  const auto watches_health = [](const auto& call) { return call.second.method().watches_health(); };
  if (method->watches_health() &&
      std::cmp_greater_equal(std::ranges::count_if(one.calls, watches_health), limits::kGrpcHealthWatchesMax))
    return one.connection.finish(
        id, {grpc::Code::kResourceExhausted, "this connection watches the health already"});
  ServedCall& call =
      one.calls.try_emplace(id, http_, one, id, *method, std::move(*head), now.mono).first->second;
  if (one.farewell != Instant::never()) call.send_away();
}

void Server::advance_calls(Now now) {
  while (!queue_.empty() && !for_calls_.is_spent()) {
    const auto at = conns_.find(queue_.front());
    queue_.pop_front();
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
  if (std::exchange(drains_, services_.gateway.is_draining()) != drains_ && drains_) {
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
  if (output_ > options_.output_bytes)
    free_memory(&Conn::output, output_, "responses that clients do not read", now);
}

void Server::flush_one(Conn& one, Now now) {
  one.is_touched = false;
  if (one.unwritten < limits::kGrpcUnwrittenMax) {
    std::string bytes = one.connection.take_output(limits::kGrpcUnwrittenMax - one.unwritten);
    if (const size_t size = bytes.size(); size > 0) {
      if (one.unwritten == 0 && one.connection.has_greeted()) one.progress = now.mono;
      one.unwritten += size - services_.ports.write(one.id, std::move(bytes));
      if (one.unwritten == 0 && one.connection.has_output()) one.touch();
    }
  }
  follow_events(one, now);
  if (one.connection.wants_close()) return close(one.id);
  recount(one);
  if (const bool pause = !one.connection.wants_read(); std::exchange(one.is_paused, pause) != pause)
    services_.ports.pause_reading(one.id, pause);
}

void Server::recount(Conn& one) {
  input_ -= std::exchange(one.input, one.connection.held_input());
  input_ += one.input;
  output_ -= std::exchange(one.output, one.connection.held_output() + one.unwritten);
  output_ += one.output;
}

void Server::scan(Now now) {
  next_scan_ = now.mono + limits::kHttpScanInterval;
  // Kubernetes lists everything again after `no leader`, so an election gets its time.
  if (services_.gateway.vouches(now)) leader_expected_ = now.mono + 2 * services_.gateway.election_timeout();
  const bool has_leader = now.mono < leader_expected_;
  std::vector<ConnId> silent;
  for (const auto& [conn, one] : conns_) {
    const Duration waited = now.mono - one->progress;
    if (one->connection.has_greeted() ? one->unwritten > 0 && waited > limits::kGrpcPatience
                                      : waited > limits::kGrpcGreetingPatience)
      silent.push_back(conn);
    for (auto& [id, call] : one->calls) call.check(now, has_leader);
    one->connection.abandon_unread(
        now.mono, one->farewell == Instant::never() ? limits::kGrpcPatience : limits::kGrpcFarewellPatience);
    if (now.mono >= one->farewell) one->connection.refuse_calls();
    if (now.mono >= one->farewell || one->connection.has_output()) one->touch();
  }
  for (const ConnId conn : silent) {
    services_.ports.reset(conn);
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
  for (auto& [id, call] : one.calls) call.send_away();
  one.touch();
}

// A client that is sent away connects again at once, so the listener can't wait for load balancers to notice.
void Server::close_listener(Now now) {
  if (std::exchange(is_closed_, true)) return;
  services_.ports.stop_listening(ListenPort::kEtcd);
  for (const auto& [conn, one] : conns_) send_away(*one, now);
}

void Server::refuse_calls() {
  for (const auto& [conn, one] : conns_) {
    one->connection.refuse_calls();
    if (one->connection.has_output() && one->unwritten == 0) one->touch();
  }
}

bool Server::may_end() const { return conns_.empty(); }

void Server::free_memory(size_t Conn::* held, size_t total, std::string_view what, Now now) {
  std::vector<std::pair<ConnId, size_t>> holders;
  for (const auto& [conn, one] : conns_) {
    if (one.get()->*held > 0) holders.emplace_back(conn, one.get()->*held);
  }
  for (const ConnId conn : room_.largest(holders, total / 8))
    disconnect(conn, std::string(what) + " have filled the memory for them", now);
}

// Resets the connection without an answer, which would need the memory that is to be freed.
void Server::disconnect(ConnId conn, std::string_view why, Now now) {
  services_.ports.reset(conn);
  ended(conn);
  ++services_.metrics.http_disconnected;
  shortage_ = std::string(why) + "; the node disconnects the clients that hold the most";
  shortage_at_ = now.mono;
}

std::string Server::shortage(Now now) const {
  return now.mono < shortage_at_ + limits::kShortageShown ? shortage_ : std::string();
}

}  // namespace patronus::etcd
