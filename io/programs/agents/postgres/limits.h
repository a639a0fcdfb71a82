// Limits and intervals of the export to PostgreSQL.
#pragma once

#include <chrono>
#include <cstddef>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "io/base/limits.h"

namespace patronus::limits {

// The export needs one more watch, for its own marker key.
inline constexpr size_t kExportNamespacesMax = kWatchesPerStream - 1;
// Buffered key changes are sent to PostgreSQL when they reach this size.
inline constexpr size_t kExportBatchBytes = 2 * kMiB;
// Results of probes leave no audit record, so the tables are also read at this interval.
inline constexpr Duration kExportProbeInterval = std::chrono::seconds(10);
// For statements that read a whole namespace.
inline constexpr Duration kExportScanTimeout = std::chrono::minutes(10);

inline constexpr Duration kExportIntervalMin = std::chrono::milliseconds(10);
inline constexpr Duration kExportTtlMin = std::chrono::seconds(5);
inline constexpr Duration kExportLockWait = std::chrono::seconds(3);
inline constexpr Duration kExportReleaseTimeout = std::chrono::seconds(3);
inline constexpr Duration kExportRetry = std::chrono::seconds(1);
inline constexpr Duration kExportProgressInterval = std::chrono::seconds(2);
// The time before the same error is printed again.
inline constexpr Duration kExportReminder = std::chrono::minutes(1);

inline constexpr Duration kExportScrapeTimeout = std::chrono::seconds(2);
inline constexpr size_t kExportScrapeBytesMax = 8 * kKiB;

static_assert(kExportLockWait <= kLockWaitMax && kExportLockWait < kExportTtlMin);

}  // namespace patronus::limits
