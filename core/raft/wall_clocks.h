// A leader believes only a wall time that a majority of the voters' clocks show. So one wrong clock, the
// leader's own or another, changes nothing.
//
// A clock is stored as its offset from this process's monotonic clock, in milliseconds. The offset stays the
// same while both clocks run, and changes at once when the wall clock is set.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <vector>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/time.h"
#include "core/raft/limits.h"
#include "core/raft/quorum.h"

namespace patronus {

// `wall` may come from another node, so it is clamped to the range of a stamp.
inline int64_t wall_offset_ms(WallTime wall, Instant mono) {
  return std::clamp(wall.unix_ms, int64_t{0}, limits::kStampMax) - in_ms(mono - Instant{});
}

// The offset on which a majority of the voters agree to within kWallOffsetMaxMs. Returns this node's own
// offset if that is one of them, since it is read without delay, else the median of those that agree. Returns
// nullopt if there is no such majority: if two clocks disagree, nobody knows which one is right. `clock_of`
// returns a member's offset, or nullopt if it is unknown.
template <typename ClockOf>
std::optional<int64_t> agreed_wall_offset_ms(const Configuration& configuration, int64_t own,
                                             const ClockOf& clock_of) {
  if (MUTANT(kTrustOwnClock)) return own;
  const auto is_agreed = [&](int64_t offset) {
    return quorum::has_majority(configuration, [&](const Member& member) {
      const std::optional<int64_t> clock = clock_of(member);
      return clock && std::abs(*clock - offset) <= limits::kWallOffsetMaxMs;
    });
  };
  if (is_agreed(own)) return own;
  std::vector<int64_t> agreed;
  for (const Member& member : configuration.members) {
    const std::optional<int64_t> clock = member.votes() ? clock_of(member) : std::nullopt;
    if (clock && is_agreed(*clock)) agreed.push_back(*clock);
  }
  if (agreed.empty()) return std::nullopt;
  const auto middle = agreed.begin() + static_cast<std::ptrdiff_t>(agreed.size() / 2);
  std::nth_element(agreed.begin(), middle, agreed.end());
  return *middle;
}

}  // namespace patronus
