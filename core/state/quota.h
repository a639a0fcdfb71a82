// How much a write may add to the state.
#pragma once

#include <algorithm>
#include <cstddef>

#include "core/base/limits.h"
#include "core/base/protocol.h"

namespace patronus {

// The quota with its reserve.
[[nodiscard]] constexpr size_t with_reserve(size_t quota, protocol::Version version) {
  return quota + (version >= protocol::kQuotaByGrowth ? quota / limits::kStateReserveShare : 0);
}

// Beyond the quota there is a reserve for what keeps applications alive: leases, locks, and the system's
// other keys. Keys with a lease may take half of it, so they can't push the leases themselves out.
struct Room {
  size_t ordinary = 0;
  size_t leased = 0;
  size_t system = 0;
  bool is_by_growth = false;  // what a write replaces is subtracted from what it adds

  [[nodiscard]] static Room of(size_t used, size_t quota, protocol::Version version) {
    const size_t reserve = with_reserve(quota, version) - quota;
    const auto left_of = [used](size_t limit) { return limit - std::min(limit, used); };
    return {left_of(quota), left_of(quota + reserve / 2), left_of(quota + reserve),
            version >= protocol::kQuotaByGrowth};
  }
};

// How much more `after` is; 0 if it is less.
[[nodiscard]] constexpr size_t growth(size_t before, size_t after) { return after - std::min(before, after); }

}  // namespace patronus
