// Scenarios of elections and commits. Each test shows that the rule holds, and that it fails without its
// protection.
#include <gtest/gtest.h>

#include "tests/core/raft/raft_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::test::raft_scenarios_test {
namespace {

constexpr Duration kTimeout = RaftCluster::kTimeout;

size_t elect(RaftCluster& cluster) {
  cluster.run(2 * kTimeout);
  EXPECT_NE(cluster.leader(), SIZE_MAX);
  return cluster.leader();
}

bool granted(const std::vector<test::Send>& answers) {
  for (const test::Send& send : answers) {
    if (const auto* vote = std::get_if<VoteResponse>(&send.message.body)) return vote->granted;
  }
  return false;
}

VoteRequest request_with_log_of(Raft& raft) { return {raft.log().last_index(), raft.log().last_term()}; }

TEST(Elections, OneLeaderIsElectedAndReplicates) {
  RaftCluster cluster(5);
  const size_t leader = elect(cluster);
  ASSERT_TRUE(cluster.propose(leader, "x"));
  cluster.run(kTimeout);
  for (size_t i = 0; i < 5; ++i) EXPECT_EQ(cluster.raft(i).commit(), cluster.raft(leader).log().last_index());
}

// Scenario 1 without hints: a silent leader is replaced within the election timeout and its narrow random
// window.
TEST(Elections, ASilentLeaderIsReplacedWithinTheTimeoutAndAFewHundredMilliseconds) {
  RaftCluster cluster(3);
  const size_t first = elect(cluster);
  cluster[first].down = true;
  cluster.run(kTimeout + 300ms);
  ASSERT_NE(cluster.leader(), SIZE_MAX);
  EXPECT_NE(cluster.leader(), first);
}

// Scenario 8: a vote that was promised stays valid, also across a crash.
bool votes_twice_across_a_crash() {
  RaftCluster cluster(3);
  const VoteRequest request = request_with_log_of(cluster.raft(0));
  EXPECT_TRUE(granted(cluster.tell(0, 1, Term{9}, request)));
  cluster.boot(0);
  return granted(cluster.tell(0, 2, Term{9}, request));
}
TEST(Scenario8, AVoteSurvivesACrash) {
  EXPECT_FALSE(votes_twice_across_a_crash());
  const MutantGuard guard("kNoTermOnVote");
  EXPECT_TRUE(votes_twice_across_a_crash());
}
TEST(Scenario8, TheAnswerWaitsForTheVoteToBeOnDisk) {
  RaftCluster cluster(3);
  cluster[0].hold_writes = true;
  const std::vector<test::Send> answers = cluster.tell(0, 1, Term{9}, request_with_log_of(cluster.raft(0)));
  ASSERT_TRUE(granted(answers));
  ASSERT_FALSE(cluster[0].writes.empty());
  EXPECT_EQ(answers.back().after, cluster[0].writes.back().id);
  EXPECT_EQ(cluster[0].writes.back().hard->voted_for, RaftCluster::name(1));
  const MutantGuard guard("kSendBeforeDurable");
  EXPECT_EQ(cluster.tell(0, 1, Term{10}, request_with_log_of(cluster.raft(0))).back().after, PersistId{});
}

// A faulty member must not stop others: it replaces its own entries within a term, and says that those it has
// replaced are committed.
TEST(Appends, ALeaderThatContradictsItselfStopsNobody) {
  RaftCluster cluster(3);
  const Log& log = cluster.raft(0).log();
  const Index prev = log.last_index();
  const Term prev_term = log.last_term();
  const auto entry = [&](uint64_t after, Term term) {
    return Entry{Index{prev.value + after}, term, EntryKind::kCommand, {}, Blob("x")};
  };
  const Term term{9};
  (void)cluster.tell(
      0, 1, term, AppendRequest{prev, prev_term, Index{}, {entry(1, term), entry(2, term), entry(3, term)}});
  ASSERT_EQ(log.last_index().value, prev.value + 3);
  (void)cluster.tell(0, 1, term, AppendRequest{prev, prev_term, Index{}, {entry(1, Term{8})}});
  ASSERT_EQ(log.last_index().value, prev.value + 1);
  Heartbeat heartbeat;
  heartbeat.commit = Index{prev.value + 3};
  (void)cluster.tell(0, 1, term, heartbeat);
  EXPECT_LE(cluster.raft(0).commit(), log.last_index());
}

// It may lack the configuration, and so the address to which it must send answers (seed 1588).
TEST(Appends, AMemberThatAnswersNothingIsSentTheLogAgain) {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  const size_t silent = (leader + 1) % 3;
  size_t appends = 0;
  cluster.passes = [&](size_t from, size_t to, const RaftMessage& m) {
    const auto* append = std::get_if<AppendRequest>(&m.body);
    if (to == silent && append != nullptr && !append->entries.empty()) ++appends;
    return from != silent;
  };
  ASSERT_TRUE(cluster.propose(leader, "x"));
  cluster.run(4 * kTimeout);
  EXPECT_GT(appends, 3U);
}

// Scenario 9: a leader that steps down within its term has already voted in it.
bool former_leader_votes_again() {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  const size_t other = (leader + 1) % 3;
  for (size_t i = 0; i < 3; ++i) {
    if (i != leader) cluster.cut(leader, i);
  }
  const Term term = cluster.raft(leader).term();
  // After a second of silence it steps down. Its pre-votes reach nobody, so the term stays the same.
  cluster.run(kTimeout + 100ms);
  EXPECT_FALSE(cluster.raft(leader).is_leader());
  EXPECT_EQ(cluster.raft(leader).term(), term);
  return granted(cluster.tell(leader, other, term, request_with_log_of(cluster.raft(leader))));
}
TEST(Scenario9, AStepDownKeepsTheVote) {
  EXPECT_FALSE(former_leader_votes_again());
  const MutantGuard guard("kForgetVoteOnStepDown");
  EXPECT_TRUE(former_leader_votes_again());
}

// Raft paper, section 5.4.1: a candidate with a shorter log can't win.
bool votes_for_a_shorter_log() {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  EXPECT_TRUE(cluster.propose(leader, "x"));
  cluster.run(kTimeout / 2);
  const size_t voter = (leader + 1) % 3;
  cluster[leader].down = true;
  cluster.cut(0, 1);
  cluster.cut(1, 2);
  cluster.cut(0, 2);
  cluster.run(2 * kTimeout);
  return granted(cluster.tell(voter, (leader + 2) % 3, Term{50}, VoteRequest{Index{1}, Term{1}}));
}
TEST(LogComparison, AShorterLogGetsNoVote) {
  EXPECT_FALSE(votes_for_a_shorter_log());
  const MutantGuard guard("kVoteForShortLog");
  EXPECT_TRUE(votes_for_a_shorter_log());
}

// Scenario 12: a node that hears only one of two others must not depose the leader that both of them follow.
Term term_after_a_partial_cut() {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  const Term before = cluster.raft(leader).term();
  cluster.cut(leader, (leader + 1) % 3);
  cluster.run(20 * kTimeout);
  return Term{cluster.raft((leader + 2) % 3).term().value - before.value};
}
TEST(Scenario12, APartlyConnectedNodeDoesNotDeposeTheLeader) {
  EXPECT_EQ(term_after_a_partial_cut(), Term{0});
  const MutantGuard guard("kNoStickiness");
  EXPECT_GT(term_after_a_partial_cut(), Term{0});
}

// Scenario 10: two of three nodes are left. One has a much higher term, and one has the longer log.
bool elects_with_stale_terms(size_t high_term, size_t long_log) {
  RaftCluster cluster(3);
  cluster[2].down = true;
  cluster[high_term].disk.term = Term{9};
  cluster[long_log].log.push_back({Index{2}, Term{1}, EntryKind::kLeader, {}, Blob()});
  cluster.boot(0);
  cluster.boot(1);
  cluster.run(20 * kTimeout);
  return cluster.leader() == long_log;
}
TEST(Scenario10, ACandidateWithAStaleTermLearnsTheNewerOneFromARefusal) {
  EXPECT_TRUE(elects_with_stale_terms(0, 1));
  const MutantGuard guard("kSilentPreVoteRefusal");
  EXPECT_FALSE(elects_with_stale_terms(0, 1));
}
// A voter that never starts elections, such as an empty node, keeps its old term. Its vote must count all the
// same.
bool a_stale_yes_counts() {
  RaftCluster cluster(3);
  cluster[0].down = true;
  cluster[2].down = true;
  cluster[1].disk.term = Term{9};
  cluster.boot(1);
  cluster.run(kTimeout);
  (void)cluster.tell(1, 0, Term{1}, PreVoteResponse{Term{10}, true});
  return cluster.raft(1).term() == Term{10};
}
TEST(Scenario10, AVoterWithAStaleTermCanSayYes) {
  EXPECT_TRUE(a_stale_yes_counts());
  const MutantGuard guard("kIgnoreStaleVoter");
  EXPECT_FALSE(a_stale_yes_counts());
}

// Scenarios 12 and 13: a leader that can send but not receive must not prevent an election.
bool replaced_when_deaf() {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  for (size_t i = 0; i < 3; ++i) {
    if (i != leader) cluster.cut_one_way(i, leader);
  }
  cluster.run(10 * kTimeout);
  return cluster.leader() != leader && cluster.leader() != SIZE_MAX;
}
TEST(Scenario13, ALeaderThatHearsNobodyStepsDown) {
  EXPECT_TRUE(replaced_when_deaf());
  const MutantGuard guard("kNoCheckQuorum");
  EXPECT_FALSE(replaced_when_deaf());
}

// Scenario 14: all nodes start at once.
bool elects_after_a_common_start() {
  RaftCluster cluster(5, false);
  cluster.run(4 * kTimeout);
  return cluster.leader() != SIZE_MAX;
}
TEST(Scenario14, ACommonStartElectsALeader) {
  EXPECT_TRUE(elects_after_a_common_start());
  // Without random timeouts, candidates that start at the same moment collide again and again.
  RaftCluster cluster(3, true);
  const MutantGuard guard("kNoRandomTimeout");
  for (size_t i = 0; i < 3; ++i) cluster.boot(i);
  cluster.run(20 * kTimeout);
  EXPECT_EQ(cluster.leader(), SIZE_MAX);
}

// Scenario 16: figure 8 of the Raft paper. An entry of an earlier term is on a majority, but no entry of the
// present term is.
Index commit_with_old_entry_on_a_majority() {
  RaftCluster cluster(3);
  const size_t first = elect(cluster);
  const Index committed = cluster.raft(first).commit();
  // The entry is in one follower's log, but the leader gets no acknowledgement.
  cluster.passes = [](size_t, size_t, const RaftMessage& m) {
    return !std::holds_alternative<AppendResponse>(m.body);
  };
  EXPECT_TRUE(cluster.propose(first, "old"));
  cluster[first].down = true;
  const size_t second = (first + 1) % 3;
  const size_t third = (first + 2) % 3;
  cluster.run(3 * kTimeout);
  const size_t leader = cluster.leader();
  EXPECT_TRUE(leader == second || leader == third);
  if (leader == SIZE_MAX) return Index{};
  const Index old = committed.next();
  EXPECT_LT(*cluster.raft(leader).log().term_at(old), cluster.raft(leader).term());
  (void)cluster.tell(leader, leader == second ? third : second, cluster.raft(leader).term(),
                     AppendResponse{true, old, committed, Index{}, Term{}});
  return Index{cluster.raft(leader).commit().value - committed.value};
}
TEST(Scenario16, AnEntryOfAnEarlierTermIsNotCommittedByCounting) {
  EXPECT_EQ(commit_with_old_entry_on_a_majority(), Index{0});
  const MutantGuard guard("kCommitOldTerm");
  EXPECT_EQ(commit_with_old_entry_on_a_majority(), Index{1});
}

// Scenario 18: the leader's own copy counts only once it is on its disk, also in a cluster of one.
Index commit_of_one_with_a_slow_disk() {
  RaftCluster cluster(1);
  cluster.run(2 * kTimeout);
  const Index before = cluster.raft(0).commit();
  cluster[0].hold_writes = true;
  EXPECT_TRUE(cluster.propose(0, "x"));
  return Index{cluster.raft(0).commit().value - before.value};
}
TEST(Scenario18, AClusterOfOneCommitsNothingBeforeItIsOnDisk) {
  EXPECT_EQ(commit_of_one_with_a_slow_disk(), Index{0});
  const MutantGuard guard("kLeaderCountsUndurable");
  EXPECT_EQ(commit_of_one_with_a_slow_disk(), Index{1});
}

// Scenario 47: a wiped disk has forgotten its promises.
bool stranger_is_heard() {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  const Term before = cluster.raft(leader).term();
  Output effects;
  RaftMessage message{cluster.raft(leader).hard_state().cluster_id, Term{99},
                      VoteRequest{Index{90}, Term{90}}};
  const size_t other = (leader + 1) % 3;
  cluster.raft(leader).receive(cluster.now(), RaftCluster::name(other), Incarnation{4711}, std::move(message),
                               effects);
  RaftMessage answer{cluster.raft(leader).hard_state().cluster_id, Term{99}, VoteResponse{true, {}}};
  cluster.raft(leader).receive(cluster.now(), RaftCluster::name(other), Incarnation{4711}, std::move(answer),
                               effects);
  return cluster.raft(leader).term() != before;
}
TEST(Scenario47, AKnownIdWithAnUnknownIncarnationIsIgnored) {
  EXPECT_FALSE(stranger_is_heard());
  const MutantGuard guard("kIgnoreIncarnation");
  EXPECT_TRUE(stranger_is_heard());
}

// Scenario 49 at the follower: its disk was rolled back, and a heartbeat is still on its way from a leader
// that doesn't know it.
TEST(Scenario49, AHeartbeatCommitsOnlyEntriesComparedSinceTheStart) {
  RaftCluster cluster(3);
  const size_t leader = elect(cluster);
  const size_t other = (leader + 1) % 3;
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(cluster.propose(leader, "x"));
  cluster.run(kTimeout);
  const Raft& raft = cluster.raft(leader);
  const Index committed = raft.commit();
  ASSERT_EQ(cluster.raft(other).commit(), committed);
  // The entries on the old disk were never committed.
  Entry stale = cluster[other].log.at(1);
  stale.payload = Blob("stale");
  cluster[other].log.resize(1);
  cluster[other].log.push_back(stale);
  cluster.cut(leader, other);
  cluster.boot(other);
  (void)cluster.tell(other, leader, raft.term(), Heartbeat{Round{99}, committed, committed, {}, {}, {}, {}});
  EXPECT_LE(cluster.raft(other).commit(), Index{1});
}

}  // namespace
}  // namespace patronus::test::raft_scenarios_test
