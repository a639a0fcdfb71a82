// Limits of what a node keeps and tells about the activity of applications.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus::limits {

inline constexpr std::chrono::seconds kActivityPeriod{10};
inline constexpr size_t kActivityPeriods = 90;  // that are kept, with the present one
inline constexpr size_t kRecentPeriods = 6;     // in a summary, with the present one

// A request is slow if it takes this much processor time, or it or its response has this many bytes.
inline constexpr std::chrono::microseconds kSlowTime{10'000};
inline constexpr size_t kSlowBytes = 256 * kKiB;
inline constexpr size_t kSlowKept = 32;    // of one application at one node
inline constexpr size_t kSlowShown = 128;  // of all nodes together

// The first requests of a period all count for the busiest keys, and then one in kKeySampleStride.
inline constexpr uint32_t kKeysCountedExactly = 256;
inline constexpr uint32_t kKeySampleStride = 64;
inline constexpr size_t kBusyKeysKept = 24;
inline constexpr size_t kBusyKeysShown = 10;
inline constexpr size_t kShownKeyBytes = 128;

inline constexpr size_t kShownClientsMax = 1'000;
inline constexpr size_t kShownClientsDefault = 200;
inline constexpr size_t kShownSources = 20;
inline constexpr size_t kReportedSources = 100;  // by one node

inline constexpr size_t kMeasuredApplications = 100;  // that have series of their own in /metrics

// Questions to other nodes.
inline constexpr std::chrono::seconds kGatherPatience{1};
inline constexpr size_t kGatherRoundsMax = 256;      // different questions about one application that wait
inline constexpr size_t kGatherWaitersMax = 16'384;  // for one of them
inline constexpr size_t kActivityReportBytesMax = 3 * kMiB;

}  // namespace patronus::limits
