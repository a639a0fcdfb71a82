// Reasons to refuse a leadership transfer.
#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/raft/leader_record.h"
#include "core/raft/limits.h"
#include "tests/core/raft/raft_cluster.h"

namespace patronus::test::transfer_test {
namespace {

constexpr Duration kTimeout = RaftCluster::kTimeout;

class TransferObstacle : public ::testing::Test {
 protected:
  TransferObstacle() : cluster(3) {
    cluster.run(2 * kTimeout);
    leader = cluster.leader();
    EXPECT_NE(leader, SIZE_MAX);
    cluster.run(2 * kTimeout);
    other = (leader + 1) % 3;
    third = (leader + 2) % 3;
  }
  std::optional<TransferFailure> obstacle(const NodeId& target) {
    return cluster.raft(leader).transfer_obstacle(cluster.now(), target);
  }

  RaftCluster cluster;
  size_t leader = SIZE_MAX;
  size_t other = 0;
  size_t third = 0;
};

struct SomeReports final : HeartbeatReports {
  Blob for_members(const Raft&, Now) const override { return Blob("all are healthy"); }
  Blob for_leader(const Raft&) const override { return Blob(); }
};

// Seed 5332: until its next heartbeat, a former leader showed a node as healthy that had died long ago.
TEST(FormerLeader, ForgetsTheReportFromBeforeItLed) {
  const SomeReports reports;
  RaftCluster cluster(3, false, SIZE_MAX, reports);
  cluster.run(4 * kTimeout);
  const size_t first = cluster.leader();
  const size_t second = (first + 1) % 3;
  ASSERT_FALSE(cluster.raft(second).leader_report().empty());
  cluster.step(first, [&](Raft& raft, RaftOutput& out) {
    EXPECT_TRUE(raft.transfer(cluster.now(), RaftCluster::name(second), LeaderCause::kForced, out));
  });
  cluster.deliver();
  ASSERT_EQ(cluster.leader(), second);
  const Raft& raft = cluster.raft(second);
  (void)cluster.tell(second, first, raft.term().next(),
                     AppendRequest{raft.log().last_index(), raft.log().last_term(), Index{}, {}});
  EXPECT_EQ(raft.leader(), RaftCluster::name(first));
  EXPECT_TRUE(raft.leader_report().empty());
}

TEST(LeadershipTransfer, TheTimeSinceTheLastHeartbeatIsNotAPause) {
  RaftCluster cluster(3);
  cluster.run(4 * kTimeout);
  // Each round starts at another time between two heartbeats.
  for (const Duration idle : {37ms, 61ms, 83ms}) {
    cluster.run(kTimeout + idle);
    const size_t first = cluster.leader();
    const size_t second = (first + 1) % 3;
    cluster.step(first, [&](Raft& raft, RaftOutput& out) {
      EXPECT_TRUE(raft.transfer(cluster.now(), RaftCluster::name(second), LeaderCause::kForced, out));
    });
    cluster.deliver();
    ASSERT_EQ(cluster.leader(), second);
    const auto& log = cluster.raft(second).log();
    EXPECT_EQ(deserialized<LeaderRecord>(log.at(log.last_index()).payload.view()).value().leaderless_ms, 0U);
  }
}

TEST_F(TransferObstacle, AHealthyVoterHasNone) {
  EXPECT_FALSE(obstacle(RaftCluster::name(other)));
  EXPECT_FALSE(obstacle(NodeId{}));
}

TEST_F(TransferObstacle, NamesTheLeaderAndUnknownNodes) {
  EXPECT_EQ(obstacle(RaftCluster::name(leader)), TransferFailure::kLeadsAlready);
  EXPECT_EQ(obstacle("nobody"), TransferFailure::kUnknownNode);
  EXPECT_EQ(cluster.raft(other).transfer_obstacle(cluster.now(), NodeId{}), TransferFailure::kNotYet);
}

TEST_F(TransferObstacle, ADrainingNodeGetsNoLeadership) {
  cluster.step(other, [&](Raft& raft, RaftOutput& out) { raft.set_draining(cluster.now(), true, out); });
  cluster.deliver();
  EXPECT_EQ(obstacle(RaftCluster::name(other)), TransferFailure::kDraining);
  EXPECT_FALSE(obstacle(NodeId{})) << "the third may";
  cluster.step(third, [&](Raft& raft, RaftOutput& out) { raft.set_draining(cluster.now(), true, out); });
  cluster.deliver();
  EXPECT_EQ(obstacle(NodeId{}), TransferFailure::kNobody);
  cluster.step(third, [&](Raft& raft, RaftOutput& out) { raft.set_draining(cluster.now(), false, out); });
  cluster.deliver();
  EXPECT_FALSE(obstacle(RaftCluster::name(third)));
}

// The target must still have a vote after the current configuration change.
TEST_F(TransferObstacle, ALeavingNodeGetsNoLeadership) {
  ASSERT_TRUE(cluster.change(leader, cluster.with(leader, other, MemberState::kLeaving)));
  EXPECT_EQ(obstacle(RaftCluster::name(other)), TransferFailure::kNotVoter);
  EXPECT_FALSE(obstacle(NodeId{})) << "the third may";
  EXPECT_FALSE(obstacle(RaftCluster::name(third)));
}

TEST(TransferToALearner, IsRefusedUntilItJoins) {
  RaftCluster cluster(4, false, 3);
  cluster.run(4 * kTimeout);
  const size_t leader = cluster.leader();
  ASSERT_LT(leader, 3U);
  const NodeId newcomer = RaftCluster::name(3);
  ASSERT_TRUE(cluster.change(leader, cluster.with(leader, 3, MemberState::kLearner)));
  cluster.run(2 * kTimeout);
  EXPECT_EQ(cluster.raft(leader).transfer_obstacle(cluster.now(), newcomer), TransferFailure::kNotVoter);
  ASSERT_TRUE(cluster.change(leader, cluster.with(leader, 3, MemberState::kJoining)));
  EXPECT_FALSE(cluster.raft(leader).transfer_obstacle(cluster.now(), newcomer));
  cluster.step(leader, [&](Raft& raft, RaftOutput& out) {
    EXPECT_TRUE(raft.transfer(cluster.now(), newcomer, LeaderCause::kForced, out));
  });
  cluster.deliver();
  EXPECT_EQ(cluster.leader(), 3U);
}

TEST_F(TransferObstacle, ASilentNodeIsUnhealthy) {
  cluster.cut(leader, other);
  cluster.run(kTimeout + 200ms);
  ASSERT_TRUE(cluster.raft(leader).is_leader());
  EXPECT_EQ(obstacle(RaftCluster::name(other)), TransferFailure::kUnhealthy);
  EXPECT_FALSE(obstacle(NodeId{}));
}

TEST_F(TransferObstacle, ANodeThatLagsMustCatchUpFirst) {
  cluster[other].hold_writes = true;
  for (uint64_t i = 0; i <= limits::kTransferLagEntriesMax; ++i) ASSERT_TRUE(cluster.propose(leader, "x"));
  EXPECT_EQ(obstacle(RaftCluster::name(other)), TransferFailure::kLagging);
  cluster[other].hold_writes = false;
  cluster.finish_writes(other);
  cluster.run(kTimeout);
  EXPECT_FALSE(obstacle(RaftCluster::name(other)));
}

// A new leader hasn't heard its followers yet. That is no reason to refuse the transfer for good.
TEST(TransferTooEarly, IsAskedAgain) {
  RaftCluster cluster(3);
  cluster.passes = [](size_t, size_t, const RaftMessage& m) {
    return !std::holds_alternative<AppendResponse>(m.body) &&
           !std::holds_alternative<HeartbeatResponse>(m.body);
  };
  while (cluster.leader() == SIZE_MAX) cluster.run(10ms);
  const size_t leader = cluster.leader();
  const NodeId target = RaftCluster::name((leader + 1) % 3);
  EXPECT_EQ(cluster.raft(leader).transfer_obstacle(cluster.now(), target), TransferFailure::kNotYet);
  EXPECT_EQ(cluster.raft(leader).transfer_obstacle(cluster.now(), {}), TransferFailure::kNotYet);
}

}  // namespace
}  // namespace patronus::test::transfer_test
