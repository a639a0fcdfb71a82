#include "core/snapshot/offers.h"

#include "core/base/limits.h"
#include "core/snapshot/limits.h"

namespace patronus {

bool SnapshotOffers::begin_making(Instant now, Index base) {
  if (making_ || is_of_use(base) || now < try_again_) return false;
  making_ = true;
  return true;
}

void SnapshotOffers::made(Instant now, std::optional<Snapshot> snapshot) {
  making_ = false;
  if (!snapshot) {
    try_again_ = now + limits::kSnapshotRetry;
    return;
  }
  snapshot_ = snapshot;
  in_use_until_ = now + limits::kSnapshotHold;
  for (auto& [member, next] : next_offer_) next = now;
}

std::optional<Snapshot> SnapshotOffers::offer_to(const NodeId& member, Instant now, Index base) {
  if (!is_of_use(base)) return std::nullopt;
  Instant& next = next_offer_[member];
  if (now < next) return std::nullopt;
  next = now + limits::kSnapshotOfferInterval;
  in_use_until_ = now + limits::kSnapshotHold;
  return snapshot_;
}

void SnapshotOffers::fetched(const Snapshot& snapshot, Instant now) {
  if (snapshot_ == snapshot) in_use_until_ = now + limits::kSnapshotHold;
}

std::vector<NodeId> SnapshotOffers::waiting() const {
  std::vector<NodeId> members;
  members.reserve(next_offer_.size());
  for (const auto& [member, next] : next_offer_) members.push_back(member);
  return members;
}

std::optional<Index> SnapshotOffers::held_after(Instant now) const {
  return snapshot_ && !next_offer_.empty() && now < in_use_until_ ? std::optional(snapshot_->index)
                                                                  : std::nullopt;
}

}  // namespace patronus
