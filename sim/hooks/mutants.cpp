// The list of all mutants. No other file needs it, so a new mutant recompiles only its own subject.
#include "core/base/mutant.h"
#include "sim/hooks/hooks.h"

#ifdef PATRONUS_MUTANTS
#include <algorithm>
#include <array>

#include "core/base/assert.h"

namespace patronus {
namespace {

constexpr auto kMutants = std::to_array<const char*>({
    "kSendBeforeDurable",        // messages are sent before the disk write that they depend on
    "kForgetVoteOnStepDown",     // stepping down within a term clears the vote
    "kVoteTwice",                // a node votes more than once in a term
    "kVoteForShortLog",          // voters don't compare logs
    "kSilentPreVoteRefusal",     // a refused pre-vote gets no response, so nobody learns of a newer term
    "kNoCheckQuorum",            // a leader without a majority doesn't step down
    "kNoStickiness",             // voters let candidates depose a leader that they hear
    "kCommitOldTerm",            // entries of earlier terms are committed by counting replicas
    "kAckAba",                   // after a truncation, old disk writes confirm the new entries
    "kLeaderCountsUndurable",    // the leader counts its own entries before they are on disk
    "kApplyUndurable",           // committed entries are applied before they are on disk here
    "kReadWithoutRound",         // linearizable reads skip the round of heartbeats
    "kReadBeforeTermCommit",     // linearizable reads are served before the term's first commit
    "kNoDeduplication",          // a write that is twice in the log is applied twice
    "kSequenceFromZero",         // sequence numbers of writes start again after a restart
    "kIgnoreIncarnation",        // a node with a wiped disk votes under its old id
    "kBootstrapWithMajority",    // a majority of empty nodes bootstraps a cluster
    "kTrustOldHello",            // a node counts as empty by what it said when its link was opened
    "kCutCorruption",            // recovery truncates the log at any damage
    "kNoRandomTimeout",          // elections are not spread over time
    "kAppendWithoutCheck",       // a follower appends without comparing the previous entry
    "kForgetPendingWrites",      // a pending write isn't sent to the next leader
    "kIgnoreStaleVoter",         // a pre-vote from a voter with an older term doesn't count
    "kNoTermOnVote",             // a vote isn't written to disk
    "kNoCheckAtApply",           // only the node that took a write checks its session and role
    "kNoRefreshGrace",           // if two tabs refresh at the same time, one is logged out
    "kNoReuseDetection",         // a refresh token that was used long ago is refused, but the session stays
    "kLeaseCountsPause",         // lease time includes time in which the leader's process was stopped
    "kVouchForEver",             // a node that is cut off continues to accept tokens
    "kExpireByProposer",         // sessions expire when a leader proposes it, not by the log's time
    "kCheckpointUndurable",      // a checkpoint contains entries that aren't in this node's log on disk
    "kCompactBeforeCheckpoint",  // the log is compacted before a durable checkpoint contains its effect
    "kCountOneMajority",         // in a joint configuration, a majority of the incoming voters is enough
    "kChangeBeforeOwnTerm",      // a leader changes the configuration before committing an entry of its term
    "kKeepTruncatedConfig",      // a truncated configuration stays in force
    "kLearnerCounts",            // learners count for majorities
    "kPromoteAtOnce",            // a learner becomes a voter before it has caught up
    "kLearnerComparesLogs",      // a learner refuses its vote to candidates with an older log
    "kOutsiderKeepsQuiet",       // a node that only its own log has removed starts no elections
    "kRemoveUnguarded",          // nodes are removed even if no majority remains
    "kFetchOlder",               // a node fetches a snapshot that is older than its state
    "kTrustOldDisk",             // a disk that was rolled back is trusted
    "kFillTheDisk",              // the log may use the last byte of a full disk
    "kForgetPromises",           // a log that restarts after a snapshot forgets the node's vote
    "kCommitByOneLess",          // one voter less than a majority is enough to commit
    "kElectByOneLess",           // one voter less than a majority is enough to elect a leader
    "kReadBehindIndex",          // a read is answered before its index is applied
    "kReadAtApplied",            // the read index is the leader's applied index, not its commit index
    "kKeepDeleted",              // a deletion is confirmed but not done
    "kForgetKeyedAnswers",       // a retry with the same idempotency key is done again
    "kAnswerForOthers",          // a node takes the result of another node's write for its own
    "kEndNoSession",             // a logout is confirmed but not done
    "kForgetWindowRow",          // checkpoints lack the rows that detect repeated writes
    "kNoCopyOnWrite",            // a checkpoint mixes rows of different indexes
    "kCheckpointBeforeItsEnd",   // the log is compacted after an incomplete checkpoint
    "kHeedOldTerm",              // messages from leaders and voters of earlier terms still count
    "kTruncateAlways",           // a late append truncates the entries after it
    "kForgetErasedRow",          // deleted keys stay in the checkpoint store
    "kForgetKeyedRow",           // checkpoints lack stored responses
    "kForgetEpochs",             // a restart forgets the other nodes' disk epochs
    "kIgnoreExpected",           // a conditional write ignores the expected revision
    "kNoRotation",               // a refresh returns the same refresh token again
    "kRestoreUnchecked",         // a restore finishes without a check of what was staged
    "kRestoreKeepsOthers",       // keys that the snapshot lacks survive its restore
    "kForgetTableRow",           // checkpoints lack the changes of most tables: users, members and others
    "kIgnoreTakenName",          // two sites may have the same name
    "kKeepStagedRows",           // staged data is never deleted
    "kGiveUnchecked",            // a snapshot is made from a damaged checkpoint store
    "kKeepWholeLog",             // the log is never compacted
    "kOfferAtOnce",              // a member without space is sent entries again at once
    "kReadyWithoutVote",         // a node is ready before it has a vote
    "kSurviveSilence",           // one of two voters continues alone although the other's disk may be intact
    "kEvictRecentResponses",     // stored responses to keyed writes are evicted too early
    "kTrustOwnClock",            // a leader uses its own wall clock even if a majority disagrees
    "kKeepWrongTime",            // wall time that is ahead of a majority's clocks is not corrected
    "kSessionsByWall",           // sessions expire by wall time
    "kTakeTokensOfWrongTime",    // a token may expire later than any that is issued now
    "kLeapTerms",                // one node alone can raise the term without a limit
    "kHeedRemoved",              // a node that was removed may lead and ask for votes
    "kAppendUndecodable",        // a leader appends commands that it can't decode
    "kTakeUndecodable",          // a follower acknowledges commands that it can't decode
    "kAppendTooNew",             // a leader appends commands that a member can't decode
    "kJoinTwice",                // a join token admits more than one machine
    "kLeakUncommitted",          // committed entries still count as uncommitted
    "kSkipPreVote",              // a candidate without a majority raises the term with each attempt
    "kDialSeldom",               // the pause between dials grows without a limit
    "kKeyForAnyPath",            // an idempotency key is the same for all paths
    "kKeepSigner",               // a node continues to sign with the first key that it opened
    "kGuessesApart",             // each node counts wrong passwords only for itself
    "kForgetDeletion",           // the list of changes lacks deletions
    "kLastProxyAlone",           // only the last of several X-Forwarded-For headers is read
    "kKeepExpired",              // keys don't expire
    "kReadByEarlierRound",       // a read is confirmed by a round that began before it
    "kRoundConfirmsLater",       // a round also confirms the reads of the rounds that began after it
    "kIndexForLaterReads",    // a read index also serves the reads of the requests that began after its own
    "kRepeatLastOfPage",      // the audit log's next page begins with the last record again
    "kLeaseFromLog",          // a new leader's lease time continues from its last entry
    "kLeaseFromZero",         // a cluster that replaces a lost one begins with lease time 0
    "kStayWithSlowDisk",      // it is never long ago that a leader's disk became slow
    "kKeepSessionsOnReset",   // a password that an administrator resets ends no session
    "kKeepOldAddress",        // the email address of a deleted user stays taken
    "kTokenByLease",          // the end of an API token is compared with lease time
    "kRestoreExpiring",       // a restore brings back keys that expire as keys that don't
    "kRestoreWithoutLease",   // a restore brings back keys whose lease has ended
    "kSkipLaterBatches",      // recovery overlooks batches behind a damaged one
    "kKeyOfSession",          // an idempotency key belongs to a session, not to its user
    "kCountFullDisks",        // nodes with full disks count towards the failure tolerance
    "kRecoverWithoutSecret",  // a forgotten password can be replaced without the cluster secret
    "kUseCodesTwice",         // a login code for another application can be used twice
    "kKeepKeysOfLeases",      // keys stay after their lease has ended
    "kGrantHeldLock",         // a lock is granted although somebody holds it
    "kNoFencing",             // a write may name a lock that was lost
    "kRepeatLostTokens",      // a cluster that continues a lost one gives the same fencing tokens again
    "kTokensByClock",         // fencing tokens are the wall time, and so may repeat or decrease
    "kSkipWaiter",            // a client gets a lock before the first in the queue, who has not taken it yet
    "kLastWaiterFirst",       // the client that came last gets a lock before those that waited longer
    "kPollForLocks",          // a waiting client's node sees only when it asks again that a lock is free
    "kExpireByNextWrite",     // what expires stays until there is another write
    "kWriteBeforeTaking",     // the first in a lock's queue may write with it before taking it
    "kReleaseForOthers",      // a release with an old fencing token takes the lock from its present holder
    "kKeepPlaces",            // a waiting client keeps its place in the queue after it has died
    "kLockForTheGone",        // a client gets a lock although it has disconnected while it waited
    "kForgetRenewal",         // a lease's renewal is confirmed but not done
    "kExpireEarly",           // keys expire a second too early
    "kForgetExpiryAtStart",   // a node that restarts doesn't remove keys that expire
    "kLeaseCountsOutage",     // time without a leader counts for leases
    "kSkipFirstChange",       // a watch that resumes lacks the next revision
    "kRepeatLastChange",      // a watch that resumes gets the last revision again
    "kIgnoreCompaction",      // a watch continues although changes before it are compacted
    "kForgetLag",             // a watch that is woken continues with the latest changes
    "kSkipFirstEvent",        // events lack the audit record after the last search
    "kIgnoreNamedNode",       // a request about another node is answered by the one that was asked
    "kWaitForLostNodes",      // a request about another node waits for it even if the node is lost
    "kSetExisting",           // SET NX replaces a value that exists
    "kCompareFirstOfRange",   // a comparison of a range of keys looks only at the first one
    "kResendOnTime",          // what a slow link has not delivered in time is sent again
    "kReadOwnState",          // reads of the Redis protocol don't ask the leader what is committed
    "kRaiseDespiteHold",      // the version rises although a hold is in the log and not applied yet
    "kCompareAnyIndex",       // hashes of states at different indexes are compared
    "kRebuildAgain",          // a node whose state differs is rebuilt any number of times
    "kMisapplyPuts",          // a put stores another content type; for one node, so that its state differs
    "kTrustCallers",          // a process counts as a node although another one answers at the node's address
    "kIgnoreLogReports",      // nodes don't compare their logs
    "kForgetCommit",          // a restarted node knows only from its checkpoint what is committed
    "kCampaignWithoutCommitted",  // a node starts elections although a linked voter has more committed
                                  // entries
    "kIgnorePrivate",             // a private namespace is open to all roles
    "kGrantWritesToReaders",      // a grant to read permits writes
    "kNoGrantCheckAtApply",       // only the node that took a write checks its namespace
    "kIgnoreLeaseScope",          // anybody may renew or end any lease
    "kIgnoreNamespaceQuota",      // only the cluster's quota limits a namespace
    "kQuotaForEachDatabase",      // each of an application's namespaces may take its whole quota
    "kOpenApplications",          // an application's namespaces are not private
    "kEvictLatest",               // eviction begins with the key that expires last
    "kKeepRefusedChanges",        // a write that doesn't fit is refused, but not undone
    "kReadPresentForPast",        // a read at an old revision lacks the keys that were replaced since
    "kForgetHistoryRow",          // checkpoints lack changes that were added to a row of a history
    "kClearOnlyInSteps",          // the keys of a cleared namespace are visible until they are removed
    "kAuditEachWrite",            // each write of a key by a person gets an audit record
    "kIgnoreStalenessBound",      // a read with max_staleness is answered from a state of any age
    "kSameOriginAgain",      // a replica that is admitted again continues with the origin of its old writes
    "kAcceptRetiredSecret",  // a node accepts what was made with a retired cluster secret
    "kForgetKeptKeys",       // tokens and probe keys change with the cluster secret
    "kForgetErasedElement",  // checkpoints keep elements that were removed from a collection
    "kTrustScripts",         // a script takes effect although what it has read has changed since
    "kIgnoreWatched",        // EXEC runs although a watched key has changed
    "kLoseUndelivered",      // what a blocking pop took is lost if its node dies before the client has it
    "kPopOutOfTurn",         // a blocking pop takes an element although others have waited longer
    "kProgressTooEarly",     // an etcd client is told of progress while one of its watches lacks changes
    "kWithdrawRepeated",     // a client that has left takes the key of its repeated request for an etcd lock
                             // along
    "kForgetChallenges",     // the answer to a challenge, such as that of a passkey, works again
    "kTakeUsedTotp",         // a code of an authenticator app works again
    "kFailKeyRequests",      // every request for keys is answered with 500
    "kEndlessTurn",          // a turn of the event loop has no budget
    "kAdmitEverything",      // writes get into the log as they come, whatever work is there already
    "kRestoreMissesWrites",  // restored keys continue from what the present ones were when they were staged
    "kCheckpointKeepsReplaced",  // the checkpoint after a restore has only what was written since
    "kSecretForBalancers",       // a load balancer's invitation admits a node, which gets the cluster secret
    "kNotifyAtMostOnce",         // a notification counts as delivered once its sending has begun
    "kOtherIdForRepeat",         // a notification that a new leader repeats has another id
    "kDeliverTwice",             // a group gives an entry of a stream to a second consumer
    "kForgetPendingEntry",       // an entry that a consumer has not acknowledged is not pending
    "kForgetInvalidation",       // a client that caches is told of changes only if its node leads
    "kTrackWhileCutOff",         // a client that caches stays connected to a node that is cut off
    "kReadDuringLongWrite",      // reads see a long write that is half done
    "kWriteDuringLongWrite",     // other writes come between the steps of a long one
    "kCheckpointDuringLongWrite",  // a checkpoint begins while a long write is half done
    "kWatchDuringLongWrite",       // a watch passes the revision of a long write that is half done
    "kIgnoreBacklog",              // entries are applied however much the checkpoint is behind
    "kKeepLogInMemory",         // log that a checkpoint contains leaves memory only when it leaves the disk
    "kAckWhileOverloaded",      // a follower acknowledges entries however many it has not applied
    "kUpkeepOnlyWhenIdle",      // a leader does its own work only while it has applied all that is committed
    "kNeverReadBack",           // log that is only on disk is never read again
    "kDisputeWithoutLaggard",   // two states count as disputed although a third node is about to decide
    "kAwaitCopiedState",        // a node that needs a snapshot is awaited to decide between two states
    "kTrimSharedHistoryEarly",  // histories are shortened while a quarter of their shared budget is free
    "kSkipRunChecksum",         // blocks of a sorted run are read without comparing their checksum
    "kOldestRunWins",           // of several sorted runs that have a key, the oldest one counts
    "kFoldDropsDeletions",      // a fold forgets deletions although an older run may have their rows
    "kFoldErasesUnread",        // a fold erases the block that it has read only in part
    "kKeepAbandonedRuns",       // the runs of a checkpoint that was never published keep their space
    "kIgnoreBrokenLinks",  // the failure tolerance counts healthy nodes, whether or not they reach each other
    "kStayWithSlowLinks",  // a leader with slow links never hands over
    "kRemoveOriginalsAtOnce",    // segments of the archive are removed as soon as a merged one has their
                                 // entries
    "kTrustMergedSegment",       // a merged segment is never read back
    "kRemoveOverlapped",         // a segment is removed although a merged one has only its first entries
    "kPruneYoungBases",          // retention keeps only the newest base
    "kPruneLogAfterBase",        // retention removes the segment that continues the oldest base
    "kNoBaseAfterSwitch",        // no base follows a switch of the cluster secret
    "kReplayWholeSegments",      // a replay to a time applies the rest of the segment too
    "kReplayStopsAtWrongStamp",  // a replay to a time ends at a stamp of a clock that was ahead
    "kReuseUsernames",           // a new user gets the username of another one
    "kKeepPersonalTokens",       // they outlast the reset of their user's password
    "kTrimInOneStep",            // one step of a long write removes all elements of a range
    "kKeepLogForAbsent",         // an absent member holds back as much log as one that is catching up
    "kHideArchiveGap",           // a base doesn't tell that it follows a gap
    "kTokensOutliveCreator",     // a user's API tokens stay when the user is deleted
    "kTokensExceedCreator",      // they keep their role when the user is demoted or disabled
    "kOpenProgramNamespaces",    // a new token leaves its namespaces open to all roles
    "kGrantsOutliveGroup",       // a new group gets the grants of a deleted one with the same name
    "kRemovalOpens",             // a private namespace is open once its settings are deleted
    "kNoReserveForSteps",        // clients' pending writes leave no room for the steps of a long write
    "kWriteToDeletedFiles",      // a node whose files are gone goes on accepting entries
    "kRebuildAtOnce",            // it discards its state before it knows whether the others have files
});

std::string option_name_of(std::string_view mutant) {
  std::string name;
  for (const char c : mutant.substr(1)) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    if (is_capital && !name.empty()) name += '-';
    name += is_capital ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return name;
}

}  // namespace

std::string_view set_mutant(std::string_view mutant) {
  const auto* listed = std::ranges::find(kMutants, mutant);
  PATRONUS_ASSERT(mutant.empty() || listed != kMutants.end(), "each mutant is listed");
  const char* previous = active_mutant.set(mutant.empty() ? nullptr : *listed);
  return previous == nullptr ? "" : previous;
}

std::vector<std::string> mutant_names() {
  std::vector<std::string> names(kMutants.size());
  std::ranges::transform(kMutants, names.begin(), option_name_of);
  return names;
}

std::string_view mutant_by_name(std::string_view name) {
  const auto* listed = std::ranges::find(kMutants, name, option_name_of);
  return listed == kMutants.end() ? "" : *listed;
}

}  // namespace patronus
#endif
