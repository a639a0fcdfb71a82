// Limits of an archive's objects, and of the tasks that read and write them.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

inline constexpr size_t kArchiveSegmentBytes = 8 * kMiB;  // of entries; a segment has at least one entry
inline constexpr size_t kArchiveSegmentEntries = 65'536;
inline constexpr size_t kArchivePartBytes = 8 * kMiB;  // of a base's snapshot
inline constexpr size_t kArchivePartsMax = 65'536;
inline constexpr size_t kArchivePlainBytesMax = 12 * kMiB;  // of any object
inline constexpr size_t kArchiveObjectBytesMax = kArchivePlainBytesMax + kMiB;
inline constexpr size_t kArchiveRemovalsMax = 1'000;  // objects that one task removes
inline constexpr size_t kArchiveRecentMax = 1'024;    // segments that a scan compares with the log
inline constexpr size_t kArchiveInspectedBases = 64;  // bases whose parts an inspection counts
inline constexpr size_t kArchiveDamagesMax = 32;      // problems that an inspection reports
// Limits for one page of the list of changes: objects read, bytes read, and (approximately) rows returned.
inline constexpr size_t kArchivePageObjects = 100;
inline constexpr size_t kArchivePageBytes = 64 * kMiB;
inline constexpr size_t kArchivePageRows = 1'000;
inline constexpr size_t kArchiveReadsAhead = 8;  // objects that are fetched at a time
// A replay needs about this many times the size of its snapshot in memory.
inline constexpr size_t kArchiveMemoryFactor = 3;

static_assert(kArchiveSegmentBytes + kEntryBytesMax + kKiB <= kArchivePlainBytesMax);
static_assert(kArchivePartBytes * kArchivePartsMax >= kWideSnapshotBytesMax);
static_assert(kArchivePartBytes <= kArchivePlainBytesMax);

}  // namespace patronus::limits
