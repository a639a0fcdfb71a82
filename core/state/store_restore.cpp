// Finishes a restore: one entry replaces the running cluster's keys, sites and policies by those of a
// snapshot.
//
// Only keys in namespaces that clients may write are restored, and sites and policies. Namespaces that begin
// with '_' belong to the system: they are neither staged nor deleted. Users, sessions, signing keys, members,
// groups, settings that namespaces have, stored responses and the audit log stay as they are, so nothing that
// was revoked or changed since the snapshot comes back. Leases, locks and fencing tokens are keys of the
// system, so they never go back either.
//
// A restore of a selection replaces only the keys of its namespaces, and ends only their histories.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/mutant.h"
#include "core/state/kv/writes.h"
#include "core/state/store.h"

namespace patronus {
namespace {

struct Staged {
  RestoredTables tables;
  StagedCollections collections;
  uint64_t keys_cost = 0;  // in the quota
};

// nullopt: the rows don't fit together.
std::optional<Staged> staged_content(const Staging& staging, protocol::Version version, WorkMeter& meter) {
  std::optional<StagedCollections> collections = staged_collections(staging, meter);
  if (!collections) return std::nullopt;
  Staged staged{{}, std::move(*collections)};
  each_bundled(staged.tables.components, [&](auto& component) { component.follow(version); });
  for (const auto& [id, collection] : staged.collections) staged.keys_cost += collection.cost();
  for (const auto& [number, piece] : staging.pieces()) {
    meter.add(work_of_bytes(piece.size()));
    StagedReader in(piece.view());
    while (const std::optional<StagedRow> row = in.next()) {
      if (row->ns != kStagedTables) {
        staged.keys_cost += row->is_key() ? row->cost() : 0;
      } else if (staged.tables.load_row(row->key, row->value, staging.last()->begun.snapshot)) {
        return std::nullopt;
      }
    }
  }
  return staged;
}

}  // namespace

bool Store::prepares_restore() const {
  return staging().last() && staging().last()->stage == RestoreStage::kStaging &&
         version() >= protocol::kPreparedRestores;
}

bool Store::is_restore_behind() const {
  return prepares_restore() && (!next_.keys || next_.keys->is_behind(staging()));
}

bool Store::is_prepared_for(const Entry& entry) const {
  if (kv().is_unordered()) return false;
  return !is_restore_behind() || entry.kind != EntryKind::kCommand || !finishes_restore(entry.payload.view());
}

void Store::do_chore() {
  meter().add(limits::kRequestWork);
  if (kv().is_unordered()) return of<Keys>().order_some(meter());
  if (change_log().kept().has_garbage()) return of<ChangeLog>().kept().free_some(meter());
  is_restore_behind() ? next_keys().step(staging(), kv()) : retired_.free_some(meter());
}

NextKeys& Store::next_keys() {
  if (!next_.keys) next_.keys = std::make_unique<NextKeys>(of<Keys>(), *staging().last());
  return *next_.keys;
}

void Store::abandon_next_keys() {
  if (next_.keys) retired_.add(std::move(*next_.keys).abandon(of<Keys>()));
  next_.keys.reset();
}

bool Store::fits_quota(size_t keys_bytes, const RestoredTables& restored) const {
  size_t others = bytes_besides_keys();
  each_bundled(components_, [&](const auto& component) { others -= component.restored_bytes(); });
  return others + keys_bytes + restored.quota_bytes() <= with_reserve(quota(), version());
}

void Store::take_tables(const RestoredTables& restored, RestoreCounts& counts) {
  each_bundled(components_, [&]<typename Component>(Component& component) {
    component.become(std::get<Component>(restored.components), applied(), counts);
  });
}

Outcome Store::switch_keys(const FinishRestoreOp& op, const Stamp& stamp, RestoreCounts& counts) {
  NextKeys& next = next_keys();
  if (!next.complete(staging(), of<Keys>(), applied())) return Outcome::kMismatch;
  const bool was_held = op.snapshot_quota != 0 && op.snapshot_quota <= quota();
  if (!was_held && !fits_quota(next.bytes(), next.tables())) return Outcome::kQuotaExceeded;
  take_tables(next.tables(), counts);
  SavedSettings settings;
  for (const auto& [ns, saved] : next.settings()) {
    if (auto own = settings_in_place(ns, saved, registry())) settings.emplace(ns, std::move(*own));
  }
  take_next_keys(settings, stamp, counts);
  return Outcome::kOk;
}

Outcome Store::switch_selection(const Stamp& stamp, RestoreCounts& counts) {
  NextKeys& next = next_keys();
  if (!next.complete(staging(), of<Keys>(), applied())) return Outcome::kMismatch;
  // The reserve is left to the other applications.
  if (bytes_besides_keys() + next.bytes() > std::max(quota(), bytes())) return Outcome::kQuotaExceeded;
  const RestoreSelection& selection = staging().last()->begun.selection;
  SavedSettings settings;
  for (const RestoredNamespace& one : selection) {
    if (check_exposure(one, next.settings(), kv())) return Outcome::kExists;
    if (auto own = restored_settings(one, next.settings(), kv())) settings.emplace(one.to, std::move(*own));
  }
  take_next_keys(settings, stamp, counts);
  Transaction changes(of<Keys>(), of<ChangeLog>(), terms(stamp));
  for (const RestoredNamespace& one : selection) changes.end_history(one.to);
  return Outcome::kOk;
}

void Store::take_next_keys(const SavedSettings& settings, const Stamp& stamp, RestoreCounts& counts) {
  retired_.add(std::move(*next_.keys).replace(of<Keys>(), counts));
  next_.keys.reset();
  // The keys of a private namespace that was removed must not return open to everybody.
  Transaction changes(of<Keys>(), of<ChangeLog>(), terms(stamp));
  for (const auto& [ns, own] : settings) changes.put(kSettingsNamespace, {ns, serialized(own)});
  changes.commit();
  has_other_keys_ = !MUTANT(kCheckpointKeepsReplaced);
}

Outcome Store::rewrite_keys(const Stamp& stamp, RestoreCounts& counts) {
  const std::optional<Staged> staged = staged_content(staging(), version(), meter());
  if (!staged) return Outcome::kMismatch;
  if (!fits_quota(staged->keys_cost + kv().system_bytes(), staged->tables)) return Outcome::kQuotaExceeded;
  Transaction changes(of<Keys>(), of<ChangeLog>(), terms(stamp));
  counts = restore_keys(staging(), staged->collections, changes);
  take_tables(staged->tables, counts);
  return Outcome::kOk;
}

WriteResult Store::execute_restore(const RestoreOp& op, const std::optional<Authority>& authority,
                                   const Stamp& stamp) {
  const Index at = applied();
  Staging& staging = of<Staging>();
  const auto* finish = std::get_if<FinishRestoreOp>(&op);
  if (finish == nullptr) {
    const size_t staged_bytes = staging.bytes();
    WriteResult result = staging.apply(op, authority ? authority->user : "", at, stamp, version(), quota(),
                                       kv().elements().next_id());
    meter().add(work_of_bytes(growth(staging.bytes(), staged_bytes)));
    if (!prepares_restore() || staging.last()->since == at) abandon_next_keys();
    // So pieces come no faster than they are prepared.
    if (is_restore_behind()) do_chore();
    return result;
  }
  Outcome outcome = staging.may_finish(*finish);
  if (outcome != Outcome::kOk) return refused(outcome);
  const bool is_whole = staging.last()->begun.selection.empty();
  // For the audit record.
  const std::string selected = selection_text(staging.last()->begun.selection);
  if (staging.last()->stage == RestoreStage::kDone) return done(selected);
  RestoreCounts counts;
  if (!is_whole) {
    outcome = switch_selection(stamp, counts);
  } else {
    outcome = prepares_restore() && !MUTANT(kRestoreKeepsOthers) ? switch_keys(*finish, stamp, counts)
                                                                 : rewrite_keys(stamp, counts);
  }
  abandon_next_keys();
  if (outcome != Outcome::kOk) return refused(outcome);
  if (is_whole) of<ChangeLog>().forget(at, registry());
  // The administrator who restores stays logged in, to see the result.
  if (is_whole && finish->end_sessions)
    counts.sessions_ended =
        of<Accounts>().end_all_sessions(authority ? std::string_view(authority->session) : "");
  meter().add(counts.sessions_ended * limits::kChangedRowWork);
  staging.finish(at, stamp, counts);
  return done(selected);
}

}  // namespace patronus
