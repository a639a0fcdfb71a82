// The core's limits, and how they relate. Above a limit, requests are refused with a clear error; nothing
// grows without bound. Limits that only io/ needs are in io/base/limits.h and in the limits.h of its folders.
//
// Those that decoders or apply() read belong to a protocol version, and tests/fixtures pins them.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/time.h"

namespace patronus::limits {

using namespace std::chrono_literals;

inline constexpr size_t kKiB = 1024;
inline constexpr size_t kMiB = 1024 * kKiB;

// Membership.
inline constexpr size_t kMembersMax = 7;
inline constexpr size_t kNodeIdBytesMax = 63;             // a DNS label, so that host names and pod names fit
inline constexpr size_t kAddressBytesMax = 261;           // a 253 byte host name, brackets, a colon, a port
inline constexpr size_t kFormerClustersKept = 4;          // lost clusters that this one continues
inline constexpr size_t kRemovedNodesKept = 64;           // removed data directories that may not come back
inline constexpr size_t kAdmittedByBytesMax = 254;        // a node's id or a user's email address
inline constexpr uint64_t kPromoteLagEntriesMax = 1'000;  // a learner that is further behind gets no vote
inline constexpr size_t kLagBytesMax = 32 * kMiB;  // nor does one that lacks more, and it can't become leader
inline constexpr Duration kPromoteSteadyTime = 500ms;  // for a learner whose vote raises the majority
inline constexpr Duration kAdmitAgain = 500ms;         // until an empty node is proposed again
inline constexpr Duration kAdmitRetry = 2s;            // until a node's addresses are written again
inline constexpr Duration kAdmitPatience = 1s;         // to dial a joining node and check that it is there
inline constexpr Duration kJoiningNodesCheck = 250ms;  // between checks of the joining nodes
inline constexpr Duration kNotMemberInterval = 1s;     // between messages that tell a node that it is unknown
inline constexpr size_t kDiskEpochsMax = 128;          // data directories whose epochs are remembered
inline constexpr size_t kEpochProcessesMax = 16;       // remembered processes of one epoch
// What the user of consensus stores beside term and vote: disk epochs.
inline constexpr size_t kUserRecordBytesMax = 8 + 1 + 4 + 8 * kEpochProcessesMax + 24 * kMembersMax;
inline constexpr Duration kEpochInterval = 60s;           // copies that are older than this are detected
inline constexpr Duration kDiskRolledBackInterval = 1s;   // between messages that tell a node of its rollback
inline constexpr size_t kPeerTargetsMax = 32;             // nodes dialled besides the configured ones
inline constexpr uint64_t kTermStepMax = 64;              // by which one node alone can always raise the term
inline constexpr uint64_t kTermsPerMs = 1 << 10;          // since 1970; no correct cluster has had as many
inline constexpr int64_t kTermClockMinMs = 1LL << 40;     // the year 2004, for machines without a clock
inline constexpr Duration kContradictionInterval = 1s;    // between log reports while logs contradict
inline constexpr size_t kNodeReportBytesMax = 32 * kKiB;  // a longer one is not sent
inline constexpr size_t kReplicasMax = 64;
inline constexpr int64_t kReplicaSilenceTimeouts = 4;  // contact timeouts until a replica is forgotten
inline constexpr size_t kPeerConnectionsMax = 64 + 2 * kReplicasMax;
inline constexpr Duration kOtherAddressPatience = 20s;  // until a node with another address counts as moved
inline constexpr Duration kLeaveMargin = 500ms;         // to answer open requests before a node is removed

// Replicated state.
inline constexpr size_t kNamespaceBytesMax = 63;
// In version 1 (key_limits() has those of a cluster). With its namespace, such a key fits an LMDB key.
inline constexpr size_t kKeyBytesMax = 440;
inline constexpr size_t kValueBytesMax = kMiB;
inline constexpr size_t kWideKeyBytesMax = 4 * kKiB;
inline constexpr size_t kWideValueBytesMax = 1'536 * kKiB;
inline constexpr size_t kContentTypeBytesMax = 127;
inline constexpr size_t kBatchOpsMax = 128;
inline constexpr size_t kEditsMax = 10'000;               // edits of one operation
inline constexpr size_t kEditsKeptBytesMax = 16 * kMiB;   // of values that one operation stores again
inline constexpr size_t kBatchResultBytesMax = 2 * kMiB;  // of all gets in one batch together
inline constexpr size_t kDeletePrefixKeysMax = 10'000;    // keys that one delete_prefix may delete
inline constexpr size_t kListBytesMax = 2 * kMiB;         // then the page ends and the cursor continues
inline constexpr size_t kListSkippedMax = 10'000;  // expired keys in one page; then it ends in the same way
inline constexpr size_t kStateBytesMax = 384 * kMiB;  // quota for keys, values, users and tables, unless set
inline constexpr size_t kQuotaBytesMax = 8'192 * kMiB;  // to which it can be set
// Edits, which Redis clients send, may not use the last part of the quota. Else a cache that is full could
// keep others from writing, such as programs that elect a leader here.
inline constexpr size_t kEditsReservedShare = 32;
inline constexpr size_t kStateReserveShare = 64;        // this part of it is added for leases and locks
inline constexpr size_t kHistoryLeadersMax = 256;       // leader changes kept for cluster/history
inline constexpr size_t kRowKeyBytesMax = 511;          // a row of the state has an LMDB key
inline constexpr size_t kWindowsMax = 4 * kMembersMax;  // of members, for deduplication; some have just left

// Histories of namespaces.
inline constexpr size_t kChangeLogBytesMax = 32 * kMiB;    // shared by those without a budget of their own
inline constexpr size_t kChangeLogCountMax = 131'072;      // changes in version 1
inline constexpr size_t kHistoryFairShare = 16;            // one that has more than this part gives way first
inline constexpr size_t kHistoryBudgetMax = 1'024 * kMiB;  // the budget of one namespace
inline constexpr size_t kHistoryChangesMax = 262'144;  // of one; a read at an old revision may look at all
inline constexpr size_t kHistoryRowBytes = 16 * kKiB;  // then the next row begins
inline constexpr size_t kHistoryRowsMin = 8;           // into which a small budget is divided
inline constexpr size_t kRecentNamespacesMax = 4'096;  // whose changes a node remembers, to wake watches

// Settings of namespaces, and groups.
inline constexpr size_t kGrantsMax = 128;  // of one namespace
inline constexpr size_t kGroupNameBytesMax = 63;
inline constexpr size_t kEvictedPerWriteMax = 20'000;  // enough for any entry
inline constexpr size_t kEvictingShare = 2;            // of the cluster's quota, without a quota of its own
inline constexpr Duration kKeyAuditInterval = 1min;    // between records of one user and namespace

// Exactly once.
inline constexpr size_t kIdempotencyKeyBytesMax = 255;
inline constexpr size_t kRequestIdBytesMax = 128;         // of X-Request-Id
inline constexpr size_t kResponsesBytesMax = 128 * kMiB;  // memory for stored responses to keyed writes
inline constexpr Duration kResponseKeptMin = 10min;       // a younger response is never evicted
inline constexpr Duration kResponseRefusalShown = 1min;   // how long the status shows the last refusal
inline constexpr size_t kResponsesEvictedPerWriteMax = 1'024;
inline constexpr size_t kKeyedAnswerBytesMax = 16 * kKiB;  // a keyed batch with a larger response is refused
inline constexpr Duration kKeyedWriteKept = 24h;           // at most
inline constexpr size_t kKeyedExpiredPerApplyMax = 64;     // bounds the work of one apply
inline constexpr size_t kWritesInFlightMax = 4'096;        // that one node waits for
inline constexpr size_t kWideWindowWrites = 1'048'576;     // from the oldest of them to the newest
inline constexpr uint64_t kSequenceBitsPerBoot = 40;       // sequence number of a write = boot << 40 | n

inline constexpr size_t kPendingWriteBytesMax = 32 * kMiB;  // in total, since they may all be sent at once

// Work (work.h). These only schedule, so any release may change them.
inline constexpr uint64_t kTurnWork = 131'072;        // of one kind, in a turn of the event loop
inline constexpr uint64_t kProgressWork = 1'000'000;  // between reports to the watchdogs
inline constexpr uint64_t kRequestWork = 128;         // of a request or an entry, besides what it does
inline constexpr uint64_t kLookedKeyWork = 4;         // to pass a key, or a change in a history
inline constexpr uint64_t kChangedKeyWork = 80;
inline constexpr uint64_t kChangedElementWork = 40;
inline constexpr uint64_t kChangedRowWork = 120;   // of accounts, tables and histories
inline constexpr uint64_t kPairWork = 40;          // to find a pair of sites, or one of its paths
inline constexpr uint64_t kCopiedRowWork = 16;     // for a checkpoint or the database
inline constexpr uint64_t kParsedByteWork = 2;     // of a spreadsheet, or of the rows that it becomes
inline constexpr size_t kRestoreStepRows = 1'024;  // that a restore compares or frees at a time
// Of the writes that a leader has admitted and not applied: one of the largest, and small ones beside it.
inline constexpr uint64_t kAdmittedWorkMax = 6'300'000;
// The work that an entry is allowed (RedisOp::allowance).
inline constexpr uint64_t kRedisAllowanceMin = 2'000;
inline constexpr uint64_t kRedisWordAllowance = 100;
inline constexpr uint64_t kRedisSecondAllowance = 100'000;  // more, if that wasn't enough

// Accounts and sessions, as replicated.
inline constexpr size_t kUsersMax = 10'000;
inline constexpr size_t kSessionsBytesMax = 384 * kMiB;  // memory for a million sessions
inline constexpr size_t kSessionsPerUserMax = 100;
inline constexpr size_t kSigningKeysMax = 8;
inline constexpr size_t kAccountIdBytesMax = 64;
inline constexpr size_t kEmailBytesMax = 254;  // RFC 5321, section 4.5.3.1.3
inline constexpr size_t kUserNameBytesMax = 256;
inline constexpr size_t kUsernameBytesMax = 40;   // as Gitea has it
inline constexpr size_t kUsernamesMax = 100'000;  // that were ever given; later users get numbered ones
inline constexpr size_t kPersonalTokensMax = 16;  // of a user
inline constexpr size_t kPersonalTokenApplicationsMax = 16;
inline constexpr size_t kApplicationUsesMax = 32;  // of a user: the applications whose last use is kept
inline constexpr size_t kStoredPasswordBytesMax = 512;
inline constexpr size_t kSessionAddressBytesMax = 64;
inline constexpr size_t kSessionAgentBytesMax = 256;
inline constexpr size_t kPasskeysMax = 10;           // of a user
inline constexpr size_t kPasskeyIdBytesMax = 1'023;  // as WebAuthn has it
inline constexpr size_t kPasskeyBytesMax = 600;      // an RSA key of 4,096 bits fits
inline constexpr size_t kPasskeyNameBytesMax = 64;
inline constexpr size_t kRecoveryCodes = 10;
inline constexpr size_t kChallengesMax = 100;  // that a user has answered, and that have not expired
inline constexpr size_t kIssuerBytesMax = 255;
inline constexpr size_t kSubjectBytesMax = 255;  // as OpenID Connect has it
inline constexpr size_t kProviderSettingsBytesMax = 96 * kKiB;
inline constexpr size_t kPublicKeyBytesMax = 64;
inline constexpr size_t kWrappedKeyBytesMax = 256;
inline constexpr size_t kTouchesPerEntryMax = 4'096;  // sessions that are used on one node within a second
inline constexpr size_t kSessionsExpiredPerApplyMax = 256;
inline constexpr Duration kAccessTokenLife = 15min;
inline constexpr Duration kRefreshGrace = 30s;       // in which the previous refresh token still works
inline constexpr Duration kTouchInterval = 1s;       // each node writes at most one entry per interval
inline constexpr Duration kTouchGranularity = 1min;  // precision of a session's last use
inline constexpr Duration kExpiryRetry = 2s;         // until an expiry that wasn't applied is proposed again

// Operators.
inline constexpr size_t kTransfersInFlightMax = 16;        // transfer requests that one node waits for
inline constexpr Duration kTransferRetry = 200ms;          // until the leader is asked again
inline constexpr uint64_t kTransferLagEntriesMax = 4'096;  // a voter that lacks more can't become leader
inline constexpr uint8_t kLeaderPriorityMax = 100;
inline constexpr uint8_t kLeaderZonePriority = kLeaderPriorityMax + 1;  // is added in the preferred zone
inline constexpr int64_t kTransferPatienceTimeouts =
    4;  // contact timeouts before a leader prefers another node
inline constexpr int64_t kTransferBackOffFactorMax = 256;  // the pause doubles up to this many times that
inline constexpr Duration kSlowDiskMin = 20ms;  // a tenth of the contact timeout is slow, within these
inline constexpr Duration kSlowDiskMax = 100ms;

// Reads.
inline constexpr size_t kReadsInFlightMax = 16'384;   // reads one node waits for
inline constexpr Duration kBoundedReadPatience = 1s;  // for the leader, if the state is older than asked for
inline constexpr Duration kStalenessKeptMin = 100ms;  // a node keeps its state within bounds from this on,
inline constexpr Duration kStalenessWishKept = 5min;  // for this long after a read has asked for one
inline constexpr int64_t kReadQuestionsPerRoundTrip = 32;  // to far members (core/raft/read_window.h)
inline constexpr size_t kReadQuestionsMax = 64;            // under way

// What the whole cluster shares.
inline constexpr size_t kSettingsMax = 64;
inline constexpr size_t kSettingNameBytesMax = 64;
inline constexpr size_t kSettingBytesMax = 16 * kKiB;
inline constexpr size_t kSettingsHistoryMax = 100;
inline constexpr size_t kRetiredSecretsKept = 16;
inline constexpr size_t kKeptKeysMax = 64;

// Consensus.
inline constexpr size_t kEntryBytesMax = 2 * kMiB;         // an encoded command
inline constexpr size_t kAppendBytesMax = kMiB;            // entries of one append, but at least one entry
inline constexpr size_t kAppendBytesWhenFull = 16 * kKiB;  // to a member whose disk is full
inline constexpr size_t kAppendEntriesMax = 4'096;         // in an append that a node accepts
// The leader's clients wait while it encodes a whole window for a member that catches up.
inline constexpr size_t kAppendEntriesSentMax = 1'024;
inline constexpr size_t kForwardedWritesMax = 256;  // in a message; the leader proposes them in one step
inline constexpr size_t kInflightMessagesMax = 4;   // a small window lets entries gather into batches
inline constexpr size_t kInflightBytesMax = 8 * kMiB;
inline constexpr Duration kNearRoundTrip = 1ms;  // a member that acknowledges an append this soon is near,
inline constexpr Duration kNearMemory = 1s;      // for this long
inline constexpr Duration kFarRoundTrip = 10ms;  // one that never does so soon within that time is far
inline constexpr size_t kInflightMessagesFarMax = 256;  // to a far member
inline constexpr size_t kProposalsUncommittedBytesMax = 64 * kMiB;
inline constexpr size_t kLogBytesMax = 1024 * kMiB;  // that can't be compacted; then writes are refused
inline constexpr uint64_t kCounterMax = uint64_t{1} << 62;  // terms and indexes; no correct node gets there
inline constexpr int64_t kStampMax = int64_t{1} << 53;      // milliseconds
inline constexpr Duration kElectionWindowMin = 50ms;
inline constexpr Duration kElectionWindowMax = 300ms;
inline constexpr Duration kCrashPatience = 20ms;  // until a crashed leader's followers ask for votes
inline constexpr Duration kCrashRetry = 30ms;     // until they try again; doubles up to the election window
inline constexpr Duration kLeadershipTransferRetry = 200ms;  // until a draining leader tries again
inline constexpr Duration kLeavePatience = 5s;       // a draining leader without a successor exits after this
inline constexpr Duration kTransferTimeout = 1s;     // then a leadership transfer is abandoned
inline constexpr int64_t kWallOffsetMaxMs = 10'000;  // wall clocks that are closer than this agree
// If the cluster's wall time is further ahead of a majority's clocks, it is set back. Otherwise it waits for
// them.
inline constexpr int64_t kWallCorrectionMinMs = 30'000;
inline constexpr Duration kWallCheckInterval = 100ms;
inline constexpr Duration kForwardRetry = 2s;  // until a forwarded write that wasn't applied is sent again
inline constexpr Duration kReadRetry = 500ms;  // until an unanswered request for a read index is repeated
inline constexpr Duration kRetryIntervalMax = 1s;  // a lost append is sent again after this at the latest

// Write-ahead log.
inline constexpr size_t kWalSegmentBytes = 16 * kMiB;
inline constexpr size_t kWalSegmentHeaderBytes = 512;
inline constexpr size_t kWalBatchBytesMax = 8 * kMiB;   // one write and one fdatasync
inline constexpr size_t kPersistBytesMax = 128 * kKiB;  // written in one piece, but at least one entry
// On a full disk, the segment in use is the last one. Its end is reserved for terms and votes. The margin
// before that is for entries from a leader that doesn't know yet that this disk is full.
inline constexpr size_t kLogReserveBytes = 256 * kKiB;
inline constexpr size_t kLogMarginBytes = 4 * kMiB;
inline constexpr size_t kLogReserveShare = 8;  // neither is more than this part of a segment
inline constexpr size_t kLogMarginShare = 4;

// Checkpoint store and compaction.
inline constexpr size_t kCheckpointBytes = 32 * kMiB;  // applied log since the last checkpoint
inline constexpr Duration kCheckpointInterval = 30s;
inline constexpr size_t kCheckpointPieceRows = 512;  // bounds the pause of the event loop
inline constexpr size_t kCheckpointPieceBytes = kMiB;
inline constexpr size_t kCheckpointBytesWhenFull = kMiB;  // early, to free the log's space
inline constexpr size_t kLogTailBytes = 4 * kMiB;         // the newest entries are kept for slow followers
inline constexpr size_t kLogTailEntries = 10'000;
inline constexpr size_t kLogRetainedBytesMax = 512 * kMiB;  // for members that are further behind
inline constexpr size_t kLogHeldBytesMax = 768 * kMiB;      // for one that is catching up
inline constexpr size_t kEntriesCompactedPerStepMax = 1'024;

// Transfers of snapshots to other nodes.
inline constexpr uint64_t kSnapshotBytesMax = 10'752 * kMiB;  // with the quota kStateBytesMax
inline constexpr uint64_t kWideSnapshotBytesMax = 8 * kSnapshotBytesMax;
inline constexpr size_t kTransferPartBytes = 128 * kKiB;
inline constexpr size_t kSnapshotPartsInFlight = 4;     // a heartbeat waits behind no more than these
inline constexpr Duration kSnapshotPartRetry = 2s;      // until a missing part is requested again
inline constexpr Duration kSnapshotStallTimeout = 10s;  // without a part; then another offer counts
inline constexpr Duration kSnapshotOfferInterval = 1s;
inline constexpr Duration kSnapshotHold = 5min;          // keeps the log after a snapshot, from its last use
inline constexpr Duration kSnapshotRefusedPause = 5min;  // after a received snapshot was refused
inline constexpr Duration kSnapshotRetry = 10s;          // after a snapshot couldn't be written

// Restore into a running cluster: the snapshot's keys are staged in the replicated state, piece by piece.
inline constexpr size_t kStagingBytesMax = kStateBytesMax;  // more could not become the state
inline constexpr size_t kStagedPieceBytes = 256 * kKiB;     // of one entry; a single row may be larger
inline constexpr size_t kStagedPieceBytesMax =
    kValueBytesMax + kNamespaceBytesMax + kKeyBytesMax + kContentTypeBytesMax + 16;
inline constexpr size_t kWideStagedPieceBytesMax = kWideValueBytesMax + kWideKeyBytesMax + kKiB;
inline constexpr size_t kStagedPieceRowsMax = 4'096;  // bounds the work of one apply()
// This determines what an entry does. Another value would need a new protocol version, or the nodes' states
// would differ.
inline constexpr size_t kStagedPiecesDroppedPerApplyMax = 64;
inline constexpr size_t kRestoreIdBytesMax = 64;
inline constexpr size_t kRestoredNamespacesMax = 64;  // if a restore names any
// Such a restore leaves so many ids free for the collections that clients create while it is staged.
inline constexpr uint64_t kRestoreCollectionGap = uint64_t{1} << 40;
inline constexpr Duration kRestoreIdle = 10s;  // lease time without progress; then the restore is abandoned

// The dashboard's tables.
inline constexpr size_t kTableIdBytesMax = 32;
inline constexpr size_t kTableNameBytesMax = 128;
inline constexpr size_t kEndpointAddressBytesMax = 128;
inline constexpr size_t kInterfaceTypeBytesMax = 32;
inline constexpr size_t kSitesMax = 16'384;
inline constexpr size_t kSiteEndpointsMax = 8;
inline constexpr size_t kEndpointsMax = 20'000;  // of all sites
inline constexpr size_t kSiteTagsMax = 8;
inline constexpr size_t kSiteTagBytesMax = 64;
inline constexpr size_t kPathSwitchesKept = 200;                 // of each policy
inline constexpr size_t kComplianceHoursKept = size_t{30} * 24;  // of each policy
inline constexpr size_t kPoliciesMax = 1'024;
inline constexpr size_t kPathsMax = 4'096;             // of all policies
inline constexpr size_t kTableRowBytesMax = 4 * kKiB;  // including overhead
// From protocol::kSiteRouting on; table_limits() has those of a cluster.
inline constexpr size_t kWideEndpointsMax = 40'000;
inline constexpr size_t kWidePoliciesMax = 16'384;
inline constexpr size_t kWidePathsMax = 65'536;
inline constexpr size_t kPairsMax = 32'768;  // each is a policy with one of its source sites
// With more pairs, each keeps fewer switches, and its lapses by the day once they are a day old.
inline constexpr size_t kPairsWithLongHistoryMax = 1'024;
inline constexpr size_t kPathSwitchesKeptOfMany = 20;
inline constexpr size_t kNetworksMax = 16;  // of a site or policy
inline constexpr uint16_t kPolicyPriorityMax = 1'000;
inline constexpr size_t kGatewayBytesMax = 45;
inline constexpr size_t kInterfaceNameBytesMax = 15;  // as in Linux
inline constexpr size_t kTimeZoneBytesMax = 64;
inline constexpr uint16_t kRecurrenceMinutesMax = 24 * 60;
inline constexpr uint64_t kCostMicrosMax = 1'000'000'000'000;
inline constexpr uint32_t kThresholdUsMax = 60'000'000;
inline constexpr size_t kVerdictsPerEntryMax = 1'024;  // endpoints, and as many paths
inline constexpr size_t kSiteInvitationsMax = 4'096;
inline constexpr size_t kInvitedSitesMax = 4 * kSitesMax;  // of all invitations together
inline constexpr size_t kAgentSecretHashBytesMax = 64;
inline constexpr size_t kAgentHostBytesMax = 64;
inline constexpr size_t kAgentVersionBytesMax = 32;
inline constexpr size_t kAgentMessageBytesMax = 200;
inline constexpr size_t kAgentReportsPerEntryMax = 1'024;  // of agents, and as many of routes
// In lease time, which stands still while the cluster has no leader.
inline constexpr int64_t kAgentHeartbeatMs = 25'000;  // between two that are written to the log, at least
inline constexpr int64_t kAgentSilenceMs = 75'000;
inline constexpr size_t kAuditKept = 20'000;        // if necessary, a third for each kind of record
inline constexpr size_t kAuditLoginsKept = 10'000;  // to applications, besides those
inline constexpr size_t kAuditObjectBytesMax = 384;
inline constexpr size_t kAuditDetailBytesMax = 512;

// The dashboard's database, a copy of some rows of the state.
inline constexpr Duration kProjectionInterval = 50ms;  // between transactions, so that writes are batched
inline constexpr Duration kProjectionHeartbeat = 10s;  // between transactions while nothing changes
// After damage, the database must pass this many checks before the node is ready again. The cause may
// persist, and load balancers and people should notice it.
inline constexpr uint32_t kIntactReportsAfterDamage = 3;
inline constexpr size_t kProjectionPieceRows = 512;  // bounds the pause of the event loop
inline constexpr size_t kProjectionPieceBytes = kMiB;
inline constexpr Duration kDatabaseSilenceMax = 10s;  // then its thread counts as stuck

// Keys that expire.
inline constexpr int64_t kKeyTtlSecondsMax = 10LL * 365 * 24 * 3600;
inline constexpr size_t kKeysExpiredPerApplyMax =
    256;  // bounds the work of one apply; the next entry removes more
inline constexpr size_t kKeysSweptPerApplyMax = 2'048;  // by an entry that has no other purpose

inline constexpr size_t kElementsReapedPerApplyMax = 8'192;  // of deleted collections, by such an entry
inline constexpr size_t kElementsReapedPerCommit = 32;       // so that a small one needs none

// Redis commands.
inline constexpr size_t kRedisCommandBytesMax = kWideValueBytesMax + 64 * kKiB;  // or a transaction, packed
inline constexpr size_t kElementBytesMax = kWideValueBytesMax + 64;              // the value of its row
inline constexpr size_t kRedisUnitsMax = 1'024;  // commands or transactions of one entry
inline constexpr size_t kRedisWatchedMax = 4'096;
// Work is counted in steps of about 25 ns, the same on every node. A command, transaction or script that
// needs more does nothing. So it can change 100,000 elements, or return two million, or 64 MiB.
inline constexpr uint64_t kRedisWorkMax = 4'200'000;
inline constexpr uint64_t kRedisEntryWork = 500'000;  // then the entry's other commands wait for another one
inline constexpr uint64_t kRedisVisitWork = 2;        // for an element that is passed
inline constexpr uint64_t kRedisFindWork = 10;        // that is searched or sorted
inline constexpr uint64_t kRedisChangeWork = 30;
inline constexpr uint64_t kRedisBytesPerWork = 16;
inline constexpr size_t kRedisScanMax = 10'000;    // keys or elements that one call of a scan looks at
inline constexpr size_t kRedisCursorsMax = 1'024;  // of SCAN, that a node remembers
// Keys, and latest changes, that a node looks at to find another node's cursor.
inline constexpr size_t kRedisCursorSearchMax = 20'000;
inline constexpr size_t kRedisCursorLooksMax = 1'000'000;  // for all cursors of a transaction or script
inline constexpr size_t kRedisChannelBytesMax = 2 * kKiB;  // or a pattern
inline constexpr size_t kRedisWaitKeysMax = 1'024;         // of one blocking command
inline constexpr size_t kRedisWaitersSeen = 256;  // a blocking pop looks at so many that have waited longer
// A node's subscriptions and waiting clients end after this much lease time unless it renews them.
inline constexpr int64_t kRedisHolderMs = 5'000;
inline constexpr size_t kScriptsMax = 1'024;  // that one application has loaded; then the oldest goes
inline constexpr size_t kScriptsBytesMax = 8 * kMiB;
inline constexpr uint64_t kScriptSeconds = 5;  // that a script may run, unless its application has a limit
inline constexpr uint64_t kScriptSecondsMax = 30;
inline constexpr Duration kReaderScriptPatience =
    50ms;                                          // of writes, for the scripts of a token that only reads
inline constexpr size_t kScriptProcessesMax = 16;  // each belongs to one application
inline constexpr ptrdiff_t kScriptJobsMax = 4;     // so many of them work at a time
inline constexpr size_t kScriptsAtOnceMax = 128;   // that a process gets together
inline constexpr size_t kScriptValueBytesMax = 4 * kKiB;  // of a key that it gets with them

// Large requests of Redis clients, and writes that take several entries (core/state/long_writes).
inline constexpr size_t kRedisValueBytesMax = 32 * kMiB;  // a string, an element or a message
inline constexpr size_t kRedisRequestBytesMax = kRedisValueBytesMax + 64 * kKiB;  // packed
inline constexpr size_t kRedisReplyBytesMax = 64 * kMiB;                          // of a long write
inline constexpr size_t kRequestPieceBytes = kMiB;
inline constexpr size_t kStagedRequestBytesMax = 2 * kRedisRequestBytesMax + kMiB;  // with a script's reply
inline constexpr size_t kStagedRequestsBytesMax = 256 * kMiB;                       // of all applications
inline constexpr int64_t kStagedRequestIdleMs = 10'000;  // of lease time; then it is abandoned
inline constexpr uint64_t kLongStepWork = 200'000;       // of one entry, but at least one command
inline constexpr uint64_t kLongWorkMax = 32 * kRedisWorkMax;
inline constexpr size_t kLongWritesMax = 4;          // at a time
inline constexpr int64_t kLongWritesJoinMs = 5'000;  // of lease time; then a pause must come before the next
inline constexpr Duration kLongStepSpacing = 25ms;   // of steps that a leader proposes before one is applied
inline constexpr uint64_t kLongStepsAheadMax = 8;
inline constexpr Duration kLongWriteCheck = 250ms;   // whether those that wait can still be served
inline constexpr Duration kLongWritePatience = 60s;  // of its client, and of those that it holds back

// Leases and locks. These times determine what an entry does, so another value would need a new protocol
// version.
inline constexpr size_t kLockNameBytesMax = 255;
inline constexpr size_t kLeaseRoomBytes = 4 * kKiB;  // a lease with a lock takes less of the state's quota
// How long a waiting client keeps its place in a lock's queue without asking again, in lease time. A client
// that has died delays those behind it by no more.
inline constexpr int64_t kLockPlaceMs = 5'000;
inline constexpr size_t kLockWaitersShown = 1'000;  // counted for a list of locks

// Tokens of programs.
inline constexpr size_t kApplicationsMax = 1'024;
inline constexpr size_t kApplicationBytesMax = 64 * kKiB;  // encoded, with all its login rules
inline constexpr size_t kLoginHostsMax = 16;
inline constexpr size_t kUpstreamsMax = 16;   // of one host
inline constexpr size_t kLoginRulesMax = 64;  // of one host
inline constexpr size_t kLoginPathBytesMax = 256;
inline constexpr size_t kLoginGroupsMax = 16;   // of one rule
inline constexpr size_t kLoginMethodsMax = 24;  // of one rule
inline constexpr size_t kLoginMethodBytesMax = 24;
inline constexpr size_t kLoginNetworksMax = 32;     // of one rule
inline constexpr size_t kRemovedLocksMax = 10'000;  // with their application; any further ones expire
inline constexpr int64_t kOverlapSecondsMax = 365 * 86'400LL;  // of a token and its successor
inline constexpr size_t kApiTokensMax = 4 * kApplicationsMax;
inline constexpr size_t kApiTokenNameBytesMax = 128;
inline constexpr size_t kApiTokenNamespacesMax = 32;
inline constexpr size_t kApiTokenKeysMax = 32;  // client certificates of one token
inline constexpr size_t kApiTokenHostsMax = 32;
inline constexpr size_t kKeyNameBytes = 64;     // a SHA-256 in hexadecimal
inline constexpr int64_t kRedisDatabases = 16;  // for SELECT, as Redis has by default

// Comparison of states.
inline constexpr Duration kComparisonInterval = 10s;
inline constexpr size_t kStateHashesMax = 16;        // in a report; a member that is further behind waits
inline constexpr Duration kDisputePatience = 2s;     // for the hashes that would make a majority
inline constexpr Duration kLaggardPatience = 60s;    // for those of a connected voter that is behind
inline constexpr Duration kDivergenceRetry = 2s;     // between proposals to record or rebuild
inline constexpr Duration kDivergenceKept = 8'760h;  // in the history

// Health.
inline constexpr uint64_t kReadyLagEntriesMax = 10'000;
inline constexpr Duration kEngineSilenceMax =
    10s;  // a silent SD-WAN engine makes the node unready after this

static_assert(kEntryBytesMax >= kWideValueBytesMax + kWideKeyBytesMax + kContentTypeBytesMax + 1024);
static_assert(kEntryBytesMax >= kRedisCommandBytesMax + kRedisUnitsMax * 64 + 4 * kKiB, "any command fits");
static_assert(kWideStagedPieceBytesMax >= kElementBytesMax + kRowKeyBytesMax + 64, "any element is staged");
static_assert(kWallCorrectionMinMs > 2 * kWallOffsetMaxMs,
              "leaders whose clocks agree with a majority's are at most that far apart");
static_assert(1 + kNamespaceBytesMax + 1 + kKeyBytesMax <= kRowKeyBytesMax, "any key has a row");
static_assert(1 + kAccountIdBytesMax <= kRowKeyBytesMax);
static_assert(kNamespaceBytesMax + 1 + kLockNameBytesMax + 1 + 16 <= kKeyBytesMax, "any place has a key");
static_assert(2 * (kTableIdBytesMax + kEndpointAddressBytesMax) + 4 <= kRowKeyBytesMax, "any path has a row");
static_assert(kTableRowBytesMax >
              512 + kTableNameBytesMax +
                  kSiteEndpointsMax * (kEndpointAddressBytesMax + kInterfaceTypeBytesMax + 256));
static_assert(kSitesMax * (kTableIdBytesMax + 4) + kKiB <= kEntryBytesMax, "one invitation names all sites");
static_assert(2 * kAgentReportsPerEntryMax * (kAgentMessageBytesMax + 256) <= kEntryBytesMax);
static_assert(kVerdictsPerEntryMax * (5 * (kTableIdBytesMax + kEndpointAddressBytesMax) + 64) <
              kEntryBytesMax);
static_assert(kWalBatchBytesMax >= kAppendBytesMax + 2 * kEntryBytesMax,
              "whatever one step persists fits a batch");
static_assert(kWalSegmentBytes >= kWalSegmentHeaderBytes + kWalBatchBytesMax, "a batch fits a segment");
static_assert(kLogReserveBytes <= kWalSegmentBytes / kLogReserveShare);
static_assert(kLogMarginBytes <= kWalSegmentBytes / kLogMarginShare);
static_assert(kLogMarginBytes >= kLogReserveBytes + kAppendBytesMax + kEntryBytesMax,
              "an append that was under way fits the margin");
static_assert(kForwardedWritesMax <= kWritesInFlightMax, "the leader can decode what is forwarded");
static_assert(kInflightBytesMax >= kAppendBytesMax + kEntryBytesMax);
static_assert(kAppendEntriesSentMax <= kAppendEntriesMax);
static_assert(kProposalsUncommittedBytesMax >= kPendingWriteBytesMax + kEntryBytesMax);
static_assert(kListBytesMax >= kWideValueBytesMax, "a page holds at least one item");
static_assert(kBatchResultBytesMax >= kWideValueBytesMax + kBatchOpsMax * (kKeyBytesMax + 64),
              "a batch may get any value");
static_assert(kWritesInFlightMax < (uint64_t{1} << kSequenceBitsPerBoot));
static_assert(kAdmittedWorkMax > kRedisWorkMax && kAdmittedWorkMax < 2 * kRedisWorkMax);
static_assert(kStateBytesMax < kLogBytesMax);
static_assert(kEntryBytesMax >= kHistoryRowBytes + kWideValueBytesMax + kWideKeyBytesMax + kKiB,
              "a row of a history is no larger than an entry");
static_assert(kLogTailBytes + 2 * kCheckpointBytes < kLogRetainedBytesMax);
static_assert(kLogRetainedBytesMax < kLogHeldBytesMax);
static_assert(kResponseKeptMin < kKeyedWriteKept);
static_assert(kEntryBytesMax >= kWideStagedPieceBytesMax + kStagedPieceBytes, "a staged piece fits an entry");
static_assert(kTransferPartBytes * kSnapshotPartsInFlight <= kInflightBytesMax,
              "parts hold a link up no longer than entries do");
static_assert(kSnapshotStallTimeout > 2 * kSnapshotPartRetry);
static_assert(kEntryBytesMax >= kTouchesPerEntryMax * (kAccountIdBytesMax + 4) + 1024);

}  // namespace patronus::limits
