#include "io/storage/directory/restore_merge.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/state/kv/access_keys.h"
#include "core/state/kv/key_rows.h"
#include "core/state/restore/restored_tables.h"
#include "core/state/store.h"

namespace patronus {
namespace {

Result<RestoredTables> tables_in(const StateRows& rows, Index applied) {
  RestoredTables tables;
  for (const auto& [key, value] : rows) {
    if (auto fault = tables.load_row(key, value, applied)) return Error::corrupt(std::move(*fault));
  }
  return tables;
}

// For a row of the snapshot, which may be older than the tables of the database.
bool is_outdated_table_row(std::string_view key, const RestoredTables& earlier, const RestoredTables& later) {
  bool is_outdated = false;
  each_bundled(later.components, [&]<typename Component>(const Component& component) {
    is_outdated = is_outdated || component.outdates(key, std::get<Component>(earlier.components));
  });
  return is_outdated;
}

Base base_of(const DatabaseContent& database, const std::optional<StateContent>& snapshot,
             const NodeId& founder, Incarnation incarnation) {
  if (!snapshot) {
    Base base{database.index, database.term, database.stamp, database.index,
              Configuration{database.cluster, {}}};
    base.configuration->members.push_back({founder, incarnation, "", "", MemberState::kVoter});
    return base;
  }
  Base base = snapshot->end.base;
  base.index = database.index;
  base.term = std::max(base.term, database.term);
  base.stamp.lease_ms = std::max(base.stamp.lease_ms, database.stamp.lease_ms);
  base.stamp.wall_ms = std::max(base.stamp.wall_ms, database.stamp.wall_ms);
  return base;
}

bool is_settings_row(std::string_view key) {
  return is_access_row(key) && key_name(key).ns == kSettingsNamespace;
}

// For each namespace of the applications and closures in these rows: the key of its settings' row, and the
// key that closes it.
std::map<std::string, KeyView> owned_namespaces(const StateRows& rows) {
  std::map<std::string, KeyView> owned;
  std::string settings_key;
  for (const auto& [key, value] : rows) {
    const bool closes = is_access_row(key) && closes_namespaces(key_name(key).ns);
    const std::optional<KeyView> row = closes ? decode_key_row(key, value) : std::nullopt;
    if (!row) continue;
    for (const std::string& ns : namespaces_closed_by(key_name(key).ns, row->key, row->value)) {
      name_row(kSettingsNamespace, ns, settings_key);
      owned.emplace(settings_key, *row);
    }
  }
  return owned;
}

// The snapshot's applications may have been removed since. So their namespaces that have keys but no settings
// get some that make them private.
void add_private_settings(StateRows& snapshot) {
  std::map<std::string, KeyView> owned = owned_namespaces(snapshot);
  std::set<std::string_view> with_keys;
  for (const auto& [key, value] : snapshot) {
    if (is_key_row(key)) with_keys.insert(key_name(key).ns);
    if (is_settings_row(key)) owned.erase(key);
  }
  const std::string closed = serialized(NamespaceSettings{.is_private = true});
  StateRows added;
  for (auto& [key, row] : owned) {
    row.key = key_name(key).key;
    row.value = closed;
    if (with_keys.contains(row.key)) added.emplace_back(key, encode_key_row(row).text());
  }
  snapshot.insert(snapshot.end(), added.begin(), added.end());
}

protocol::Version version_of(const DatabaseContent& database) {
  const auto row =
      std::ranges::find(database.rows, row_key(RowKind::kProtocol), &StateRows::value_type::first);
  return row == database.rows.end() ? protocol::kOldest : Reader(row->second).u16();
}

}  // namespace

Result<StateContent> merge_states(DatabaseContent&& database, std::optional<StateContent>&& snapshot,
                                  const NodeId& founder, Incarnation incarnation) {
  if (!database.cluster || !database.index) return Error::failed("the database does not belong to a cluster");
  if (version_of(database) > protocol::kNewest)
    return Error::unsupported("the database was written by a newer version of patronusd");
  if (!snapshot && (!is_node_id(founder) || !incarnation))
    return Error::failed("'" + founder + "' is not a valid node ID");
  if (snapshot && snapshot->end.base.configuration->cluster_id != database.cluster)
    return Error::failed("the database and the snapshot belong to different clusters");
  if (snapshot && snapshot->end.base.index > database.index)
    return Error::failed("the snapshot is newer than the database");
  StateContent merged;
  merged.end.base = base_of(database, snapshot, founder, incarnation);
  const bool has_access_keys = version_of(database) >= protocol::kAccessInDatabase;
  const bool has_histories = version_of(database) >= protocol::kNamespaces;
  const auto is_in_database = [&](std::string_view key) {
    return is_projected(key) || (has_access_keys && is_access_row(key));
  };
  for (auto& row : database.rows) {
    if (row.first.empty() || !is_in_database(row.first))
      return Error::failed("the database contains an unexpected state row");
    merged.rows.push_back(std::move(row));
  }
  std::sort(merged.rows.begin(), merged.rows.end());
  std::set<std::string> configured;
  for (const auto& [key, value] : merged.rows) {
    if (is_settings_row(key)) configured.insert(key);
  }
  if (snapshot) {
    for (const auto& [key, application] : owned_namespaces(merged.rows)) configured.insert(key);
    add_private_settings(snapshot->rows);
    const RestoredTables earlier = TRY(tables_in(snapshot->rows, merged.end.base.index));
    const RestoredTables later = TRY(tables_in(merged.rows, merged.end.base.index));
    for (auto& row : snapshot->rows) {
      const auto kind = static_cast<RowKind>(row.first.front());
      // Between snapshot and database, the cluster may have been upgraded.
      const bool is_outdated =
          (kind == RowKind::kChange && has_histories) || is_outdated_table_row(row.first, earlier, later);
      // The keys of a namespace that was removed since then return, and must be as private as they were.
      const bool is_needed = is_settings_row(row.first) && !configured.contains(row.first);
      if (is_needed || (!is_in_database(row.first) && kind != RowKind::kSession && !is_outdated))
        merged.rows.push_back(std::move(row));
    }
  }
  std::sort(merged.rows.begin(), merged.rows.end());
  StoreLoader loader(merged.end.base);
  for (const auto& [key, value] : merged.rows) TRY(loader.add(key, value));
  Store store = TRY(std::move(loader).finish(std::nullopt));
  merged.end = store.checkpoint_end();
  return merged;
}

}  // namespace patronus
