#include "sim/world/files/restores.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "core/base/archive.h"
#include "core/base/result.h"
#include "core/state/kv/access_keys.h"
#include "core/state/kv/key_rows.h"
#include "core/state/rights/application.h"
#include "core/state/sdwan/tables.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/restore.h"
#include "io/storage/snapshot/format.h"
#include "sim/checkers/key_reader.h"
#include "sim/world/files/content.h"
#include "sim/world/files/directory.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

constexpr Incarnation kRestoredDirectory{77};
constexpr ClusterId kRestoredCluster{{5, 6}};

RowKind kind_of_row(const std::string& key) { return static_cast<RowKind>(key.front()); }

size_t count_rows(const Backup& backup, RowKind kind) {
  return static_cast<size_t>(std::count_if(backup.rows.begin(), backup.rows.end(),
                                           [&](const auto& row) { return kind_of_row(row.first) == kind; }));
}

size_t count_keys(const Backup& backup) {
  KeyReader keys;
  size_t count = 0;
  for (const auto& [key, value] : backup.rows) count += keys.read(key, value) ? 1U : 0U;
  return count;
}

// The row of each namespace's application or closure.
std::map<std::string, KeyView, std::less<>> owners_in(const Backup& backup) {
  std::map<std::string, KeyView, std::less<>> owners;
  for (const auto& [key, value] : backup.rows) {
    if (!is_access_row(key) || !closes_namespaces(key_name(key).ns)) continue;
    const KeyView row = decode_key_row(key, value).value();
    for (const std::string& ns : namespaces_closed_by(key_name(key).ns, row.key, row.value))
      owners.emplace(ns, row);
  }
  return owners;
}

// The name of each pair: the id of its policy, and that of its source if this is chosen by a tag.
std::set<std::string> pairs_in(const Backup& backup) {
  std::multimap<std::string, std::string> sites_by_tag;
  for (const auto& [key, value] : backup.rows) {
    if (kind_of_row(key) != RowKind::kSite) continue;
    const Site site = decode_site_row(key, value).value();
    for (const std::string& tag : site.fields.details.tags) sites_by_tag.emplace(tag, site.id);
  }
  std::set<std::string> pairs;
  for (const auto& [key, value] : backup.rows) {
    if (kind_of_row(key) != RowKind::kPolicy) continue;
    const Policy policy = decode_policy_row(key, value).value();
    if (policy.fields.source_tag.empty()) pairs.insert(policy.id);
    for (auto [at, end] = sites_by_tag.equal_range(policy.fields.source_tag); at != end; ++at) {
      if (at->second != policy.fields.destination_site) pairs.insert(policy.id + '\0' + at->second);
    }
  }
  return pairs;
}

// Keys of an application that was removed after the older backup return private.
void add_settings_of_removed(const Backup& latest, const Backup& older, auto& rows) {
  const std::string closed = serialized(NamespaceSettings{.is_private = true});
  const auto still_owned = owners_in(latest);
  for (auto [ns, row] : owners_in(older)) {
    const auto is_its_key = [&, &name = ns](const auto& one) {
      return is_key_row(one.first) && key_name(one.first).ns == name;
    };
    if (still_owned.contains(ns) || std::ranges::none_of(older.rows, is_its_key)) continue;
    std::string key;
    name_row(kSettingsNamespace, ns, key);
    row.key = ns;
    row.value = closed;
    rows.emplace(key, encode_key_row(row).text());
  }
}

// The message for the operator.
void check_restored(const Result<SnapshotSummary>& result, const Backup& backup, bool has_sessions) {
  if (!result.ok()) throw Violation("files", "a snapshot can't be restored: " + result.message());
  const auto& told = *result;
  const bool is_right =
      told.snapshot == backup.snapshot && told.cluster == backup.end.base.configuration->cluster_id &&
      told.term == backup.end.base.term && told.keys == count_keys(backup) &&
      told.users == count_rows(backup, RowKind::kUser) &&
      told.sessions == (has_sessions ? count_rows(backup, RowKind::kSession) : 0) &&
      told.sites == count_rows(backup, RowKind::kSite) &&
      told.policies == count_rows(backup, RowKind::kPolicy) && told.wall_ms == backup.end.base.stamp.wall_ms;
  if (!is_right) throw Violation("files", "an operator is told something else than a snapshot has");
}

}  // namespace

Backup read_backup(const std::string& file) {
  Backup backup;
  backup.file = file;
  snapshot::Decoder decoder([&](std::string_view key, std::string_view value) -> Result<> {
    backup.rows.emplace(key, value);
    return {};
  });
  Result<> done = decoder.feed(bytes_in(file));
  if (done.ok()) done = decoder.finish();
  if (!done.ok()) throw Violation("files", "a snapshot can't be read: " + done.message());
  backup.snapshot = decoder.snapshot();
  backup.end = *decoder.end();
  return backup;
}

OpenedData Restores::open(const std::string& directory) {
  Result<OpenedData> opened = open_directory(directory, Incarnation{1}, true);
  if (!opened.ok()) throw Violation("files", opened.message());
  return std::move(*opened);
}

