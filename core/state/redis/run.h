// Runs units of commands on an overlay, and writes its changes to the state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/state/kv/transaction.h"
#include "core/state/redis/call.h"
#include "core/state/unit_result.h"

namespace patronus::redis {

struct Ran {
  UnitResult result;
  std::optional<ScanPlace> scanned = {};
  ReplyStep rest = nullptr;  // Call::rest
  uint64_t work = 0;
  uint32_t hits = 0;
  uint32_t misses = 0;
  bool adds = false;         // Call::adds()
  bool is_outdated = false;  // its scripts saw something else, so it did nothing
  bool is_too_much = false;  // it did nothing, and the reply says so
};

// `at` is the unit's entry, if it has one.
Ran run_unit(Overlay& keys, Context context, const Unit& unit, Index at = {});

// Runs the units of an entry one after the other, as far as the entry goes.
class EntryUnits {
 public:
  // The operation must outlive it.
  EntryUnits(const RedisOp& op, const Context& context, Index at) : op_(op), context_(context), at_(at) {}

  // nullopt: the entry stops, and this unit has done nothing.
  [[nodiscard]] std::optional<Ran> run_next(Overlay& keys);
  [[nodiscard]] Work work() const { return work_; }

 private:
  // No unit changes rights, so those to the first one's database are checked once for all.
  void open_first_space(const Keys& state);

  const RedisOp& op_;
  Context context_;
  Index at_;
  std::string open_space_;
  size_t next_ = 0;
  Work work_ = 0;
};

// What the unit at this position of an entry draws its random numbers from.
[[nodiscard]] inline uint64_t seed_of(Index at, size_t position) {
  return at.value * limits::kRedisUnitsMax + position;
}
// Chains the reply to a script's call to ScriptRun::replies_hash.
[[nodiscard]] uint64_t with_reply(uint64_t hash, std::string_view reply);
[[nodiscard]] std::string_view too_much_work();

// Makes the overlay's changes, among which is no clearing, those of the transaction.
void write_changes(Overlay& changes, patronus::Transaction& keys);
// Its two parts.
void write_change(const Overlay::Change& change, patronus::Transaction& keys);
void pass_news(Overlay& changes, patronus::Transaction& keys);

}  // namespace patronus::redis
