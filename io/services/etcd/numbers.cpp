#include "io/services/etcd/numbers.h"

#include <algorithm>
#include <optional>

namespace patronus::etcd {
namespace {

// Calls `revision` with each comparison of revisions, and `lease` with the number of each lease.
void for_each_number(auto& batch, const auto& revision, const auto& lease) {
  const auto in_comparisons = [&](auto& all) {
    for (auto& compare : all) {
      if (compare.target == CompareTarget::kLease) lease(compare.number);
      if (compare.target == CompareTarget::kModRevision || compare.target == CompareTarget::kCreateRevision)
        revision(compare);
    }
  };
  const auto in_steps = [&](auto& all) {
    for (auto& step : all) lease(step.lease.value);
  };
  in_comparisons(batch.compare);
  in_steps(batch.then);
  if (batch.otherwise) in_steps(*batch.otherwise);
  for (auto& branch : batch.branches) {
    in_comparisons(branch.compare);
    in_steps(branch.then);
    in_steps(branch.otherwise);
  }
}

uint64_t index_to_compare(const EtcdNumbering& numbering, const Compare& compare) {
  const Index below = numbering.index_up_to(compare.number);
  const Index above = numbering.index_from(compare.number);
  if (compare.relation == CompareRelation::kGreater) return below.value;
  if (compare.relation == CompareRelation::kLess) return above.value;
  return below == above ? below.value : UINT64_MAX;  // no key has a skipped revision
}

}  // namespace

bool knows_revision(const Responder& client, uint64_t revision) {
  return revision <= client.numbering().revision_of(client.store().applied());
}

// An import remaps a lease id only if the existing lease with that id belongs to another namespace.
bool knows_lease(const Responder& client, LeaseId lease) {
  if (!lease) return true;
  const std::optional<LeaseView> found = client.store().leases().lease(client.numbering().stored_id(lease));
  if (!found) return false;
  const std::optional<LeaseScope>& scope = found->scope;
  if (!scope || scope->is_open) return client.ns == kSharedEtcdNamespace;
  return scope->names(client.ns) || scope->owner == client.ns;
}

bool knows_numbers(const Responder& client, const BatchOp& batch) {
  bool knows = true;
  for_each_number(
      batch, [&](const Compare& compare) { knows = knows && knows_revision(client, compare.number); },
      [&](uint64_t lease) { knows = knows && knows_lease(client, LeaseId{lease}); });
  return knows;
}

bool knows_numbers(const Responder& client, const RangeRequest& range) {
  return knows_revision(client, std::max({range.min_mod, range.max_mod, range.min_create, range.max_create}));
}

void translate_numbers(const EtcdNumbering& numbering, BatchOp& batch) {
  for_each_number(
      batch, [&](Compare& compare) { compare.number = index_to_compare(numbering, compare); },
      [&](uint64_t& lease) { lease = numbering.stored_id(LeaseId{lease}).value; });
}

void translate_numbers(const EtcdNumbering& numbering, RangeRequest& range) {
  if (range.revision > 0)
    range.revision = static_cast<int64_t>(numbering.index_up_to(static_cast<uint64_t>(range.revision)).value);
  for (uint64_t* min : {&range.min_mod, &range.min_create}) *min = numbering.index_from(*min).value;
  for (uint64_t* max : {&range.max_mod, &range.max_create}) *max = numbering.index_up_to(*max).value;
}

}  // namespace patronus::etcd