std::string Restores::new_directory(const std::string& name) {
  std::string directory = scratch_ + "/" + name;
  if (tape_.chance(500)) std::filesystem::create_directories(directory + "/lost+found");
  return directory;
}

void Restores::found_first() {
  const std::string directory = scratch_ + "/first";
  std::filesystem::create_directory(directory);
  if (const auto failure = write_first_node_note(directory).failure())
    throw Violation("files", failure->message);
  for (int start = 0; start < 2; ++start) {
    const OpenedData data = open(directory);
    if (!data.founds_first || data.directory.recovered.verdict == wal::Verdict::kCorrupt)
      throw Violation("files", "a cluster's first node would not found it");
    if (start == 1) join_cluster(directory, data.directory.recovered, kRestoredCluster);
  }
  if (open(directory).founds_first || has_first_node_note(directory))
    throw Violation("files", "a cluster's first node would found it again and again");
}

void Restores::restore(const Backup& backup) {
  check_restored(check_snapshot(backup.file), backup, true);
  RestoreOptions options;
  options.file = backup.file;
  options.directory = new_directory("restored");
  options.keep_sessions = tape_.chance(500);
  options.incarnation = kRestoredDirectory;
  options.cluster = kRestoredCluster;
  check_restored(restore_snapshot(options), backup, options.keep_sessions);
  if (!!restore_snapshot(options).ok())
    throw Violation("files", "a snapshot is restored into a directory that isn't empty");
  Rows rows = backup.rows;
  if (!options.keep_sessions)
    std::erase_if(rows, [](const auto& row) { return kind_of_row(row.first) == RowKind::kSession; });
  expect(options.directory, rows, backup.end.base.index);
}

void Restores::restore_merged(const Backup& latest, const Backup& older) {
  const Base& base = latest.end.base;
  DatabaseContent database{base.configuration->cluster_id, base.index, base.term, base.stamp, {}};
  const auto is_in_database = [&](std::string_view key) {
    return is_projected(key) || (latest.rows.contains(row_key(RowKind::kProtocol)) && is_access_row(key));
  };
  Rows rows;
  for (const auto& [key, value] : latest.rows) {
    if (!is_in_database(key)) continue;
    database.rows.emplace_back(key, value);
    rows.emplace(key, value);
  }
  RestoreOptions options;
  options.directory = new_directory("merged");
  options.incarnation = kRestoredDirectory;
  options.cluster = kRestoredCluster;
  if (tape_.chance(700)) {
    options.file = older.file;
    const auto owned = owners_in(latest);
    const std::set<std::string> pairs = pairs_in(latest);
    for (const auto& [key, value] : older.rows) {
      if (kind_of_row(key) == RowKind::kSelection && !pairs.contains(key.substr(1))) continue;
      // Those of a namespace that has settings or an application in the database are not taken.
      const bool is_settings =
          is_access_row(key) && key_name(key).ns == kSettingsNamespace && !owned.contains(key_name(key).key);
      if (is_settings || (!is_in_database(key) && kind_of_row(key) != RowKind::kSession))
        rows.emplace(key, value);
    }
    add_settings_of_removed(latest, older, rows);
  }
  const std::string merged = options.directory + ".snapshot";
  const Result<> written = write_merged_snapshot(std::move(database), options.file, "founder", merged);
  options.file = merged;
  const Result<SnapshotSummary> done = written.ok() ? restore_snapshot(options) : written.error();
  if (!done.ok()) throw Violation("files", done.message());
  expect(options.directory, rows, base.index);
}

void Restores::expect(const std::string& directory, Rows rows, Index index) {
  // Revisions go on far above those of the lost cluster, and nobody can watch from before the restore.
  std::erase_if(rows, [](const auto& row) {
    const RowKind kind = kind_of_row(row.first);
    return kind == RowKind::kChange || kind == RowKind::kCompacted || kind == RowKind::kHistory;
  });
  index = Index{index.value + kRevisionsSkipped};
  Writer(rows[row_key(RowKind::kCompacted)]).u64(index.value);
  {
    const OpenedData data = open(directory);
    Rows found;
    data.state.store.for_each_row(
        [&](std::string_view key, const RowValue& value) { found.emplace(key, value.text()); });
    if (found != rows || data.state.store.applied() != index)
      throw Violation("files", "a restored node has " + std::to_string(found.size()) + " rows as of entry " +
                                   std::to_string(data.state.store.applied().value) + " and not the " +
                                   std::to_string(rows.size()) + " of the backup as of entry " +
                                   std::to_string(index.value));
    if (data.forces_new_cluster != kRestoredCluster || data.rebuild || data.state_refused)
      throw Violation("files", "a restored node would not found its cluster");
    join_cluster(directory, data.directory.recovered, kRestoredCluster);
  }
  if (open(directory).forces_new_cluster)
    throw Violation("files", "a restored node would found its cluster again and again");
}

}  // namespace patronus::sim
