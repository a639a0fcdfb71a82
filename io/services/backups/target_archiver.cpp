#include "io/services/backups/target_archiver.h"

#include <algorithm>
#include <utility>

#include "io/base/time_text.h"
#include "io/services/backups/archive_usage.h"
#include "io/services/backups/offsite/limits.h"

namespace patronus::api {
namespace {

// True if the log still has all entries after `index`.
bool can_continue_after(Index index, const Log& log) { return index && index >= log.stored_base(); }

}  // namespace

TargetArchiver::TargetArchiver(backup::Target target, bool needs_copies, const ArchivePace& pace,
                               const ArchivedNode& node)
    : target_(std::move(target)),
      needs_copies_(needs_copies),
      pace_(pace),
      watch_(pace.retention.value_or(target_.retention), pace),
      started_(node.now),
      released_through_(node.log.stored_base()),
      next_merge_(node.now + pace.prune_interval),
      merge_pass_{.wait = pace.merging.span},
      next_inspection_(node.now + pace.inspection_interval / 24),
      now_(node.now) {}

// A node that has just started may not have applied the record yet.
bool TargetArchiver::uploads(const ArchivedNode& node) const {
  const bool may_write = watch_.may_write() && !is_unmounted() && (node.is_fresh || !is_empty_directory_);
  return may_write && node.is_trusted && (node.leads || stands_in_after_);
}

std::optional<ArchiveRecord> TargetArchiver::desired_record(const ArchivedNode& node, bool is_own) const {
  if (!node.is_fresh || !(is_own || node.leads || uploads_ || watch_.has_findings())) return std::nullopt;
  const bool has_base = head_ && !bases_.empty() && !doubt_ && !is_empty_directory_;
  ArchiveRecord record = watch_.wanted(has_base ? &bases_.front() : nullptr, node.cluster_time);
  return record == watch_.record() ? std::nullopt : std::optional(std::move(record));
}

std::optional<contract::UploadReport> TargetArchiver::upload_report() const {
  if (!uploads_ || !sent_ || has_gap() || doubt_ || bases_.empty()) return std::nullopt;
  return contract::UploadReport{.through = *sent_,
                                .first_base = bases_.front().index,
                                .last_base = bases_.back().index,
                                .verified_at = {passed_.wall_ms},
                                .verified_lease_ms = passed_.lease_ms};
}

void TargetArchiver::hear(const contract::UploadReport& report) {
  reported_ = report;
  if (report.verified_lease_ms > passed_.lease_ms) {
    passed_.wall_ms = report.verified_at.unix_ms;
    passed_.lease_ms = report.verified_lease_ms;
  }
}

std::optional<archive::Task> TargetArchiver::next(Lane lane, const ArchivedNode& node) {
  follow(node);
  return lane == Lane::kLog ? next_of_log(node) : next_of_bulk(node);
}

void TargetArchiver::follow(const ArchivedNode& node) {
  now_ = node.now;
  cluster_time_ = node.cluster_time;
  if (!node.is_fresh) stale_at_ = node.now;
  follow_reports(node);
  released_through_ = std::max(released_through_, end_of_segments());
  if (std::exchange(has_led_, node.leads) != node.leads) {
    stands_in_after_.reset();
    must_scan_ = must_scan_ || node.leads;
  }
  check_history(node);
  follow_resumption(node);
  uploads_ = uploads(node);
  if (!uploads_ && !log_task_since_) sent_.reset();
  if (node.applied <= std::max(head_, tip())) {
    stalled_since_.reset();
  } else if (!stalled_since_) {
    stalled_since_ = node.now;
  }
  if (!head_) {
    covered_ms_ = 0;
    lag_ms_.reset();
    return;
  }
  // The archive has everything from before the first entry that it lacks.
  if (has(node.applied) || (head_ >= node.applied && !node.is_fresh)) {
    covered_ms_ = node.cluster_time.wall_ms;
  } else if (head_ < node.applied && node.log.is_loaded(head_.next())) {
    covered_ms_ = node.log.at(head_.next()).stamp.wall_ms;
  } else if (head_ == listed_.index) {
    covered_ms_ = listed_.wall_ms;
  }
  lag_ms_ = std::max<int64_t>(0, node.cluster_time.wall_ms - covered_ms_);
}

void TargetArchiver::follow_reports(const ArchivedNode& node) {
  if (!believes_reports_ || !head_ || doubt_ || uploads_ || reported_.through <= heard_through_) return;
  heard_through_ = reported_.through;
  head_ = std::max(head_, heard_through_);
  if (stalled_since_) stalled_since_ = node.now;
}

Instant TargetArchiver::next_scan(const ArchivedNode& node) const {
  if (must_scan_ || !scanned_) return Instant{};
  const bool is_behind = head_ < node.applied;
  if (!watch_.may_write()) return *scanned_ + pace_.idle_survey_interval;
  if (doubt_ || stands_in_after_ || has_pruned_ || is_unmounted() || watch_.is_suspicious())
    return *scanned_ + pace_.survey_interval;
  // The leader knows its own uploads. It lists to count their bytes, and to notice what was deleted.
  if (node.leads)
    return *scanned_ +
           (listed_.index < node.applied ? pace_.leader_survey_interval : pace_.idle_survey_interval);
  if (believes_reports_ && !bases_.empty() && head_ >= hurried_through_) {
    const bool has_same_bases =
        reported_.first_base <= bases_.front().index && reported_.last_base <= bases_.back().index;
    const bool is_stalled =
        stalled_since_ && node.now - *stalled_since_ > pace_.survey_interval + target_.sync_interval;
    return *scanned_ +
           (has_same_bases && !is_stalled ? pace_.reported_survey_interval : pace_.survey_interval);
  }
  if (!is_behind) return *scanned_ + pace_.idle_survey_interval;
  return *scanned_ + (head_ < hurried_through_ ? limits::kArchiveHurriedScan : pace_.survey_interval);
}

std::optional<archive::Task> TargetArchiver::next_of_log(const ArchivedNode& node) {
  if (log_task_since_ || node.now < log_retry_at_) return std::nullopt;
  if (!marker_.empty()) {
    log_task_since_ = node.now;
    is_marking_ = true;
    return archive::SetMarker{marker_};
  }
  // A scan can wait for an append that is due, unless the scan is needed to find where the append starts.
  const bool may_append = uploads(node) && !must_scan_ && !ahead_since_ && !to_compare_;
  if (may_append) choose_start(node);
  const bool is_hurried = sent_ && *sent_ < hurried_through_;
  const bool is_due =
      may_append && sent_ && *sent_ < node.applied && (node.now >= next_append_ || is_hurried);
  const Instant scan_at = next_scan(node);
  if (node.now >= (is_due ? scan_at + pace_.survey_interval : scan_at)) {
    log_task_since_ = node.now;
    head_at_scan_ = head_;
    reported_at_scan_ = reported_.through;
    return archive::Scan{listed_, needs_copies_ && !scanned_,
                         uploads_ ? std::optional(pace_.part_bytes) : std::nullopt};
  }
  if (!is_due || !node.log.is_loaded(sent_->next())) return std::nullopt;
  archive::Segment segment;
  segment.before = {*sent_, node.log.term_at(*sent_).value_or(Term{}), sent_hash_};
  segment.entries =
      node.log.slice(sent_->next(), pace_.segment_bytes,
                     std::min<size_t>(limits::kArchiveSegmentEntries, node.applied.value - sent_->value));
  const Entry& last = segment.entries.back();
  if (last.index == node.applied) {
    segment.state_hash = node.state_hash;
    // Otherwise the next segment follows at once. Half a tick early, so that ticks don't lengthen the
    // interval.
    next_append_ = node.now + (target_.sync_interval - limits::kArchiveTick / 2);
  }
  appending_ = archive::Mark{last.index, last.term, segment.state_hash};
  log_task_since_ = node.now;
  return archive::Append{std::move(segment)};
}

// Chooses where this node's uploads continue: at the known end of the archive, or at the start of the log if
// that is later. Listings may be stale, so a log that starts after the listed end may still connect to the
// real end.
void TargetArchiver::choose_start(const ArchivedNode& node) {
  // A base may be ahead of the segments.
  const Index unbroken = head_ ? std::min(head_, tip()) : tip();
  if (sent_ && *sent_ >= unbroken && can_continue_after(*sent_, node.log)) return;
  // Skip one entry after another cluster's entries, so that a replay can't join the two histories.
  sent_ = std::max({unbroken, node.log.stored_base(), foreign_through_.next()});
  sent_hash_.reset();
  run_start_ = *sent_;
  base_from_.reset();
}

void TargetArchiver::finish(Lane lane, archive::JobResult&& result, const ArchivedNode& node) {
  auto* progress = std::get_if<archive::Progress>(&result.value);
  if (lane == Lane::kBulk) progress_ = progress != nullptr ? std::move(progress->text) : "";
  if (progress != nullptr) return;
  lane == Lane::kLog ? finish_log(std::move(result), node) : finish_bulk(std::move(result), node);
  follow(node);
}

void TargetArchiver::finish_log(archive::JobResult&& result, const ArchivedNode& node) {
  const Instant began = *std::exchange(log_task_since_, std::nullopt);
  const std::optional<archive::Mark> appended = std::exchange(appending_, std::nullopt);
  const bool has_marked = std::exchange(is_marking_, false);
  if (auto* failure = std::get_if<Error>(&result.value)) {
    if (log_failure_.empty()) log_fails_since_ = began;
    // Litestream needs a moment to create the node's folder at a new target.
    const bool awaits_copies = needs_copies_ && !scanned_ && failure->kind == ErrorKind::kNotFound &&
                               node.now - started_ < limits::kArchiveFailureGrace;
    if (!awaits_copies) log_failure_ = std::move(failure->message);
    log_retry_ =
        doubled(log_retry_, limits::kArchiveRetryMin,
                needs_copies_ && !scanned_ ? limits::kArchiveUnseenRetryMax : limits::kArchiveRetryMax);
    log_retry_at_ = node.now + log_retry_;
    // Another node may have taken over the uploads.
    must_scan_ = true;
    next_append_ = {};
    return;
  }
  if (has_marked) return finish_marker();
  // A target that lists but refuses objects has not recovered.
  if (appended || !sent_ || *sent_ >= node.applied || head_ >= node.applied) {
    log_failure_.clear();
    log_retry_ = {};
  }
  if (auto* found = std::get_if<archive::Coverage>(&result.value)) {
    scanned_ = began;
    must_scan_ = has_pruned_ = false;
    return run_scan(std::move(*found), node);
  }
  if (!appended || !sent_) return;
  if (head_ >= *sent_) head_ = std::max(head_, appended->index);
  sent_ = appended->index;
  sent_hash_ = appended->state_hash;
}

void TargetArchiver::run_scan(archive::Coverage&& found, const ArchivedNode& node) {
  const Index tip_before = tip();
  const Index by_others = found.by_others;
  const bool is_new = !found.bases.empty() && !std::ranges::contains(bases_, found.bases.back());
  if (is_new && found.head.base >= listed_.base) note_new_base(node);
  // Another node has just stored that base, so restart counting the replay work. Not at the first scan, where
  // the base may be older than all counted work.
  if (is_new && !bases_.empty() && found.head.base > bases_.back().index) base_work_ = node.applied_work;
  tip_ = found.tip;
  listed_ = found.head;
  recent_ = std::move(found.recent);
  disputed_after_ = found.disputed_after;
  is_empty_directory_ = target_.kind == backup::TargetKind::kFile && !needs_copies_ && found.bases.empty();
  believes_reports_ = by_others && reported_at_scan_ && listed_.index >= reported_at_scan_;
  // Only the uploading node checks for losses: another node may be listing a directory on its own disk.
  if (watch_.run_scan(uploads_ ? found : archive::Coverage{}, *scanned_, node.cluster_time))
    is_damaged_ = true;
  take_head(std::move(found), node);
  check_history(node);
  if (watch_.may_write() && std::max(tip(), listed_.index) <= node.applied && !to_compare_)
    agreed_through_ = listed_.index;
  judge_uploader(by_others, tip() > tip_before, node);
}

// A listing may lack objects that were just stored. Objects that stay missing for longer than list_delay_max
// were deleted.
void TargetArchiver::take_head(archive::Coverage&& found, const ArchivedNode& node) {
  const Index listed = listed_.base > foreign_through_ ? listed_.index : Index{};
  const Index newest_base = bases_.empty() ? Index{} : bases_.back().index;
  const bool lacks_base = listed_.base < newest_base;
  if (listed >= head_at_scan_ && !lacks_base) {
    doubt_.reset();
  } else if (!doubt_ || (listed >= doubt_->index && listed_.base >= doubt_->base)) {
    doubt_ = Doubt{*scanned_, head_at_scan_, newest_base};
  } else if (*scanned_ - doubt_->since > pace_.list_delay_max) {
    if (uploads_ && !is_empty_directory_)
      watch_.note_loss(found.bases.empty() ? "no base snapshot remains, so earlier data cannot be restored"
                                           : "the latest objects were deleted and are being uploaded again",
                       node.cluster_time);
    doubt_.reset();
    heard_through_ = {};
    head_ = listed;
    sent_.reset();
    bases_.clear();
  }
  head_ = std::max(head_, listed);
  if (bases_.empty() || !lacks_base) bases_ = std::move(found.bases);
}

void TargetArchiver::judge_uploader(Index by_others, bool has_advanced, const ArchivedNode& node) {
  if (has_advanced && stalled_since_) stalled_since_ = node.now;
  if (head_ && head_ >= tip()) {
    baseless_since_.reset();
  } else if (!baseless_since_) {
    baseless_since_ = node.now;
  }
  if (node.leads) return;
  const auto turn = static_cast<int64_t>(node.rank + 1);
  const Duration timeout =
      turn * pace_.survey_interval + (head_ < hurried_through_ ? Duration{} : 2 * target_.sync_interval);
  const bool lacks_base = baseless_since_ && node.now - *baseless_since_ > turn * pace_.base_patience;
  if (stands_in_after_) {
    if (by_others > *stands_in_after_ && !lacks_base) stands_in_after_.reset();
  } else if (lacks_base || (stalled_since_ && *scanned_ - *stalled_since_ > timeout)) {
    stands_in_after_ = tip();
  }
}

std::optional<Index> TargetArchiver::needs_log_after(const Log& log) const {
  const Index through = end_of_segments();
  // A target that only `backup run` can reach, from another container, must not block log compaction forever.
  if ((needs_copies_ && !through) || !watch_.may_write()) return std::nullopt;
  // The log has lost entries that were to be kept. The archive has a gap, which later entries can't close.
  if (log.stored_base() > std::max(released_through_, through)) return std::nullopt;
  // Keep one more entry, to compare it with the archive's last entry.
  return through.prev();
}

std::optional<Index> TargetArchiver::stored_need(const Log& log) const {
  if (to_compare_) return to_compare_;
  const Index next = (appending_ ? appending_->index : sent_.value_or(log.last_index())).next();
  return next <= log.base_index() ? std::optional(next) : std::nullopt;
}

std::string TargetArchiver::problem() const {
  const std::string archive = "the archive at " + target_.name;
  const Duration lag_max = limits::kBackupLagMax + target_.sync_interval;
  if (!log_failure_.empty() && (!head_ || now_ - log_fails_since_ > limits::kArchiveFailureGrace))
    return archive + " is unreachable: " + log_failure_;
  if (watch_.record().writer == ArchiveRecord::Writer::kResumed) return archive + " is being resumed";
  if (!watch_.may_write()) return "";  // the alarm says why
  if (is_unmounted() && cluster_time_.lease_ms - *watch_.record().since_ms > in_ms(pace_.list_delay_max))
    return archive + " is missing from " + target_.path +
           ", so this node is not writing to it. Mount the share; if the archive was deleted, start a new "
           "one with patronusctl backup resume";
  // A node that lags behind its cluster lags behind the archive too.
  if (ahead_since_ && now_ - std::max(*ahead_since_, stale_at_) > lag_max)
    return archive + " has newer entries than this node";
  if (!base_failure_.empty() && uploads_)
    return archive + " failed to store a base snapshot: " + base_failure_;
  if (!head_ && now_ - started_ > lag_max)
    return archive + " has no base snapshot yet, so nothing can be restored from it";
  if (lag_ms_ && *lag_ms_ > in_ms(lag_max))
    return archive + " lags by " + std::to_string(*lag_ms_ / 1000) + " s";
  if (verified_ && !verified_->ok) return "verification of " + archive + " failed: " + verified_->detail;
  if (!prune_failure_.empty() && uploads_)
    return "can't remove old objects from " + archive + ": " + prune_failure_;
  return "";
}

std::string TargetArchiver::alarm() const {
  const std::string text = watch_.alarm(cluster_time_);
  return text.empty() ? "" : "the archive at " + target_.name + " " + text;
}

contract::ArchiveStatus TargetArchiver::status(const archive::KeyRing& keys) const {
  contract::ArchiveStatus status{.name = target_.name,
                                 .url = target_.url(),
                                 .uploads = uploads_,
                                 .lag_ms = lag_ms_,
                                 .problem = problem(),
                                 .progress = progress_,
                                 .verified = verified_};
  const ArchiveRecord& record = watch_.record();
  status.alarm = alarm();
  const auto still_counts = [&](int64_t lease_ms) {
    return watch_.may_write() && !is_unmounted() && record.alarm_at_ms < lease_ms;
  };
  if (verified_ && verified_->ok && !still_counts(verified_lease_ms_)) status.verified.reset();
  if (still_counts(passed_.lease_ms)) status.last_verified_at = {passed_.wall_ms};
  if (!removal_refusal_.empty())
    status.warnings.push_back(append_only_warning(target_.name, removal_refusal_));
  if (!merge_failure_.empty())
    status.warnings.push_back("can't merge small objects at " + target_.name + ": " + merge_failure_);
  if (record.shorter_ms != 0) {
    const int64_t left_ms = record.shortened_at_ms + in_ms(pace_.shortening_delay) - cluster_time_.lease_ms;
    status.warnings.push_back("the reduced retention for " + target_.name +
                              " will delete older backups at about " +
                              rfc3339_seconds((cluster_time_.wall_ms + left_ms) / 1000));
  }
  if (!head_ || bases_.empty() || is_unmounted()) return status;
  const auto is_usable = [&](const archive::BaseName& base) {
    return (keys.empty() || std::ranges::contains(keys, base.secret, &archive::Key::secret)) &&
           !std::ranges::contains(record.damaged, base.index);
  };
  status.revision = head_;
  const auto first = std::ranges::find_if(bases_, is_usable);
  if (first != bases_.end()) status.restorable_from = {first->stamp.wall_ms};
  status.restorable_until = {covered_ms_};
  status.base_revision = bases_.back().index;
  status.base_at = {bases_.back().stamp.wall_ms};
  for (const archive::BaseName& base : bases_) {
    const contract::Time at{base.stamp.wall_ms};
    if (base.follows_gap && first != bases_.end() && base.index > first->index) status.last_gap_before = at;
    if (!status.secrets.empty() && status.secrets.back().fingerprint == base.secret) continue;
    if (!status.secrets.empty()) status.secrets.back().until = at;
    status.secrets.push_back({base.secret, at, {}});
  }
  return status;
}

}  // namespace patronus::api
