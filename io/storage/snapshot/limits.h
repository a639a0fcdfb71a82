// Limits of snapshot files: their format, what a node keeps for operators, and the queries about them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/limits.h"

namespace patronus::limits {

// Format.
inline constexpr size_t kSnapshotBlockBytes = 64 * kKiB;  // checked together, but at least one row
inline constexpr size_t kSnapshotBlockBytesMax = kSnapshotBlockBytes + 3 * kMiB;

// Files for operators.
inline constexpr size_t kSnapshotsKept = 4;
inline constexpr size_t kTemporarySnapshotsKept = 2;
inline constexpr size_t kLeftOutNamespacesMax = 32;      // that a restore names
inline constexpr size_t kSnapshotPartBytes = kMiB;       // of one response
inline constexpr size_t kSnapshotCheckBytes = 8 * kMiB;  // per turn of the snapshot thread
inline constexpr size_t kSnapshotJobsMax = 64;           // parts to be read or written, queued or done
inline constexpr size_t kSnapshotQueriesMax = 16;        // queued, or done and not fetched
inline constexpr Duration kSnapshotPatience = 60s;       // for the checkpoint that a snapshot needs
inline constexpr uint64_t kSnapshotUploadBytesMax = 2 * kQuotaBytesMax + 1'024 * kMiB;  // keys and histories
inline constexpr Duration kSnapshotUploadPatience = 60s;  // then another upload may replace an unfinished one

static_assert(kWideStagedPieceBytesMax + kStagedPieceBytes < kSnapshotBlockBytesMax,
              "a staged piece fits a block");
static_assert(kSnapshotBlockBytesMax >= kSnapshotBlockBytes + kRowKeyBytesMax + kEntryBytesMax,
              "any row fits a block");
static_assert(kSnapshotJobsMax >= (kMembersMax + 1) * kSnapshotPartsInFlight);

}  // namespace patronus::limits
