// Executes batches (key_ops.h): first all comparisons, then all checks, then the steps.
#include <algorithm>
#include <map>
#include <tuple>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/kv/key_rows.h"
#include "core/state/kv/keys.h"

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

bool is_well_formed(const BatchStep& step) {
  const bool is_put = step.kind == StepKind::kPut;
  const bool has_life = step.lease || step.ttl_ms != 0;
  if (has_life && (!is_put || step.keeps_life || (step.lease && step.ttl_ms != 0))) return false;
  // The bounds of a range need not be possible keys.
  return end_of_keys(step).empty() ? !key_fault(step.key) : !is_put;
}

}  // namespace

WriteResult Keys::apply(const BatchOp& op, const KeyWrite& write) {
  WriteResult result;
  if (stored_namespace_fault(op.ns) || is_lease_namespace(op.ns)) return refused(Outcome::kRefused);
  if (!may_compare(op)) return refused(Outcome::kTooLarge);
  for (size_t i = 0; i < op.compare.size() && result.succeeded; ++i) {
    if (holds(op.ns, op.compare[i])) continue;
    result.succeeded = false;
    result.failed_compare = static_cast<uint32_t>(i);
  }
  if (!result.succeeded && !op.otherwise) {
    const bool is_lock = op.compare[result.failed_compare].target == CompareTarget::kLock;
    result.outcome = is_lock ? Outcome::kLockLost : Outcome::kCompareFailed;
    return result;
  }
  std::vector<ChosenStep> steps;
  if (!choose_steps(op, result.succeeded ? op.then : *op.otherwise, 0, steps))
    return refused(Outcome::kRefused);
  if (const std::optional<Outcome> obstacle = batch_obstacle(op.ns, steps, write)) {
    result.outcome = *obstacle;
    return result;
  }
  result.steps.reserve(steps.size());
  for (const ChosenStep& step : steps) result.steps.push_back(run_step(op.ns, step, write));
  return result;
}

// Expired keys count too, since looking at them takes as long.
size_t Keys::may_look_at(uint64_t looked_before) const {
  const uint64_t looked = looked_ - looked_before;
  return looked < limits::kDeletePrefixKeysMax ? limits::kDeletePrefixKeysMax - looked : 0;
}

bool Keys::may_compare(const BatchOp& op) const {
  const uint64_t before = looked_;
  const auto is_bounded = [&](const Compare& compare) {
    return compare.end.empty() || for_each(op.ns, {compare.key, compare.end}, may_look_at(before),
                                           [](const auto&, const auto&) { return true; });
  };
  const auto are_bounded = [&](const std::vector<Compare>& all) {
    return std::all_of(all.begin(), all.end(), is_bounded);
  };
  return are_bounded(op.compare) &&
         std::all_of(op.branches.begin(), op.branches.end(),
                     [&](const BatchBranch& branch) { return are_bounded(branch.compare); });
}

bool Keys::choose_steps(const BatchOp& op, const std::vector<BatchStep>& steps, size_t next_branch,
                        std::vector<ChosenStep>& chosen) const {
  for (const BatchStep& step : steps) {
    if (chosen.size() == limits::kBatchOpsMax) return false;
    ChosenStep& one = chosen.emplace_back(ChosenStep{&step});
    if (step.kind != StepKind::kBranch) continue;
    if (step.number < next_branch || step.number >= op.branches.size()) return false;
    const BatchBranch& branch = op.branches[step.number];
    one.branched = std::all_of(branch.compare.begin(), branch.compare.end(),
                               [&](const Compare& compare) { return holds(op.ns, compare); });
    if (!choose_steps(op, one.branched ? branch.then : branch.otherwise, step.number + 1, chosen))
      return false;
  }
  return true;
}

bool Keys::holds(const std::string& ns, const Compare& compare) const {
  if (compare.target == CompareTarget::kLock)
    return relates(compare.relation, holder(compare.key).value, compare.number) || MUTANT(kNoFencing);
  if (compare.end.empty()) return holds(compare, get(ns, compare.key));
  std::optional<bool> all;
  for_each(ns, {compare.key, compare.end}, limits::kDeletePrefixKeysMax,
           [&](const std::string&, const Record& record) {
             all = holds(compare, &record);
             return *all && !MUTANT(kCompareFirstOfRange);
           });
  return all ? *all : holds(compare, nullptr);
}

