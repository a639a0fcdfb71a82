// The limits that several subjects share, and how they relate. Above a limit, requests are refused with a
// clear error; nothing grows without bound. Every file is compiled again when this one changes, so a limit of
// one subject belongs in the limits.h of its folder.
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
inline constexpr size_t kEpochProcessesMax = 16;   // remembered processes of one epoch
// What the user of consensus stores beside term and vote: disk epochs.
inline constexpr size_t kUserRecordBytesMax = 8 + 1 + 4 + 8 * kEpochProcessesMax + 24 * kMembersMax;
inline constexpr Duration kEpochInterval = 60s;           // copies that are older than this are detected
inline constexpr size_t kPeerTargetsMax = 32;             // nodes dialled besides the configured ones
inline constexpr size_t kNodeReportBytesMax = 32 * kKiB;  // a longer one is not sent
inline constexpr size_t kReplicasMax = 64;
inline constexpr size_t kPeerConnectionsMax = 64 + 2 * kReplicasMax;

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
// The work that an entry is allowed (RedisOp::allowance).
inline constexpr uint64_t kRedisAllowanceMin = 2'000;
inline constexpr uint64_t kRedisWordAllowance = 100;
inline constexpr uint64_t kRedisSecondAllowance = 100'000;  // more, if that wasn't enough

// Accounts and sessions, as replicated.
inline constexpr size_t kAccountIdBytesMax = 64;
inline constexpr size_t kEmailBytesMax = 254;        // RFC 5321, section 4.5.3.1.3
inline constexpr Duration kTouchInterval = 1s;       // each node writes at most one entry per interval
inline constexpr Duration kTouchGranularity = 1min;  // precision of a session's last use

// Operators.
inline constexpr size_t kTransfersInFlightMax = 16;  // transfer requests that one node waits for
inline constexpr uint8_t kLeaderPriorityMax = 100;
inline constexpr uint8_t kLeaderZonePriority = kLeaderPriorityMax + 1;  // is added in the preferred zone

// Reads.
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
inline constexpr size_t kEntryBytesMax = 2 * kMiB;  // an encoded command
inline constexpr size_t kAppendBytesMax = kMiB;     // entries of one append, but at least one entry
inline constexpr size_t kAppendEntriesMax = 4'096;  // in an append that a node accepts
// The leader's clients wait while it encodes a whole window for a member that catches up.
inline constexpr size_t kAppendEntriesSentMax = 1'024;
inline constexpr size_t kInflightMessagesMax = 4;  // a small window lets entries gather into batches
inline constexpr size_t kInflightBytesMax = 8 * kMiB;
inline constexpr Duration kNearRoundTrip = 1ms;  // a member that acknowledges an append this soon is near,
inline constexpr Duration kNearMemory = 1s;      // for this long
inline constexpr Duration kFarRoundTrip = 10ms;  // one that never does so soon within that time is far
inline constexpr size_t kInflightMessagesFarMax = 256;  // to a far member
inline constexpr size_t kLogBytesMax = 1024 * kMiB;     // that can't be compacted; then writes are refused
inline constexpr uint64_t kCounterMax = uint64_t{1} << 62;  // terms and indexes; no correct node gets there
inline constexpr int64_t kStampMax = int64_t{1} << 53;      // milliseconds
inline constexpr Duration kElectionWindowMin = 50ms;
inline constexpr Duration kElectionWindowMax = 300ms;

// Write-ahead log.
inline constexpr size_t kWalSegmentBytes = 16 * kMiB;
inline constexpr size_t kWalSegmentHeaderBytes = 512;
inline constexpr size_t kWalBatchBytesMax = 8 * kMiB;   // one write and one fdatasync
inline constexpr size_t kPersistBytesMax = 128 * kKiB;  // written in one piece, but at least one entry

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

// Transfers of snapshots to other nodes.
inline constexpr uint64_t kSnapshotBytesMax = 10'752 * kMiB;  // with the quota kStateBytesMax
inline constexpr uint64_t kWideSnapshotBytesMax = 8 * kSnapshotBytesMax;
inline constexpr size_t kTransferPartBytes = 128 * kKiB;
inline constexpr size_t kSnapshotPartsInFlight = 4;  // a heartbeat waits behind no more than these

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

