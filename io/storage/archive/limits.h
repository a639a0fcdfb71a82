// Limits of targets and their objects.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kBackupTargetsMax = 8;
inline constexpr size_t kBackupTargetBytesMax = 2 * kKiB;
inline constexpr Duration kBackupRetention = 24h;        // of Litestream's copies
inline constexpr Duration kBackupSnapshotInterval = 6h;  // a restore replays the log since the last one
inline constexpr Duration kBackupSyncInterval = 1s;
inline constexpr Duration kBackupSilenceMax = 60s;    // without progress of an object
inline constexpr Duration kBackupOutageMax = 5min;    // that a restore waits for, at each request
inline constexpr Duration kBackupLeftoverAge = 1h;    // an unfinished file without progress has no writer
inline constexpr size_t kBackupListPagesMax = 1'000;  // of 1,000 names each
inline constexpr size_t kBackupObjectBytesMax = 1'024 * kMiB;  // a snapshot
inline constexpr size_t kBackupResponseBytesMax = 16 * kMiB;   // if it is no object

}  // namespace patronus::limits
