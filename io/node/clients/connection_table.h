// Tracks all client connections: their server, their owner and their memory.
//
// A stranger is a connection that hasn't authenticated; it counts for its IP address. After authentication it
// counts for its application. When a limit is reached, the owner that holds the most loses a connection. So
// strangers can't push out applications, and an application may use all spare capacity until another
// application needs it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "io/base/limits.h"
#include "io/node/clients/client_room.h"
#include "io/node/clients/large_inputs.h"
#include "io/node/metrics/metrics.h"
#include "io/node/ports.h"
#include "io/protocols/auth/remote.h"
#include "io/protocols/grpc/limits.h"

namespace patronus {

struct ProtocolLimits {
  size_t connections = 0;
  size_t input_bytes = 0;   // requests that are incomplete or in flight
  size_t output_bytes = 0;  // responses that clients have not read yet
};

// A node's limits for all of its clients together.
struct ClientLimits {
  ProtocolLimits http{limits::kHttpConnectionsDefault, limits::kHttpInputBytesMax,
                      limits::kHttpUnwrittenBytesMax};
  ProtocolLimits redis{limits::kRedisConnectionsDefault, limits::kRedisInputBytesMax,
                       limits::kRedisUnwrittenBytesMax};
  ProtocolLimits grpc{limits::kGrpcConnectionsDefault, limits::kGrpcHeldInputMax, limits::kGrpcHeldOutputMax};
  size_t connections = SIZE_MAX;  // across all protocols; derived from the open file limit
  size_t http_streams = limits::kHttpStreamsDefault;
  size_t grpc_streams = limits::kGrpcStreamsDefault;
  size_t write_bytes = limits::kPendingWriteBytesMax;  // writes in flight
};

// The server of one protocol.
class ClientServer {
 public:
  virtual ~ClientServer() = default;
  virtual void accept(ConnId conn, const Remote& remote, Now now) = 0;
  virtual void received(ConnId conn, std::string_view bytes, Now now) = 0;
  // The client has closed its sending side.
  virtual void end_of_input(ConnId conn, Now now) = 0;
  virtual void written(ConnId conn, size_t bytes, Now now) = 0;
  // The connection has ended. The server must remove it from the table.
  virtual void ended(ConnId conn) = 0;
  // True if the client waits for a response, so the table prefers to evict another connection.
  [[nodiscard]] virtual bool is_busy(ConnId conn) const = 0;
  // The connection may be allowed to read again. The server calls may_read() in its next flush.
  virtual void reconsider(ConnId conn) = 0;
};

class ConnectionTable {
 public:
  enum class Protocol : uint8_t { kHttp, kRedis, kGrpc };
  // The table's record of one connection. Only the table changes it.
  struct Place {
    ConnId conn = 0;
    Protocol protocol = Protocol::kHttp;
    ClientServer* server = nullptr;
    std::string address;
    bool is_proxys = false;        // comes from a trusted proxy
    std::string application = {};  // empty until the client has authenticated
    bool is_lost = false;          // evicted; enforce() will close it
    size_t input = 0;
    size_t output = 0;
    size_t kept = 0;        // bytes for the connection and its state, such as subscriptions
    size_t idle_bytes = 0;  // the part of `kept` that an idle connection needs
  };
  // A limit that was reached, and who held the most: an application, or else an address.
  struct Shortage {
    std::string limit;
    std::string application;
    std::string address = {};
  };

  ConnectionTable(const ClientLimits& limits, Ports& ports, Metrics& metrics);

  // Sets the trusted proxies. Existing connections aren't affected.
  void trust(const auth::TrustedProxies& proxies) { proxies_ = proxies; }
  // Says how many connections of Redis and gRPC an application may have; nullopt: it has no limit of its own.
  using OwnLimit = std::function<std::optional<uint64_t>(std::string_view application)>;
  void limit_applications(OwnLimit own_limit) { own_limit_ = std::move(own_limit); }
  // Adds a connection. If the table is full, it evicts a stranger. The reference is valid until remove().
  [[nodiscard]] Place& add(ConnId conn, Protocol protocol, ClientServer& server, const Remote& remote);
  void remove(Place& slot);
  // Null if `conn` is not a client connection.
  [[nodiscard]] ClientServer* server_of(ConnId conn) const;
  // Marks the connection as recently used, so that it is evicted later.
  void touch(const Place& slot) { room_of(slot).touch(slot.conn); }
  // Counts an authenticated connection for its application. Returns false if the application is at its own
  // limit, or if the table is full and the application already has its fair share. The server must then send
  // an error and close the connection.
  [[nodiscard]] bool claim(Place& slot, std::string_view application) {
    return slot.application == application || slot.is_lost || admit(slot, application);
  }
  // Counts the connection as a stranger at this address. A proxy's connection counts for the client whose
  // request it is forwarding.
  void count_for(Place& slot, std::string_view address, bool is_proxy);

