#include "io/programs/agents/postgres/exporter.h"

#include <cstddef>
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "io/contract/accounts/users.h"
#include "io/contract/cluster/export_record.h"
#include "io/contract/keys/keys.h"
#include "io/programs/agents/postgres/dashboard_copy.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/agents/postgres/source.h"
#include "io/programs/agents/postgres/tables.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/calls.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl::postgres {
namespace {

using ExportClock = std::chrono::steady_clock;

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

// Brings the table `keys` to one revision of the cluster, within a round's transaction.
// Applies the changes between the stored revision and the marker's. A namespace that is new, or whose history
// is too short, is copied in full at the marker's revision. Deletes the rows of namespaces that aren't in
// `namespaces`. Returns the number of full copies. Throws Failure.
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

// The database may have the only copy of a lost cluster's data, so the user must confirm with --replace.
Failure needs_replace(const std::string& cause, const ExportState& state) {
  return Failure::lasting(cause + "; to overwrite its rows, including the audit log, add --replace " +
                              state.cluster_id + ", or use a different --schema to keep them",
                          kConflict);
}

}  // namespace

int Exporter::run(const Report& report) {
  while (true) {
    try {
      connect_and_export(report);
      lock_.release();
      return kOk;
    } catch (const Failure& failure) {
      metrics_.is_active = false;
      ++metrics_.failures;
      // Release the lock: a standby exporter may not have this problem.
      lock_.release();
      if (!options_.follows || failure.is_lasting) {
        print_error(failure.message);
        return failure.code;
      }
      if (last_failure_ != failure.message ||
          ExportClock::now() - last_failure_printed_ >= limits::kExportReminder) {
        last_failure_ = failure.message;
        last_failure_printed_ = ExportClock::now();
        print_error(last_failure_ + "; retrying");
      }
    }
    std::this_thread::sleep_for(limits::kExportRetry);
  }
}

void Exporter::connect_and_export(const Report& report) {
  const std::string cluster_id = cluster_id_of(cluster_);
  // Check the permissions first, so that an unauthorized caller neither creates the schema nor takes the lock
  // from a working exporter.
  (void)read_pages(cluster_, to(contract::kListAudit).query("limit", "1").path,
                   [](const auto&) { return false; });
  Schema schema(options_.url, options_.schema, cluster_id, options_.timeout);
  const Claim claim = await_lock(schema, cluster_id);
  // Another exporter may have added a namespace while this one waited.
  confirm_dropped_namespaces(schema);
  schema.claim(claim, options_.replaced);
  metrics_.is_active = true;
  Time reported;
  for (bool is_first = true;; is_first = false) {
    const RoundResult round = export_round(schema, claim, is_first);
    report(round);
    last_failure_.clear();
    if (!options_.follows) return;
    if (is_first || ExportClock::now() - reported >= kExportRecordInterval) {
      lock_.write_report(cluster_, round.place, round.revision, options_.interval);
      reported = ExportClock::now();
    }
    std::this_thread::sleep_for(options_.interval);
  }
}

Claim Exporter::await_lock(Schema& schema, const std::string& cluster_id) {
  for (bool is_first = true;; is_first = false) {
    const Time began = ExportClock::now();
    const ExportState state = schema.state();
    if (state.cluster_id != cluster_id && state.cluster_id != options_.replaced) {
      throw needs_replace(schema.place() + " was exported from cluster " + state.cluster_id +
                              ", but this is cluster " + cluster_id +
                              " (a restored or recovered cluster gets a new ID)",
                          state);
    }
    if (is_first) confirm_dropped_namespaces(schema);
    metrics_.revision = state.revision;
    if (state.age) metrics_.complete_at = began - *state.age;
    const Duration wait = is_first ? Duration{} : limits::kExportLockWait;
    if (const std::optional<uint64_t> token = lock_.acquire(cluster_, state.id, wait))
      return {state.id, cluster_id, *token};
    const std::string held = "another exporter" + (state.exporter.empty() ? "" : " on " + state.exporter) +
                             " holds the lock on " + schema.place();
    if (!options_.follows)
      throw Failure::lasting(held + "; if it has died, wait for its --ttl to expire", kConflict);
    if (is_first) print_error(held + "; waiting to take over");
    last_failure_.clear();
    // Avoid a busy loop: a draining node responds without waiting for the lock.
    if (!is_first) std::this_thread::sleep_until(began + limits::kExportRetry);
  }
}

void Exporter::confirm_dropped_namespaces(Schema& schema) {
  const ExportState state = schema.state();
  // --replace is the consent to overwrite all rows of that cluster.
  if (state.cluster_id == options_.replaced) return;
  std::vector<std::string> dropped;
  for (const std::string& ns : state.namespaces) {
    if (!options_.namespaces.contains(ns) && !droppable_.contains(ns) && schema.has_keys(ns))
      dropped.push_back(ns);
  }
  if (dropped.empty()) return;
  try {
    if (!may_go_on(cluster_, "delete the keys of these namespaces from " + schema.place() +
                                 ", because --namespace does not list them: " + shown(dropped)))
      throw Stop{kUsage, "add the namespaces to --namespace to keep their keys"};
  } catch (const Stop& refusal) {
    throw Failure::lasting(refusal.message, refusal.code);
  }
  droppable_.insert(dropped.begin(), dropped.end());
}

RoundResult Exporter::export_round(Schema& schema, const Claim& claim, bool is_first) {
  const Time began = ExportClock::now();
  ExportState stored = schema.begin(claim);
  const Marker marker = lock_.write_marker(cluster_);
  if (stored.revision >= marker.revision) {
    if (options_.replaced != claim.cluster_id) {
      throw needs_replace(schema.place() + " is at revision " + std::to_string(stored.revision) +
                              ", but the cluster is only at " + std::to_string(marker.revision) +
                              ", so the nodes' disks must have been rolled back",
                          stored);
    }
    stored.revision = 0;
  }
  const bool has_changes = export_audit(cluster_, schema, marker.revision, stored.revision == 0);
  // After a failover the database may lack the results of probes that the last read brought.
  if (has_changes || is_first || began - dashboard_read_ >= limits::kExportProbeInterval) {
    export_dashboard(cluster_, schema);
    dashboard_read_ = began;
  }
  const size_t copies = export_keys(cluster_, schema, stored, options_.namespaces, marker);
  if (cluster_id_of(cluster_) != claim.cluster_id)
    throw Failure::passing("the endpoints now point to a different cluster; nothing was written");
  ChangedRows changed = schema.commit(marker.revision, options_.namespaces);
  metrics_.complete_at = began;
  metrics_.revision = marker.revision;
  metrics_.copies += copies;
  return {schema.place(), claim.cluster_id, marker.revision, std::move(changed), is_first};
}

}  // namespace patronus::ctl::postgres
