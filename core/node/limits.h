// Limits and intervals of a node's duties.
#pragma once

#include "core/base/limits.h"

namespace patronus::limits {

// Membership.
// A learner whose vote raises the size of the majority must keep up this long before it is promoted.
inline constexpr Duration kPromoteSteadyTime = 500ms;
inline constexpr Duration kAdmitAgain = 500ms;         // until an empty node is proposed again
inline constexpr Duration kAdmitRetry = 2s;            // until a node's addresses are written again
inline constexpr int64_t kReplicaSilenceTimeouts = 4;  // contact timeouts until a replica is forgotten
inline constexpr Duration kLeaveMargin = 500ms;        // to answer open requests before a node is removed

// The most work (core/base/work.h) that a leader has in appended but unapplied writes. It allows one write of
// the largest size, plus some small writes.
inline constexpr uint64_t kAdmittedWorkMax = 6'300'000;

// Expiry.
inline constexpr Duration kExpiryRetry = 2s;  // until an expiry that wasn't applied is proposed again

// Leadership transfers.
inline constexpr Duration kTransferRetry = 200ms;  // until the leader is asked again
inline constexpr int64_t kTransferPatienceTimeouts =
    4;  // contact timeouts before a leader prefers another node
// The backoff after failed transfers doubles up to this factor.
inline constexpr int64_t kTransferBackOffFactorMax = 256;
// A disk is slow if a write takes a tenth of the contact timeout, clamped to this range.
inline constexpr Duration kSlowDiskMin = 20ms;
inline constexpr Duration kSlowDiskMax = 100ms;

// Reads.
// How long a read with a staleness bound waits for the leader if the local state is too old.
inline constexpr Duration kBoundedReadPatience = 1s;

// Consensus.
// Per message; the leader proposes them in one step.
inline constexpr size_t kForwardedWritesMax = 256;
inline constexpr Duration kLeadershipTransferRetry = 200ms;  // until a draining leader tries again
inline constexpr Duration kLeavePatience = 5s;  // a draining leader without a successor exits after this
inline constexpr Duration kWallCheckInterval = 100ms;
inline constexpr Duration kForwardRetry = 2s;  // until a forwarded write that wasn't applied is sent again
inline constexpr Duration kReadRetry = 500ms;  // until an unanswered request for a read index is repeated

// Checkpoint store and compaction.
inline constexpr size_t kEntriesCompactedPerStepMax = 1'024;

// Transfers of snapshots to other nodes.
inline constexpr Duration kSnapshotRefusedPause = 5min;  // after a received snapshot was refused

// The dashboard's database, a copy of some rows of the state.
inline constexpr Duration kProjectionInterval = 50ms;  // between transactions, so that writes are batched
inline constexpr Duration kProjectionHeartbeat = 10s;  // between transactions while nothing changes
// After damage, the database must pass this many checks before the node is ready again. The cause may
// persist, and load balancers and people should notice it.
inline constexpr uint32_t kIntactReportsAfterDamage = 3;
inline constexpr Duration kDatabaseSilenceMax = 10s;  // a silent database thread counts as stuck after this

// Large requests of Redis clients, and writes that take several entries (core/state/long_writes).
// The interval between steps that a leader proposes while earlier steps are not applied yet.
inline constexpr Duration kLongStepSpacing = 25ms;
inline constexpr uint64_t kLongStepsAheadMax = 8;
inline constexpr Duration kLongWriteCheck = 250ms;  // interval of timeout checks for waiting requests
// Timeout for the client of a long write, and for the requests that the write blocks.
inline constexpr Duration kLongWritePatience = 60s;

// Comparison of states.
inline constexpr Duration kDisputeTimeout = 2s;   // wait for hashes that would form a majority
inline constexpr Duration kLaggardTimeout = 60s;  // the same wait if a connected voter is lagging
inline constexpr Duration kDivergenceRetry = 2s;  // between proposals to record or rebuild

// Health.
inline constexpr Duration kEngineSilenceMax =
    10s;  // a silent SD-WAN engine makes the node unready after this

// One sixteenth of a node's capacity for pending writes is reserved for the node's internal writes.
inline constexpr size_t kOwnWritesShare = 16;

static_assert(kForwardedWritesMax <= kWritesInFlightMax, "the leader can decode what is forwarded");
static_assert(kAdmittedWorkMax > kRedisWorkMax && kAdmittedWorkMax < 2 * kRedisWorkMax);

}  // namespace patronus::limits
