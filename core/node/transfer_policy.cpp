#include "core/node/transfer_policy.h"

#include <algorithm>
#include <iterator>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/raft/limits.h"

namespace patronus {
namespace {

std::string said_in_ms(Duration duration) { return std::to_string(in_ms(duration)) + " ms"; }

}  // namespace

TransferPolicy::TransferPolicy(uint8_t priority, Duration contact_timeout) {
  retune(priority, contact_timeout);
}

// Transfers under the former settings are no reason to wait.
void TransferPolicy::retune(uint8_t priority, Duration contact_timeout) {
  priority_ = priority;
  patience_ = limits::kTransferPatienceTimeouts * contact_timeout;
  slow_above_ = std::clamp<Duration>(contact_timeout / 10, limits::kSlowDiskMin, limits::kSlowDiskMax);
  back_off_ = patience_;
  not_before_ = Instant{};
}

void TransferPolicy::note_pace(Instant now, Duration pace) {
  if (pace > slow_above_) {
    if (!slow_since_ || MUTANT(kStayWithSlowDisk)) slow_since_ = now;
  } else if (pace < slow_above_ / 2) {
    slow_since_.reset();
  }
}

std::optional<TransferPolicy::Choice> TransferPolicy::review(Instant now, Instant led_since, Duration pace,
                                                             LogSpace room,
                                                             const std::vector<Contender>& all) {
  note_pace(now, pace);
  if (std::optional<Choice> choice = roomier_one(now, room, all)) return choice;
  // Not to a node with less space or bad links, which would then transfer leadership for that reason.
  std::vector<Contender> contenders;
  std::copy_if(all.begin(), all.end(), std::back_inserter(contenders), [&](const Contender& one) {
    return (one.room >= room || one.room == LogSpace::kUnknown) && !one.has_bad_links;
  });
  if (now < not_before_ || now - led_since < patience_) return std::nullopt;
  // The time before this node led doesn't count.
  const bool slow = slow_since_ && now - std::max(*slow_since_, led_since) >= patience_;
  std::optional<Choice> choice = slow ? faster_one(pace, contenders) : std::nullopt;
  if (!choice) choice = preferred_one(contenders);
  if (!choice) return std::nullopt;
  const Duration longest = limits::kTransferBackOffFactorMax * patience_;
  if (now - not_before_ > longest) back_off_ = patience_;
  not_before_ = now + back_off_;
  back_off_ = std::min(2 * back_off_, longest);
  return choice;
}

std::optional<TransferPolicy::Choice> TransferPolicy::roomier_one(Instant now, LogSpace room,
                                                                  const std::vector<Contender>& contenders) {
  if (room == LogSpace::kPlenty || now < next_for_room_) return std::nullopt;
  const Contender* best = nullptr;
  for (const Contender& one : contenders) {
    if (one.room == LogSpace::kUnknown || one.room <= room) continue;
    if (best == nullptr || one.room > best->room) best = &one;
  }
  if (best == nullptr) return std::nullopt;
  next_for_room_ = now + limits::kTransferTimeout;
  return Choice{best->id, "this node's disk is full, and node " + best->id + " has free space"};
}

std::optional<TransferPolicy::Choice> TransferPolicy::faster_one(
    Duration pace, const std::vector<Contender>& contenders) const {
  const Contender* best = nullptr;
  for (const Contender& one : contenders) {
    const bool clearly_faster =
        one.write > Duration{0} && one.write <= slow_above_ / 2 && one.write <= pace / 4;
    if (clearly_faster && (best == nullptr || one.write < best->write)) best = &one;
  }
  if (best == nullptr) return std::nullopt;
  return Choice{best->id, "log writes take " + said_in_ms(pace) + " on this node and " +
                              said_in_ms(best->write) + " on node " + best->id};
}

// Not to a node whose disk is slow, or not known to be fast yet: it would transfer leadership again.
std::optional<TransferPolicy::Choice> TransferPolicy::preferred_one(
    const std::vector<Contender>& contenders) const {
  const Contender* best = nullptr;
  for (const Contender& one : contenders) {
    if (one.priority <= priority_ || one.write == Duration{0} || one.write > slow_above_ / 2) continue;
    if (best == nullptr || one.priority > best->priority) best = &one;
  }
  if (best == nullptr) return std::nullopt;
  constexpr int kZone = limits::kLeaderZonePriority;
  if (best->priority >= kZone && priority_ < kZone)
    return Choice{best->id, "node " + best->id + " is in the preferred zone"};
  return Choice{best->id, "node " + best->id + " has priority " + std::to_string(best->priority % kZone) +
                              ", while this node has priority " + std::to_string(priority_ % kZone)};
}

}  // namespace patronus
