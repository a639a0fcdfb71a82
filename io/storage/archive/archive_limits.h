// Limits of an archive's objects, and of the tasks that read and write them.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kArchiveSegmentBytes = 8 * kMiB;  // of entries, but at least one
inline constexpr size_t kArchiveSegmentEntries = 65'536;
inline constexpr size_t kArchivePartBytes = 8 * kMiB;  // of a base's snapshot
inline constexpr size_t kArchivePartsMax = 65'536;
inline constexpr size_t kArchivePlainBytesMax = 12 * kMiB;  // of any object
inline constexpr size_t kArchiveObjectBytesMax = kArchivePlainBytesMax + kMiB;
inline constexpr size_t kArchiveRemovalsMax = 1'000;  // of one task
inline constexpr size_t kArchiveRecentMax = 1'024;    // segments that a survey compares with the log
inline constexpr size_t kArchiveInspectedBases = 64;  // whose parts an inspection counts
inline constexpr size_t kArchiveDamagesMax = 32;      // that an inspection reports
// One page of changes reads so much at most, and has about so many rows.
inline constexpr size_t kArchivePageObjects = 100;
inline constexpr size_t kArchivePageBytes = 64 * kMiB;
inline constexpr size_t kArchivePageRows = 1'000;
inline constexpr size_t kArchiveReadsAhead = 8;  // objects that are fetched at a time
// A state needs about this many times the memory of its snapshot, with what a replay adds.
inline constexpr size_t kArchiveMemoryFactor = 3;

static_assert(kArchiveSegmentBytes + kEntryBytesMax + kKiB <= kArchivePlainBytesMax);
static_assert(kArchivePartBytes * kArchivePartsMax >= kWideSnapshotBytesMax);
static_assert(kArchivePartBytes <= kArchivePlainBytesMax);

}  // namespace patronus::limits
