// Executes batches (key_ops.h): first all comparisons, then all checks, then the steps.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/leases.h"
#include "core/state/kv/writes.h"
#include "core/state/version_one/room.h"

namespace patronus {
namespace {

template <typename T>
bool relates(CompareRelation relation, const T& left, const T& right) {
  switch (relation) {
    case CompareRelation::kEqual:
      return left == right;
    case CompareRelation::kNotEqual:
      return left != right;
    case CompareRelation::kLess:
      return left < right;
    case CompareRelation::kGreater:
      return left > right;
  }
  return false;
}

// What the response to a step takes besides key and value.
constexpr size_t kStepAnswerBytes = 64;

// The end of the keys that a step concerns, as in KeyRange.
std::string end_of_keys(const BatchStep& step) {
  return step.kind == StepKind::kDeletePrefix ? end_of_prefix(step.key) : step.end;
}

bool is_well_formed(const BatchStep& step, protocol::Version version) {
  const bool is_put = step.kind == StepKind::kPut;
  const bool has_life = step.lease || step.ttl_ms != 0;
  if (has_life && (!is_put || step.keeps_life || (step.lease && step.ttl_ms != 0))) return false;
  // The bounds of a range need not be possible keys.
  return end_of_keys(step).empty() ? !key_fault(step.key, version) : !is_put;
}

bool holds_for(const Compare& compare, const std::optional<KeyView>& found) {
  const KeyView one = found.value_or(KeyView{});
  const auto is_number = [&](uint64_t number) { return relates(compare.relation, number, compare.number); };
  switch (compare.target) {
    case CompareTarget::kExists:
      return is_number(found ? 1 : 0);
    case CompareTarget::kVersion:
      return is_number(one.version);
    case CompareTarget::kModRevision:
      return is_number(one.mod_revision.value);
    case CompareTarget::kCreateRevision:
      return is_number(one.create_revision.value);
    case CompareTarget::kLease:
      return is_number(one.lease.value);
    case CompareTarget::kValue:
      if (!found) return compare.relation == CompareRelation::kNotEqual;
      return relates(compare.relation, one.value, compare.value.view());
    case CompareTarget::kLock:
      break;
  }
  return false;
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
  // Why the steps can't be executed; nullopt if they can.
  [[nodiscard]] std::optional<Outcome> obstacle() const;
  // An upper bound of the values that a step returns. The batch deletes at most `deleted` keys.
  [[nodiscard]] size_t returned_by(const BatchStep& step, size_t deleted) const;
  void execute(const BatchStep& step, StepResult& done);
  void put(const BatchStep& step, StepResult& done);

  const BatchOp& op_;
  Transaction& changes_;
  const Keys& keys_;
  std::vector<const BatchStep*> steps_;  // those that the comparisons have chosen
  std::vector<StepResult> results_;      // one for each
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
  if (result.outcome != Outcome::kOk) return result;
  for (size_t i = 0; i < steps_.size(); ++i) execute(*steps_[i], results_[i]);
  const Share share = op_.ns == kConfigNamespace    ? Share::kUnlimited
                      : is_system_namespace(op_.ns) ? Share::kSystem
                      : all_are_leased_             ? Share::kLeased
                                                    : Share::kOrdinary;
  if (std::optional<WriteResult> refusal = changes_.commit(op_.ns, share)) return *refusal;
  result.steps = std::move(results_);
  return result;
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
  for (const BatchStep& step : steps) {
    if (steps_.size() == limits::kBatchOpsMax) return false;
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

std::optional<Outcome> BatchRun::obstacle() const {
  const uint64_t before = keys_.looked();
  size_t deleted = 0;
  for (const BatchStep* step : steps_) {
    if (step->kind == StepKind::kBranch) continue;
    if (!is_well_formed(*step, changes_.terms().version)) return Outcome::kRefused;
    if (step->lease && !Leases(keys_).lives(step->lease)) return Outcome::kNoSuchLease;
    const bool keeps = step->kind == StepKind::kPut && (step->keeps_value || step->keeps_life);
    if (keeps && !keys_.get(op_.ns, step->key)) return Outcome::kNotFound;
    size_t found = 0;
    if (const std::string end = end_of_keys(*step); !end.empty()) {
      const auto count = [&](const KeyView&) { return ++found > 0; };
      if (!keys_.for_each(op_.ns, {step->key, end}, may_look_at(before), count)) return Outcome::kTooLarge;
    }
    const bool deletes = step->kind == StepKind::kDelete || step->kind == StepKind::kDeletePrefix;
    if (deletes) deleted += std::max<size_t>(found, 1);
  }
  size_t returned = 0;
  for (const BatchStep* step : steps_)
    returned += kStepAnswerBytes + step->key.size() + returned_by(*step, deleted);
  if (returned > changes_.terms().returned_max) return Outcome::kTooLarge;
  if (version_one::lacks_room(op_, steps_, changes_)) return Outcome::kQuotaExceeded;
  return std::nullopt;
}

size_t BatchRun::returned_by(const BatchStep& step, size_t deleted) const {
  if (step.kind != StepKind::kGet && !step.returns_old) return 0;
  const std::string end = end_of_keys(step);
  const KeyRange range{step.key, end};
  // After deletions of the same batch, a get with a limit returns keys further on.
  const size_t most = step.number == 0 ? 0 : step.number + deleted;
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
  for (const BatchStep* other : steps_) {
    if (other->kind == StepKind::kPut && range.contains(other->key) && (other != &step || counts_itself))
      bytes += other->value.size() + other->content_type.size();
  }
  return bytes;
}

void BatchRun::execute(const BatchStep& step, StepResult& done) {
  if (step.kind == StepKind::kBranch) return;
  if (step.kind == StepKind::kPut) return put(step, done);
  const std::string end = end_of_keys(step);
  const KeyRange range{step.key, end};
  std::vector<KeyView> found;
  keys_.for_each(op_.ns, range, limits::kDeletePrefixKeysMax + limits::kBatchOpsMax, [&](const KeyView& one) {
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

}  // namespace

WriteResult run(const BatchOp& op, Transaction& keys) { return BatchRun(op, keys).run(); }

}  // namespace patronus
