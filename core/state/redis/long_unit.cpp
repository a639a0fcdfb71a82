#include "core/state/redis/long_unit.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/mutant.h"
#include "core/state/kv/long_job.h"
#include "core/state/redis/run.h"
#include "core/state/redis/slices.h"
#include "core/state/redis/writes.h"

namespace patronus::redis {
namespace {

constexpr std::string_view kTooLongUnit =
    "ERR this is too much at once, so nothing was done: a transaction or script can change about a million "
    "keys or elements, each of its commands 100,000, and return 64 MiB";
constexpr std::string_view kTooManyElements =
    "ERR this is too much at once, so nothing was done: a request can remove, copy or combine about three "
    "million elements; use smaller ranges";
constexpr std::string_view kLateFlush =
    "ERR in such a large transaction or script, FLUSHDB and FLUSHALL must come before the other writes; "
    "nothing was done";
// A typical change needs at least this many bytes of commands. It only sizes a reservation.
constexpr size_t kBytesForChange = 16;
constexpr size_t kTriedChangeBytes = 320;  // memory overhead of a change in the first run
constexpr Work kEvictionWork = 80;         // per evicted key

// The commands run twice: on an overlay, to find out whether all of them can be done, and then on the keys.
// Both runs see the same keys, time and rights, so they do the same.
class LongUnit final : public LongJob {
 public:
  LongUnit(RedisOp op, FixedRights rights, const Stamp& now, uint64_t seed, Keys::Named rewritten)
      : op_(std::move(op)),
        rights_(std::move(rights)),
        now_(now),
        seed_(seed),
        rewritten_(std::move(rewritten)),
        pass_(first_pass()) {
    tried_.reserve(unit().commands.size() / kBytesForChange);
    tried_.pass_cleared_keys();
  }

  [[nodiscard]] std::unique_ptr<LongJob> copy() const override { return std::make_unique<LongUnit>(*this); }
  [[nodiscard]] std::optional<WriteResult> step(Transaction& keys) override;
  [[nodiscard]] size_t reserved_bytes() const override {
    return is_refused_ || phase_ == Phase::kEvicting ? 0
                                                     : static_cast<size_t>(std::max<int64_t>(unwritten_, 0));
  }
  [[nodiscard]] size_t memory_bytes() const override {
    // The first run has a copy of what it has read of the commands.
    const size_t copies = phase_ == Phase::kTrying || phase_ == Phase::kForgetting ? 2 : 1;
    size_t bytes = copies * unit().bytes() + tried_.changes() * kTriedChangeBytes + reply_.capacity();
    // In the first run, a command that works in steps keeps its own copy of the elements that it adds or
    // removes.
    if (phase_ == Phase::kTrying && pass_.slices.has_stepped()) {
      for (const auto& [ns, growth] : growth_) bytes += static_cast<size_t>(std::abs(growth));
    }
    return bytes;
  }

 private:
  enum class Phase : uint8_t { kTrying, kForgetting, kWriting, kEvicting };
  // The progress of one run.
  struct Pass {
    Slices slices;
    int64_t database = 0;
    int protocol = 2;
    std::optional<Random> random = {};
  };

  [[nodiscard]] const Unit& unit() const { return op_.units.front(); }
  [[nodiscard]] Pass first_pass() const { return {Slices(!unit().ran), unit().database, op_.protocol}; }
  [[nodiscard]] bool is_at_end() const { return pass_.slices.is_at_end(unit().commands.view()); }
  // Runs the commands of one step. False if the unit can't be done; the reply says why.
  [[nodiscard]] bool run_some(Overlay& overlay, protocol::Version version);
  // Like run_some(), these two return false and write an error reply if the unit can't be done.
  [[nodiscard]] bool count_changes(size_t first, const Keys& state);
  [[nodiscard]] bool check_quota(const Transaction& keys);
  [[nodiscard]] bool refuse(std::string_view error);

  void try_some(Transaction& keys);
  void write_some(Transaction& keys);
  // False once nothing more is to be evicted.
  [[nodiscard]] bool evict_some(Transaction& keys);
  [[nodiscard]] WriteResult take_result();

  RedisOp op_;
  FixedRights rights_;
  Stamp now_;
  uint64_t seed_;
  Keys::Named rewritten_;  // Keys::rewritten() of the write's first entry
  Phase phase_ = Phase::kTrying;
  Pass pass_;
  std::string reply_;
  Work work_ = 0;  // of the commands in both runs
  WriteResult result_;

