// Decides what one node does for the archive at one target: when it lists, uploads the log, stores a base,
// verifies, prunes and merges. It is pure; io/storage/archive/README.md has the rules and their reasons.
//
// A base is a full snapshot of the state, and a segment is a range of log entries. The head is the last entry
// that can be restored: the end of the unbroken segments after a base. The tip is the last segment, even
// after a gap. Normally the leader uploads; a follower stands in if uploads stall.
//
// Tasks run in two lanes (queues), one task at a time in each, so that a large base doesn't delay the log.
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
  bool is_fresh = false;   // the node has recently confirmed that it is up to date
  bool is_trusted = true;  // false if the node's log or state is suspected to be wrong
  size_t rank = 0;         // position among the members; the lowest stands in for the uploader first
  std::string secret;      // the fingerprint of the active cluster secret
  Instant now;
  Stamp cluster_time;
  bool is_alone = false;  // the node is the only voter
  Work applied_work = 0;  // the work of all entries applied since the node started
};

class TargetArchiver {
 public:
  enum class Lane : uint8_t { kLog, kBulk };

  // If `needs_copies` is set, the target must also have this node's database backups, or its scans fail.
  TargetArchiver(backup::Target target, bool needs_copies, const ArchivePace& pace, const ArchivedNode& node);

  // Call next() regularly. Call finish() with the result of each task, and with its progress reports.
  [[nodiscard]] std::optional<archive::Task> next(Lane lane, const ArchivedNode& node);
  void finish(Lane lane, archive::JobResult&& result, const ArchivedNode& node);
  // The log must keep the entries after the returned index; nullopt if the archive needs none.
  [[nodiscard]] std::optional<Index> needs_log_after(const Log& log) const;
  // The next entry that the archiver needs, if that entry must first be loaded from disk.
  [[nodiscard]] std::optional<Index> stored_need(const Log& log) const;
  // True once for each base that needs a checkpoint.
  [[nodiscard]] bool take_checkpoint_request();

  // Call it before next(), with the record in the node's state.
  void remember(ArchiveRecord record);
  // What the record should be; nullopt if it is correct, or if another node must write it. `is_own`: the
  // target is a directory that only this node uses.
  [[nodiscard]] std::optional<ArchiveRecord> desired_record(const ArchivedNode& node, bool is_own) const;
  // How many more entries the log needs before this cluster can continue another cluster's archive.
  [[nodiscard]] uint64_t missing_entries(const ArchivedNode& node) const;

  // The progress to report to the other nodes; nullopt unless this node is uploading.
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
  // Messages for the operator, as of the last call of next(). Empty if all is well.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] std::string alarm() const;
  // Only times that these keys decrypt count as restorable; without keys, all do.
  [[nodiscard]] contract::ArchiveStatus status(const archive::KeyRing& keys = {}) const;

 private:
  // Objects that this node knew to be archived, but that are missing from listings since `since`: the entries
  // up to `index`, and the base at `base`.
  struct Doubt {
    Instant since;
    Index index;
    Index base;
  };

  bool uploads(const ArchivedNode& node) const;
  // A directory without the cluster's bases is probably the mount point of a share that isn't mounted.
  bool is_unmounted() const { return is_empty_directory_ && watch_.record().since_ms; }
  Index tip() const { return tip_ ? tip_->last : Index{}; }
  // The last uploaded entry that this node knows of. Bases don't count: the entries before a base are needed
  // to restore earlier times.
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
  // The archive doesn't need this node's entries up to this index. It never decreases, although listings can.
  // It starts at the beginning of the log, because before its restart the node also kept all entries that the
  // archive lacked.
  Index released_through_;

  // What the target has.
  std::optional<Instant> scanned_;  // when the last successful scan began
  archive::Head listed_;
  std::vector<archive::BaseName> bases_;
  std::optional<archive::SegmentName> tip_;
  Index head_;  // from the listings, plus this node's uploads since then
  std::optional<Doubt> doubt_;
  bool is_empty_directory_ = false;

  // For detecting entries that another cluster has written.
  std::vector<archive::SegmentName> recent_;  // from the last scan, until they are compared with the log
  std::optional<Index> disputed_after_;       // from a marker object at the target
  std::optional<Index> agreed_through_;       // the head at the last scan that found only this log's entries
  std::optional<Instant> resumed_at_;
  std::optional<Index> resumed_through_;
  std::string marker_;                  // the path of a marker object that must be uploaded
  Index foreign_through_;               // up to here the archive has another history than this node's log
  std::array<Index, 2> compared_;       // the last head and tip that were compared with the log
  std::optional<Index> to_compare_;     // a head or tip whose entry must be loaded from disk first
  std::optional<Instant> ahead_since_;  // the archive has entries that this node lacks

  // Who uploads.
  bool has_led_ = false;
  std::optional<Index> stands_in_after_;  // the tip when this follower took over the uploads
  std::optional<Instant> stalled_since_;  // the node has entries that nobody uploads
  std::optional<Instant> baseless_since_;
  contract::UploadReport reported_;  // the latest report of another node
  Index reported_at_scan_;
  bool believes_reports_ = false;  // the last scan confirmed what was reported before it
  Index heard_through_;

  // The lane of the log.
  std::optional<Instant> log_task_since_;
  Index head_at_scan_;
  std::optional<archive::Mark> appending_;  // the end of the segment that is being uploaded
  std::optional<Index> sent_;               // this node has uploaded the log from run_start_ up to here
  std::optional<uint64_t> sent_hash_;
  Index run_start_;
  Index hurried_through_;
  bool must_scan_ = true;
  bool has_pruned_ = false;  // since the last scan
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
  std::string base_secret_;         // the cluster secret that was active at that entry
  // ArchivedNode::applied_work at base_from_, and at the newest base. Every node tracks this, because any
  // node may upload next.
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
  archive::Merged merge_pass_;  // the results of the current merge pass so far
  std::string merge_failure_;
  Instant next_inspection_;
  Instant verify_at_ = Instant::never();  // the next automatic verification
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
