// Keys as a map, with the rules of writes in their simplest form.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/store.h"

namespace patronus::test {

class KeyModel {
 public:
  using Name = std::pair<std::string, std::string>;  // namespace and key
  struct Change {
    Index revision;
    Name name;
    std::optional<Record> record;
  };

  WriteResult write(const WriteOp& op, Index at, int64_t lease_ms) {
    at_ = at;
    lease_ms_ = lease_ms;
    expire();
    WriteResult result;
    result.revision = at;
    if (const auto* put = std::get_if<PutOp>(&op)) run(*put, result);
    if (const auto* deletion = std::get_if<DeleteOp>(&op)) run(*deletion, result);
    if (const auto* batch = std::get_if<BatchOp>(&op)) run(*batch, result);
    return result;
  }
  // A key that doesn't exist has version 0.
  [[nodiscard]] Record find(const Name& name) const { return keys.contains(name) ? keys.at(name) : Record{}; }

  std::map<Name, Record> keys;
  std::vector<Change> changes;

 private:
  using Chosen = std::vector<std::pair<const BatchStep*, bool>>;  // true: a branch whose compares hold
  static inline const std::string kNoEnd{'\0'};

  static Record numbers(const Record& of) {
    return {{}, "", of.create_revision, of.mod_revision, of.version};
  }
  [[nodiscard]] int64_t end_after(int64_t ttl_ms) const { return ttl_ms == 0 ? 0 : lease_ms_ + ttl_ms; }

  void expire() {
    std::vector<std::pair<int64_t, Name>> due;
    for (const auto& [name, record] : keys) {
      if (record.expires_lease_ms != 0 && record.expires_lease_ms <= lease_ms_)
        due.emplace_back(record.expires_lease_ms, name);
    }
    std::sort(due.begin(), due.end());
    for (const auto& entry : due) erase(entry.second);
  }
  Record put(const Name& name, const Blob& value, const std::string& type, int64_t end_ms) {
    const Record old = find(name);
    keys[name] = {value, type, old.version == 0 ? at_ : old.create_revision, at_, old.version + 1, end_ms};
    changes.push_back({at_, name, keys[name]});
    return numbers(keys[name]);
  }
  bool erase(const Name& name) {
    if (keys.erase(name) == 0) return false;
    changes.push_back({at_, name, std::nullopt});
    return true;
  }
  // The keys from `first` up to before `end`; without an end, only `first`.
  [[nodiscard]] std::vector<KeyRecord> range(const std::string& ns, const std::string& first,
                                             const std::string& end) const {
    std::vector<KeyRecord> found;
    for (const auto& [name, record] : keys) {
      const std::string& key = name.second;
      const bool is_inside = end.empty() ? key == first : key >= first && (end == kNoEnd || key < end);
      if (name.first == ns && is_inside) found.push_back({key, record});
    }
    return found;
  }

  static bool relates(const auto& left, CompareRelation relation, const auto& right) {
    if (relation == CompareRelation::kEqual) return left == right;
    if (relation == CompareRelation::kNotEqual) return left != right;
    return relation == CompareRelation::kLess ? left < right : left > right;
  }
  static bool holds(const Compare& compare, const Record& record) {
    const bool exists = record.version > 0;
    if (compare.target == CompareTarget::kValue)
      return exists ? relates(record.value.view(), compare.relation, compare.value.view())
                    : compare.relation == CompareRelation::kNotEqual;
    uint64_t number = exists ? 1 : 0;
    if (compare.target == CompareTarget::kVersion) number = record.version;
    if (compare.target == CompareTarget::kModRevision) number = record.mod_revision.value;
    if (compare.target == CompareTarget::kCreateRevision) number = record.create_revision.value;
    return relates(number, compare.relation, compare.number);
  }
  [[nodiscard]] std::optional<uint32_t> first_failed(const std::string& ns,
                                                     const std::vector<Compare>& compares) const {
    for (uint32_t i = 0; i < compares.size(); ++i) {
      std::vector<KeyRecord> found = range(ns, compares[i].key, compares[i].end);
      if (found.empty()) found.emplace_back();
      for (const KeyRecord& record : found) {
        if (!holds(compares[i], record.record)) return i;
      }
    }
    return std::nullopt;
  }
  bool is_as_expected(const Name& name, const Expected& expected, WriteResult& result) const {
    if (!expected || *expected == find(name).mod_revision) return true;
    result.outcome = Outcome::kPreconditionFailed;
    result.record = numbers(find(name));
    return false;
  }

