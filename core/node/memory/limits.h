// How a node divides its memory. These are local policy, so any release may change them.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

// This part of the limit, but at least so much, is in no pool. It is for the allocator, and for copies that
// last a moment.
inline constexpr size_t kMemoryHeadroomShare = 8;
inline constexpr size_t kMemoryHeadroomMin = 96 * kMiB;
// No machine is too small for so much data and history.
inline constexpr size_t kSmallStateBytes = 16 * kMiB;

// What waits for a checkpoint may take this part of the spare memory.
inline constexpr size_t kBacklogShare = 4;
inline constexpr size_t kBacklogBytesMin = 16 * kMiB;
inline constexpr size_t kBacklogBytesMax = kLogBytesMax;
inline constexpr size_t kUrgentBacklogBytes = 256 * kMiB;  // then checkpoints hurry, however much is allowed
inline constexpr size_t kUrgentPieceFactor = 8;            // by which their pieces are larger then
// An application that has caused less than this part of the allowed backlog doesn't wait for checkpoints.
inline constexpr size_t kInnocentBacklogShare = 64;
inline constexpr size_t kMemoryCountWork = 4'096;  // of entries, between two counts of the pools

// With less that waits for the leader, an application is never refused for lack of memory.
inline constexpr size_t kWaitingBytesMin = kMiB;

// Of committed entries. With more, a follower acknowledges no further ones.
inline constexpr size_t kUnappliedBytesMax = 16 * kMiB;
// However little is spare, clients can send the largest request and read the largest reply.
inline constexpr size_t kClientBytesMin = kRedisReplyBytesMax + 8 * kMiB;
inline constexpr size_t kCachedLogBytesMax = 64 * kMiB;
// A large request is in memory so many times until it is done.
inline constexpr size_t kStagedCopies = 4;
// A script can take so much before it is measured, so the pools that can wait leave it free.
inline constexpr size_t kScriptReserveBytes = 128 * kMiB;
// One more process may run a script for each such part of the spare memory.
inline constexpr size_t kScriptJobBytes = 256 * kMiB;
inline constexpr size_t kScriptJobsMin = 2;  // so that one application can't keep the others waiting

}  // namespace patronus::limits
