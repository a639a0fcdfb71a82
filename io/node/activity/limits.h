// Limits of the usage statistics that a node keeps and reports for applications.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "core/base/time.h"

namespace patronus::limits {

inline constexpr std::chrono::seconds kActivityPeriod{10};
inline constexpr size_t kActivityPeriods = 90;  // periods retained, including the current period
inline constexpr size_t kRecentPeriods = 6;     // periods in a summary, including the current period

// A request is slow if it takes this much processor time, or it or its response has this many bytes.
inline constexpr std::chrono::microseconds kSlowTime{10'000};
inline constexpr size_t kSlowBytes = 256 * kKiB;
inline constexpr size_t kSlowKept = 32;    // slow log entries per application and node
inline constexpr size_t kSlowShown = 128;  // slow log entries in the merged list of all nodes

// To find the busiest keys, the first kKeysCountedExactly requests of a period are all counted. After that,
// one in kKeySampleStride is sampled.
inline constexpr uint32_t kKeysCountedExactly = 256;
inline constexpr uint32_t kKeySampleStride = 64;
inline constexpr size_t kBusyKeysKept = 24;
inline constexpr size_t kBusyKeysShown = 10;
inline constexpr size_t kShownKeyBytes = 128;

inline constexpr size_t kShownClientsMax = 1'000;
inline constexpr size_t kShownClientsDefault = 200;
inline constexpr size_t kShownSources = 20;
inline constexpr size_t kReportedSources = 100;  // client hosts in one node's report

// Distinct errors that a node keeps for an application: of its clients, and of each kind of refused login.
inline constexpr size_t kErrorsKept = 32;
inline constexpr size_t kRefusedLoginsKept = 8;
inline constexpr size_t kErrorsShown = 1'000;  // in a node's report, and in the merged list of all nodes
inline constexpr std::chrono::hours kErrorAgeMax{24};
inline constexpr std::chrono::minutes kOldTokenShown{10};  // after its last use
inline constexpr std::chrono::minutes kOldTokenLogPause{1};

// Writes are slow if most of them take this long, in consecutive periods that have enough writes together.
inline constexpr std::chrono::milliseconds kSlowLatency{50};
inline constexpr size_t kSlowPeriodsMin = 2;
inline constexpr size_t kSlowWritesMin = 10;
inline constexpr std::chrono::milliseconds kNoticeableSync{40};  // a disk this slow is then blamed

// A refused write is reported for at least the first of these times, and for the second if no space is freed.
inline constexpr std::chrono::seconds kRefusalShownMin{10};
inline constexpr std::chrono::minutes kRefusalShown{15};

inline constexpr size_t kMeasuredApplications = 100;  // applications with their own series in /metrics

// Queries to other nodes. kGatherPatience is the timeout for their reports.
inline constexpr std::chrono::seconds kGatherPatience{1};
inline constexpr size_t kGatherRoundsMax = 256;      // distinct queued queries per application
inline constexpr size_t kGatherWaitersMax = 16'384;  // requests that wait for the same query
inline constexpr size_t kActivityReportBytesMax = 3 * kMiB;

}  // namespace patronus::limits
