// What one application does at this node. Each of its connections keeps a pointer to it, so counting a
// request needs no search by name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/base/work.h"
#include "io/base/values/address.h"
#include "io/node/activity/busy_keys.h"
#include "io/node/activity/report.h"

namespace patronus::activity {

// A request that has got its response.
struct Served {
  Protocol protocol = Protocol::kHttp;
  std::string_view command;  // from a fixed table: its address identifies it
  bool has_failed = false;
  std::optional<Duration> latency = {};  // nullopt: it waits by design, or needs no other node
  Work work = 0;
  size_t bytes_in = 0;
  size_t bytes_out = 0;
  uint32_t hits = 0;
  uint32_t misses = 0;

  [[nodiscard]] bool is_slow() const {
    return work >= limits::kSlowTime.count() * kWorkPerMicrosecond || bytes_in >= limits::kSlowBytes ||
           bytes_out >= limits::kSlowBytes;
  }
};

class Client;

class Ledger {
 public:
  explicit Ledger(std::string application) : name(std::move(application)), label(name) {}

  void count(const Served& request);
  // `entry` has what `request` lacks. `client` is null if it has left.
  void note_slow(const Served& request, SlowEntry&& entry, const Client* client);
  void forget_slow(Protocol protocol);
  // `all`: how many keys this node has evicted from `spaces`.
  void note_evictions(uint64_t all);
  // So many were evicted from a namespace before it was added to `spaces`.
  void ignore_evictions(uint64_t count) { evicted_ += count; }
  void end_period();
  // Forgets names of keys and arguments.
  void forget_keys();

  // The present one first.
  [[nodiscard]] std::vector<Period> periods() const;
  // So many of them together.
  [[nodiscard]] Period last(size_t periods) const;
  [[nodiscard]] Period since_start() const;
  [[nodiscard]] std::vector<CommandCount> commands() const;
  // Of all requests together.
  [[nodiscard]] uint64_t latency_ns() const;
  [[nodiscard]] const std::deque<SlowEntry>& slow() const { return slow_; }
  [[nodiscard]] const std::list<Client*>& clients() const { return clients_; }

  const std::string name;  // Registry::application_of()
  std::string label;       // the name, or "token:" and its name for a token that belongs to no application
  std::string token;       // the id of the token that has connected last
  int64_t created_wall_ms = 0;      // of the application's object; 0 if it has none
  std::vector<std::string> spaces;  // the namespaces that its tokens own
  bool is_retired = false;  // its application was removed, and only old connections and requests have it
  BusyKeys keys;
  uint64_t accepted_redis = 0;  // connections
  uint64_t refused = 0;         // connections of any protocol, for a limit

 private:
  friend class Client;

  [[nodiscard]] Period present() const;

  Period present_;
  std::deque<Period> past_;  // the latest first
  Period ended_;             // all periods before the present one
  uint64_t evicted_ = 0;
  std::unordered_map<const char*, CommandCount> commands_;
  const char* last_command_ = nullptr;  // with its count, since pipelines repeat a command
  CommandCount* last_count_ = nullptr;
  std::deque<SlowEntry> slow_;
  std::list<Client*> clients_;
};

// A client's connection, as lists of clients show it. Its server owns it and keeps it up to date.
class Client {
 public:
  Client(Protocol its_protocol, uint64_t its_conn, Address from, Instant now)
      : protocol(its_protocol), conn(its_conn), address(std::move(from)), accepted_at(now), heard_at(now) {}
  ~Client() { join(nullptr); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // From then on it is that application's. Null: it is nobody's.
  void join(std::shared_ptr<Ledger> ledger);
  [[nodiscard]] const std::shared_ptr<Ledger>& ledger() const { return ledger_; }
  // Without a port if that is unknown.
  [[nodiscard]] std::string address_text() const { return address.port == 0 ? address.host : address.text(); }

  Protocol protocol;
  const uint64_t conn;  // its ConnId
  Address address;
  std::string forwarded_for;  // the header from which the address is, if a proxy has sent one
  const Instant accepted_at;
  Instant heard_at;
  std::string_view last_command = "NULL";
  uint64_t requests = 0;
  // What a Redis client has said about itself; null for others.
  const std::string* name = nullptr;
  const std::string* library = nullptr;

 private:
  std::shared_ptr<Ledger> ledger_;
  std::list<Client*>::iterator place_;
};

}  // namespace patronus::activity
