// Limits of the probes between members.
#pragma once

#include <chrono>
#include <cstddef>

#include "core/base/time.h"

namespace patronus::limits {

inline constexpr Duration kLinkProbeInterval = std::chrono::seconds(1);
inline constexpr Duration kLinkProbePauseMin = std::chrono::milliseconds(200);  // while a link comes back
// A link without a response for this long is down, and a LinkRow older than this is ignored. If the contact
// timeout is longer, that is used instead.
inline constexpr Duration kLinkSilenceMin = std::chrono::seconds(5);

// A probe has stalled if it took this much longer than the fastest one. TCP needs 200 ms to repeat a segment.
inline constexpr Duration kLinkStall = std::chrono::milliseconds(150);
inline constexpr size_t kLinkSamples = 30;
inline constexpr size_t kRecentLinkSamples = 5;
inline constexpr size_t kLinkStallsSlow = 5;   // this many stalled samples make a link slow
inline constexpr size_t kLinkStallsClear = 1;  // a slow link recovers with at most this many

inline constexpr Duration kSlowSync = std::chrono::milliseconds(250);
// A disk is reported as slow after its syncs have been slow for this long.
inline constexpr Duration kSlowSyncLasts = std::chrono::seconds(10);
// A measured sync time is valid for this long after the last write.
inline constexpr Duration kSyncValid = std::chrono::seconds(60);

// A leader transfers leadership after its links have been slow for this long, but at most once per
// kLinkHandoverPause.
inline constexpr Duration kSlowLinksLast = std::chrono::seconds(10);
inline constexpr Duration kLinkHandoverRetry = std::chrono::minutes(1);  // after a transfer has failed
inline constexpr Duration kLinkHandoverPause = std::chrono::minutes(10);

}  // namespace patronus::limits
