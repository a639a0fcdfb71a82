// The second lane of a TargetArchiver: bases, verification, retention, merging and inspection.
#include <algorithm>
#include <utility>

#include "core/base/mutant.h"
#include "io/services/backups/target_archiver.h"

namespace patronus::api {

std::optional<Index> TargetArchiver::base_due(const ArchivedNode& node) const {
  if (!bases_.empty() && bases_.back().index > node.applied) return std::nullopt;
  if (has_gap() || bases_.empty() || (bases_.back().secret != node.secret && !MUTANT(kNoBaseAfterSwitch)))
    return node.applied;
  if (is_costly_to_replay(node)) return node.applied;
  const archive::BaseName& base = bases_.back();
  const int64_t age_ms = node.cluster_time.lease_ms - base.stamp.lease_ms;
  const bool is_long = listed_.base == base.index && age_ms >= in_ms(pace_.base_interval_min) &&
                       listed_.log_bytes >= std::max(base.bytes, pace_.log_bytes_min);
  const bool is_due = (is_long || age_ms >= in_ms(pace_.base_interval_max)) && node.checkpoint > base.index;
  return is_due ? std::optional(node.checkpoint) : std::nullopt;
}

// A small entry, such as ZUNIONSTORE, can take long to replay, so replay work also triggers a base. Under
// sustained load, bases are still base_interval_min apart.
bool TargetArchiver::is_costly_to_replay(const ArchivedNode& node) const {
  const auto keeps_interval = [&](size_t count) {
    return bases_.size() < count ||
           node.cluster_time.lease_ms - bases_[bases_.size() - count].stamp.lease_ms >=
               static_cast<int64_t>(count) * in_ms(pace_.base_interval_min);
  };
  return node.applied > bases_.back().index && (keeps_interval(1) || keeps_interval(pace_.base_burst)) &&
         node.applied_work >=
             base_work_ + std::max(bases_.back().bytes * pace_.work_per_base_byte, pace_.log_work_min);
}

std::optional<archive::Task> TargetArchiver::next_of_bulk(const ArchivedNode& node) {
  if (bulk_ != Bulk::kNone) return std::nullopt;
  if (is_verification_pending()) {
    bulk_ = Bulk::kVerify;
    verify_running_ = verify_wanted_;
    return archive::Verify{};
  }
  if (node.now >= verify_at_ && log_failure_.empty() && !has_gap() && !is_unmounted()) {
    bulk_ = Bulk::kVerify;
    return archive::Verify{2, limits::kArchiveOwnVerifyBytes};
  }
  if (!uploads(node) || ahead_since_) return std::nullopt;
  // Verify once after taking over the uploads: another node's result may be outdated, and after a restart of
  // all nodes there is none.
  if (!verified_at_ && !bases_.empty()) verify_at_ = std::min(verify_at_, node.now + pace_.list_delay_max);
  std::optional<archive::Task> task = next_base(node);
  // The target may refuse uploads for lack of space, so pruning goes on.
  return task ? std::move(task) : next_upkeep(node);
}

std::optional<archive::Task> TargetArchiver::next_base(const ArchivedNode& node) {
  if (!sent_ || *sent_ > node.applied || !log_failure_.empty()) return std::nullopt;
  const std::optional<Index> due = base_due(node);
  if (!due) {
    base_from_.reset();
    base_failure_.clear();
  }
  if (!due || node.now < base_retry_at_) return std::nullopt;
  if (std::exchange(base_secret_, node.secret) != node.secret || !base_from_) {
    base_from_ = due;
    next_base_work_ = node.applied_work;
    requests_checkpoint_ = node.checkpoint < *due;
  }
  if (node.checkpoint < *base_from_) return std::nullopt;
  bulk_ = Bulk::kBase;
  return archive::StoreBase{has_gap() && !bases_.empty() && !MUTANT(kHideArchiveGap), pace_.part_bytes};
}

// A node that is not fresh may not know the latest retention.
std::optional<archive::Task> TargetArchiver::next_upkeep(const ArchivedNode& node) {
  if (!head_ || !node.is_fresh) return std::nullopt;
  if (node.now >= next_prune_) {
    bulk_ = Bulk::kPrune;
    return archive::Prune{node.cluster_time, watch_.retention(), pace_.part_bytes};
  }
  if (node.now >= next_merge_) {
    bulk_ = Bulk::kMerge;
    return archive::Merge{node.cluster_time, merge_folder_, pace_.merging};
  }
  if (node.now < next_inspection_ || has_gap() || doubt_) return std::nullopt;
  bulk_ = Bulk::kInspect;
  return archive::Inspect{pace_.part_bytes};
}

bool TargetArchiver::take_checkpoint_request() { return std::exchange(requests_checkpoint_, false); }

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
    const archive::Pruned pruned =
        failure != nullptr ? archive::Pruned{} : std::get<archive::Pruned>(result.value);
    next_prune_ = pruned.has_more ? node.now : node.now + pace_.prune_interval;
    has_pruned_ = has_pruned_ || pruned.has_removed;
    if (pruned.has_removed || !pruned.refusal.empty()) removal_refusal_ = pruned.refusal;
  } else if (task == Bulk::kMerge) {
    merge_failure_ = failure != nullptr ? failure->message : "";
    next_merge_ = node.now + pace_.prune_interval;
    if (failure == nullptr) take_merged(std::get<archive::Merged>(result.value), node.now);
  } else if (task == Bulk::kInspect) {
    next_inspection_ = node.now + (failure != nullptr ? pace_.prune_interval : pace_.inspection_interval);
    if (failure == nullptr &&
        watch_.take_inspection(std::get<archive::Inspection>(result.value), node.cluster_time))
      next_inspection_ = node.now + pace_.list_delay_max;
  } else {
    take_verification(failure != nullptr
                          ? archive::Verification{.was_unreachable = true, .detail = failure->message}
                          : std::get<archive::Verification>(result.value),
                      node);
  }
}

