// Intervals of the transfer of snapshots to other nodes.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr Duration kSnapshotPartRetry = 2s;  // until a missing part is requested again
// After this long without a part, another node's offer is accepted.
inline constexpr Duration kSnapshotStallTimeout = 10s;
inline constexpr Duration kSnapshotOfferInterval = 1s;
// The log after a snapshot is kept this long from the snapshot's last use.
inline constexpr Duration kSnapshotHold = 5min;
inline constexpr Duration kSnapshotRetry = 10s;  // after a snapshot couldn't be written

static_assert(kSnapshotStallTimeout > 2 * kSnapshotPartRetry);

}  // namespace patronus::limits
