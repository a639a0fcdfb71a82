// Connections of Redis clients: reading, writing, closing, and what they may take of the node's memory.
#include <algorithm>
#include <utility>

#include "io/limits.h"
#include "io/redis/server.h"

namespace patronus::redis {
namespace {

// When a connection has to be closed, up to this many that wait for an answer are skipped.
constexpr int kPassedOver = 8;

constexpr RequestLimits kRequestLimits{limits::kRedisCommandBytesMax, limits::kRedisWordsMax};

}  // namespace

Server::Server(Options options, Gateway& gateway, Ports& ports, Metrics& metrics)
    : options_(std::move(options)),
      gateway_(gateway),
      ports_(ports),
      metrics_(metrics),
      started_(ports.now().mono),
      holder_(gateway) {}

void Server::accept(ConnId conn, const Remote& remote) {
  if (conns_.size() >= options_.connections) admit_another(ports_.now());
  const std::optional<auth::IpAddress> ip = auth::parse_ip(remote.ip);
  room_.add(conn, auth::client_of(remote.ip, {}, proxies_).limit_key, ip && proxies_.contains(*ip));
  auto one = std::make_unique<Conn>(kRequestLimits);
  one->session.id = conn;
  if (is_draining_) touch(conn, *one);  // it came before the listener was closed
  conns_.emplace(conn, std::move(one));
  metrics_.redis_connections = conns_.size();
}

void Server::received(ConnId conn, std::string_view bytes, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  Conn& one = *at->second;
  room_.touch(conn);
  one.reader.feed(bytes);
  work(conn, one, now);
  touch(conn, one);
  if (buffered_ > options_.input_bytes)
    free_memory(&Conn::buffered, buffered_, "commands that have not arrived in full", now);
}

void Server::end_of_input(ConnId conn) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  at->second->input_ended = true;
  touch(conn, *at->second);
}

void Server::ended(ConnId conn) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  Conn& one = *at->second;
  buffered_ -= one.buffered;
  unwritten_ -= one.unwritten;
  if (one.is_busy && one.group.front().unit.waiter) {
    orphans_.emplace(conn, *one.group.front().unit.waiter);
  } else if (one.blocked && one.blocked->task.unit.waiter) {
    holder_.end_wait(*one.blocked->task.unit.waiter, false);
  }
  for (const Waiter& waiter : one.undelivered) holder_.end_wait(waiter, false);
  unblock(conn, one);
  unwatch(conn, one);
  end_subscriptions(conn, one, ports_.now());
  conns_.erase(at);
  room_.remove(conn);
  metrics_.redis_connections = conns_.size();
}

void Server::written(ConnId conn, size_t bytes) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  at->second->unwritten -= bytes;
  unwritten_ -= bytes;
  touch(conn, *at->second);
}

void Server::touch(ConnId conn, Conn& one) {
  if (!std::exchange(one.is_touched, true)) touched_.push_back(conn);
}

void Server::recount(Conn& one) {
  size_t bytes = one.reader.buffered_bytes() + one.transaction.bytes() + one.watched_bytes;
  if (one.blocked) bytes += one.blocked->task.bytes;
  if (one.listing) bytes += one.listing->bytes();
  for (const Task& task : one.tasks) bytes += task.bytes;
  for (const Task& task : one.group) bytes += task.bytes;
  buffered_ += bytes - one.buffered;
  one.buffered = bytes;
}

void Server::flush(Now now) {
  for_reads_.renew();
  announced_.clear();
  follow_holder(now);
  wake_blocked(now);
  while (!for_reads_.is_spent()) {
    std::optional<PostponedReads::Read> read = postponed_.take(gateway_.store(), now);
    if (!read) break;
    finish(read->request, std::move(read->result), now);
  }
  serve_held(now);
  // Clients whose commands were answered at once are touched again. Their turn comes after the other events.
  for (const ConnId conn : std::exchange(touched_, {})) flush_one(conn, now);
  if (unwritten_ > options_.unwritten_bytes)
    free_memory(&Conn::unwritten, unwritten_, "replies that clients do not read", now);
  if (buffered_ > options_.input_bytes)
    free_memory(&Conn::buffered, buffered_, "commands that are under way", now);
  holder_.flush(now, [this] { return !channels_.empty() || !blocked_.empty() || has_pops(); });
}

