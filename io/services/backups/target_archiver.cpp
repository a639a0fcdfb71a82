#include "io/services/backups/target_archiver.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "io/services/backups/offsite/limits.h"

namespace patronus::api {
namespace {

// The log has all entries after this one.
bool can_continue_after(Index index, const Log& log) { return index && index >= log.stored_base(); }

Duration doubled(Duration pause, Duration least, Duration most) { return std::clamp(2 * pause, least, most); }

}  // namespace

TargetArchiver::TargetArchiver(backup::Target target, bool needs_copies, const ArchivePace& pace,
                               const ArchivedNode& node)
    : target_(std::move(target)),
      needs_copies_(needs_copies),
      pace_(pace),
      started_(node.now),
      released_through_(node.log.stored_base()),
      now_(node.now) {}

std::optional<archive::Task> TargetArchiver::next(Lane lane, const ArchivedNode& node) {
  follow(node);
  return lane == Lane::kLog ? next_of_log(node) : next_of_bulk(node);
}

void TargetArchiver::follow(const ArchivedNode& node) {
  now_ = node.now;
  released_through_ = std::max(released_through_, end_of_segments());
  if (std::exchange(has_led_, node.leads) != node.leads) {
    stands_in_after_.reset();
    must_survey_ = must_survey_ || node.leads;
  }
  uploads_ = uploads(node);
  if (!uploads_ && !log_task_since_) sent_.reset();
  check_history(node);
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
  if (has(node.applied)) {
    covered_ms_ = node.cluster_time.wall_ms;
  } else if (head_ < node.applied && node.log.is_loaded(head_.next())) {
    covered_ms_ = node.log.at(head_.next()).stamp.wall_ms;
  } else if (head_ == listed_.index) {
    covered_ms_ = listed_.wall_ms;
  }
  lag_ms_ = std::max<int64_t>(0, node.cluster_time.wall_ms - covered_ms_);
}

// If all disks were rolled back, the cluster has its old id and uses indexes again. Its archive then
// continues after a gap, beyond the entries that are there.
void TargetArchiver::check_history(const ArchivedNode& node) {
  const Index latest = std::max(tip(), listed_.index);
  if (latest <= node.applied) {
    ahead_since_.reset();
  } else if (!ahead_since_ && node.is_fresh) {
    ahead_since_ = node.now;
  }
  // Both ends count: another node may have continued the log after the gap, and not yet stored a base.
  to_compare_.reset();
  for (const auto& [end, wall_ms, compared] :
       {std::tuple(listed_.index, listed_.wall_ms, &compared_.front()),
        std::tuple(tip(), tip_ ? tip_->wall_ms : 0, &compared_.back())}) {
    if (end <= foreign_through_ || end <= node.log.stored_base() || end > node.applied) continue;
    if (!node.log.is_loaded(end)) {
      if (end != *compared) to_compare_ = end;
      continue;
    }
    *compared = end;
    if (node.log.at(end).stamp.wall_ms == wall_ms) continue;
    foreign_through_ = end;
    head_ = {};
    sent_.reset();
    doubt_.reset();
  }
}

Instant TargetArchiver::next_survey(const ArchivedNode& node) const {
  if (must_survey_ || !surveyed_) return Instant{};
  const bool is_behind = head_ < node.applied;
  if (doubt_ || stands_in_after_) return *surveyed_ + pace_.survey_interval;
  // The leader knows its own uploads. It lists to count their bytes, and to notice what was deleted.
  if (node.leads)
    return *surveyed_ +
           (listed_.index < node.applied ? pace_.leader_survey_interval : pace_.idle_survey_interval);
  if (!is_behind) return *surveyed_ + pace_.idle_survey_interval;
  return *surveyed_ + (head_ < hurried_through_ ? limits::kArchiveHurriedSurvey : pace_.survey_interval);
}

std::optional<archive::Task> TargetArchiver::next_of_log(const ArchivedNode& node) {
  if (log_task_since_ || node.now < log_retry_at_) return std::nullopt;
  // A survey can wait for the append that is due, unless it must say where that begins.
  const bool may_append = uploads(node) && !must_survey_ && !ahead_since_ && !to_compare_;
  if (may_append) choose_start(node);
  const bool is_hurried = sent_ && *sent_ < hurried_through_;
  const bool is_due =
      may_append && sent_ && *sent_ < node.applied && (node.now >= next_append_ || is_hurried);
  const Instant survey_at = next_survey(node);
  if (node.now >= (is_due ? survey_at + pace_.survey_interval : survey_at)) {
    log_task_since_ = node.now;
    head_at_survey_ = head_;
    return archive::Survey{listed_, needs_copies_ && !surveyed_};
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

// Continues where the archive is known to end, and skips no entry that the log has after that. A list may be
// late, so a log that begins after the listed end may still join the real one.
void TargetArchiver::choose_start(const ArchivedNode& node) {
  // A base may be ahead of the segments.
  const Index unbroken = head_ ? std::min(head_, tip()) : tip();
  if (sent_ && *sent_ >= unbroken && can_continue_after(*sent_, node.log)) return;
  // One entry is left out after another history, so that nothing joins the two.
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
  if (auto* failure = std::get_if<Error>(&result.value)) {
    if (log_failure_.empty()) log_fails_since_ = began;
    log_failure_ = std::move(failure->message);
    log_retry_ =
        doubled(log_retry_, limits::kArchiveRetryMin,
                needs_copies_ && !surveyed_ ? limits::kArchiveUnseenRetryMax : limits::kArchiveRetryMax);
    log_retry_at_ = node.now + log_retry_;
    // Another node may have stepped in.
    must_survey_ = true;
    next_append_ = {};
    return;
  }
  // A target that lists but refuses objects has not recovered.
  if (appended || !sent_ || *sent_ >= node.applied || head_ >= node.applied) {
    log_failure_.clear();
    log_retry_ = {};
  }
  if (auto* found = std::get_if<archive::Coverage>(&result.value)) {
    surveyed_ = began;
    must_survey_ = false;
    return take_survey(std::move(*found), node);
  }
  if (!appended || !sent_) return;
  if (head_ >= *sent_) head_ = std::max(head_, appended->index);
  sent_ = appended->index;
  sent_hash_ = appended->state_hash;
}

void TargetArchiver::take_survey(archive::Coverage&& found, const ArchivedNode& node) {
  const Index tip_before = tip();
  const Index by_others = found.by_others;
  const bool is_new = !found.bases.empty() && std::ranges::count(bases_, found.bases.back()) == 0;
  if (is_new && found.head.base >= listed_.base) note_new_base(node);
  tip_ = found.tip;
  listed_ = found.head;
  take_head(std::move(found));
  check_history(node);
  judge_uploader(by_others, tip() > tip_before, node);
}

// The lists may lack what was stored a moment ago. What they lack for longer was deleted.
void TargetArchiver::take_head(archive::Coverage&& found) {
  const Index listed = listed_.base > foreign_through_ ? listed_.index : Index{};
  const Index newest_base = bases_.empty() ? Index{} : bases_.back().index;
  const bool lacks_base = listed_.base < newest_base;
  if (listed >= head_at_survey_ && !lacks_base) {
    doubt_.reset();
  } else if (!doubt_ || (listed >= doubt_->index && listed_.base >= doubt_->base)) {
    doubt_ = Doubt{*surveyed_, head_at_survey_, newest_base};
  } else if (*surveyed_ - doubt_->since > pace_.list_delay_max) {
    doubt_.reset();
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
  const Duration patience =
      turn * pace_.survey_interval + (head_ < hurried_through_ ? Duration{} : 2 * target_.sync_interval);
  const bool lacks_base = baseless_since_ && node.now - *baseless_since_ > turn * pace_.base_patience;
  if (stands_in_after_) {
    if (by_others > *stands_in_after_ && !lacks_base) stands_in_after_.reset();
  } else if (lacks_base || (stalled_since_ && *surveyed_ - *stalled_since_ > patience)) {
    stands_in_after_ = tip();
  }
}

std::optional<Index> TargetArchiver::base_due(const ArchivedNode& node) const {
  if (!bases_.empty() && bases_.back().index > node.applied) return std::nullopt;
  if (has_gap() || bases_.empty() || bases_.back().secret != node.secret) return node.applied;
  const archive::BaseName& base = bases_.back();
  const int64_t age_ms = node.cluster_time.lease_ms - base.stamp.lease_ms;
  const bool is_long = listed_.base == base.index && age_ms >= in_ms(pace_.base_interval_min) &&
                       listed_.log_bytes >= std::max(base.bytes, pace_.log_bytes_min);
  const bool is_due = (is_long || age_ms >= in_ms(pace_.base_interval_max)) && node.checkpoint > base.index;
  return is_due ? std::optional(node.checkpoint) : std::nullopt;
}

std::optional<archive::Task> TargetArchiver::next_of_bulk(const ArchivedNode& node) {
  if (bulk_ != Bulk::kNone) return std::nullopt;
  if (is_verification_pending()) {
    bulk_ = Bulk::kVerify;
    verify_running_ = verify_wanted_;
    return archive::Verify{};
  }
  if (node.now >= verify_at_ && log_failure_.empty() && !has_gap()) {
    bulk_ = Bulk::kVerify;
    return archive::Verify{2, limits::kArchiveOwnVerifyBytes};
  }
  if (!uploads(node) || !sent_ || *sent_ > node.applied || !log_failure_.empty()) return std::nullopt;
  const std::optional<Index> due = base_due(node);
  if (!due) {
    base_from_.reset();
    base_failure_.clear();
  } else if (node.now >= base_retry_at_) {
    if (std::exchange(base_secret_, node.secret) != node.secret || !base_from_) {
      base_from_ = due;
      wishes_checkpoint_ = node.checkpoint < *due;
    }
    if (node.checkpoint < *base_from_) return std::nullopt;
    bulk_ = Bulk::kBase;
    return archive::StoreBase{has_gap() && !bases_.empty(), pace_.part_bytes};
  }
  // The target may have refused the base for lack of space, so pruning goes on.
  if (!head_ || node.now < next_prune_) return std::nullopt;
  bulk_ = Bulk::kPrune;
  return archive::Prune{node.cluster_time};
}

bool TargetArchiver::take_checkpoint_wish() { return std::exchange(wishes_checkpoint_, false); }

void TargetArchiver::finish_bulk(archive::JobResult&& result, const ArchivedNode& node) {
  const Bulk task = std::exchange(bulk_, Bulk::kNone);
  const auto* failure = std::get_if<Error>(&result.value);
  if (task == Bulk::kBase) {
    base_from_.reset();
    if (failure == nullptr) return take_base(std::get<archive::BaseName>(std::move(result.value)), node);
    base_failure_ = failure->message;
    base_retry_ = doubled(base_retry_, pace_.base_retry_min, limits::kArchiveBaseRetryMax);
    base_retry_at_ = node.now + base_retry_;
  } else if (task == Bulk::kPrune) {
    prune_failure_ = failure != nullptr ? failure->message : "";
    const bool has_more = failure == nullptr && std::get<archive::Pruned>(result.value).has_more;
    next_prune_ = has_more ? node.now : node.now + pace_.prune_interval;
  } else {
    const archive::Verification found =
        failure != nullptr ? archive::Verification{.was_unreachable = true, .detail = failure->message}
                           : std::get<archive::Verification>(result.value);
    verify_at_ = found.was_unreachable ? node.now + pace_.list_delay_max : Instant::never();
    if (found.was_unreachable && verify_running_ == verify_done_) return;
    verified_ = {found.ok, {node.cluster_time.wall_ms}, found.revision.value, found.objects, found.detail};
    verified_at_ = node.now;
    verify_done_ = verify_running_;
    is_damaged_ = found.needs_base;
  }
}

void TargetArchiver::take_base(archive::BaseName&& base, const ArchivedNode& node) {
  head_ = std::max(head_, sent_ && base.index >= run_start_ ? std::max(*sent_, base.index) : base.index);
  if (bases_.empty() || base.index >= bases_.back().index) bases_.push_back(std::move(base));
  base_failure_.clear();
  base_retry_ = {};
  note_new_base(node);
  if (!verified_at_ || node.now - *verified_at_ >= limits::kArchiveVerifyInterval)
    verify_at_ = std::min(verify_at_, node.now + pace_.list_delay_max);
}

// A new base mends what a verification has found, and the next verification shows that.
void TargetArchiver::note_new_base(const ArchivedNode& node) {
  is_damaged_ = false;
  if (verified_ && !verified_->ok) verify_at_ = node.now + pace_.list_delay_max;
}

std::optional<Index> TargetArchiver::needs_log_after(const Log& log) const {
  const Index through = end_of_segments();
  // A target that only another container can reach must not keep the log for good.
  if (needs_copies_ && !through) return std::nullopt;
  // The log has lost entries that were to be kept. The archive has a gap, which later entries can't close.
  if (log.stored_base() > std::max(released_through_, through)) return std::nullopt;
  // One entry more, to compare it with the archive's last one.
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
    return archive + " can't be reached: " + log_failure_;
  if (ahead_since_ && now_ - *ahead_since_ > lag_max)
    return archive + " has later entries than this cluster, whose disks were probably rolled back, so " +
           "nothing is archived; name another path with patronusctl backup set";
  if (!base_failure_.empty() && uploads_) return archive + " has not taken a base: " + base_failure_;
  if (!head_ && now_ - started_ > lag_max)
    return archive + " has no base yet, so nothing can be restored from it";
  if (lag_ms_ && *lag_ms_ > in_ms(lag_max))
    return archive + " is " + std::to_string(*lag_ms_ / 1000) + " s behind";
  if (verified_ && !verified_->ok) return "the verification of " + archive + " failed: " + verified_->detail;
  if (!prune_failure_.empty() && uploads_)
    return "old objects of " + archive + " can't be removed: " + prune_failure_;
  return "";
}

contract::ArchiveStatus TargetArchiver::status() const {
  contract::ArchiveStatus status{.name = target_.name,
                                 .url = target_.url(),
                                 .uploads = uploads_,
                                 .lag_ms = lag_ms_,
                                 .problem = problem(),
                                 .progress = progress_,
                                 .verified = verified_};
  if (!head_ || bases_.empty()) return status;
  status.revision = head_;
  status.restorable_from = {bases_.front().stamp.wall_ms};
  status.restorable_until = {covered_ms_};
  status.base_revision = bases_.back().index;
  status.base_at = {bases_.back().stamp.wall_ms};
  for (const archive::BaseName& base : bases_) {
    const contract::Time at{base.stamp.wall_ms};
    if (base.follows_gap && base.index != bases_.front().index) status.last_gap_before = at;
    if (!status.secrets.empty() && status.secrets.back().fingerprint == base.secret) continue;
    if (!status.secrets.empty()) status.secrets.back().until = at;
    status.secrets.push_back({base.secret, at, {}});
  }
  return status;
}

}  // namespace patronus::api
