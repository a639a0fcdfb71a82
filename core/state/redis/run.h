// Runs units (commands or transactions) on an overlay, and writes the overlay's changes to the state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/kv/transaction.h"
#include "core/state/redis/call.h"
#include "core/state/result.h"
#include "core/state/unit_result.h"

namespace patronus::redis {

// The outcome of running one unit. Besides the result for the client, it has what the node needs for scans,
// long replies and statistics.
struct Ran {
  UnitResult result;
  std::optional<ScanPlace> scanned = {};
  ReplyStep rest = nullptr;  // Call::rest
  uint64_t work = 0;
  uint32_t hits = 0;
  uint32_t misses = 0;
  bool adds = false;         // Call::adds()
  bool is_outdated = false;  // its scripts read data that has changed since, so it did nothing
  bool is_too_much = false;  // it exceeded the work limit and did nothing; the reply says so
};

// `at` is the index of the unit's log entry, if it has one.
Ran run_unit(Overlay& keys, Context context, const Unit& unit, Index at = {});

// Runs the units of a log entry in order, until the entry reaches its work limit.
class EntryUnits {
 public:
  // The operation must outlive it.
  EntryUnits(const RedisOp& op, const Context& context, Index at) : op_(op), context_(context), at_(at) {}

  // nullopt if no unit is left, or if the entry stops here. The next unit has then changed nothing.
  [[nodiscard]] std::optional<Ran> run_next(Overlay& keys);
  [[nodiscard]] Work work() const { return work_; }

 private:
  // Checks the permissions for the first unit's database once for all units, since no unit changes
  // permissions.
  void open_first_space(const Keys& state);

  const RedisOp& op_;
  Context context_;
  Index at_;
  std::string open_space_;
  size_t next_ = 0;
  Work work_ = 0;
};

// The random seed of the unit at this position in log entry `at`.
[[nodiscard]] inline uint64_t seed_of(Index at, size_t position) {
  return at.value * limits::kRedisUnitsMax + position;
}
// Chains the reply to a script's call to ScriptRun::replies_hash.
[[nodiscard]] uint64_t with_reply(uint64_t hash, std::string_view reply);
[[nodiscard]] std::string_view too_much_work();

// Adds a cleared namespace to the result, for the audit record. The result's `id` is the last such namespace,
// and its `number` counts the keys of all.
void note_flush(std::string_view ns, size_t keys, protocol::Version version, WriteResult& result);

// Writes the overlay's changes and notifications to the transaction. The overlay must not have cleared a
// namespace.
void write_changes(Overlay& changes, patronus::Transaction& keys);
// The two parts of write_changes().
void write_change(const Overlay::Change& change, patronus::Transaction& keys);
void pass_notifications(Overlay& changes, patronus::Transaction& keys);

}  // namespace patronus::redis