void TargetArchiver::take_merged(const archive::Merged& merged, Instant now) {
  if (merged.has_removed || !merged.refusal.empty()) removal_refusal_ = merged.refusal;
  if (!merged.refusal.empty()) {
    next_merge_ = now + pace_.inspection_interval;
    return;
  }
  if (!merge_pass_.pending_folder) merge_pass_.pending_folder = merged.pending_folder;
  merge_pass_.wait = std::min(merge_pass_.wait, merged.wait);
  if (merged.next_folder) {
    merge_folder_ = *merged.next_folder;
    next_merge_ = now;
    return;
  }
  merge_folder_ = merge_pass_.pending_folder.value_or(merge_folder_);
  // With this margin, one pass can both delete the previously merged segments and merge the next ones.
  next_merge_ = now + (std::max(merge_pass_.wait, Duration{}) + 2 * pace_.merging.settled);
  merge_pass_ = {.wait = pace_.merging.span};
}

void TargetArchiver::take_verification(const archive::Verification& found, const ArchivedNode& node) {
  verify_at_ = found.was_unreachable ? node.now + pace_.list_delay_max : Instant::never();
  if (found.was_unreachable && verify_running_ == verify_done_) return;
  verified_ = {found.ok, {node.cluster_time.wall_ms}, found.revision.value, found.objects, found.detail};
  verified_at_ = node.now;
  passed_ = node.cluster_time;
  if (!found.ok) passed_.wall_ms = 0;
  verified_lease_ms_ = node.cluster_time.lease_ms;
  verify_done_ = verify_running_;
  is_damaged_ = found.needs_base;
  if (found.is_corrupt && uploads_) watch_.note_loss(found.detail, node.cluster_time);
  // A missing object may only be a stale listing. So don't bring forward an inspection that is about to
  // confirm a loss.
  const bool inspects_soon = next_inspection_ <= node.now + pace_.list_delay_max;
  if (!found.ok && !found.was_unreachable && !inspects_soon) next_inspection_ = node.now;
}

void TargetArchiver::take_base(archive::BaseName&& base, const ArchivedNode& node) {
  head_ = std::max(head_, sent_ && base.index >= run_start_ ? std::max(*sent_, base.index) : base.index);
  if (bases_.empty() || base.index >= bases_.back().index) bases_.push_back(std::move(base));
  base_work_ = next_base_work_;
  is_empty_directory_ = false;
  base_failure_.clear();
  base_retry_ = {};
  note_new_base(node);
  if (!verified_at_ || node.now - *verified_at_ >= limits::kArchiveVerifyInterval)
    verify_at_ = std::min(verify_at_, node.now + pace_.list_delay_max);
}

// A new base repairs what a verification has found, and the next verification shows that.
void TargetArchiver::note_new_base(const ArchivedNode& node) {
  is_damaged_ = false;
  if (verified_ && !verified_->ok) verify_at_ = node.now + pace_.list_delay_max;
}

}  // namespace patronus::api
