// Executes ImportEtcdOp.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "core/base/archive.h"
#include "core/base/hash.h"
#include "core/base/work.h"
#include "core/state/kv/leases/leases.h"
#include "core/state/kv/writes.h"

namespace patronus {
namespace {

// Maps the lease to another stored id. Returns false if the namespace then has too many such leases.
bool rename_lease(LeaseId id, std::string_view ns, EtcdNumbering& numbering, const Keys& keys) {
  // etcd's lease ids are positive, so the mask leaves the sign bit alone.
  numbering.mask = (hash64(ns) & uint64_t{INT64_MAX}) | 1;
  std::vector<LeaseId>& renamed = numbering.renamed;
  renamed.insert(std::ranges::lower_bound(renamed, id), id);
  keys.meter().add(work_of_bytes(renamed.size() * sizeof(LeaseId)));
  return renamed.size() <= limits::kRenamedLeasesMax;
}

void forget_ended_leases(EtcdNumbering& numbering, const Keys& keys) {
  keys.meter().add(numbering.renamed.size() * limits::kRedisFindWork);
  std::erase_if(numbering.renamed,
                [&](LeaseId id) { return !Leases(keys).lives(LeaseId{id.value ^ numbering.mask}); });
}

std::optional<WriteResult> import_leases(const ImportEtcdOp& op, EtcdNumbering& numbering,
                                         Transaction& keys) {
  if (numbering.renamed.size() + op.leases.size() > limits::kRenamedLeasesMax)
    forget_ended_leases(numbering, keys.keys());
  for (const GrantLeaseOp& lease : op.leases) {
    const LeaseId stored = numbering.stored_id(lease.id);
    WriteResult result = adopt_lease({stored, lease.ttl_ms}, op.ns, keys);
    if (result.outcome == Outcome::kExists && stored == lease.id) {
      if (!rename_lease(lease.id, op.ns, numbering, keys.keys())) return refused(Outcome::kLimitReached);
      result = adopt_lease({numbering.stored_id(lease.id), lease.ttl_ms}, op.ns, keys);
    }
    if (result.outcome != Outcome::kOk) return result;
  }
  return std::nullopt;
}

}  // namespace

WriteResult run(const ImportEtcdOp& op, Transaction& keys) {
  if (namespace_fault(op.ns)) return refused(Outcome::kRefused);
  const Index at = keys.terms().at;
  EtcdNumbering numbering = keys.keys().registry().etcd_numbering(op.ns);
  const std::string before = serialized(numbering);
  keys.keys().meter().add(work_of_bytes(before.size()));
  if (numbering.revision_of(at) <= op.compacted_revision) {
    if (numbering.jumps.size() == limits::kRevisionJumpsMax) return refused(Outcome::kLimitReached);
    numbering.jumps.push_back({at, op.compacted_revision + 1 - at.value});
  }
  if (std::optional<WriteResult> refusal = import_leases(op, numbering, keys)) return *refusal;
  if (const std::string after = serialized(numbering); after != before) {
    keys.put(kEtcdNumberingNamespace, {op.ns, after});
    if (keys.keys().count(kEtcdNumberingNamespace) > limits::kEtcdNumberingsMax)
      return refused(Outcome::kLimitReached);
  }
  if (std::optional<WriteResult> refusal = keys.commit(kEtcdNumberingNamespace, Share::kLeased))
    return *refusal;
  // This fails harmlessly if the history is already compacted further.
  if (op.compacted_revision != 0) (void)keys.compact(op.ns, numbering.index_from(op.compacted_revision + 1));
  return {};
}

}  // namespace patronus
