// Executes batches (key_ops.h): first all comparisons, then all checks, then the steps.
#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/history/keys_at.h"
#include "core/state/kv/access_keys.h"
#include "core/state/kv/compare.h"
#include "core/state/kv/key_ranges.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/limits.h"
#include "core/state/kv/long_deletion.h"
#include "core/state/kv/writes.h"
#include "core/state/version_one/room.h"

namespace patronus {
namespace {

// What the response to a step takes besides key and value.
constexpr size_t kStepAnswerBytes = 64;

// The end of the keys that a step concerns, as in KeyRange.
std::string end_of_keys(const BatchStep& step) {
  return step.kind == StepKind::kDeletePrefix ? end_of_prefix(step.key) : step.end;
}

bool is_deletion(const BatchStep& step) {
  return step.kind == StepKind::kDelete || step.kind == StepKind::kDeletePrefix;
}

size_t bytes_returned_in(const StepResult& done) {
  size_t bytes = kStepAnswerBytes + done.key.size() + (done.record ? done.record->value.size() : 0);
  for (const KeyRecord& one : done.keys) bytes += kStepAnswerBytes + one.key.size() + one.record.value.size();
  return bytes;
}

// The sizes of a batch's puts, for the ranges that contain them.
class PutSizes {
 public:
  PutSizes(const std::vector<const BatchStep*>& steps, bool counts_keys) {
    for (const BatchStep* step : steps) {
      if (step->kind == StepKind::kPut) sums_.emplace_back(step->key, of(*step, counts_keys));
    }
    std::ranges::sort(sums_);
    for (size_t i = 1; i < sums_.size(); ++i) sums_[i].second += sums_[i - 1].second;
  }

  [[nodiscard]] static size_t of(const BatchStep& put, bool counts_key) {
    return put.value.size() + put.content_type.size() + (counts_key ? kStepAnswerBytes + put.key.size() : 0);
  }
  [[nodiscard]] size_t in(const KeyRange& range) const {
    const auto first = std::ranges::lower_bound(sums_, range.first, {}, &Sum::first);
    const auto end = std::partition_point(first, sums_.end(),
                                          [&](const Sum& one) { return range.is_before_end(one.first); });
    const auto before = [&](auto at) { return at == sums_.begin() ? 0 : std::prev(at)->second; };
    return before(end) - before(first);
  }

 private:
  using Sum = std::pair<std::string_view, size_t>;  // a key, and the sizes up to it
  std::vector<Sum> sums_;
};

bool is_well_formed(const BatchStep& step, protocol::Version version) {
  const bool is_put = step.kind == StepKind::kPut;
  const bool has_life = step.lease || step.ttl_ms != 0;
  if (has_life && (!is_put || step.keeps_life || (step.lease && step.ttl_ms != 0))) return false;
  // The bounds of a range need not be possible keys.
  return end_of_keys(step).empty() ? !key_fault(step.key, version) : !is_put;
}

class BatchRun {
 public:
  BatchRun(const BatchOp& op, Transaction& changes) : op_(op), changes_(changes), keys_(changes.keys()) {}

  WriteResult run();

 private:
  // How many keys may still be looked at. Expired keys count too, since looking at them takes as long.
  [[nodiscard]] size_t may_look_at(uint64_t looked_before) const {
    return growth(keys_.looked() - looked_before, limits::kDeletePrefixKeysMax);
  }
  // Whether the comparisons of ranges look at few enough keys.
  [[nodiscard]] bool may_compare() const;
  [[nodiscard]] bool holds(const Compare& compare) const;
  // Adds the steps, and after each branch those that its comparisons choose. Returns false if there are too
  // many, or if a branch leads back to an earlier one.
  [[nodiscard]] bool choose(const std::vector<BatchStep>& steps, size_t next_branch);
  // Why the step can't be executed, or the steps can't in one entry; nullopt if they can.
  [[nodiscard]] std::optional<Outcome> obstacle(const BatchStep& step) const;
  [[nodiscard]] std::optional<Outcome> obstacle();
  // An upper bound of the values that a step returns.
  [[nodiscard]] size_t returned_by(const BatchStep& step, const PutSizes& puts) const;
  void execute(const BatchStep& step, StepResult& done);
  void put(const BatchStep& step, StepResult& done);
  [[nodiscard]] Share share() const;
  [[nodiscard]] bool is_wide() const { return steps_.size() > limits::kBatchOpsMax; }

  // A long batch puts off its deletions. So it can't put a key that it has deleted, and its reads leave out
  // the deleted ranges.
  [[nodiscard]] bool is_long(Outcome in_one_entry) const;
  [[nodiscard]] WriteResult run_long(WriteResult result);
  // False if the batch has looked at too many keys.
  [[nodiscard]] bool get_outside(const KeyRanges& deleted, const BatchStep& step, StepResult& done,
                                 size_t& looked);

