// Limits of off-site copies.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "io/storage/archive/limits.h"

namespace patronus::limits {

inline constexpr size_t kBackupStatePartBytes = 32 * kMiB;  // of a snapshot that is stored in parts
inline constexpr Duration kRestoredKeysLagMax =
    2min;  // a restore warns if its keys are older than the rest by more
inline constexpr size_t kBackupReportBytesMax = 128 * kKiB;  // from the backup process to its node
inline constexpr Duration kBackupReportInterval = 1s;
inline constexpr Duration kBackupReportStale = 15s;  // without a report, the backup process counts as stopped
inline constexpr Duration kBackupLagMax = 60s;       // a copy that is further behind is reported
inline constexpr size_t kBackupSamplesMax = 4'096;   // positions that the slowest target hasn't reached yet
inline constexpr Duration kBackupRestartDelayMax = 30s;  // between restarts of Litestream after it ended
inline constexpr Duration kBackupStuckMin = 60s;         // without progress; then Litestream is restarted
inline constexpr Duration kBackupStuckMax = 15min;       // the same, doubled up to this if that didn't help
// What Litestream keeps beside a database until every target has it, and the same while the disk has little
// free space. Above that, everything is copied again.
inline constexpr uint64_t kBackupBacklogBytesMax = 4'096 * kMiB;
inline constexpr uint64_t kBackupBacklogBytesTight = 128 * kMiB;
inline constexpr uint64_t kBackupFreeBytesMin = 1'024 * kMiB;
inline constexpr Duration kBackupBacklogPeriod = 10s;   // between looks at it
inline constexpr Duration kBackupRestorePatience = 1h;  // for one database
inline constexpr Duration kBackupNowPatience = 2min;    // until the latest data has reached every target
inline constexpr size_t kBackupFetchesMax = 8;          // objects that a restore fetches at a time
inline constexpr size_t kBackupTablesMax = 64;
inline constexpr size_t kBackupTimeTries = 16;  // to get as close as possible to a point in time, from below
inline constexpr size_t kBackupGenerationsMax = 10'000;

}  // namespace patronus::limits