  void set_input(Place& slot, size_t bytes) {
    needs_check_ = needs_check_ || bytes > slot.input;
    pool_of(slot.protocol).input += bytes - slot.input;
    slot.input = bytes;
  }
  void set_output(Place& slot, size_t bytes) {
    needs_check_ = needs_check_ || bytes > slot.output;
    pool_of(slot.protocol).output += bytes - slot.output;
    slot.output = bytes;
  }
  // Sets the memory that the server holds for the connection besides its input and output.
  void set_kept(Place& slot, size_t bytes) {
    bytes += slot.idle_bytes;
    needs_check_ = needs_check_ || bytes > slot.kept;
    kept_ += bytes - slot.kept;
    slot.kept = bytes;
  }
  // How many more bytes all connections together may keep (see set_kept()).
  [[nodiscard]] size_t room_to_keep() const;
  // Reports memory pressure of unknown cause. The next enforce() closes some connections of the client that
  // keeps the most.
  void give_way() { needs_check_ = must_give_way_ = true; }
  // False while the connection must wait for its client's other connections with large input. `active_at` is
  // when it last sent data or was served. Call it whenever its input has changed.
  [[nodiscard]] bool may_read(const Place& slot, Instant active_at, Instant now) {
    return (slot.input <= limits::kCrowdedInputBytes && large_inputs_.empty()) ||
           has_turn(slot, active_at, now);
  }
  // Sets the memory budget of all clients. `in_queues` bytes of it are in use outside their connections. Call
  // it in each turn of the event loop.
  void follow_budget(size_t bytes_max, size_t in_queues, Instant now);
  [[nodiscard]] Instant deadline() const { return large_inputs_.deadline(); }
  // The limit for all unsent responses of one protocol, in bytes.
  [[nodiscard]] size_t output_max(const ProtocolLimits& own) const {
    return std::min(own.output_bytes, bytes_max_);
  }
  // Closes the connections that were evicted or hold too much memory. It may close any connection, so don't
  // call it while one is being served.
  void enforce() {
    if (std::exchange(needs_check_, false)) end_excess();
  }
  // Resets the connection without a response, since a response would need memory. `limit` describes the limit
  // that was reached.
  void disconnect(Place& slot, std::string limit);

  void note(Shortage&& shortage);
  // The latest shortage within limits::kShortageShown; null if there was none.
  [[nodiscard]] const Shortage* shortage(Instant now) const {
    return now < shown_until_ ? &shortage_ : nullptr;
  }
  [[nodiscard]] const ClientLimits& limits() const { return limits_; }
  [[nodiscard]] size_t held_bytes() const { return sum_of(&Pool::input) + sum_of(&Pool::output); }
  [[nodiscard]] size_t kept_bytes() const { return kept_; }

 private:
  struct Pool {
    ProtocolLimits limits;
    uint64_t* count = nullptr;  // the metric that counts open connections
    std::string_view clients;   // these three are words for messages about limits
    std::string_view requests;
    std::string_view setting;
    ClientRoom strangers = {};
    ClientRoom applications = {};
    size_t input = 0;
    size_t output = 0;
  };

  [[nodiscard]] Pool& pool_of(Protocol protocol) { return pools_[static_cast<size_t>(protocol)]; }
  [[nodiscard]] ClientRoom& room_of(const Place& slot) {
    return slot.application.empty() ? pool_of(slot.protocol).strangers : pool_of(slot.protocol).applications;
  }
  [[nodiscard]] bool admit(Place& slot, std::string_view application);
  [[nodiscard]] bool is_at_own_limit(std::string_view application);
  // The number of strangers' or applications' connections in all pools.
  [[nodiscard]] size_t count_of(ClientRoom Pool::* room) const;
  // The ClientRoom with the owner that holds the most connections: that of `full`, or if `full` is null, of
  // any pool.
  [[nodiscard]] ClientRoom& most_loaded(Pool* full, ClientRoom Pool::* room);
  [[nodiscard]] Place& first_to_go(ClientRoom& room);
  [[nodiscard]] std::string text_of_limit(const Pool* full) const;
  [[nodiscard]] size_t kept_max() const;
  void end_excess();
  // Closes connections until `bytes` of the `held` memory are freed. A null `pool` means all pools.
  void free_memory(const Pool* pool, size_t Place::* held, size_t bytes, const std::string& what);
  [[nodiscard]] size_t sum_of(size_t Pool::* held) const;
  [[nodiscard]] bool has_turn(const Place& slot, Instant active_at, Instant now);
  void reconsider(const std::vector<ConnId>& conns);
  void end(const Place& slot);

  ClientLimits limits_;
  Ports& ports_;
  Metrics& metrics_;
  auth::TrustedProxies proxies_;
  OwnLimit own_limit_;
  std::array<Pool, 3> pools_;
  std::unordered_map<ConnId, Place> slots_;
  std::vector<ConnId> lost_;
  LargeInputs large_inputs_;
  size_t bytes_max_ = SIZE_MAX;
  size_t in_queues_ = 0;
  size_t kept_ = 0;
  bool must_give_way_ = false;
  bool needs_check_ = false;  // a limit may be exceeded, so enforce() must check
  Shortage shortage_;
  Instant shown_until_;
};

}  // namespace patronus
