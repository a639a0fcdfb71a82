// Exports in rounds. A round is one transaction in PostgreSQL:
//
//   1. lock the row of `export_state`, check the fencing token, and read the revision that the tables have
//   2. write a marker to the cluster under the lock; its revision is the round's
//   3. read the dashboard's tables, and bring the audit log and the keys to exactly that revision
//   4. store the revision, and commit
//
// A round depends on nothing but what the database says. So it doesn't matter who has made the one before,
// nor whether a failover of PostgreSQL has lost some.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <set>
#include <string>

#include "core/base/time.h"
#include "io/programs/agents/postgres/lock.h"
#include "io/programs/agents/postgres/metrics.h"
#include "io/programs/agents/postgres/schema.h"
#include "io/programs/patronusctl/client/cluster.h"

namespace patronus::ctl::postgres {

struct ExportOptions {
  std::string url;
  std::string schema;
  std::set<std::string> namespaces;
  std::string replaced;  // the id of the cluster whose rows may be overwritten; may be empty
  bool follows = false;
  Duration interval{};
  Duration timeout{};
};

struct RoundResult {
  std::string place;
  std::string cluster_id;
  uint64_t revision = 0;
  ChangedRows changed;
  bool is_first = false;  // the first round since this exporter got the lock
};

class Exporter {
 public:
  using Report = std::function<void(const RoundResult&)>;

  Exporter(Cluster& cluster, const ExportOptions& options, ExportLock& lock, ExportMetrics& metrics)
      : cluster_(cluster), options_(options), lock_(lock), metrics_(metrics) {}

  // Runs one round, or with `follows`, runs until a permanent failure. Returns the exit code.
  [[nodiscard]] int run(const Report& report);

 private:
  using Time = std::chrono::steady_clock::time_point;

  // These throw Failure.
  void connect_and_export(const Report& report);
  [[nodiscard]] Claim await_lock(Schema& schema, const std::string& cluster_id);
  void confirm_dropped_namespaces(Schema& schema);
  [[nodiscard]] RoundResult export_round(Schema& schema, const Claim& claim, bool is_first);

  Cluster& cluster_;
  const ExportOptions& options_;
  ExportLock& lock_;
  ExportMetrics& metrics_;
  std::set<std::string> droppable_;  // namespaces whose rows the user has agreed to delete
  Time dashboard_read_;
  std::string last_failure_;  // the last error that was printed; empty after a success
  Time last_failure_printed_;
};

}  // namespace patronus::ctl::postgres