  // What the first run finds.
  Overlay tried_{nullptr};
  std::map<std::string, int64_t, std::less<>> growth_;  // in bytes, for each changed namespace
  std::set<std::string, std::less<>> changed_;          // namespaces in which single keys change
  int64_t unwritten_ = 0;  // peak growth of the first run, minus what the second run has written
  size_t commands_ = 0;
  size_t reply_bytes_ = 0;
  uint64_t replies_hash_ = 0;
  bool adds_ = false;
  bool is_refused_ = false;
};

bool LongUnit::refuse(std::string_view error) {
  reply_.clear();
  ReplyWriter(reply_, op_.protocol).error(error);
  return false;
}

bool LongUnit::run_some(Overlay& overlay, protocol::Version version) {
  Context context{op_.application, std::nullopt, pass_.protocol, now_, seed_, true, pass_.database};
  context.version = version;
  context.fixed_rights = &rights_;
  Call call(overlay, context, reply_);
  call.random = pass_.random;
  const bool is_trying = phase_ == Phase::kTrying;
  try {
    // To commit a change takes about as much as to make it.
    while (!is_at_end() && call.work() <= long_step_work() / 2) {
      call.context.work_max = is_trying ? call.work() + limits::kRedisWorkMax : UINT64_MAX;
      const Slices::Step done = pass_.slices.run_next(unit().commands.view(), call, reply_);
      if (done == Slices::Step::kBroken) {
        if (unit().is_transaction) reply_.insert(1, "EXECABORT Transaction discarded because of: ");
        return false;
      }
      if (done == Slices::Step::kSlice) continue;
      if (is_trying) {
        ++commands_;
        reply_bytes_ += reply_.size();
        if (unit().ran) replies_hash_ = with_reply(replies_hash_, reply_);
      }
      if (is_trying || unit().ran) reply_.clear();
    }
  } catch (const TooMuchWork&) {
    return refuse(kTooLongUnit);
  }
  pass_.database = call.context.database;
  pass_.protocol = call.out.protocol();
  pass_.random = call.random;
  adds_ = adds_ || call.adds();
  work_ += call.work();
  const bool is_too_much =
      work_ > limits::kLongWorkMax || (!unit().ran && reply_bytes_ > limits::kRedisReplyBytesMax);
  return !is_trying || !is_too_much || refuse(pass_.slices.has_stepped() ? kTooManyElements : kTooLongUnit);
}

bool LongUnit::count_changes(size_t first, const Keys& state) {
  const auto cost = [](const Item& item) { return item ? static_cast<int64_t>(cost_of(item.view())) : 0; };
  for (size_t number = first; number < tried_.changes(); ++number) {
    const Overlay::Change change = tried_.change(number);
    if (is_system_namespace(change.ns)) continue;
    state.meter().add(limits::kRedisChangeWork);
    const Space& space = state.space(change.ns);
    int64_t& growth = growth_.try_emplace(std::string(change.ns)).first->second;
    if (change.key.empty()) {
      // Clearing works by revision, so it can't tell which keys of this write came before it.
      if (changed_.contains(change.ns)) return refuse(kLateFlush);
      growth = -static_cast<int64_t>(space.bytes - space.cleared_bytes);
      continue;
    }
    changed_.emplace(change.ns);
    growth += cost(change.value.item);
    if (const std::optional<Value> earlier = tried_.take_replaced(number)) {
      growth -= cost(earlier->item);
    } else if (const Item* stored = state.find_item(space, change.key);
               stored != nullptr && !space.is_cleared(stored->view())) {
      growth -= cost(*stored);
    }
  }
  return true;
}

// The growth must fit the quota after every step. A budget with eviction evicts after the write.
bool LongUnit::check_quota(const Transaction& keys) {
  const Keys& state = keys.keys();
  int64_t all = 0;
  for (const auto& [ns, own] : growth_) {
    all += own;
    const Budget budget = state.registry().budget_of(ns);
    int64_t more = 0;
    for (const auto& [other, bytes] : growth_) more += budget.covers(other) ? bytes : 0;
    if (!budget.quota || more <= 0) continue;
    const size_t used = state.used_bytes(budget);
    const bool evicts = budget.eviction != Eviction::kNone && used <= *budget.quota;
    if (static_cast<size_t>(more) + (evicts ? 0 : used) > *budget.quota) return refuse(kOutOfMemory);
  }
  unwritten_ = std::max(unwritten_, all);
  return std::cmp_less_equal(all, keys.room().left_for(adds_ ? Share::kEdits : Share::kOrdinary)) ||
         refuse(kOutOfMemory);
}

void LongUnit::try_some(Transaction& keys) {
  tried_.set_state(&keys.keys());
  const size_t first = tried_.changes();
  is_refused_ =
      !run_some(tried_, keys.terms().version) || !count_changes(first, keys.keys()) || !check_quota(keys);
  tried_.news().clear();
  tried_.set_state(nullptr);
  if (!is_refused_ && !is_at_end()) return;
  phase_ = Phase::kForgetting;
  if (is_refused_) return;
  // Without a reply there is no result, so the script's node sends it again.
  is_refused_ = unit().ran && replies_hash_ != unit().ran->replies_hash && !MUTANT(kTrustScripts);
  pass_ = first_pass();
  if (unit().is_transaction && !unit().ran) ReplyWriter(reply_, op_.protocol).array(commands_);
}

void LongUnit::write_some(Transaction& keys) {
  Overlay changes(&keys.keys());
  unwritten_ += static_cast<int64_t>(keys.keys().quota_bytes());
  // The first run has succeeded with the same input.
  const bool is_done = !run_some(changes, keys.terms().version) || is_at_end();
  for (size_t number = 0; number < changes.changes(); ++number) {
    const Overlay::Change change = changes.change(number);
    if (!change.key.empty()) {
      write_change(change, keys);
      continue;
    }
    note_flush(change.ns, keys.keys().count(change.ns), keys.terms().version, result_);
    // These keys have the write's own revision, so the clearing would not delete them.
    for (const auto& [ns, item] : rewritten_) {
      if (ns == change.ns && keys.keys().find(ns, item.key())) keys.remove(ns, item.key());
    }
    keys.commit();
    keys.clear_earlier(change.ns, {});
  }
  keys.commit();
  unwritten_ -= static_cast<int64_t>(keys.keys().quota_bytes());
  pass_notifications(changes, keys);
  if (is_done) phase_ = Phase::kEvicting;
}

bool LongUnit::evict_some(Transaction& keys) {
  const size_t count_max = long_step_work() / kEvictionWork + 1;
  for (const std::string& ns : changed_) {
    const Budget budget = keys.keys().registry().budget_of(ns);
    // In the order of expiry, each step may have to pass this write's own keys again, so the steps are
    // larger.
    const size_t most = budget.eviction == Eviction::kOldest ? count_max : limits::kEvictedPerWriteMax;
    const size_t evicted = keys.evict(budget, keys.keys().excess(budget), most);
    keys.commit();
    if (evicted > 0) return true;
  }
  return false;
}

WriteResult LongUnit::take_result() {
  if (!is_refused_ && unit().ran) reply_ = unit().ran->reply.view();
  const Work of_script = unit().ran ? unit().ran->took_us * kWorkPerMicrosecond : 0;
  const bool is_over_quota = is_refused_ && reply_.starts_with("-OOM");
  if (!reply_.empty())
    result_.units.push_back(
        {.reply = std::move(reply_), .work = {work_ + of_script}, .is_over_quota = is_over_quota});
  return std::move(result_);
}

std::optional<WriteResult> LongUnit::step(Transaction& keys) {
  if (phase_ == Phase::kTrying) {
    try_some(keys);
  } else if (phase_ == Phase::kForgetting) {
    const size_t count = std::min<size_t>(tried_.changes(), long_step_work() / limits::kRedisFindWork + 1);
    keys.keys().meter().add(count * limits::kRedisFindWork);
    tried_.roll_back({tried_.changes() - count});
    if (tried_.changes() == 0 && is_refused_) return take_result();
    if (tried_.changes() == 0) phase_ = Phase::kWriting;
  } else if (phase_ == Phase::kWriting) {
    write_some(keys);
  } else if (!evict_some(keys)) {
    return take_result();
  }
  return std::nullopt;
}

FixedRights rights_to_databases(const RedisOp& op, const Transaction& keys) {
  FixedRights rights;
  const std::optional<Principal>& who = keys.terms().caller;
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database) {
    const std::string ns = redis_database(op.application, database);
    if (namespace_fault(ns)) continue;
    if (!who || keys.keys().registry().permits(*who, Action::kRead, ns)) rights.readable.push_back(ns);
    if (!who || keys.keys().registry().permits(*who, Action::kWrite, ns)) rights.writable.push_back(ns);
  }
  return rights;
}

}  // namespace