// `record` is null if the key doesn't exist.
bool Keys::holds(const Compare& compare, const Record* record) const {
  const auto is_number = [&](uint64_t number) { return relates(compare.relation, number, compare.number); };
  switch (compare.target) {
    case CompareTarget::kExists:
      return is_number(record != nullptr ? 1 : 0);
    case CompareTarget::kVersion:
      return is_number(record != nullptr ? record->version : 0);
    case CompareTarget::kModRevision:
      return is_number(record != nullptr ? record->mod_revision.value : 0);
    case CompareTarget::kCreateRevision:
      return is_number(record != nullptr ? record->create_revision.value : 0);
    case CompareTarget::kLease:
      return is_number(record != nullptr ? record->lease.value : 0);
    case CompareTarget::kValue:
      if (record == nullptr) return compare.relation == CompareRelation::kNotEqual;
      return relates(compare.relation, record->value.view(), compare.value.view());
    case CompareTarget::kLock:
      break;
  }
  return false;
}

std::optional<Outcome> Keys::batch_obstacle(const std::string& ns, const std::vector<ChosenStep>& steps,
                                            const KeyWrite& write) const {
  const uint64_t before = looked_;
  size_t added = 0;
  bool all_are_leased = true;
  size_t deleted = 0;
  for (const ChosenStep& chosen : steps) {
    const BatchStep& step = *chosen.step;
    if (step.kind == StepKind::kBranch) continue;
    if (!is_well_formed(step)) return Outcome::kRefused;
    if (step.lease && lease_record(step.lease) == nullptr) return Outcome::kNoSuchLease;
    if (step.kind == StepKind::kPut) {
      const bool keeps = step.keeps_value || step.keeps_life;
      const Record* old = keeps ? get(ns, step.key) : nullptr;
      if (keeps && old == nullptr) return Outcome::kNotFound;
      const Blob& value = step.keeps_value ? old->value : step.value;
      all_are_leased = all_are_leased && (step.keeps_life ? old->lease : step.lease);
      added += put_growth(step.key, value.size(), step.keeps_value ? old->content_type : step.content_type,
                          step.ttl_ms != 0 || step.lease || step.keeps_life);
    }
    size_t found = 0;
    if (const std::string end = end_of_keys(step); !end.empty()) {
      const bool is_bounded = for_each(ns, {step.key, end}, may_look_at(before),
                                       [&](const auto&, const auto&) { return ++found > 0; });
      if (!is_bounded) return Outcome::kTooLarge;
    }
    const bool deletes = step.kind == StepKind::kDelete || step.kind == StepKind::kDeletePrefix;
    if (deletes) deleted += std::max<size_t>(found, 1);
  }
  size_t returned = 0;
  for (const ChosenStep& chosen : steps)
    returned += kStepAnswerBytes + chosen.step->key.size() + returned_by(ns, *chosen.step, steps, deleted);
  if (returned > write.returned_max) return Outcome::kTooLarge;
  const size_t room = is_system_namespace(ns) ? write.room.system
                      : all_are_leased        ? write.room.leased
                                              : write.room.ordinary;
  if (added <= room || (write.room.is_by_growth && growth_by(ns, steps) <= room)) return std::nullopt;
  return Outcome::kQuotaExceeded;
}

size_t Keys::growth_by(const std::string& ns, const std::vector<ChosenStep>& steps) const {
  // The keys that the steps change, as they leave them.
  std::map<std::string, std::optional<Record>> changed;
  const auto state_of = [&](const std::string& key) -> std::optional<Record>& {
    const Record* record = get(ns, key);
    return changed.try_emplace(key, record == nullptr ? std::nullopt : std::optional(*record)).first->second;
  };
  for (const ChosenStep& chosen : steps) {
    const BatchStep& step = *chosen.step;
    if (step.kind == StepKind::kPut) {
      std::optional<Record>& state = state_of(step.key);
      const Lifetime life = life_of(step.ttl_ms, step.lease);
      Record made{step.value, step.content_type, {}, {}, 1, life.expires_lease_ms, life.lease};
      if (state && step.keeps_value)
        std::tie(made.value, made.content_type) = std::tie(state->value, state->content_type);
      if (state && step.keeps_life)
        std::tie(made.expires_lease_ms, made.lease) = std::tie(state->expires_lease_ms, state->lease);
      state = std::move(made);
    } else if (step.kind == StepKind::kDelete || step.kind == StepKind::kDeletePrefix) {
      const std::string end = end_of_keys(step);
      const KeyRange range{step.key, end};
      for (auto at = changed.lower_bound(step.key); at != changed.end() && range.contains(at->first); ++at)
        at->second.reset();
      for_each(ns, range, limits::kDeletePrefixKeysMax, [&](const std::string& key, const Record&) {
        changed[key].reset();
        return true;
      });
    }
  }
  size_t before = 0;
  size_t after = 0;
  for (const auto& [key, state] : changed) {
    if (const Record* record = get(ns, key)) before += record_cost(key, *record);
    if (state) after += record_cost(key, *state);
  }
  return growth(before, after);
}

