// Coordinates a node's archiving. It keeps a TargetArchiver for each backup target, submits their tasks
// through Ports, and runs the tasks that operators request. It does no I/O itself, and is idle without a
// target.
//
// A lane is a queue that runs one task at a time. A ticket identifies a task and its result.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/node/operations/view.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/backups/archive_usage.h"
#include "io/services/backups/target_archiver.h"

namespace patronus::api {

// This value of PATRONUS_BACKUP_TARGETS means that the operator accepts a cluster without backups.
inline constexpr std::string_view kNoBackupTargets = "off";

struct ArchiveOptions {
  std::string targets;  // PATRONUS_BACKUP_TARGETS
  ArchivePace pace;
};

class Archiver {
 public:
  Archiver(const View& view, const ArchiveOptions& options);

  // Call it when the node's secrets or the cluster's settings may have changed.
  void reconsider() { is_stale_ = true; }
  // The URLs to which `patronusctl backup run` copies this node's database. Call it for each report.
  void set_copied_targets(std::vector<std::string> urls);

  // Call step() at this time at the latest.
  Instant deadline() const { return is_stale_ ? Instant{} : next_step_; }
  // Only for a node that belongs to a cluster. A replica runs operators' tasks and no others.
  void step(const ArchivedNode& node);
  // Queues a task's result for the next step().
  void take(archive::JobResult&& result);
  // As in TargetArchiver, for all targets.
  [[nodiscard]] std::optional<Index> needs_log_after(const Log& log) const;
  [[nodiscard]] std::vector<Index> stored_needs(const Log& log) const;
  [[nodiscard]] bool take_checkpoint_request();
  // What the node should write to kArchiveNamespace after the last step.
  [[nodiscard]] std::vector<BatchOp> take_writes() { return std::exchange(writes_, {}); }
  // Nodes exchange their upload progress in their reports. hear() takes another node's report as JSON.
  [[nodiscard]] std::vector<contract::UploadReport> upload_reports() const;
  void hear(const std::string& report);
  // Call it after log entries were loaded from disk. Makes the next step() due immediately.
  void look_soon() { next_step_ = {}; }

  bool are_backups_optional() const { return own_urls_.size() == 1 && own_urls_.front() == kNoBackupTargets; }
  const ClusterId& cluster() const { return cluster_; }
  [[nodiscard]] std::vector<contract::ArchiveStatus> status() const;
  // The targets for a recovery kit: those stored in the cluster, or if there are none, this node's own.
  [[nodiscard]] std::vector<StoredTarget> kit_targets() const;
  // Returns why the recovery kit is outdated, or why the last drill failed; otherwise empty.
  [[nodiscard]] std::string outdated_kit() const;
  // True if this node has a target, or an invalid PATRONUS_BACKUP_TARGETS.
  bool is_in_use() const { return !is_replica_ && (!destinations_.empty() || !own_problem_.empty()); }

  // Uploads the log up to `through` without delay. `number` identifies the request, and must increase. The
  // request ends when every target has that entry, or after two minutes.
  void request_upload(uint64_t number, Index through, Now now);
  bool is_uploading() const { return upload_.has_value(); }
  const contract::LastCopy& last_upload() const { return last_upload_; }
  void request_verification(uint64_t number);
  bool is_verifying() const { return verification_done() < verification_; }
  [[nodiscard]] uint64_t verification_done() const;

  // The target with this name. For an empty name, the healthy target with the longest history. Null if there
  // is none.
  [[nodiscard]] const StoredTarget* find_target(const std::string& name) const;
  // Runs an operator's task, and returns its ticket; nullopt if too many run. forget() must follow.
  [[nodiscard]] std::optional<uint64_t> ask(const StoredTarget& target, archive::Task&& task);
  // The result or the latest progress; null if there is none yet.
  [[nodiscard]] const archive::JobResult* answer(uint64_t ticket) const;
  void forget(uint64_t ticket);

 private:
  struct Destination {
    StoredTarget stored;
    contract::ArchiveSource source = contract::ArchiveSource::kCluster;
    std::optional<TargetArchiver> archiver = {};
    uint32_t first_lane = 0;
    std::array<uint64_t, 2> tickets = {};  // of the running tasks, by lane
    bool has_problem = false;
    std::optional<Duration> retention = {};  // default_retention() when its archiver was created
    std::string id = {};                     // id_of() its target
    ArchiveUsage usage = {};
    Instant next_record = {};
  };
  struct Query {
    uint32_t lane = 0;
    bool is_running = true;
    std::optional<archive::JobResult> result = {};
  };
  struct Upload {
    uint64_t number = 0;
    Index through;
    Now asked;
  };

  std::vector<Destination> desired_destinations() const;
  bool is_abandoned(const Destination& destination) const;
  void follow_targets(const ArchivedNode& node);
  void take_result(archive::JobResult&& result, const ArchivedNode& node);
  uint64_t submit(const StoredTarget& target, uint32_t lane, archive::Task&& task);
  // Logs once when a problem begins, and once when it ends.
  void log_problem(Destination& destination);
  void start_tasks(Destination& destination, const ArchivedNode& node);
  void follow_record(Destination& destination, const ArchivedNode& node);
  void follow_upload(Instant now);
  // For a target in the node's setting whose URL has no retention: the recorded retention, or the default for
  // a new target. nullopt: use the target's own.
  [[nodiscard]] std::optional<Duration> default_retention(const Destination& destination) const;

  const View& view_;
  ArchivePace pace_;
  std::vector<std::string> own_urls_;  // PATRONUS_BACKUP_TARGETS, as it was typed
  std::vector<backup::Target> own_targets_;
  std::string own_problem_;  // what is wrong with the setting
  std::vector<std::string> copied_urls_;
  Instant copies_reported_at_;
  bool is_stale_ = true;
  bool is_replica_ = false;
  ClusterId cluster_;
  archive::KeyRing keys_;  // empty if the node lacks the active secret
  std::vector<Destination> destinations_;
  Instant next_step_ = Instant::never();
  uint64_t next_ticket_ = 1;
  std::vector<archive::JobResult> results_;
  std::vector<BatchOp> writes_;
  Instant now_;
  std::map<uint64_t, Query> queries_;
  std::optional<Upload> upload_;
  contract::LastCopy last_upload_;
  uint64_t verification_ = 0;
};

}  // namespace patronus::api
