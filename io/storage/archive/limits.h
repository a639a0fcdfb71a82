// Limits of backup targets and their objects.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kBackupTargetsMax = 8;
inline constexpr size_t kBackupTargetBytesMax = 2 * kKiB;
inline constexpr Duration kBackupRetention = 24h;        // of Litestream's copies
inline constexpr Duration kBackupSnapshotInterval = 6h;  // a restore replays the log since the last one
inline constexpr Duration kBackupSyncInterval = 1s;
inline constexpr Duration kBackupSilenceMax = 60s;  // a transfer without progress for this long fails
// How long a restore retries each request during an outage.
inline constexpr Duration kBackupOutageMax = 5min;
// An unfinished file that is idle for this long is abandoned.
inline constexpr Duration kBackupLeftoverAge = 1h;
inline constexpr size_t kBackupListPagesMax = 1'000;           // of 1,000 names each
inline constexpr size_t kBackupObjectBytesMax = 1'024 * kMiB;  // a snapshot
// A response other than an object, such as a listing.
inline constexpr size_t kBackupResponseBytesMax = 16 * kMiB;

}  // namespace patronus::limits
