#include "io/node/clients/connection_table.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "core/base/buggify.h"
#include "core/node/memory/limits.h"
#include "io/node/limits.h"

namespace patronus {
namespace {

// When choosing a connection to evict, skip up to this many busy connections.
constexpr int kBusySkipped = 8;
// Free 1/8 of the memory at once, since each pass scans all connections.
constexpr size_t kFreedShare = 8;
constexpr std::string_view kUnfinished = " that are incomplete or queued";
constexpr std::string_view kUnread = "unread responses";

bool must_evict_stranger(size_t connections, size_t strangers, size_t limit) {
  return connections >= limit &&
         strangers >= std::clamp<size_t>(limit / limits::kNewcomersShare, 1, limits::kNewcomersMax);
}

std::string client_of(const ConnectionTable::Place& slot) {
  return slot.application.empty() ? "@" + slot.address : slot.application;
}

}  // namespace

ConnectionTable::ConnectionTable(const ClientLimits& limits, Ports& ports, Metrics& metrics)
    : limits_(limits),
      ports_(ports),
      metrics_(metrics),
      pools_{
          {{limits.http, &metrics.http_connections, "clients", "requests", "PATRONUS_HTTP_CONNECTIONS"},
           {limits.redis, &metrics.redis_connections, "Redis clients", "commands",
            "PATRONUS_REDIS_CONNECTIONS"},
           {limits.grpc, &metrics.etcd_connections, "etcd clients", "calls", "PATRONUS_ETCD_CONNECTIONS"}}} {}

ConnectionTable::Place& ConnectionTable::add(ConnId conn, Protocol protocol, ClientServer& server,
                                             const Remote& remote) {
  Pool& pool = pool_of(protocol);
  const bool is_full =
      must_evict_stranger(*pool.count, pool.strangers.size(), pool.limits.connections) ||
      (protocol == Protocol::kHttp && pool.strangers.size() > 0 && BUGGIFY(kConnectionsFull));
  if (is_full || must_evict_stranger(slots_.size(), count_of(&Pool::strangers), limits_.connections)) {
    Pool* full = is_full ? &pool : nullptr;
    Place& loser = first_to_go(most_loaded(full, &Pool::strangers));
    // If an application holds more connections than the evicted stranger's address, blame the application in
    // the report.
    ClientRoom& applications = most_loaded(full, &Pool::applications);
    const bool is_innocent = applications.highest_load() > room_of(loser).highest_load();
    note({text_of_limit(full), is_innocent ? first_to_go(applications).application : "", loser.address});
    end(loser);
  }
  const std::optional<Network> ip = parse_ip(remote.ip);
  Place& slot = slots_[conn] = {conn, protocol, &server, auth::client_of(remote.ip, {}, proxies_).limit_key,
                                ip && proxies_.contains(*ip)};
  slot.idle_bytes = (protocol == Protocol::kGrpc ? limits::kGrpcConnectionBytes : limits::kConnectionBytes) +
                    (remote.secure ? limits::kTlsConnectionBytes : 0);
  set_kept(slot, 0);
  pool.strangers.add(conn, slot.address, slot.is_proxys);
  ++*pool.count;
  return slot;
}

void ConnectionTable::remove(Place& slot) {
  const ConnId conn = slot.conn;
  set_input(slot, 0);
  set_output(slot, 0);
  kept_ -= slot.kept;
  room_of(slot).remove(conn);
  --*pool_of(slot.protocol).count;
  slots_.erase(conn);
  reconsider(large_inputs_.remove(conn));
}

void ConnectionTable::reconsider(const std::vector<ConnId>& conns) {
  for (const ConnId conn : conns) slots_.at(conn).server->reconsider(conn);
}

// A connection with unread output isn't queued here: the limit for output applies to it.
bool ConnectionTable::has_turn(const Place& slot, Instant active_at, Instant now) {
  const bool is_crowded =
      sum_of(&Pool::input) > std::min(bytes_max_ / limits::kCrowdedInputShare, limits::kCrowdedInputBytesMax);
  if (slot.output == 0 && slot.input > (is_crowded ? limits::kCrowdedInputBytes : limits::kLargeInputBytes))
    return large_inputs_.may_read(slot.conn, client_of(slot), active_at, now);
  reconsider(large_inputs_.remove(slot.conn));
  return true;
}

void ConnectionTable::follow_budget(size_t bytes_max, size_t in_queues, Instant now) {
  bytes_max_ = bytes_max;
  in_queues_ = in_queues;
  reconsider(large_inputs_.take_due(now));
}

ClientServer* ConnectionTable::server_of(ConnId conn) const {
  const auto at = slots_.find(conn);
  return at == slots_.end() ? nullptr : at->second.server;
}

bool ConnectionTable::is_at_own_limit(std::string_view application) {
  const std::optional<uint64_t> limit = own_limit_ ? own_limit_(application) : std::nullopt;
  if (!limit) return false;
  const size_t load = pool_of(Protocol::kRedis).applications.load_of(application) +
                      pool_of(Protocol::kGrpc).applications.load_of(application);
  if (load / limits::kProxyWeight < *limit) return false;
  note({"all " + std::to_string(*limit) +
            " connections allowed for the application are in use (patronusctl app set NAME --connections-max "
            "N)",
        std::string(application)});
  return true;
}

bool ConnectionTable::admit(Place& slot, std::string_view application) {
  // A load balancer sends the HTTP requests of all applications over the same connections.
  if (slot.protocol != Protocol::kHttp && is_at_own_limit(application)) return false;
  Pool& pool = pool_of(slot.protocol);
  Pool* full = pool.applications.size() >= pool.limits.connections ? &pool : nullptr;
  if (slot.application.empty() && (full != nullptr || count_of(&Pool::applications) >= limits_.connections)) {
    ClientRoom& room = most_loaded(full, &Pool::applications);
    Place& loser = first_to_go(room);
    note({text_of_limit(full), loser.application});
    const bool has_more = room.highest_load() > pool.applications.load_of(application) + limits::kProxyWeight;
    // Closing an idle HTTP connection costs its client nothing.
    const bool is_spare = loser.protocol == Protocol::kHttp && !loser.server->is_busy(loser.conn);
    if (!has_more && !is_spare) return false;
    room.remove(loser.conn);
    loser.is_lost = true;
    lost_.push_back(loser.conn);
    needs_check_ = true;
  }
  room_of(slot).remove(slot.conn);
  slot.application = application;
  pool.applications.add(slot.conn, application, false);
  return true;
}

void ConnectionTable::count_for(Place& slot, std::string_view address, bool is_proxy) {
  if (slot.is_lost) return;
  room_of(slot).remove(slot.conn);
  slot.application.clear();
  slot.address = address;
  room_of(slot).add(slot.conn, address, is_proxy);
}

size_t ConnectionTable::count_of(ClientRoom Pool::* room) const {
  size_t count = 0;
  for (const Pool& pool : pools_) count += (pool.*room).size();
  return count;
}

ClientRoom& ConnectionTable::most_loaded(Pool* full, ClientRoom Pool::* room) {
  if (full != nullptr) return full->*room;
  return (*std::ranges::max_element(pools_, {},
                                    [&](const Pool& pool) { return (pool.*room).highest_load(); })).*
         room;
}

ConnectionTable::Place& ConnectionTable::first_to_go(ClientRoom& room) {
  for (int skipped = 0;; ++skipped) {
    Place& slot = slots_.at(room.first_to_go().value());
    if (skipped == kBusySkipped || !slot.server->is_busy(slot.conn)) return slot;
    room.touch(slot.conn);
  }
}

std::string ConnectionTable::text_of_limit(const Pool* full) const {
  if (full == nullptr) {
    return "all " + std::to_string(limits_.connections) +
           " client connections are in use (open file limit: ulimit -n, LimitNOFILE=)";
  }
  return "all " + std::to_string(full->limits.connections) + " connections for " +
         std::string(full->clients) + " are in use (" + std::string(full->setting) + ")";
}

size_t ConnectionTable::kept_max() const {
  return std::max(bytes_max_ - std::min(bytes_max_, in_queues_), limits::kClientBytesMin);
}

size_t ConnectionTable::room_to_keep() const { return kept_max() - std::min(kept_max(), kept_); }

void ConnectionTable::end_excess() {
  for (; !lost_.empty(); lost_.pop_back()) {
    if (const auto at = slots_.find(lost_.back()); at != slots_.end()) end(at->second);
  }
  for (const Pool& pool : pools_) {
    const bool is_input_full = pool.input > pool.limits.input_bytes ||
                               (&pool == pools_.data() && pool.input > 0 && BUGGIFY(kInputFull));
    if (is_input_full)
      free_memory(&pool, &Place::input, pool.input / kFreedShare,
                  std::string(pool.requests) + std::string(kUnfinished));
    if (pool.output > pool.limits.output_bytes)
      free_memory(&pool, &Place::output, pool.output / kFreedShare, std::string(kUnread));
  }
  const bool gives_way = std::exchange(must_give_way_, false) && kept_ > limits::kKeptBytesSpared;
  if (gives_way || kept_ > kept_max())
    free_memory(nullptr, &Place::kept, kept_ / kFreedShare,
                "connections and their subscriptions and watches");
  // The queues have their own limits, and requests and responses always get at least kClientBytesMin.
  if (held_bytes() <= std::max(room_to_keep(), limits::kClientBytesMin)) return;
  const size_t input = sum_of(&Pool::input);
  const size_t output = sum_of(&Pool::output);
  input > output
      ? free_memory(nullptr, &Place::input, input / kFreedShare, "requests" + std::string(kUnfinished))
      : free_memory(nullptr, &Place::output, output / kFreedShare, std::string(kUnread));
}

// Closes the largest connection of the client that holds the most memory, until `bytes` are freed.
void ConnectionTable::free_memory(const Pool* pool, size_t Place::* held, size_t bytes,
                                  const std::string& what) {
  struct Client {
    size_t bytes = 0;
    std::set<std::pair<int64_t, ConnId>> connections;  // the largest first, then the oldest
  };
  needs_check_ = true;  // one pass may not free enough
  std::map<std::string, Client> clients;
  for (const auto& [conn, slot] : slots_) {
    if ((pool != nullptr && &pool_of(slot.protocol) != pool) || slot.*held == 0) continue;
    Client& client = clients[client_of(slot)];
    client.bytes += slot.*held;
    client.connections.emplace(-static_cast<int64_t>(slot.*held), conn);
  }
  std::set<std::pair<size_t, std::string_view>> by_bytes;
  for (const auto& [name, client] : clients) by_bytes.emplace(client.bytes, name);
  for (size_t freed = 0; !by_bytes.empty() && (freed == 0 || freed < bytes);) {
    const auto [own_bytes, name] = by_bytes.extract(std::prev(by_bytes.end())).value();
    auto& connections = clients.at(std::string(name)).connections;
    Place& slot = slots_.at(connections.extract(connections.begin()).value().second);
    if (!connections.empty()) by_bytes.emplace(own_bytes - slot.*held, name);
    freed += slot.*held;
    disconnect(slot, what + " have reached their memory limit");
  }
}

void ConnectionTable::disconnect(Place& slot, std::string limit) {
  note({std::move(limit), slot.application, slot.address});
  end(slot);
}

void ConnectionTable::end(const Place& slot) {
  ++metrics_.http_disconnected;
  ports_.reset(slot.conn);
  slot.server->ended(slot.conn);
}

void ConnectionTable::note(Shortage&& shortage) {
  shortage_ = std::move(shortage);
  shown_until_ = ports_.now().mono + limits::kShortageShown;
}

size_t ConnectionTable::sum_of(size_t Pool::* held) const {
  size_t bytes = 0;
  for (const Pool& pool : pools_) bytes += pool.*held;
  return bytes;
}

}  // namespace patronus
