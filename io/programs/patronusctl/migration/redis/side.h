// One end of a copy: a Redis server, or an application's namespaces in the cluster. All calls may throw Stop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/migration/redis/resp.h"

namespace patronus::ctl::moving {

using Commands = std::vector<Command>;
using Replies = std::vector<Reply>;
using KeyNames = std::vector<std::string>;

// Thrown by Side::write() if any of its commands may or may not have taken effect, for example after the
// cluster's leader has failed.
struct UncertainWrite : Stop {};

struct ChangedKey {
  std::optional<int64_t> database;  // Redis doesn't report it
  std::string key;
};

// Reports which keys of a side change, by any client or by expiry. Redis doesn't report changes of consumer
// groups, or of a stream's last id.
class ChangeFeed {
 public:
  ChangeFeed() = default;
  ChangeFeed(const ChangeFeed&) = delete;
  ChangeFeed& operator=(const ChangeFeed&) = delete;
  virtual ~ChangeFeed() = default;

  // Returns every change that was made before this call and wasn't returned yet. Throws Stop if changes may
  // have been missed, as when the side has restarted or was emptied.
  [[nodiscard]] virtual std::vector<ChangedKey> poll() = 0;
};

class Side {
 public:
  Side() = default;
  Side(const Side&) = delete;
  Side& operator=(const Side&) = delete;
  virtual ~Side() = default;

  // For messages.
  [[nodiscard]] virtual std::string name() const = 0;
  // For a source. These fail unless it has all writes that were made before the call: a replica may lack
  // some. await_current() waits for proof, before the copy. check_current() finds a link that has broken
  // since.
  [[nodiscard]] virtual Result<> await_current() { return {}; }
  [[nodiscard]] virtual Result<> check_current() { return {}; }
  // For a destination. Fails if it is a replica, whose own writes the next synchronization discards.
  [[nodiscard]] virtual Result<> check_writable() { return {}; }
  // The numbers of the databases that have keys.
  virtual Result<std::vector<int64_t>> databases() = 0;
  // False if this side has no such database, or if databases() has found that the user may not read it.
  [[nodiscard]] virtual bool can_read(int64_t database) = 0;
  // Fails if it has no such database.
  virtual Result<> select(int64_t database) = 0;
  // These run commands in the selected database, and return a reply for each command.
  [[nodiscard]] virtual Replies read(const Commands& commands) = 0;
  [[nodiscard]] virtual Replies write(const Commands& commands) = 0;
  // Starts a feed of the changes from now on, in `database` or else in all databases. The side must outlive
  // the feed.
  [[nodiscard]] virtual std::unique_ptr<ChangeFeed> changes(std::optional<int64_t> database) = 0;

  // The reason why this side can't store the key; nullopt if it can. `bytes` is the size of a string, and 0
  // for other types.
  [[nodiscard]] virtual std::optional<std::string> refusal(std::string_view key, size_t bytes) const = 0;
  [[nodiscard]] virtual int64_t ttl_ms_max() const = 0;
  // Whether this side supports the stream counters of Redis 7: ENTRIESADDED, MAXDELETEDID and ENTRIESREAD.
  [[nodiscard]] virtual bool has_stream_counters() const = 0;

  // Whether it has the commands for the expiry of hash fields. A database must be selected.
  [[nodiscard]] bool has_field_expiry();
  [[nodiscard]] Reply read_one(const Command& command) { return std::move(read({command}).front()); }
  // Sends the commands again after an UncertainWrite.
  [[nodiscard]] Replies write_idempotent(const Commands& commands);
  // The number of keys in the selected database.
  [[nodiscard]] int64_t key_count() { return read_one({"DBSIZE"}).number; }
  // Lists the keys of the selected database in batches. It may list a key twice.
  void scan_keys(const std::function<void(KeyNames&)>& take);

 private:
  std::optional<bool> has_field_expiry_;
};

// Whether INFO says that hashes of this database have fields that expire.
[[nodiscard]] bool has_expiring_fields(Side& side, int64_t database);
// Runs `write` until it throws no UncertainWrite, a limited number of times.
void retry_uncertain(const std::function<void()>& write);

}  // namespace patronus::ctl::moving