  void run(const PutOp& op, WriteResult& result) {
    if (!is_as_expected({op.ns, op.key}, op.expected, result)) return;
    result.record = put({op.ns, op.key}, op.value, op.content_type, end_after(op.ttl_ms));
    result.created = result.record.version == 1;
  }
  void run(const DeleteOp& op, WriteResult& result) {
    if (is_as_expected({op.ns, op.key}, op.expected, result) && !erase({op.ns, op.key}))
      result.outcome = Outcome::kNotFound;
  }
  void run(const BatchOp& op, WriteResult& result) {
    const std::optional<uint32_t> failed = first_failed(op.ns, op.compare);
    result.succeeded = !failed;
    if (failed) result.failed_compare = *failed;
    if (failed && !op.otherwise) result.outcome = Outcome::kCompareFailed;
    Chosen steps;
    if (!failed || op.otherwise) choose(op, failed ? *op.otherwise : op.then, steps);
    for (const auto& [step, branched] : steps) {
      if ((step->keeps_value || step->keeps_life) && !keys.contains({op.ns, step->key}))
        result.outcome = Outcome::kNotFound;
    }
    if (result.outcome != Outcome::kOk) return;
    for (const auto& [step, branched] : steps) {
      result.steps.push_back(run(op.ns, *step));
      result.steps.back().branched = branched;
    }
  }
  // All branches are decided before the first step is executed. The tests nest no branches.
  void choose(const BatchOp& op, const std::vector<BatchStep>& steps, Chosen& chosen) const {
    for (const BatchStep& step : steps) {
      chosen.emplace_back(&step, false);
      if (step.kind != StepKind::kBranch) continue;
      const BatchBranch& branch = op.branches[step.number];
      const bool all_hold = chosen.back().second = !first_failed(op.ns, branch.compare);
      for (const BatchStep& inner : all_hold ? branch.then : branch.otherwise)
        chosen.emplace_back(&inner, false);
    }
  }
  StepResult run(const std::string& ns, const BatchStep& step) {
    StepResult result{step.kind, step.key, std::nullopt, 0};
    const bool is_prefix = step.kind == StepKind::kDeletePrefix;
    const std::vector<KeyRecord> found = range(ns, step.key, is_prefix ? step.key + '\xff' : step.end);
    if (step.returns_old) result.keys = found;
    if (step.kind == StepKind::kPut) {
      const Record old = find({ns, step.key});
      const bool keeps_value = step.keeps_value && !found.empty();
      result.record = put({ns, step.key}, keeps_value ? old.value : step.value,
                          keeps_value ? old.content_type : step.content_type,
                          step.keeps_life ? old.expires_lease_ms : end_after(step.ttl_ms));
    } else if (step.kind == StepKind::kDelete || is_prefix) {
      for (const KeyRecord& record : found) erase({ns, record.key});
      result.deleted = found.size();
    } else if (step.kind == StepKind::kGet && !step.end.empty()) {
      result.keys = found;
      result.count = found.size();
      if (step.number != 0 && found.size() > step.number) result.keys.resize(step.number);
    } else if (step.kind == StepKind::kGet && !found.empty()) {
      result.record = found[0].record;
    }
    return result;
  }

  Index at_;
  int64_t lease_ms_ = 0;
};

}  // namespace patronus::test