WriteResult run_staged(RedisOp op, Transaction& keys) {
  FixedRights rights = rights_to_databases(op, keys);
  const Unit& unit = op.units.front();
  const bool fits_entry = unit.commands.size() <= limits::kRedisCommandBytesMax;
  const bool is_stepped_command = !unit.is_transaction && !unit.ran && fits_entry &&
                                  Slices::can_step_first(unit.commands.view(), keys.terms().version);
  const bool has_steps =
      unit.is_transaction || unit.ran || is_stepped_command || Slices::suit(unit.commands.view());
  op.allowance = 0;
  // A long write blocks other writers, so a read-only caller must not start one.
  if (!has_steps || rights.writable.empty() || namespace_fault(op.application)) return run(op, keys);

  // An empty transaction has this reply unless a watched key has changed.
  RedisOp first{op.application, false, op.protocol, {{unit.database, {}, true, unit.watched}}};
  if (WriteResult result = run(first, keys); result.units.front().reply != "*0\r\n") return result;
  // Try a single log entry first. Earlier versions did so, and a long write behaves differently in some
  // details.
  if (fits_entry) {
    first.units = op.units;
    const Work allowance = is_stepped_command ? limits::kRedisEntryWork : limits::kRedisWorkMax;
    first.allowance = static_cast<uint32_t>(CEILING(kLongStepWork, allowance));
    if (WriteResult result = run(first, keys); !result.units.empty()) return result;
  }
  const Stamp now = unit.ran ? unit.ran->now : Stamp{keys.keys().lease_ms(), keys.terms().wall_ms};
  const uint64_t seed = unit.ran ? unit.ran->seed : seed_of(keys.terms().at, 0);
  std::vector<std::string> held = rights.readable;
  keys.continue_with(std::move(held), std::make_unique<LongUnit>(std::move(op), std::move(rights), now, seed,
                                                                 keys.keys().rewritten()));
  return {};
}

}  // namespace patronus::redis
