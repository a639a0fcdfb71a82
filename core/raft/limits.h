// Limits and intervals of consensus.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

// Terms.
inline constexpr uint64_t kTermStepMax = 64;  // a single peer can always raise the term by this much
// Bounds the term by the milliseconds since 1970. No correct cluster has had that many elections.
inline constexpr uint64_t kTermsPerMs = 1 << 10;
inline constexpr int64_t kTermClockMinMs = 1LL << 40;  // the year 2004, for machines without a clock

// Leadership transfers.
inline constexpr uint64_t kTransferLagEntriesMax = 4'096;  // a voter that lacks more can't become leader

// Reads.
inline constexpr size_t kReadsInFlightMax = 16'384;  // reads that one node may have pending

// Replication, elections and clocks.
inline constexpr size_t kAppendBytesWhenFull = 16 * kKiB;  // to a member whose disk is full
inline constexpr size_t kProposalsUncommittedBytesMax = 64 * kMiB;
inline constexpr Duration kCrashPatience = 20ms;  // until a crashed leader's followers ask for votes
// Until they ask again; doubles up to the election window.
inline constexpr Duration kCrashRetry = 30ms;
inline constexpr Duration kTransferTimeout = 1s;     // then a leadership transfer is abandoned
inline constexpr int64_t kWallOffsetMaxMs = 10'000;  // wall clocks that are closer than this agree
// The cluster's wall time is set back if it is more than this ahead of a majority's clocks. With a smaller
// lead, it stands still until the clocks catch up.
inline constexpr int64_t kWallCorrectionMinMs = 30'000;
inline constexpr Duration kRetryIntervalMax = 1s;  // a lost append is sent again after this at the latest

// On a full disk, the segment in use is the last one. Its end is reserved for terms and votes. The margin
// before that is for entries from a leader that doesn't know yet that this disk is full.
inline constexpr size_t kLogReserveBytes = 256 * kKiB;
inline constexpr size_t kLogMarginBytes = 4 * kMiB;
// The reserve is at most an eighth of a segment, and the margin at most a quarter.
inline constexpr size_t kLogReserveShare = 8;
inline constexpr size_t kLogMarginShare = 4;

static_assert(kWallCorrectionMinMs > 2 * kWallOffsetMaxMs,
              "leaders whose clocks agree with a majority's are at most that far apart");
static_assert(kLogReserveBytes <= kWalSegmentBytes / kLogReserveShare);
static_assert(kLogMarginBytes <= kWalSegmentBytes / kLogMarginShare);
static_assert(kLogMarginBytes >= kLogReserveBytes + kAppendBytesMax + kEntryBytesMax,
              "an append that was under way fits the margin");
static_assert(kProposalsUncommittedBytesMax >= kPendingWriteBytesMax + kEntryBytesMax);

}  // namespace patronus::limits