Instant Server::deadline() const {
  if (!touched_.empty() || !held_.empty() || !postponed_.empty() || !to_offer_.empty()) return Instant{};
  Instant next = holder_.deadline();
  const auto idle =
      std::ranges::find_if(blocked_, [&](const auto& one) { return !conns_.at(one.second)->is_busy; });
  if (idle != blocked_.end()) next = std::min(next, idle->first);
  for (const auto& [name, stall] : stalls_) next = std::min(next, stall.until);
  return next;
}

bool Server::has_pops() const {
  return std::ranges::any_of(conns_, [](const auto& conn) {
    const Conn& one = *conn.second;
    return !one.undelivered.empty() || (one.is_busy && one.group.front().unit.waiter);
  });
}

void Server::flush_one(ConnId conn, Now now) {
  const auto at = conns_.find(conn);
  if (at == conns_.end()) return;
  Conn& one = *at->second;
  one.is_touched = false;
  if (one.is_overrun)
    return disconnect(conn, "messages for subscribers are more than they read or the node can pass on", now);
  work(conn, one, now);
  if (!one.output.empty()) {
    const size_t size = one.output.size();
    const size_t sent = ports_.write(conn, std::exchange(one.output, {}));
    one.unwritten += size - sent;
    unwritten_ += size - sent;
    if (one.has_commands() && one.unwritten == 0) touch(conn, one);
  }
  if (one.unwritten == 0) {
    for (const Waiter& waiter : std::exchange(one.undelivered, {})) holder_.end_wait(waiter, true);
  }
  const bool is_idle =
      !one.is_busy && !one.is_held && !one.subscribing && !one.is_touched && one.unwritten == 0;
  if ((one.closes && one.unwritten == 0) || (is_idle && (one.input_ended || is_draining_))) {
    ports_.close(conn);
    return ended(conn);
  }
  const bool waits = one.is_occupied() || one.is_held || one.unwritten > 0 || one.is_touched;
  const size_t enough = one.unwritten > 0 ? limits::kRedisPipelineBytesMax : limits::kRedisInputEnough;
  const bool pause = waits && one.reader.buffered_bytes() > enough;
  if (std::exchange(one.is_paused, pause) != pause) ports_.pause_reading(conn, pause);
}

void Server::close_listener() {
  if (std::exchange(is_draining_, true)) return;
  ports_.stop_listening(ListenPort::kRedis);
  std::vector<ConnId> all;
  for (const auto& [conn, one] : conns_) all.push_back(conn);
  // Sorted, because the order of a hash table must not influence what happens: simulations are repeatable.
  std::sort(all.begin(), all.end());
  for (const ConnId conn : all) touch(conn, *conns_.at(conn));
}

void Server::admit_another(Now now) {
  std::optional<ConnId> last;
  for (int i = 0; i < kPassedOver; ++i) {
    last = room_.first_to_go();
    if (!last || !conns_.at(*last)->is_occupied()) break;
    room_.touch(*last);
  }
  if (last) disconnect(*last, "all connections for Redis clients are in use", now);
}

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
  ports_.reset(conn);
  ended(conn);
  ++metrics_.http_disconnected;
  shortage_ = std::string(why) + "; the node disconnects the clients that hold the most";
  shortage_at_ = now.mono;
}

std::string Server::shortage(Now now) const {
  return !shortage_.empty() && now.mono < shortage_at_ + limits::kShortageShown ? shortage_ : std::string();
}

}  // namespace patronus::redis
