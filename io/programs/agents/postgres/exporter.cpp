#include "io/programs/agents/postgres/exporter.h"

#include <cstddef>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "io/contract/accounts/users.h"
#include "io/contract/cluster/export_record.h"
#include "io/programs/agents/postgres/dashboard_copy.h"
#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/key_copy.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/agents/postgres/source.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/output.h"
#include "io/programs/patronusctl/client/verbs.h"

namespace patronus::ctl::postgres {
namespace {

using ExportClock = std::chrono::steady_clock;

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
