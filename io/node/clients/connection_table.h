// The connections of all clients: which server has each, whose it is, and what memory it holds. When a limit
// is reached, whoever holds the most loses. A connection counts for its address until its client has said who
// it is, and from then on for that application. So strangers can't push out applications, and an application
// can take all that the others leave, but must give it back.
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

#include "io/node/clients/client_limits.h"
#include "io/node/clients/client_room.h"
#include "io/node/clients/large_inputs.h"
#include "io/node/metrics/metrics.h"
#include "io/node/ports.h"
#include "io/protocols/auth/remote.h"

namespace patronus {

// The server of one protocol.
class ClientServer {
 public:
  virtual ~ClientServer() = default;
  virtual void accept(ConnId conn, const Remote& remote, Now now) = 0;
  virtual void received(ConnId conn, std::string_view bytes, Now now) = 0;
  // The client sends no more.
  virtual void end_of_input(ConnId conn, Now now) = 0;
  virtual void written(ConnId conn, size_t bytes, Now now) = 0;
  // The server removes it from the table.
  virtual void ended(ConnId conn) = 0;
  // Its client waits for something, so another connection is rather closed.
  [[nodiscard]] virtual bool is_busy(ConnId conn) const = 0;
  // It may have become its turn to be read. The server asks may_read() again in its next flush.
  virtual void reconsider(ConnId conn) = 0;
};

class ConnectionTable {
 public:
  enum class Protocol : uint8_t { kHttp, kRedis, kGrpc };
  // Only the table changes it.
  struct Place {
    ConnId conn = 0;
    Protocol protocol = Protocol::kHttp;
    ClientServer* server = nullptr;
    std::string address;
    bool is_proxys = false;        // comes from a trusted proxy
    std::string application = {};  // empty: a stranger's
    bool is_lost = false;          // enforce() will end it
    size_t input = 0;
    size_t output = 0;
    size_t kept = 0;        // the connection itself, and what its requests have left, such as subscriptions
    size_t idle_bytes = 0;  // the first of these
  };
  // A limit that was reached, and who held the most: an application, or else an address.
  struct Shortage {
    std::string limit;
    std::string application;
    std::string address = {};
  };

  ConnectionTable(const ClientLimits& limits, Ports& ports, Metrics& metrics);

  // For the clients that connect from then on.
  void trust(const auth::TrustedProxies& proxies) { proxies_ = proxies; }
  // Says how many connections of Redis and gRPC an application may have; nullopt: it has no limit of its own.
  using OwnLimit = std::function<std::optional<uint64_t>(std::string_view application)>;
  void limit_applications(OwnLimit own_limit) { own_limit_ = std::move(own_limit); }
  // If there is no room, a stranger is disconnected. The place is valid until remove().
  [[nodiscard]] Place& add(ConnId conn, Protocol protocol, ClientServer& server, const Remote& remote);
  void remove(Place& slot);
  // Null if it is no client's connection.
  [[nodiscard]] ClientServer* server_of(ConnId conn) const;
  // The connection was used.
  void touch(const Place& slot) { room_of(slot).touch(slot.conn); }
  // Its client has proved to belong to the application. False if that has reached its own limit, or has its
  // share and there is no more room; the server then tells the client and closes the connection.
  [[nodiscard]] bool claim(Place& slot, std::string_view application) {
    return slot.application == application || slot.is_lost || admit(slot, application);
  }
  // It is a stranger's again, at this address. A proxy's counts for the client whose request it is passing
  // on.
  void count_for(Place& slot, std::string_view address, bool is_proxy);

  void set_input(Place& slot, size_t bytes) {
    needs_look_ = needs_look_ || bytes > slot.input;
    pool_of(slot.protocol).input += bytes - slot.input;
    slot.input = bytes;
  }
  void set_output(Place& slot, size_t bytes) {
    needs_look_ = needs_look_ || bytes > slot.output;
    pool_of(slot.protocol).output += bytes - slot.output;
    slot.output = bytes;
  }
  // What the server keeps for the connection besides its input and output.
  void set_kept(Place& slot, size_t bytes) {
    bytes += slot.idle_bytes;
    needs_look_ = needs_look_ || bytes > slot.kept;
    kept_ += bytes - slot.kept;
    slot.kept = bytes;
  }
  // How much more all connections may keep.
  [[nodiscard]] size_t room_to_keep() const;
  // Memory is short for an unknown reason: the next enforce() ends some connections of the client that keeps
  // the most.
  void give_way() { needs_look_ = must_give_way_ = true; }
  // False while it must wait for other connections of its client with much input. `active_at` is when it has
  // last sent something or was served. Call it whenever its input has changed.
  [[nodiscard]] bool may_read(const Place& slot, Instant active_at, Instant now) {
    return (slot.input <= limits::kCrowdedInputBytes && large_inputs_.empty()) ||
           has_turn(slot, active_at, now);
  }
  // Clients may hold `bytes_max`, of which `in_queues` are outside their connections. Call it in each turn.
  void follow_budget(size_t bytes_max, size_t in_queues, Instant now);
  [[nodiscard]] Instant deadline() const { return large_inputs_.deadline(); }
  // For all responses of one protocol.
  [[nodiscard]] size_t output_max(const ProtocolLimits& own) const {
    return std::min(own.output_bytes, bytes_max_);
  }
  // Ends the connections that have lost their place, or hold too much memory. It may end any, so call it
  // when none is being served.
  void enforce() {
    if (std::exchange(needs_look_, false)) end_excess();
  }
  // Resets the connection without an answer, which would need the memory that may be lacking.
  void disconnect(Place& slot, std::string limit);

  void note(Shortage&& shortage);
  // The latest within limits::kShortageShown; null if there was none.
  [[nodiscard]] const Shortage* shortage(Instant now) const {
    return now < shown_until_ ? &shortage_ : nullptr;
  }
  [[nodiscard]] const ClientLimits& limits() const { return limits_; }
  [[nodiscard]] size_t held_bytes() const { return sum_of(&Pool::input) + sum_of(&Pool::output); }
  [[nodiscard]] size_t kept_bytes() const { return kept_; }

 private:
  struct Pool {
    ProtocolLimits limits;
    uint64_t* count = nullptr;  // the metric
    std::string_view clients;   // these three are for findings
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
  // In all pools.
  [[nodiscard]] size_t count_of(ClientRoom Pool::* room) const;
  // The room with the client that holds the most: in the pool that is full, or if none is, in any.
  [[nodiscard]] ClientRoom& most_loaded(Pool* full, ClientRoom Pool::* room);
  [[nodiscard]] Place& first_to_go(ClientRoom& room);
  [[nodiscard]] std::string text_of_limit(const Pool* full) const;
  [[nodiscard]] size_t kept_max() const;
  void end_excess();
  // Null stands for all pools.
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
  std::unordered_map<ConnId, Place> places_;
  std::vector<ConnId> lost_;
  LargeInputs large_inputs_;
  size_t bytes_max_ = SIZE_MAX;
  size_t in_queues_ = 0;
  size_t kept_ = 0;
  bool must_give_way_ = false;
  bool needs_look_ = false;  // enforce() may find something
  Shortage shortage_;
  Instant shown_until_;
};

}  // namespace patronus
