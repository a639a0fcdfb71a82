// Limits of a node's history.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr uint64_t kHistoryBytesMax = 256 * kMiB;    // then samples are kept for a shorter time
inline constexpr uint64_t kHistorySpareBytes = 256 * kMiB;  // with less free space, nothing is recorded
inline constexpr Duration kHistoryFlushInterval = 10s;      // between writes to the file
inline constexpr size_t kHistoryPendingMax = 500'000;       // points that wait for the next write
inline constexpr size_t kHistoryQueriesMax = 64;            // that wait for the thread
inline constexpr int64_t kHistoryPathTurns = 60;            // each path is recorded once in so many seconds
inline constexpr size_t kHistorySparePathsMax = 8'192;  // with more paths, only selected ones are recorded
inline constexpr size_t kHistoryTracksMax = 20'000;
inline constexpr int64_t kHistoryPointsDefault = 300;  // of a response
inline constexpr int64_t kHistoryPointsMax = 1'000;
inline constexpr int64_t kHistoryRangeDefaultSeconds = 3'600;

}  // namespace patronus::limits