// The audit log.
inline constexpr size_t kAuditKept = 20'000;        // if necessary, a third for each kind of record
inline constexpr size_t kAuditLoginsKept = 10'000;  // to applications, besides those
inline constexpr size_t kKeptKeyInputsMax = 16'384;  // KeptKey::only_for
inline constexpr size_t kAuditActionBytesMax = 128;
inline constexpr size_t kAuditObjectBytesMax = 384;
inline constexpr size_t kAuditDetailBytesMax = 512;

// The dashboard's database, a copy of some rows of the state.
inline constexpr size_t kProjectionPieceRows = 512;  // bounds the pause of the event loop
inline constexpr size_t kProjectionPieceBytes = kMiB;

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

// Leases and locks. These times determine what an entry does, so another value would need a new protocol
// version.
inline constexpr size_t kLockNameBytesMax = 255;
inline constexpr size_t kLeaseRoomBytes = 4 * kKiB;  // a lease with a lock takes less of the state's quota
// How long a waiting client keeps its place in a lock's queue without asking again, in lease time. A client
// that has died delays those behind it by no more.
inline constexpr int64_t kLockPlaceMs = 5'000;
inline constexpr size_t kLockWaitersShown = 1'000;  // counted for a list of locks

// API tokens.
inline constexpr size_t kKeyNameBytes = 64;     // a SHA-256 in hexadecimal
inline constexpr int64_t kRedisDatabases = 16;  // for SELECT, as Redis has by default

// Comparison of states.
inline constexpr Duration kComparisonInterval = 10s;
inline constexpr size_t kStateHashesMax = 16;        // in a report; a member that is further behind waits
inline constexpr Duration kDivergenceKept = 8'760h;  // in the history

// Health.
inline constexpr uint64_t kReadyLagEntriesMax = 10'000;

static_assert(kEntryBytesMax >= kWideValueBytesMax + kWideKeyBytesMax + kContentTypeBytesMax + 1024);
static_assert(kEntryBytesMax >= kRedisCommandBytesMax + kRedisUnitsMax * 64 + 4 * kKiB, "any command fits");
static_assert(kWideStagedPieceBytesMax >= kElementBytesMax + kRowKeyBytesMax + 64, "any element is staged");
static_assert(1 + kNamespaceBytesMax + 1 + kKeyBytesMax <= kRowKeyBytesMax, "any key has a row");
static_assert(1 + kAccountIdBytesMax <= kRowKeyBytesMax);
static_assert(kNamespaceBytesMax + 1 + kLockNameBytesMax + 1 + 16 <= kKeyBytesMax, "any place has a key");
static_assert(kWalBatchBytesMax >= kAppendBytesMax + 2 * kEntryBytesMax,
              "whatever one step persists fits a batch");
static_assert(kWalSegmentBytes >= kWalSegmentHeaderBytes + kWalBatchBytesMax, "a batch fits a segment");
static_assert(kInflightBytesMax >= kAppendBytesMax + kEntryBytesMax);
static_assert(kAppendEntriesSentMax <= kAppendEntriesMax);
static_assert(kListBytesMax >= kWideValueBytesMax, "a page holds at least one item");
static_assert(kBatchResultBytesMax >= kWideValueBytesMax + kBatchOpsMax * (kKeyBytesMax + 64),
              "a batch may get any value");
static_assert(kWritesInFlightMax < (uint64_t{1} << kSequenceBitsPerBoot));
static_assert(kStateBytesMax < kLogBytesMax);
static_assert(kEntryBytesMax >= kHistoryRowBytes + kWideValueBytesMax + kWideKeyBytesMax + kKiB,
              "a row of a history is no larger than an entry");
static_assert(kLogTailBytes + 2 * kCheckpointBytes < kLogRetainedBytesMax);
static_assert(kLogRetainedBytesMax < kLogHeldBytesMax);
static_assert(kResponseKeptMin < kKeyedWriteKept);
static_assert(kEntryBytesMax >= kWideStagedPieceBytesMax + kStagedPieceBytes, "a staged piece fits an entry");
static_assert(kTransferPartBytes * kSnapshotPartsInFlight <= kInflightBytesMax,
              "parts hold a link up no longer than entries do");

}  // namespace patronus::limits
