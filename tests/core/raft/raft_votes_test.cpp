// Elections as one node sees them: whom it votes for, whom it asks, and which votes it counts.
#include <gtest/gtest.h>

#include <string>
#include <tuple>

#include "tests/core/raft/lone_raft.h"
#include "tests/mutant_guard.h"

namespace patronus::test::raft_votes_test {
namespace {

constexpr Duration kTimeout = RaftCluster::kTimeout;

// The node is in term 3, and its log ends with entry 3 of term 3.
void check_requests(const char* states, Term term, Term last_term, Index last_index) {
  SCOPED_TRACE(testing::Message() << states << term.value << last_term.value << last_index.value);
  constexpr Term kOwn{3};
  const bool is_new_enough =
      states[0] == 'l' || std::pair(last_term, last_index) >= std::pair(kOwn, Index{3});
  LoneRaft voter(states, {1, 2, 3});
  const Instant deadline = voter->deadline();

  LoneRaft::Sends sends = voter.hear(2, term.prev(), PreVoteRequest{term, last_index, last_term});
  const auto pre_vote = only<PreVoteResponse>(sends, "n2");
  EXPECT_EQ(pre_vote.granted, term > kOwn && is_new_enough);
  EXPECT_EQ(std::pair(pre_vote.next_term, sends[0].message.term), std::pair(term, kOwn));
  EXPECT_EQ(std::pair(voter->term(), voter->hard_state().voted_for), std::pair(kOwn, NodeId{}));

  sends = voter.hear(2, term, VoteRequest{last_index, last_term});
  const bool granted = only<VoteResponse>(sends, "n2").granted;
  EXPECT_EQ(granted, term >= kOwn && is_new_enough);
  EXPECT_EQ(sends[0].message.term, std::max(term, kOwn));
  EXPECT_EQ(voter.disk().disk.term, std::max(term, kOwn));
  EXPECT_EQ(voter.disk().disk.voted_for, granted ? "n2" : "");
  if (states[0] == 'l') return;  // it has no election timer
  EXPECT_TRUE(granted ? voter->deadline() >= voter.now().mono + kTimeout : voter->deadline() == deadline);
}

TEST(Voter, ComparesTermsAndLogsAndALearnerOnlyTerms) {
  for (const char* states : {"vvv", "lvv"}) {
    for (const uint64_t term : {2U, 3U, 4U, 5U}) {
      for (const uint64_t last_term : {2U, 3U, 4U}) {
        for (const uint64_t last : {2U, 3U, 4U})
          check_requests(states, Term{term}, Term{last_term}, Index{last});
      }
    }
  }
}

TEST(Voter, VotesOnceInATerm) {
  LoneRaft voter;
  const auto votes_for = [&](size_t from, uint64_t term, bool transfer = false) {
    const LoneRaft::Sends sends = voter.hear(from, Term{term}, VoteRequest{Index{1}, Term{1}, transfer});
    return only<VoteResponse>(sends, RaftCluster::name(from - 1)).granted;
  };
  EXPECT_TRUE(votes_for(2, 5));
  EXPECT_FALSE(votes_for(3, 5) || votes_for(3, 5, true));
  EXPECT_TRUE(votes_for(3, 6));
  const MutantGuard guard("kVoteTwice");
  EXPECT_TRUE(votes_for(2, 6));
}

TEST(Voter, ProtectsItsLeaderUntilThatIsSilentOrGoneOrTransfersLeadership) {
  struct Case {
    Duration silence;
    NodeId gone;
    bool is_back, is_transfer, grants_pre_vote, grants_vote;
  };
  const Case cases[] = {{kTimeout - 1ms, "", false, false, false, false},
                        {kTimeout, "", false, false, true, true},
                        {0ms, "", false, true, false, true},
                        {0ms, "n2", false, false, true, true},
                        {0ms, "n2", true, false, false, false},
                        {0ms, "n3", false, false, false, false}};
  for (const Case& c : cases) {
    SCOPED_TRACE(&c - cases);
    LoneRaft voter;
    voter.pass(50ms);
    voter.hear(2, Heartbeat{});
    voter.pass(c.silence);
    if (!c.gone.empty()) voter.peer_gone(c.gone);
    if (c.is_back) voter.link_up(2);
    const PreVoteRequest pre_vote{Term{2}, Index{9}, Term{1}};
    EXPECT_EQ(only<PreVoteResponse>(voter.hear(3, pre_vote), "n3").granted, c.grants_pre_vote);
    const LoneRaft::Sends sends = voter.hear(3, Term{2}, VoteRequest{Index{9}, Term{1}, c.is_transfer});
    EXPECT_EQ(!sends.empty() && only<VoteResponse>(sends, "n3").granted, c.grants_vote);
    EXPECT_EQ(voter->term(), Term{c.grants_vote ? 2U : 1U});
  }
}

// n3 is a learner, n4 is joining and n5 is leaving. So both n4 and n5 are needed while n2 refuses.
TEST(Campaign, AsksTheVotersAndNeedsAMajorityOfEachHalfTwice) {
  LoneRaft node("vvljg", {1, 2, 2});
  LoneRaft::Sends sends = node.tick_at_deadline();
  ASSERT_EQ(receivers<PreVoteRequest>(sends), "n2 n4 n5");
  const auto pre_vote = std::get<PreVoteRequest>(sends[0].message.body);
  EXPECT_EQ(std::tuple(pre_vote.next_term, pre_vote.last_index, pre_vote.last_term),
            std::tuple(Term{3}, Index{3}, Term{2}));
  const auto respond_without_a_majority = [&](const RaftBody& yes, const RaftBody& no) {
    for (const size_t from : {3U, 4U, 4U}) node.hear(from, yes);
    node.hear(2, no);
    node.act([&](Raft& raft, RaftOutput& out) {
      raft.receive(node.now(), "n2", Incarnation{77}, {raft.hard_state().cluster_id, raft.term(), yes}, out);
    });
  };
  respond_without_a_majority(PreVoteResponse{Term{3}, true}, PreVoteResponse{Term{3}, false});
  EXPECT_EQ(node->term(), Term{2});

  node.disk().hold_writes = true;
  sends = node.hear(5, PreVoteResponse{Term{3}, true});
  ASSERT_EQ(receivers<VoteRequest>(sends), "n2 n4 n5");
  const auto vote = std::get<VoteRequest>(sends[0].message.body);
  EXPECT_EQ(std::tuple(sends[0].message.term, vote.last_index, vote.last_term, vote.transfer),
            std::tuple(Term{3}, Index{3}, Term{2}, false));
  EXPECT_EQ(sends[0].after, node.disk().writes.back().id);
  node.finish_writes();
  EXPECT_EQ(std::pair(node.disk().disk.term, node.disk().disk.voted_for), std::pair(Term{3}, NodeId("n1")));

  respond_without_a_majority(VoteResponse{true, {}}, VoteResponse{false, {}});
  node.hear(2, Term{2}, PreVoteResponse{Term{3}, true});  // a late pre-vote is no vote
  EXPECT_FALSE(node->is_leader());
  node.hear(5, VoteResponse{true, {}});
  EXPECT_TRUE(node->is_leader());
}

TEST(Campaign, BeginsAtOnceIfTheLeaderAsksAVoterThatIsNotDraining) {
  const std::tuple<const char*, bool, size_t, bool> cases[] = {
      {"vvv", false, 2, true}, {"vvv", false, 3, false}, {"vvv", true, 2, false}, {"lvv", false, 2, false}};
  for (const auto& [states, drains, from, begins] : cases) {
    LoneRaft node(states);
    node.hear(2, Heartbeat{});
    if (drains) node.act([&](Raft& raft, RaftOutput& out) { raft.set_draining(node.now(), true, out); });
    const LoneRaft::Sends sends = node.hear(from, TimeoutNow{LeaderCause::kForced});
    EXPECT_EQ(receivers<VoteRequest>(sends), begins ? "n2 n3" : "") << states << drains << from;
    for (const Send& send : sends)
      EXPECT_TRUE(std::get<VoteRequest>(send.message.body).transfer && send.message.term == Term{2});
  }
}

}  // namespace
}  // namespace patronus::test::raft_votes_test
