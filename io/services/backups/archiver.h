// A node's part in the cluster's archives: knows the targets, gives the tasks of each one's TargetArchiver to
// the ports, and runs what operators ask for. It is pure, and does nothing while there is no target.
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

// As PATRONUS_BACKUP_TARGETS: the operator accepts a cluster without backups.
inline constexpr std::string_view kNoBackupTargets = "off";

struct ArchiveOptions {
  std::string targets;  // PATRONUS_BACKUP_TARGETS
  ArchivePace pace;
};

class Archiver {
 public:
  Archiver(const View& view, const ArchiveOptions& options);

  // The node's secrets or the state's settings may have changed.
  void reconsider() { is_stale_ = true; }
  // The URLs to which `patronusctl backup run` copies this node's database. Call it for each report.
  void set_copied_targets(std::vector<std::string> urls);

  // Call step() at this time at the latest.
  Instant deadline() const { return is_stale_ ? Instant{} : next_step_; }
  // Only for a node that belongs to a cluster. A replica runs operators' tasks and no others.
  void step(const ArchivedNode& node);
  // The next step() takes it.
  void take(archive::JobResult&& result);
  // As in TargetArchiver, for all targets.
  [[nodiscard]] std::optional<Index> needs_log_after(const Log& log) const;
  [[nodiscard]] std::vector<Index> stored_needs(const Log& log) const;
  [[nodiscard]] bool take_checkpoint_request();
  // What the node should write to kArchiveNamespace after the last step.
  [[nodiscard]] std::vector<BatchOp> take_writes() { return std::exchange(writes_, {}); }
  // For this node's report, and from that of another one.
  [[nodiscard]] std::vector<contract::UploadReport> upload_reports() const;
  void hear(const std::string& report);
  // Entries were read back.
  void look_soon() { next_step_ = {}; }

  bool are_backups_optional() const { return own_urls_.size() == 1 && own_urls_.front() == kNoBackupTargets; }
  const ClusterId& cluster() const { return cluster_; }
  [[nodiscard]] std::vector<contract::ArchiveStatus> status() const;
  // For a recovery kit: the stored targets, or without any those of this node.
  [[nodiscard]] std::vector<StoredTarget> kit_targets() const;
  // Why the recovery kit isn't enough, or how the last drill has failed; empty if neither is the case.
  [[nodiscard]] std::string outdated_kit() const;
  // True if this node has a target, or a setting that is meant to name one.
  bool is_in_use() const { return !is_replica_ && (!destinations_.empty() || !own_problem_.empty()); }

  // `number` is above all earlier ones. It is done when every target has the entry, or after two minutes.
  void request_upload(uint64_t number, Index through, Now now);
  bool is_uploading() const { return upload_.has_value(); }
  const contract::LastCopy& last_upload() const { return last_upload_; }
  void request_verification(uint64_t number);
  bool is_verifying() const { return verification_done() < verification_; }
  [[nodiscard]] uint64_t verification_done() const;

  // The named target, or with an empty name the working one that reaches furthest back.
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
    std::array<uint64_t, 2> tickets = {};  // of its running tasks, by lane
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
  // When it begins, and when it ends.
  void log_problem(Destination& destination);
  void start_tasks(Destination& destination, const ArchivedNode& node);
  void follow_record(Destination& destination, const ArchivedNode& node);
  void follow_upload(Instant now);
  // For a target of the node's setting whose URL has no retention: what it has had so far, if it isn't new.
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
