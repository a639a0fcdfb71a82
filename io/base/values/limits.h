// Limits and defaults of settings.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr Duration kElectionTimeoutMin = 50ms;
inline constexpr Duration kElectionTimeoutMax = 60s;
inline constexpr Duration kSessionIdleMin = 2min;  // a session in use must not expire between two touches
inline constexpr Duration kCheckpointIntervalMin = 100ms;
inline constexpr size_t kLogRetainedBytesMin = kMiB;  // the lowest value that an operator can set
inline constexpr Duration kDatabaseCheckInterval = 60s;
inline constexpr size_t kApplicationHostsMax = 64;

static_assert(kElectionWindowMin <= kElectionTimeoutMin);
static_assert(kSessionIdleMin >= kTouchGranularity + 10 * kTouchInterval);

}  // namespace patronus::limits