size_t Keys::returned_by(const std::string& ns, const BatchStep& step, const std::vector<ChosenStep>& steps,
                         size_t deleted) const {
  if (step.kind != StepKind::kGet && !step.returns_old) return 0;
  const std::string end = end_of_keys(step);
  const KeyRange range{step.key, end};
  // After deletions of the same batch, a get with a limit returns keys further on.
  const size_t most = step.number == 0 ? 0 : step.number + deleted;
  size_t bytes = 0;
  size_t count = 0;
  for_each(ns, range, limits::kDeletePrefixKeysMax, [&](const std::string& key, const Record& record) {
    bytes += record.value.size() + record.content_type.size();
    if (!range.is_one_key()) bytes += kStepAnswerBytes + key.size();
    return ++count != most;
  });
  // A get after a put of the same batch returns what was put.
  for (const ChosenStep& other : steps) {
    if (other.step->kind == StepKind::kPut && range.contains(other.step->key))
      bytes += other.step->value.size() + other.step->content_type.size();
  }
  return bytes;
}

StepResult Keys::run_step(const std::string& ns, const ChosenStep& chosen, const KeyWrite& write) {
  const BatchStep& step = *chosen.step;
  StepResult done{step.kind, step.key, std::nullopt, 0};
  const std::string end = end_of_keys(step);
  const KeyRange range{step.key, end};
  switch (step.kind) {
    case StepKind::kPut:
      done.record = run_put(ns, step, write, done);
      break;
    case StepKind::kGet:
      if (range.is_one_key()) {
        if (const Record* record = get(ns, step.key)) done.record = *record;
        break;
      }
      for_each(ns, range, limits::kDeletePrefixKeysMax + limits::kBatchOpsMax,
               [&](const std::string& key, const Record& record) {
                 if (step.number == 0 || done.count < step.number) done.keys.push_back({key, record});
                 return ++done.count > 0;
               });
      break;
    case StepKind::kDelete:
    case StepKind::kDeletePrefix: {
      std::vector<KeyRecord> doomed;
      for_each(ns, range, limits::kDeletePrefixKeysMax + limits::kBatchOpsMax,
               [&](const std::string& key, const Record& record) {
                 doomed.push_back({key, step.returns_old ? record : Record()});
                 return true;
               });
      for (const KeyRecord& one : doomed) erase(ns, one.key, write);
      done.deleted = doomed.size();
      if (step.returns_old) done.keys = std::move(doomed);
      break;
    }
    case StepKind::kBranch:
      done.branched = chosen.branched;
      break;
  }
  return done;
}

Record Keys::run_put(const std::string& ns, const BatchStep& step, const KeyWrite& write, StepResult& done) {
  std::optional<Record> old;
  if (step.returns_old || step.keeps_value || step.keeps_life) {
    if (const Record* record = get(ns, step.key)) old = *record;
  }
  const bool keeps_value = old && step.keeps_value;
  const Lifetime life =
      old && step.keeps_life ? Lifetime{old->expires_lease_ms, old->lease} : life_of(step.ttl_ms, step.lease);
  const Record& made = put(ns, step.key, keeps_value ? old->value : step.value,
                           keeps_value ? old->content_type : step.content_type, life, write);
  if (step.returns_old && old) done.keys.push_back({step.key, std::move(*old)});
  return numbers_of(made);
}

}  // namespace patronus
