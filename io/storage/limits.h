// Limits of the log's files, the checkpoint store, the dashboard's database and the data directory.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/state/accounts/limits.h"

namespace patronus::limits {

// Log.
inline constexpr size_t kWalRecordsPerBatchMax = 65'536;
inline constexpr size_t kLogSpareBytes = 8 * kMiB;       // left free for a checkpoint by new segments
inline constexpr Duration kSegmentStepPause = 4ms;       // between steps that prepare the next segment
inline constexpr Duration kLogSpaceRetry = 1s;           // until a segment that had no space is tried again
inline constexpr size_t kZeroedBetweenSyncs = 4 * kMiB;  // of a new segment, so that its last sync is short

// Snapshots and other large files. A sync of the log waits for whatever else the disk is doing, so they are
// written and freed in steps of a few milliseconds.
inline constexpr size_t kWrittenBetweenSyncs = 512 * kKiB;
inline constexpr size_t kFreedBetweenSyncs = 2 * kMiB;

// Checkpoint store.
inline constexpr size_t kCheckpointMapBytes = 10'752 * kMiB;  // the file is only as large as its content
inline constexpr size_t kWideCheckpointMapBytes = 8 * kCheckpointMapBytes;  // for any quota
inline constexpr Duration kCheckpointRetry = 5s;                            // after the disk was full
inline constexpr size_t kCheckpointSpareBytes =
    32 * kMiB;                                // with less free space, a failed write counts as a full disk
inline constexpr size_t kQuarantinedMax = 4;  // damaged data directories that are kept

// If its file and the lock file don't belong together, they are opened again.
inline constexpr int kCheckpointOpenTries = 10;
inline constexpr Duration kCheckpointOpenPause = 10ms;  // of a reader

// Its runs.
inline constexpr Duration kRewriteRetry = 10min;    // after a rewrite has failed
inline constexpr size_t kRunStepBytes = kMiB;       // a transaction appends or folds this, and one more row
inline constexpr size_t kDraftBytesMax = 4 * kMiB;  // rows that wait to be appended in order
inline constexpr size_t kRunWasteBytesMin = 256 * kKiB;    // fewer bytes of replaced rows aren't worth a fold
inline constexpr size_t kRunsUnfoldedMax = 64;             // with more runs, a fold is due
inline constexpr size_t kRunsUnfoldedShortMax = 4;         // the same on a nearly full disk
inline constexpr size_t kRunsMax = 256;                    // with more, checkpoints wait for it
inline constexpr size_t kFoldedForEachAppended = 4;        // bytes, at least, while a fold is due
inline constexpr size_t kLiveMarksMax = 768;               // for the estimate of what a fold would keep
inline constexpr size_t kCheckpointSlackBytes = 8 * kMiB;  // of the file, beyond three times its rows

// While clients write, each piece of a checkpoint waits for as long as the log needs to grow by some bytes.
inline constexpr size_t kCheckpointDelayLogBytes = 48 * kKiB;
inline constexpr Duration kCheckpointDelayMax = 10ms;
inline constexpr Duration kCheckpointIdleTime = 100ms;  // without a write, after which pieces don't wait
// After either of these, the rest is written at full speed. The checkpoint must end before the next is due.
inline constexpr Duration kCheckpointSpreadTime = 8s;
inline constexpr size_t kCheckpointSpreadLogBytes = kCheckpointBytes / 8 * 7;

// The dashboard's database.
inline constexpr Duration kDatabaseCheckPeriod = 1s;      // for the cheap check: header, size, path
inline constexpr Duration kDatabaseRetry = 5s;            // after it was full or couldn't be opened
inline constexpr uint64_t kDatabaseWalBytes = 16 * kMiB;  // its size when Litestream makes no checkpoints
inline constexpr int kDatabaseBusyMs = 5'000;             // for a lock that another process holds
inline constexpr int kDatabaseSuspicions = 3;             // wrong sizes in a row that count as damage
inline constexpr Duration kDatabaseSuspicionPause = 100ms;
inline constexpr Duration kDatabasePauseMin =
    5s;  // a database damaged again this soon is rebuilt after a pause,
inline constexpr Duration kDatabasePauseMax = 5min;  // which doubles up to this
inline constexpr int kDatabaseCacheKiB = 2'048;
inline constexpr size_t kDatabaseQuarantineNumberMax = 999'999;

static_assert(kDatabaseSilenceMax > kDatabaseRetry + kDatabaseCheckPeriod,
              "one that is waited for is not silent");
static_assert(kCheckpointMapBytes >= 8 * (kStateBytesMax + kSessionsBytesMax + kStagingBytesMax +
                                          kResponsesBytesMax + kChangeLogBytesMax),
              "the checkpoint has room for two states and what is staged, half full pages");
static_assert(kWideCheckpointMapBytes >= 3 * (3 * kQuotaBytesMax + kSessionsBytesMax + kResponsesBytesMax),
              "and with the largest quota for keys, histories and what is staged");
static_assert(kWideSnapshotBytesMax >= kWideCheckpointMapBytes,
              "whatever a checkpoint holds can be given away");

}  // namespace patronus::limits
