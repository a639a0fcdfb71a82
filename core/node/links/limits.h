// Limits of the probes between members.
#pragma once

#include <chrono>
#include <cstddef>

#include "core/base/time.h"

namespace patronus::limits {

inline constexpr Duration kLinkProbeInterval = std::chrono::seconds(1);
inline constexpr Duration kLinkProbePauseMin = std::chrono::milliseconds(200);  // while a link comes back
// A link without a response for this long is down, and an older row is unknown. A longer contact timeout
// replaces it.
inline constexpr Duration kLinkSilenceMin = std::chrono::seconds(5);

// A probe has stalled if it took this much longer than the fastest one. TCP needs 200 ms to repeat a segment.
inline constexpr Duration kLinkStall = std::chrono::milliseconds(150);
inline constexpr size_t kLinkSamples = 30;
inline constexpr size_t kLinkStallsSlow = 5;   // of those samples; then the link is slow,
inline constexpr size_t kLinkStallsClear = 1;  // until no more than these are left

inline constexpr Duration kSlowSync = std::chrono::milliseconds(250);
inline constexpr Duration kSlowSyncLasts = std::chrono::seconds(10);  // before it is reported
inline constexpr Duration kSyncValid = std::chrono::seconds(60);      // after the last write

// A leader hands over after its links have been slow for this long, but only once in each pause.
inline constexpr Duration kSlowLinksLast = std::chrono::seconds(10);
inline constexpr Duration kLinkHandoverRetry = std::chrono::minutes(1);  // after a transfer has failed
inline constexpr Duration kLinkHandoverPause = std::chrono::minutes(10);

}  // namespace patronus::limits
