// How a node divides its memory. These are local policy, so any release may change them.
#pragma once

#include <cstddef>

#include "core/base/limits.h"

namespace patronus::limits {

// One eighth of the memory limit, but at least 96 MiB, is in no pool. It is kept for the allocator and for
// temporary copies.
inline constexpr size_t kMemoryHeadroomShare = 8;
inline constexpr size_t kMemoryHeadroomMin = 96 * kMiB;
// A node is never judged too small for a state whose data and history take at most this much.
inline constexpr size_t kSmallStateBytes = 16 * kMiB;

// The backlog (changes that no checkpoint contains yet) may take a quarter of the spare memory.
inline constexpr size_t kBacklogShare = 4;
inline constexpr size_t kBacklogBytesMin = 16 * kMiB;
inline constexpr size_t kBacklogBytesMax = kLogBytesMax;
// With this much backlog, checkpoints are urgent, even if the backlog's limit is higher.
inline constexpr size_t kUrgentBacklogBytes = 256 * kMiB;
inline constexpr size_t kUrgentPieceFactor = 8;  // urgent checkpoints write pieces this many times larger
// An application that has caused less than 1/64 of the allowed backlog is never throttled for it.
inline constexpr size_t kInnocentBacklogShare = 64;
// Pools are measured again after applied entries have done this much work.
inline constexpr size_t kMemoryCountWork = 4'096;

// An application with fewer bytes of writes queued at the leader is never refused for lack of memory.
inline constexpr size_t kWaitingBytesMin = kMiB;

// A follower with more bytes of committed but unapplied entries stops acknowledging new entries.
inline constexpr size_t kUnappliedBytesMax = 16 * kMiB;
// The minimum for client buffers: enough to send the largest request and read the largest reply.
inline constexpr size_t kClientBytesMin = kRedisReplyBytesMax + 8 * kMiB;
inline constexpr size_t kCachedLogBytesMax = 64 * kMiB;
// The number of copies of a large request that are in memory until it is done.
inline constexpr size_t kStagedCopies = 4;
// A script can allocate this much before it is measured, so the throttled pools leave it free.
inline constexpr size_t kScriptReserveBytes = 128 * kMiB;
// One script may run concurrently for each 256 MiB of spare memory.
inline constexpr size_t kScriptJobBytes = 256 * kMiB;
inline constexpr size_t kScriptJobsMin = 2;  // so that one application can't keep the others waiting

}  // namespace patronus::limits
