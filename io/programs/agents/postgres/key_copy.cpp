#include "io/programs/agents/postgres/key_copy.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <utility>

#include "io/contract/keys/keys.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/agents/postgres/tables.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/calls.h"

namespace patronus::ctl::postgres {
namespace {

// Prints the progress of a long task at intervals. A short task prints nothing.
class Progress {
 public:
  explicit Progress(std::string what) : what_(std::move(what)) {}

  void add(size_t count) {
    count_ += count;
    const auto now = std::chrono::steady_clock::now();
    if (now - printed_ < limits::kExportProgressInterval) return;
    printed_ = now;
    print_error(what_ + ": " + std::to_string(count_) + " so far");
  }
  size_t count() const { return count_; }

 private:
  std::string what_;
  size_t count_ = 0;
  std::chrono::steady_clock::time_point printed_ = std::chrono::steady_clock::now();
};

// Warns only once per process.
void warn_if_collection(const std::string& ns, const picojson::value& item) {
  static bool has_warned = false;
  if (!item.contains("type") || std::exchange(has_warned, true)) return;
  print_warning("namespace " + ns +
                " contains Redis collections; their rows have a content type but no value");
}

// Changes that wait for PostgreSQL. Only the last of each key counts: a statement can't change a row twice.
class KeyChanges {
 public:
  explicit KeyChanges(Schema& schema) : schema_(schema) {}

  void add(const std::string& ns, const picojson::value& item, bool is_deleted) {
    warn_if_collection(ns, item);
    std::string id = key_id_of(ns, item);
    std::string row = is_deleted ? "" : key_row_of(ns, item);
    bytes_ += id.size() + row.size();
    rows_[std::move(id)] = std::move(row);
    if (bytes_ >= limits::kExportBatchBytes) flush();
  }

  void flush() {
    RowList written;
    RowList deleted;
    for (const auto& [id, row] : rows_) row.empty() ? deleted.add(id) : written.add(row);
    rows_.clear();
    bytes_ = 0;
    schema_.remove(kKeysTable, deleted);
    schema_.upsert(kKeysTable, written);
  }

 private:
  Schema& schema_;
  std::map<std::string, std::string> rows_;  // by id; empty if the key was deleted
  size_t bytes_ = 0;
};

std::string list_path(const std::string& ns, uint64_t revision) {
  return to(contract::kListKeys, ns).query("revision", std::to_string(revision)).path;
}

bool history_reaches(Cluster& cluster, const std::string& ns, uint64_t revision) {
  return read_pages(cluster, list_path(ns, revision) + "&limit=1&keys_only=1",
                    [](const picojson::array&) { return false; });
}

// Applies the changes after the revision `seen`. Returns the namespaces that it has brought up to the
// marker's revision.
std::set<std::string> follow_changes(Cluster& cluster, Schema& schema, std::set<std::string> namespaces,
                                     uint64_t seen, const Marker& marker) {
  KeyChanges changes(schema);
  Progress progress("applying key changes");
  const auto take = [&](const std::string& ns, const picojson::value& item, bool is_deleted) {
    changes.add(ns, item, is_deleted);
    progress.add(1);
  };
  while (!namespaces.empty()) {
    seen = read_changes(cluster, namespaces, seen, marker, take);
    if (seen == marker.revision) break;
    const size_t dropped = std::erase_if(namespaces, [&](const std::string& ns) {
      if (history_reaches(cluster, ns, seen)) return false;
      print_error("the history of namespace " + ns + " does not go back to revision " + std::to_string(seen) +
                  "; comparing all keys");
      return true;
    });
    // If all namespaces have their history, the marker's own history was compacted, so copy everything.
    if (dropped == 0) namespaces.clear();
  }
  changes.flush();
  return namespaces;
}

void copy_namespace(Cluster& cluster, Schema& schema, const std::string& ns, uint64_t revision) {
  const bool had_keys = schema.has_keys(ns);
  Progress progress("copying keys from " + ns);
  const bool is_complete =
      read_pages(cluster, list_path(ns, revision) + "&limit=1000", [&](const picojson::array& items) {
        RowList rows;
        RowList ids;
        for (const picojson::value& item : items) {
          warn_if_collection(ns, item);
          rows.add(key_row_of(ns, item));
          if (had_keys) ids.add(key_id_of(ns, item));
        }
        schema.upsert(kKeysTable, rows);
        if (had_keys) schema.keep_keys(ids);
        progress.add(items.size());
        return true;
      });
  if (!is_complete) {
    throw Failure::passing(
        "namespace " + ns +
        " overflowed its history during the copy; increase the history size: patronusctl namespace set " +
        ns + " --history 256MiB");
  }
  if (had_keys) schema.remove_other_keys(ns);
  if (!had_keys && progress.count() == 0) print_warning("namespace " + ns + " has no keys");
}

}  // namespace

size_t export_keys(Cluster& cluster, Schema& schema, const ExportState& stored,
                   const std::set<std::string>& namespaces, const Marker& marker) {
  std::set<std::string> known;
  for (const std::string& ns : stored.namespaces) {
    if (!namespaces.contains(ns)) {
      print_warning("namespace " + ns +
                    " is no longer listed in --namespace; deleting its rows from the keys table");
      schema.remove_other_keys(ns);
    } else if (stored.revision != 0) {
      known.insert(ns);
    }
  }
  const std::set<std::string> current = follow_changes(cluster, schema, known, stored.revision, marker);
  for (const std::string& ns : namespaces) {
    if (!current.contains(ns)) copy_namespace(cluster, schema, ns, marker.revision);
  }
  return namespaces.size() - current.size();
}

}  // namespace patronus::ctl::postgres