  const BatchOp& op_;
  Transaction& changes_;
  const Keys& keys_;
  std::vector<const BatchStep*> steps_;  // those that the comparisons have chosen
  std::vector<StepResult> results_;      // one for each
  size_t deleted_ = 0;                   // at most, as far as obstacle() has come
  bool all_are_leased_ = true;
};

WriteResult BatchRun::run() {
  WriteResult result;
  if (stored_namespace_fault(op_.ns) || is_lease_namespace(op_.ns)) return refused(Outcome::kRefused);
  if (!may_compare()) return refused(Outcome::kTooLarge);
  for (size_t i = 0; i < op_.compare.size() && result.succeeded; ++i) {
    if (holds(op_.compare[i])) continue;
    result.succeeded = false;
    result.failed_compare = static_cast<uint32_t>(i);
  }
  if (!result.succeeded && !op_.otherwise) {
    const bool is_lock = op_.compare[result.failed_compare].target == CompareTarget::kLock;
    result.outcome = is_lock ? Outcome::kLockLost : Outcome::kCompareFailed;
    return result;
  }
  if (!choose(result.succeeded ? op_.then : *op_.otherwise, 0)) return refused(Outcome::kRefused);
  result.outcome = obstacle().value_or(Outcome::kOk);
  if (is_long(result.outcome)) return run_long(std::move(result));
  if (result.outcome != Outcome::kOk) return result;
  for (size_t i = 0; i < steps_.size(); ++i) execute(*steps_[i], results_[i]);
  if (std::optional<WriteResult> refusal = changes_.commit(op_.ns, share())) return *refusal;
  result.steps = std::move(results_);
  return result;
}

Share BatchRun::share() const {
  if (op_.ns == kJoinNamespace) return share_of_revocation(changes_.terms().version);
  return op_.ns == kConfigNamespace    ? Share::kUnlimited
         : is_system_namespace(op_.ns) ? Share::kSystem
         : all_are_leased_             ? Share::kLeased
                                       : Share::kOrdinary;
}

bool BatchRun::may_compare() const {
  const uint64_t before = keys_.looked();
  const auto is_bounded = [&](const Compare& compare) {
    return compare.end.empty() || keys_.for_each(op_.ns, {compare.key, compare.end}, may_look_at(before),
                                                 [](const KeyView&) { return true; });
  };
  return std::ranges::all_of(op_.compare, is_bounded) &&
         std::ranges::all_of(op_.branches, [&](const BatchBranch& branch) {
           return std::ranges::all_of(branch.compare, is_bounded);
         });
}

bool BatchRun::choose(const std::vector<BatchStep>& steps, size_t next_branch) {
  const bool may_be_wide = changes_.terms().version >= protocol::kLargeBatches;
  for (const BatchStep& step : steps) {
    if (steps_.size() == (may_be_wide ? limits::kWideBatchOpsMax : limits::kBatchOpsMax)) return false;
    steps_.push_back(&step);
    results_.push_back({step.kind, step.key, std::nullopt, 0});
    if (step.kind != StepKind::kBranch) continue;
    if (step.number < next_branch || step.number >= op_.branches.size()) return false;
    const BatchBranch& branch = op_.branches[step.number];
    const bool branched = std::ranges::all_of(branch.compare, [&](const Compare& one) { return holds(one); });
    results_.back().branched = branched;
    if (!choose(branched ? branch.then : branch.otherwise, step.number + 1)) return false;
  }
  return true;
}

bool BatchRun::holds(const Compare& compare) const {
  if (compare.target == CompareTarget::kLock) {
    return relates(compare.relation, Leases(keys_).holder(compare.key).value, compare.number) ||
           MUTANT(kNoFencing);
  }
  if (compare.end.empty()) return holds_for(compare, keys_.get(op_.ns, compare.key));
  std::optional<bool> all;
  keys_.for_each(op_.ns, {compare.key, compare.end}, limits::kDeletePrefixKeysMax, [&](const KeyView& one) {
    all = holds_for(compare, one);
    return *all && !MUTANT(kCompareFirstOfRange);
  });
  return all ? *all : holds_for(compare, std::nullopt);
}

std::optional<Outcome> BatchRun::obstacle(const BatchStep& step) const {
  if (step.kind == StepKind::kBranch) return std::nullopt;
  if (!is_well_formed(step, changes_.terms().version)) return Outcome::kRefused;
  if (step.lease && !Leases(keys_).lives(step.lease)) return Outcome::kNoSuchLease;
  const bool keeps = step.kind == StepKind::kPut && (step.keeps_value || step.keeps_life);
  return keeps && !keys_.get(op_.ns, step.key) ? std::optional(Outcome::kNotFound) : std::nullopt;
}

std::optional<Outcome> BatchRun::obstacle() {
  const uint64_t before = keys_.looked();
  for (const BatchStep* step : steps_) {
    if (step->kind == StepKind::kBranch) continue;
    if (const std::optional<Outcome> own = obstacle(*step)) return own;
    size_t found = 0;
    if (const std::string end = end_of_keys(*step); !end.empty()) {
      const auto count = [&](const KeyView&) { return ++found > 0; };
      if (!keys_.for_each(op_.ns, {step->key, end}, may_look_at(before), count)) return Outcome::kTooLarge;
    }
    if (is_deletion(*step)) deleted_ += std::max<size_t>(found, 1);
  }
  const bool returns_keys = std::ranges::any_of(
      steps_, [](const BatchStep* step) { return step->kind == StepKind::kGet || step->returns_old; });
  const PutSizes puts = returns_keys ? PutSizes(steps_, is_wide()) : PutSizes({}, false);
  size_t returned = 0;
  for (const BatchStep* step : steps_)
    returned += kStepAnswerBytes + step->key.size() + returned_by(*step, puts);
  if (returned > changes_.terms().returned_max) return Outcome::kTooLarge;
  if (version_one::lacks_room(op_, steps_, changes_)) return Outcome::kQuotaExceeded;
  return std::nullopt;
}

size_t BatchRun::returned_by(const BatchStep& step, const PutSizes& puts) const {
  if (step.kind != StepKind::kGet && !step.returns_old) return 0;
  const std::string end = end_of_keys(step);
  const KeyRange range{step.key, end};
  // After deletions of the same batch, a get with a limit returns keys further on.
  const size_t most = step.number == 0 ? 0 : step.number + deleted_;
  size_t bytes = 0;
  size_t count = 0;
  keys_.for_each(op_.ns, range, limits::kDeletePrefixKeysMax, [&](const KeyView& one) {
    bytes += one.value.size() + one.content_type.size();
    if (!range.is_one_key()) bytes += kStepAnswerBytes + one.key.size();
    return ++count != most;
  });
  // A get after a put of the same batch returns what was put. A put never returns its own value, but version
  // 1 counts it.
  const bool counts_itself = changes_.terms().version < protocol::kWideKeys;
  const size_t own = step.kind == StepKind::kPut && !counts_itself ? PutSizes::of(step, is_wide()) : 0;
  return bytes + puts.in(range)-own;
}

void BatchRun::execute(const BatchStep& step, StepResult& done) {
  if (step.kind == StepKind::kBranch) return;
  if (step.kind == StepKind::kPut) return put(step, done);
  const std::string end = end_of_keys(step);
  const KeyRange range{step.key, end};
  std::vector<KeyView> found;
  keys_.for_each(op_.ns, range, limits::kDeletePrefixKeysMax + limits::kWideBatchOpsMax,
                 [&](const KeyView& one) {
                   found.push_back(one);
                   return true;
                 });
  if (step.kind == StepKind::kGet && range.is_one_key()) {
    if (!found.empty()) done.record = found.front().record();
    return;
  }
  const bool gets = step.kind == StepKind::kGet;
  (gets ? done.count : done.deleted) = found.size();
  for (const KeyView& one : found) {
    const bool is_returned = gets ? step.number == 0 || done.keys.size() < step.number : step.returns_old;
    if (is_returned) done.keys.push_back({std::string(one.key), one.record()});
    if (!gets) changes_.remove(op_.ns, one.key);
  }
}

void BatchRun::put(const BatchStep& step, StepResult& done) {
  const std::optional<KeyView> old = keys_.get(op_.ns, step.key);
  KeyView content{.key = step.key,
                  .content_type = step.content_type,
                  .expires_lease_ms = changes_.expiry_after(step.ttl_ms),
                  .lease = step.lease};
  content.set_value(step.value);
  if (old && step.keeps_value) {
    content.share_value_of(*old);
    content.content_type = old->content_type;
  }
  if (old && step.keeps_life) {
    content.expires_lease_ms = old->expires_lease_ms;
    content.lease = old->lease;
  }
  all_are_leased_ = all_are_leased_ && content.lease;
  done.record = changes_.put(op_.ns, content).numbers();
  if (old && step.returns_old) done.keys.push_back({step.key, old->record()});
}

bool BatchRun::is_long(Outcome in_one_entry) const {
  // A test's lower limit must not change what fits a quota, which the keys of later steps would make room in.
  const bool is_above_ceiling =
      in_one_entry == Outcome::kOk && deleted_ > CEILING(kDeletedAtOnce, limits::kDeletePrefixKeysMax) &&
      (std::ranges::count(steps_, StepKind::kPut, &BatchStep::kind) == 0 ||
       (!changes_.room_of(op_.ns) && changes_.room().ordinary > limits::kEntryBytesMax));
  if (in_one_entry != Outcome::kTooLarge && !is_above_ceiling) return false;
  // The response to a request with an idempotency key is stored by its first entry.
  const bool is_keyed = changes_.terms().returned_max < limits::kBatchResultBytesMax;
  if (is_keyed || !changes_.may_continue() || !may_be_long(op_, keys_, changes_.terms().version))
    return false;
  KeyRanges deleted;
  for (const BatchStep* step : steps_) {
    if (is_deletion(*step)) deleted.add({step->key, end_of_keys(*step)});
    if (step->kind == StepKind::kPut && deleted.contains({step->key})) return false;
  }
  return true;
}

WriteResult BatchRun::run_long(WriteResult result) {
  for (const BatchStep* step : steps_) {
    if (const std::optional<Outcome> own = obstacle(*step)) return refused(*own);
  }
  auto job = std::make_unique<LongDeletion>(op_.ns);
  KeyRanges deleted;
  size_t looked = 0;
  size_t returned = 0;
  for (size_t i = 0; i < steps_.size(); ++i) {
    const BatchStep& step = *steps_[i];
    if (is_deletion(step)) {
      const std::string end = end_of_keys(step);
      deleted.add({step.key, end});
      job->add(i, {step.key, end}, step.returns_old);
    }
    if (step.kind == StepKind::kPut) put(step, results_[i]);
    const bool is_done = step.kind != StepKind::kGet || get_outside(deleted, step, results_[i], looked);
    returned += bytes_returned_in(results_[i]);
    if (!is_done || returned > changes_.terms().returned_max) return refused(Outcome::kTooLarge);
  }
  if (!job->fits_response(keys_)) return refused(Outcome::kTooLarge);
  result.outcome = Outcome::kOk;
  result.steps = std::move(results_);
  job->set_result(std::move(result));
  // These keys make room for the puts.
  std::optional<WriteResult> whole = job->delete_some(changes_);
  if (!whole) changes_.keep_changes(op_.ns);
  if (std::optional<WriteResult> refusal = changes_.commit(op_.ns, share())) return *refusal;
  if (!whole) changes_.continue_with({op_.ns}, std::move(job));
  return std::move(whole).value_or(WriteResult());
}

bool BatchRun::get_outside(const KeyRanges& deleted, const BatchStep& step, StepResult& done,
                           size_t& looked) {
  const auto take = [&](const KeyView& one) {
    if (step.end.empty()) {
      done.record = one.record();
    } else if (++done.count <= step.number || step.number == 0) {
      done.keys.push_back({std::string(one.key), one.record()});
    }
    return true;
  };
  return std::ranges::all_of(deleted.outside({step.key, step.end}), [&](const KeyRange& part) {
    const uint64_t before = keys_.looked();
    const bool is_whole = keys_.for_each(op_.ns, part, growth(looked, limits::kDeletePrefixKeysMax), take);
    looked += std::max<uint64_t>(keys_.looked() - before, 1);
    return is_whole && looked <= limits::kDeletePrefixKeysMax;
  });
}

}  // namespace

bool may_be_long(const BatchOp& op, const Keys& keys, protocol::Version version) {
  if (version < protocol::kLargeBatches || is_system_namespace(op.ns)) return false;
  bool deletes_range = false;
  bool returns_range = false;
  size_t stored = 0;
  const auto count = [&](const std::vector<BatchStep>& steps) {
    for (const BatchStep& step : steps) {
      const std::string end = end_of_keys(step);
      if (end.empty()) continue;
      deletes_range = deletes_range || is_deletion(step);
      returns_range = returns_range || step.returns_old;
      keys.meter().add(limits::kRedisChangeWork);
      stored += KeysAt(keys, op.ns, {step.key, end}).count_stored().value_or(keys.space(op.ns).items.size());
    }
  };
  count(op.then);
  if (op.otherwise) count(*op.otherwise);
  for (const BatchBranch& branch : op.branches) {
    count(branch.then);
    count(branch.otherwise);
  }
  return deletes_range && (returns_range || stored > CEILING(kDeletedAtOnce, limits::kDeletePrefixKeysMax));
}

WriteResult run(const BatchOp& op, Transaction& keys) { return BatchRun(op, keys).run(); }

}  // namespace patronus
