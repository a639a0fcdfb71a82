// A Ledger has the usage counters of one application on this node, divided into periods of
// limits::kActivityPeriod. Each of the application's connections (a Client) points to the ledger, so counting
// a request needs no lookup by name.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/base/work.h"
#include "io/base/values/address.h"
#include "io/node/activity/error_log.h"
#include "io/node/activity/limits.h"
#include "io/node/activity/report.h"

namespace patronus::activity {

// The keys that an application uses most, in constant memory. It counts a sample of the requests with the
// Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005).
class BusyKeys {
 public:
  // Call it for each request that has a key. If it returns true, add() must follow.
  [[nodiscard]] bool wants_sample() { return --until_sample_ == 0; }
  void add(std::string_view ns, std::string_view key);
  // Every limits::kRecentPeriods calls, the older half of the counts is forgotten.
  void end_period();
  // A key may be listed twice.
  [[nodiscard]] std::vector<KeyCount> counts() const;

 private:
  struct Counter {
    uint64_t hash = 0;
    uint64_t inherited = 0;  // the evicted key's count; included in rank(), but not reported
    KeyCount count = {};

    [[nodiscard]] uint64_t rank() const { return inherited + count.requests; }
  };

  std::vector<Counter> present_;
  std::vector<Counter> earlier_;
  uint32_t until_sample_ = 1;
  uint32_t weight_ = 1;   // the number of requests that the next sample represents
  uint32_t samples_ = 0;  // in this period
  uint32_t periods_ = 0;
  uint64_t draws_ = 0;
};

// A completed request, as it is counted.
struct Served {
  Protocol protocol = Protocol::kHttp;
  std::string_view command;  // must point into a static table: counts are keyed by its address
  bool has_failed = false;
  std::optional<Duration> latency = {};  // nullopt if the request blocks by design, or needs no other node
  Delays delays = {};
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
  // Completes `entry` from the request, and adds it to the slow log. `client` is null if it has disconnected.
  void note_slow(const Served& request, SlowEntry&& entry, const Client* client);
  void forget_slow(Protocol protocol);
  // `all` is the total number of keys that this node has evicted from `spaces`.
  void note_evictions(uint64_t all);
  // Excludes `count` evictions that happened in a namespace before it was added to `spaces`.
  void ignore_evictions(uint64_t count) { evicted_ += count; }
  void end_period();
  // Clears the busiest keys and the slow log, which contain key names and arguments.
  void forget_keys();

  // All retained periods, starting with the current period.
  [[nodiscard]] std::vector<Period> periods() const;
  // The sum of the latest `periods` periods, including the current period.
  [[nodiscard]] Period last(size_t periods) const;
  [[nodiscard]] Period since_start() const;
  [[nodiscard]] std::vector<CommandCount> commands() const;
  // The total latency of all requests.
  [[nodiscard]] uint64_t latency_ns() const;
  [[nodiscard]] const std::deque<SlowEntry>& slow() const { return slow_; }
  [[nodiscard]] const std::list<Client*>& clients() const { return clients_; }

  const std::string name;           // Registry::application_of()
  std::string label;                // `name`, or "token:NAME" for a token that belongs to no application
  std::string token;                // the id of the token that has connected last
  int64_t created_wall_ms = 0;      // of the application's object; 0 if it has none
  std::vector<std::string> spaces;  // the namespaces that its tokens own
  bool is_retired = false;  // the application was removed; only old connections and requests use this ledger
  BusyKeys keys;
  ErrorLog errors;
  RecentTimes times;
  Instant next_old_token_notice;
  uint64_t accepted_redis = 0;  // Redis connections accepted
  uint64_t refused = 0;         // connections of any protocol refused because of a limit

 private:
  friend class Client;

  [[nodiscard]] Period present() const;

  Period present_;
  std::deque<Period> past_;  // the latest first
  Period ended_;             // all periods before the present one
  uint64_t evicted_ = 0;
  std::unordered_map<const char*, CommandCount> commands_;
  const char* last_command_ = nullptr;  // caches the last lookup, since pipelines repeat a command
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

  // Moves the connection to this ledger, or with null, out of any ledger.
  void join(std::shared_ptr<Ledger> ledger);
  [[nodiscard]] const std::shared_ptr<Ledger>& ledger() const { return ledger_; }
  // Without a port if that is unknown.
  [[nodiscard]] std::string address_text() const { return address.port == 0 ? address.host : address.text(); }

  Protocol protocol;
  const uint64_t conn;  // its ConnId
  Address address;
  std::string forwarded_for;  // the X-Forwarded-For header that `address` was taken from, if any
  const Instant accepted_at;
  Instant heard_at;
  std::string_view last_command = "NULL";
  uint64_t requests = 0;
  // The name and library that a Redis client has set for itself. Null for other protocols.
  const std::string* name = nullptr;
  const std::string* library = nullptr;

 private:
  std::shared_ptr<Ledger> ledger_;
  std::list<Client*>::iterator position_;
};

}  // namespace patronus::activity
