// Decides what one node does for the archive at one target: when it lists, uploads the log, stores a base,
// verifies, prunes and merges. It is pure; io/storage/archive/README.md has the rules and their reasons.
//
// It has one task at a time in each of two lanes, so that a large base doesn't delay the log.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/raft/log.h"
#include "io/contract/backups/backups.h"
#include "io/contract/cluster/report.h"
#include "io/services/backups/archive_pace.h"
#include "io/services/backups/archive_watch.h"
#include "io/storage/archive/tasks.h"

namespace patronus::api {

// What the archive needs to know about its node.
struct ArchivedNode {
  const Log& log;
  ClusterId cluster;
  Index applied;
  uint64_t state_hash = 0;
  Index checkpoint;
  bool is_replica = false;
  bool leads = false;
  bool is_fresh = false;   // it has heard of the cluster's latest entries
  bool is_trusted = true;  // nothing says that its log or its state is wrong
  size_t rank = 0;         // among the members: the lowest steps in first
  std::string secret;      // the fingerprint of the active one
  Instant now;
  Stamp cluster_time;
  bool is_alone = false;  // it is the only voter
  Work applied_work = 0;  // of all entries that it has applied since its start
};

class TargetArchiver {
 public:
  enum class Lane : uint8_t { kLog, kBulk };

  // `needs_copies`: see archive::Scan.
  TargetArchiver(backup::Target target, bool needs_copies, const ArchivePace& pace, const ArchivedNode& node);

  // Call it regularly. finish() must follow for each task, and also takes reports of its progress.
  [[nodiscard]] std::optional<archive::Task> next(Lane lane, const ArchivedNode& node);
  void finish(Lane lane, archive::JobResult&& result, const ArchivedNode& node);
  // The log must keep the entries after this one; nullopt if none are of use.
  [[nodiscard]] std::optional<Index> needs_log_after(const Log& log) const;
  // The entry that it needs next, if that has left memory.
  [[nodiscard]] std::optional<Index> stored_need(const Log& log) const;
  // True once for each base that needs a checkpoint.
  [[nodiscard]] bool take_checkpoint_request();

  // Call it before next(), with the record in the node's state.
  void remember(ArchiveRecord record);
  // What the record should be; nullopt if it is right, or another node's task.
  [[nodiscard]] std::optional<ArchiveRecord> desired_record(const ArchivedNode& node, bool is_own) const;
  // How many entries the log lacks before it can continue the archive of another cluster.
  [[nodiscard]] uint64_t missing_entries(const ArchivedNode& node) const;

  // For the other nodes; nullopt unless this one uploads.
  [[nodiscard]] std::optional<contract::UploadReport> upload_report() const;
  void hear(const contract::UploadReport& report);

  // Uploads up to this entry without waiting for the target's interval.
  void hurry(Index through) { hurried_through_ = through; }
  void request_verification(uint64_t number) { verify_wanted_ = number; }
  // The latest request that a finished verification has answered.
  uint64_t verification_done() const { return verify_done_; }
  bool is_verification_pending() const { return verify_wanted_ > verify_done_; }

  const backup::Target& target() const { return target_; }
  // The last entry that can be restored; 0 if there is no base.
  Index head() const { return head_; }
  // An archive that is ahead of this node may have another history under the same indexes.
  bool has(Index index) const { return head_ >= index && !ahead_since_; }
  // As of the last call of next(). Empty if all is well.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] std::string alarm() const;
  // Only times that these keys decrypt count as restorable; without keys, all do.
  [[nodiscard]] contract::ArchiveStatus status(const archive::KeyRing& keys = {}) const;

 private:
  // This node had archived up to `index`, with this base, and the target has not listed that since.
  struct Doubt {
    Instant since;
    Index index;
    Index base;
  };

  bool uploads(const ArchivedNode& node) const;
  // A directory without the cluster's bases is probably the mount point of a share that isn't mounted.
  bool is_unmounted() const { return is_empty_directory_ && watch_.record().since_ms; }
  Index tip() const { return tip_ ? tip_->last : Index{}; }
  // As far as this node knows. A base doesn't count: the entries before it are needed for earlier times.
  Index end_of_segments() const { return sent_.value_or(std::max(tip(), heard_through_)); }
  void follow(const ArchivedNode& node);
  void follow_reports(const ArchivedNode& node);
  // target_history.cpp
  void check_history(const ArchivedNode& node);
  void note_other_writer(const ArchivedNode& node);
  void follow_resumption(const ArchivedNode& node);
  void finish_marker();

  Instant next_scan(const ArchivedNode& node) const;
  std::optional<archive::Task> next_of_log(const ArchivedNode& node);
  void choose_start(const ArchivedNode& node);
  bool has_gap() const { return !head_ || (sent_ && head_ < *sent_) || is_damaged_; }
  void run_scan(archive::Coverage&& found, const ArchivedNode& node);
  void take_head(archive::Coverage&& found, const ArchivedNode& node);
  void judge_uploader(Index by_others, bool has_advanced, const ArchivedNode& node);
  void finish_log(archive::JobResult&& result, const ArchivedNode& node);

