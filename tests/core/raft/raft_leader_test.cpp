// A leader: its heartbeats, when it steps down, and to which member it transfers leadership.
#include <gtest/gtest.h>

#include <tuple>
#include <vector>

#include "tests/core/raft/lone_raft.h"

namespace patronus::test::raft_leader_test {
namespace {

constexpr Duration kTimeout = RaftCluster::kTimeout;

TEST(LeaderHeartbeats, GoToEachMemberAndCommitOnlyWhatItHas) {
  LoneRaft leader("vvvl", {1, 1});
  leader.win();
  leader.acknowledge(2, 3);
  leader.acknowledge(3, 2);
  EXPECT_EQ(leader->deadline(), leader.now().mono + 100ms);
  const LoneRaft::Sends sends = leader.tick_at_deadline();
  ASSERT_EQ(receivers<Heartbeat>(sends), "n2 n3 n4");
  std::vector<uint64_t> commits;
  for (const Send& send : sends) {
    const auto* heartbeat = std::get_if<Heartbeat>(&send.message.body);
    if (heartbeat == nullptr) continue;
    EXPECT_EQ(std::pair(send.message.term, heartbeat->leader_commit), std::pair(Term{2}, Index{3}));
    commits.push_back(heartbeat->commit.value);
  }
  EXPECT_EQ(commits, (std::vector<uint64_t>{3, 2, 0}));
}

TEST(LeaderHeartbeats, GoToAMemberAsSoonAsItIsLinked) {
  LoneRaft leader;
  leader.win();
  const LoneRaft::Sends sends =
      leader.act([&](Raft& raft, RaftOutput& out) { raft.link_up(leader.now(), "n3", Incarnation{3}, out); });
  EXPECT_EQ(receivers<Heartbeat>(sends), "n3");
}

TEST(LeaderHeartbeats, NeedResponsesOfAMajorityWithinAnElectionTimeout) {
  // The members, the first one that responds (all after it do too), and whether that is enough.
  const std::tuple<std::string_view, size_t, bool> cases[] = {{"vv", 2, true},    {"vv", 3, false},
                                                              {"vvv", 3, true},   {"vvvv", 4, false},
                                                              {"vvvvv", 4, true}, {"vvvll", 4, false}};
  for (const auto& [states, first, stays] : cases) {
    LoneRaft leader(states);
    leader.win();
    for (Duration time{}; time < kTimeout; time += 100ms) {
      ASSERT_TRUE(leader->is_leader()) << states;
      for (size_t i = first; i <= states.size(); ++i) leader.hear(i, HeartbeatResponse{});
      leader.tick_at_deadline();
    }
    EXPECT_EQ(leader->is_leader(), stays) << states;
  }
}

TEST(LeaderOfFaultyMembers, IgnoresWhatCannotBeTrue) {
  LoneRaft leader;
  leader.win();
  leader.acknowledge(2, 3);
  const Entry next{Index{3}, Term{2}, EntryKind::kCommand, {}, Blob("x")};
  leader.hear(2, AppendRequest{Index{2}, Term{2}, Index{2}, {next}});
  leader.act([&](Raft& raft, RaftOutput& out) {
    raft.receive(leader.now(), "n2", Incarnation{2}, {ClusterId{{7, 7}}, Term{3}, Heartbeat{}}, out);
  });
  EXPECT_TRUE(leader->is_leader());
  EXPECT_EQ(std::tuple(leader->term(), leader->log().last_index(), leader->commit()),
            std::tuple(Term{2}, Index{2}, Index{}));
}

TEST(LeaderTransfer, PrefersFreeSpaceThenTheLongerLogAndWaitsForAnElectionTimeout) {
  LoneRaft leader("vvvv", {1, 1, 1});
  leader.win();
  const std::tuple<size_t, LogSpace, uint64_t> followers[] = {
      {2, LogSpace::kLow, 4}, {3, LogSpace::kPlenty, 2}, {4, LogSpace::kPlenty, 3}};
  for (const auto& [from, space, match] : followers) {
    leader.hear(from, HeartbeatResponse{{}, {}, {}, {}, false, Index{match}, space, {}});
    leader.acknowledge(from, match);
  }
  LoneRaft::Sends sends = leader.act([&](Raft& raft, RaftOutput& out) {
    EXPECT_TRUE(raft.transfer(leader.now(), NodeId{}, LeaderCause::kDrain, out));
    EXPECT_EQ(raft.propose(leader.now(), EntryKind::kCommand, Blob("x"), out), Proposed::kTransferring);
  });
  EXPECT_EQ(receivers<TimeoutNow>(sends), "") << "n4 lacks an entry";
  leader.pass(kTimeout / 2);
  leader.acknowledge(2, 4);
  sends = leader.acknowledge(4, 4);
  ASSERT_EQ(receivers<TimeoutNow>(sends), "n4");
  EXPECT_EQ(std::get<TimeoutNow>(sends.back().message.body).cause, LeaderCause::kDrain);
  leader.tick_after(kTimeout / 2 - 1ms);
  EXPECT_TRUE(leader->is_transferring());
  leader.tick_after(1ms);
  EXPECT_TRUE(leader->is_leader() && !leader->is_transferring());
}

}  // namespace
}  // namespace patronus::test::raft_leader_test
