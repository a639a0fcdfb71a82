#include "core/node/links/link_handover.h"

#include <algorithm>
#include <string>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/links/limits.h"

namespace patronus {

std::optional<TransferPolicy::Choice> LinkHandover::review(Instant now, const Leader& self,
                                                           const LinkMatrix& links,
                                                           const std::vector<Contender>& contenders) {
  const std::optional<Duration> own = links.time_to_majority(self.id);
  if (!own || !links.needs_slow_links(self.id) || MUTANT(kStayWithSlowLinks)) {
    slow_since_.reset();
    return std::nullopt;
  }
  slow_since_ = std::max(slow_since_.value_or(now), self.since);
  if (now - *slow_since_ < limits::kSlowLinksLast || now < not_before_) return std::nullopt;
  const auto is_in_preferred_zone = [](uint8_t priority) { return priority >= limits::kLeaderZonePriority; };
  const Contender* best = nullptr;
  Duration best_time = *own / 2;
  for (const Contender& candidate : contenders) {
    const std::optional<Duration> time = links.time_to_majority(candidate.id);
    if (!time || *time >= best_time || candidate.has_bad_links || candidate.room < self.room) continue;
    if (is_in_preferred_zone(self.priority) && !is_in_preferred_zone(candidate.priority)) continue;
    if (links.row(candidate.id)->has_slow_disk) continue;
    best = &candidate;
    best_time = *time;
  }
  if (best == nullptr) return std::nullopt;
  not_before_ = now + limits::kLinkHandoverRetry;
  return TransferPolicy::Choice{best->id, "quorum round-trip time is " + std::to_string(in_ms(*own)) +
                                              " ms from this node and at most " +
                                              std::to_string(in_ms(best_time) + 1) + " ms from node " +
                                              best->id};
}

}  // namespace patronus
