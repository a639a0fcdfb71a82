// How a TargetArchiver detects archived entries that its own log doesn't have. They come from a clone of the
// cluster, or from this cluster before all its disks were rolled back. Both have the same cluster id and
// can't be told apart, so an operator must decide.
#include <algorithm>
#include <tuple>
#include <utility>

#include "io/services/backups/offsite/limits.h"
#include "io/services/backups/target_archiver.h"

namespace patronus::api {
namespace {

// Committed entries with the same index are equal, unless two clusters have written them.
bool contradicts_log(Index index, int64_t wall_ms, const ArchivedNode& node) {
  return index <= node.applied && node.log.is_loaded(index) && node.log.at(index).stamp.wall_ms != wall_ms;
}

}  // namespace

void TargetArchiver::remember(ArchiveRecord record) {
  if (record.foreign_through > foreign_through_) {
    foreign_through_ = record.foreign_through;
    head_ = heard_through_ = {};
    sent_.reset();
    doubt_.reset();
    believes_reports_ = false;
    must_scan_ = true;
  }
  const Duration retention = watch_.retention();
  watch_.remember(std::move(record));
  if (watch_.retention() < retention) next_prune_ = {};
}

void TargetArchiver::check_history(const ArchivedNode& node) {
  const Index latest = std::max(tip(), listed_.index);
  if (latest <= std::max(node.applied, foreign_through_)) {
    ahead_since_.reset();
  } else if (!ahead_since_ && node.is_fresh) {
    ahead_since_ = node.now;
  }
  // With several voters, wait first: this node may just have lost the leadership without knowing it.
  bool is_foreign = ahead_since_ && node.leads && node.is_fresh && latest > node.log.last_index() &&
                    (node.is_alone || node.now - *ahead_since_ > limits::kBackupLagMax);
  is_foreign = is_foreign || disputed_after_ >= foreign_through_;
  // Compare both the head and the tip: another node may have continued the log after a gap, and not yet
  // stored a base.
  to_compare_.reset();
  for (const auto& [end, wall_ms, compared] :
       {std::tuple(listed_.index, listed_.wall_ms, &compared_.front()),
        std::tuple(tip(), tip_ ? tip_->wall_ms : 0, &compared_.back())}) {
    if (end <= foreign_through_ || end <= node.log.stored_base() || end > node.applied) continue;
    if (!node.log.is_loaded(end) && end != *compared) to_compare_ = end;
    if (node.log.is_loaded(end)) *compared = end;
    is_foreign = is_foreign || contradicts_log(end, wall_ms, node);
  }
  // This node's own segments may have passed the other cluster's.
  std::erase_if(recent_, [&](const archive::SegmentName& segment) {
    return segment.last <= foreign_through_ ||
           (segment.last <= node.applied && !contradicts_log(segment.last, segment.wall_ms, node));
  });
  const auto is_applied = [&](const archive::SegmentName& segment) { return segment.last <= node.applied; };
  if (is_foreign || std::ranges::any_of(recent_, is_applied)) note_other_writer(node);
}

void TargetArchiver::note_other_writer(const ArchivedNode& node) {
  head_ = heard_through_ = {};
  sent_.reset();
  doubt_.reset();
  if (!watch_.may_write()) return;
  watch_.note_other_writer(node.cluster_time);
  // A node whose log has never matched the archive is the newcomer, so it doesn't write a marker.
  if (!agreed_through_ || disputed_after_) return;
  const Index after = recent_.empty() ? *agreed_through_ : std::ranges::min(recent_).first.prev();
  marker_ = archive::marker_path(archive::kDisputedMarker, after);
}

// The leader lists the target, marks its end, and records that end for all nodes.
void TargetArchiver::follow_resumption(const ArchivedNode& node) {
  if (watch_.record().writer != ArchiveRecord::Writer::kResumed) {
    resumed_at_.reset();
    resumed_through_.reset();
  } else if (!resumed_at_ || scanned_ < resumed_at_) {
    if (!resumed_at_) resumed_at_ = node.now;
    must_scan_ = true;
  } else if (node.leads && !resumed_through_ && marker_.empty()) {
    resumed_through_ =
        std::max({tip(), listed_.index, disputed_after_.value_or(Index{}).next(), foreign_through_.next()});
    marker_ = archive::marker_path(archive::kResumedMarker, *resumed_through_);
  }
}

void TargetArchiver::finish_marker() {
  marker_.clear();
  if (resumed_through_) watch_.accept_through(*resumed_through_);
}

// The log needs two entries beyond foreign_through_: choose_start() skips one, and a segment needs another.
uint64_t TargetArchiver::missing_entries(const ArchivedNode& node) const {
  if (!foreign_through_ || !node.leads || !watch_.may_write()) return 0;
  return foreign_through_.value + 2 - std::min(foreign_through_.value + 2, node.log.last_index().value);
}

}  // namespace patronus::api
