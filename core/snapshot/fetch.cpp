#include "core/snapshot/fetch.h"

#include <algorithm>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/snapshot/limits.h"

namespace patronus {

bool SnapshotFetch::offered(const Snapshot& snapshot, const NodeId& by, Index applied, Instant now) {
  if (snapshot_ == snapshot) {
    const bool was_stuck = is_stuck(now);
    if (was_stuck) progress_at_ = now;
    stuck_ = false;
    source_ = by;
    return was_stuck;
  }
  if (snapshot_ && !is_stuck(now)) return false;
  const bool possible = snapshot.bytes > 0 && snapshot.bytes <= limits::kWideSnapshotBytesMax;
  if (!possible || now < not_before_) return false;
  if (snapshot.index <= applied && !MUTANT(kFetchOlder)) return false;
  *this = SnapshotFetch{};
  snapshot_ = snapshot;
  source_ = by;
  progress_at_ = now;
  return true;
}

uint64_t SnapshotFetch::part_bytes(uint64_t offset) const {
  return std::min<uint64_t>(limits::kTransferPartBytes, snapshot_->bytes - offset);
}

std::vector<uint64_t> SnapshotFetch::due(Instant now) {
  std::vector<uint64_t> offsets;
  if (!snapshot_ || is_stuck(now)) return offsets;
  for (auto& [offset, at] : asked_) {
    if (now < lost_at(at) && !BUGGIFY(kPartAgain)) continue;
    at = now;
    offsets.push_back(offset);
  }
  while (next_ < snapshot_->bytes && asked_.size() + keeping_.size() < limits::kSnapshotPartsInFlight) {
    asked_[next_] = now;
    offsets.push_back(next_);
    next_ += part_bytes(next_);
  }
  return offsets;
}

// While other parts arrive, this one may wait behind them in a slow link.
Instant SnapshotFetch::lost_at(Instant asked) const {
  return (MUTANT(kResendOnTime) ? asked : std::max(asked, kept_at_)) + limits::kSnapshotPartRetry;
}

bool SnapshotFetch::arrived(const Snapshot& of, uint64_t offset, size_t bytes) {
  if (snapshot_ != of || !asked_.contains(offset) || bytes != part_bytes(offset)) return false;
  asked_.erase(offset);
  keeping_.insert(offset);
  return true;
}

void SnapshotFetch::kept(uint64_t offset, Instant now) {
  if (keeping_.erase(offset) == 0) return;
  kept_ += part_bytes(offset);
  kept_at_ = now;
  progress_at_ = now;
  stuck_ = false;
}

bool SnapshotFetch::is_stuck(Instant now) {
  const auto gave_nothing = [&] {
    return now - progress_at_ >= limits::kSnapshotStallTimeout || BUGGIFY(kSourceStuck);
  };
  stuck_ = stuck_ || (snapshot_ && gave_nothing());
  return stuck_;
}

void SnapshotFetch::abandon(Instant not_before) {
  *this = SnapshotFetch{};
  not_before_ = not_before;
}

Instant SnapshotFetch::deadline() const {
  if (!snapshot_ || stuck_) return Instant::never();
  Instant next = progress_at_ + limits::kSnapshotStallTimeout;
  for (const auto& [offset, at] : asked_) next = std::min(next, lost_at(at));
  return next;
}

}  // namespace patronus
