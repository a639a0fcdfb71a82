// Finishes a restore: one entry replaces the running cluster's keys, sites and policies by those of a
// snapshot.
//
// Only keys in namespaces that clients may write are restored, and sites and policies. Namespaces that begin
// with '_' belong to the system: they are neither staged nor deleted. Users, sessions, signing keys, members,
// groups, the settings of namespaces, stored responses and the audit log stay as they are, so nothing that
// was revoked or changed since the snapshot comes back. Leases, locks and fencing tokens are keys of the
// system, so they never go back either.
#include "core/state/store.h"
#include "core/state/kv/writes.h"

namespace patronus {
namespace {

struct Staged {
  Tables tables;
  StagedCollections collections;
  uint64_t keys_cost = 0;  // in the quota
};

// nullopt: the rows don't fit together.
std::optional<Staged> staged_content(const Staging& staging, WorkMeter& meter) {
  std::optional<StagedCollections> collections = staged_collections(staging, meter);
  if (!collections) return std::nullopt;
  Staged staged{{}, std::move(*collections)};
  for (const auto& [id, collection] : staged.collections) staged.keys_cost += collection.cost();
  for (const auto& [number, piece] : staging.pieces()) {
    meter.add(work_of_bytes(piece.size()));
    StagedReader in(piece.view());
    while (const std::optional<StagedRow> row = in.next()) {
      if (row->ns != kStagedTables) {
        staged.keys_cost += row->is_key() ? row->cost() : 0;
      } else if (staged.tables.load_row(row->key, row->value, Loading{staging.last()->begun.snapshot})) {
        return std::nullopt;
      }
    }
  }
  return staged;
}

}  // namespace

WriteResult Store::execute_restore(const RestoreOp& op, const std::optional<Authority>& authority,
                                   const Stamp& stamp) {
  const Index at = applied();
  Staging& staging = of<Staging>();
  const auto* finish = std::get_if<FinishRestoreOp>(&op);
  if (finish == nullptr)
    return staging.apply(op, authority ? authority->user : "", at, stamp, version(), quota());
  const Outcome outcome = staging.may_finish(*finish);
  if (outcome != Outcome::kOk || staging.last()->stage == RestoreStage::kDone) return refused(outcome);
  const std::optional<Staged> staged = staged_content(staging, meter());
  if (!staged) return refused(Outcome::kMismatch);
  // Afterwards there are only the staged keys and the system's own, so the size is known now.
  const Keys& keys = of<Keys>();
  const size_t keys_bytes = staged->keys_cost + keys.system_bytes();
  const size_t tables_bytes = staged->tables.quota_bytes() - tables().entity_bytes();
  if (bytes() - keys.quota_bytes() + keys_bytes + tables_bytes > with_reserve(quota(), version()))
    return refused(Outcome::kQuotaExceeded);
  Transaction changes(of<Keys>(), of<ChangeLog>(), terms(stamp));
  RestoreCounts counts = restore_keys(staging, staged->collections, changes);
  of<ChangeLog>().forget(at, registry());
  of<Tables>().become(staged->tables, at, counts);
  // The administrator who restores stays logged in, to see the result.
  if (finish->end_sessions)
    counts.sessions_ended =
        of<Accounts>().end_all_sessions(authority ? std::string_view(authority->session) : "");
  staging.finish(at, stamp, counts);
  return WriteResult{};
}

}  // namespace patronus