  // target_upkeep.cpp
  std::optional<archive::Task> next_of_bulk(const ArchivedNode& node);
  std::optional<archive::Task> next_base(const ArchivedNode& node);
  std::optional<archive::Task> next_upkeep(const ArchivedNode& node);
  // The entry that the next base must contain; nullopt if none is due.
  std::optional<Index> base_due(const ArchivedNode& node) const;
  bool is_costly_to_replay(const ArchivedNode& node) const;
  void finish_bulk(archive::JobResult&& result, const ArchivedNode& node);
  void note_new_base(const ArchivedNode& node);
  void take_base(archive::BaseName&& base, const ArchivedNode& node);
  void take_merged(const archive::Merged& merged, Instant now);
  void take_verification(const archive::Verification& found, const ArchivedNode& node);

  backup::Target target_;
  bool needs_copies_;
  ArchivePace pace_;
  ArchiveWatch watch_;
  Instant started_;
  // The archive needs no entry up to here from this node. It never goes back, although lists do. At the start
  // it is where the log begins, since the node has kept what the archive lacked before its restart too.
  Index released_through_;

  // What the target has.
  std::optional<Instant> scanned_;  // when the last successful survey began
  archive::Head listed_;
  std::vector<archive::BaseName> bases_;
  std::optional<archive::SegmentName> tip_;
  Index head_;  // by the lists, and by what this node has stored since
  std::optional<Doubt> doubt_;
  bool is_empty_directory_ = false;

  // Whose entries it has.
  std::vector<archive::SegmentName> recent_;  // of the last survey, until they are compared with the log
  std::optional<Index> disputed_after_;       // by a marker at the target
  std::optional<Index> agreed_through_;       // the end of the last survey that found only this log's entries
  std::optional<Instant> resumed_at_;
  std::optional<Index> resumed_through_;
  std::string marker_;                  // the path of one that must be set
  Index foreign_through_;               // up to here the archive has another history than this node's log
  std::array<Index, 2> compared_;       // ends of the archive that have the log's history
  std::optional<Index> to_compare_;     // another one, whose entry must be read back first
  std::optional<Instant> ahead_since_;  // the archive has entries that this node lacks

  // Who uploads.
  bool has_led_ = false;
  std::optional<Index> stands_in_after_;  // the tip when this follower stepped in
  std::optional<Instant> stalled_since_;  // the node has entries that nobody uploads
  std::optional<Instant> baseless_since_;
  contract::UploadReport reported_;  // by another node
  Index reported_at_scan_;
  bool believes_reports_ = false;  // the last survey has found what was reported before it
  Index heard_through_;

  // The lane of the log.
  std::optional<Instant> log_task_since_;
  Index head_at_scan_;
  std::optional<archive::Mark> appending_;  // the end of the segment that is under way
  std::optional<Index> sent_;               // this node has uploaded the log from run_start_ up to here
  std::optional<uint64_t> sent_hash_;
  Index run_start_;
  Index hurried_through_;
  bool must_scan_ = true;
  bool has_pruned_ = false;  // since the last survey
  bool is_marking_ = false;
  Instant next_append_;
  Instant log_retry_at_;
  Duration log_retry_{};
  std::string log_failure_;
  Instant log_fails_since_;

  // The lane of everything else.
  enum class Bulk : uint8_t { kNone, kBase, kPrune, kMerge, kInspect, kVerify };
  Bulk bulk_ = Bulk::kNone;
  std::optional<Index> base_from_;  // the next base waits for a checkpoint with this entry
  std::string base_secret_;         // that was active at that entry
  // ArchivedNode::applied_work at that entry, and at the newest base. Every node counts, since any may upload
  // next.
  Work next_base_work_ = 0;
  Work base_work_ = 0;
  bool requests_checkpoint_ = false;
  bool is_damaged_ = false;
  Instant base_retry_at_;
  Duration base_retry_{};
  std::string base_failure_;
  Instant next_prune_;
  std::string prune_failure_;
  std::string removal_refusal_;
  Instant next_merge_;
  uint64_t merge_folder_ = 0;
  archive::Merged merge_pass_;  // the results of its steps so far
  std::string merge_failure_;
  Instant next_inspection_;
  Instant verify_at_ = Instant::never();  // although nobody has asked
  std::optional<Instant> verified_at_;
  int64_t verified_lease_ms_ = 0;
  std::optional<contract::TestRestore> verified_;
  // The latest verification, here or on a node that uploaded. Its wall time is 0 if it failed.
  Stamp passed_;
  std::string progress_;
  uint64_t verify_wanted_ = 0;
  uint64_t verify_running_ = 0;
  uint64_t verify_done_ = 0;

  // For the status.
  Instant now_;
  Instant stale_at_;  // when the node was last not fresh
  Stamp cluster_time_;
  bool uploads_ = false;
  std::optional<int64_t> lag_ms_;
  int64_t covered_ms_ = 0;  // by the cluster's clock
};

}  // namespace patronus::api
