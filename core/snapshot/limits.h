// Intervals of the transfer of snapshots to other nodes.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr Duration kSnapshotPartRetry = 2s;      // until a missing part is requested again
inline constexpr Duration kSnapshotStallTimeout = 10s;  // without a part; then another offer counts
inline constexpr Duration kSnapshotOfferInterval = 1s;
inline constexpr Duration kSnapshotHold = 5min;  // keeps the log after a snapshot, from its last use
inline constexpr Duration kSnapshotRetry = 10s;  // after a snapshot couldn't be written

static_assert(kSnapshotStallTimeout > 2 * kSnapshotPartRetry);

}  // namespace patronus::limits
