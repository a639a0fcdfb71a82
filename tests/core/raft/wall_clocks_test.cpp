// Scenario 56: wrong wall clocks. A single one has no effect, and a cluster that followed a majority of wrong
// clocks recovers.
#include "core/raft/wall_clocks.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/core/raft/raft_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::test::wall_clocks_test {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kFarMs = 10 * kDayMs;

// The time on which the voters agree. `clocks` has the difference of each clock to the first one, which is
// this node's own; nullopt for voters that weren't heard.
std::optional<int64_t> agreed(const std::vector<std::optional<int64_t>>& clocks) {
  Configuration configuration;
  std::map<NodeId, std::optional<int64_t>> by_id;
  for (size_t i = 0; i < clocks.size(); ++i) {
    const NodeId id = RaftCluster::name(i);
    configuration.members.push_back({id, Incarnation{i + 1}, "", "", MemberState::kVoter});
    by_id[id] = clocks[i];
  }
  return agreed_wall_offset_ms(configuration, *clocks[0],
                               [&](const Member& member) { return by_id.at(member.id); });
}

TEST(WallClocks, AMajorityOfTheVotersDecides) {
  EXPECT_EQ(agreed({5}), 5) << "one node has nobody to ask";
  EXPECT_EQ(agreed({0, 3, kFarMs}), 0);
  EXPECT_EQ(agreed({kFarMs, 3, 0}), 3) << "this node's own clock is the wrong one";
  EXPECT_EQ(agreed({0, 3, {}}), 0) << "two of three are up";
  EXPECT_EQ(agreed({kFarMs, 3, {}}), std::nullopt) << "of two clocks that disagree neither is a majority";
  EXPECT_EQ(agreed({0, {}, {}}), std::nullopt) << "a new leader that heard nobody yet";
  EXPECT_EQ(agreed({kFarMs, 1, kFarMs, 2, 4}), 2) << "two of five are wrong";
  EXPECT_EQ(agreed({0, kFarMs, 1, kFarMs, {}}), std::nullopt);
  EXPECT_EQ(agreed({0, limits::kWallOffsetMaxMs, kFarMs}), 0) << "clocks drift";
  EXPECT_EQ(agreed({0, limits::kWallOffsetMaxMs + 1, kFarMs}), std::nullopt);
}

TEST(WallClocks, LearnersDoNotCountAndAJointConfigurationNeedsBothHalves) {
  Configuration configuration{{}, {{"n1", Incarnation{1}, "", "", MemberState::kVoter}}};
  const auto clock_of = [](const Member& member) -> std::optional<int64_t> {
    return member.id == "n1" ? 0 : kFarMs;
  };
  for (const char* id : {"n2", "n3"})
    configuration.members.push_back({id, Incarnation{2}, "", "", MemberState::kLearner});
  EXPECT_EQ(agreed_wall_offset_ms(configuration, 0, clock_of), 0);
  for (Member& member : configuration.members) {
    if (member.id != "n1") member.state = MemberState::kJoining;
  }
  EXPECT_EQ(agreed_wall_offset_ms(configuration, 0, clock_of), std::nullopt);
}

// How far the cluster's time is ahead of the right time. All nodes must agree on it.
int64_t cluster_ahead_ms(RaftCluster& cluster, size_t nodes = 3) {
  cluster.run(300ms);
  const int64_t first = cluster.raft(0).cluster_stamp(cluster.now(0)).wall_ms - cluster.now().wall.unix_ms;
  for (size_t i = 1; i < nodes; ++i) {
    const int64_t ahead = cluster.raft(i).cluster_stamp(cluster.now(i)).wall_ms - cluster.now().wall.unix_ms;
    EXPECT_NEAR(static_cast<double>(ahead), static_cast<double>(first), 200) << i;
  }
  return first;
}

void make_leader(RaftCluster& cluster, size_t target) {
  const size_t leader = cluster.leader();
  ASSERT_NE(leader, SIZE_MAX);
  if (leader != target) {
    cluster.step(leader, [&](Raft& raft, RaftOutput& out) {
      EXPECT_TRUE(raft.transfer(cluster.now(leader), RaftCluster::name(target), LeaderCause::kTransfer, out));
    });
    cluster.deliver();
    cluster.run(1s);
  }
  ASSERT_EQ(cluster.leader(), target);
}

// One node of three starts with a wrong clock, for example ten days ahead, and leadership is transferred to
// it.
int64_t ahead_under_a_leader_with_a_wrong_clock(int64_t wrong_ms, bool third_is_up) {
  RaftCluster cluster(3);
  cluster.run(1s);
  cluster[1].wall_ahead_ms = wrong_ms;
  cluster.boot(1);
  cluster.run(1s);
  make_leader(cluster, 1);
  if (!third_is_up) {
    cluster[2].down = true;
    cluster.run(2s);
  }
  EXPECT_TRUE(cluster.propose(1, "x"));
  return cluster_ahead_ms(cluster, third_is_up ? 3 : 2);
}

TEST(WallClocks, OneWrongClockChangesNothingThoughItsNodeLeads) {
  for (const bool third_is_up : {true, false}) {
    EXPECT_NEAR(static_cast<double>(ahead_under_a_leader_with_a_wrong_clock(kFarMs, third_is_up)), 0, 200);
    const MutantGuard guard("kTrustOwnClock");
    EXPECT_NEAR(static_cast<double>(ahead_under_a_leader_with_a_wrong_clock(kFarMs, third_is_up)), kFarMs,
                200);
  }
}

TEST(WallClocks, AClockThatIsSetWhileItsNodeLeadsIsNotFollowedForAMoment) {
  RaftCluster cluster(3);
  cluster.run(1s);
  const size_t leader = cluster.leader();
  ASSERT_NE(leader, SIZE_MAX);
  cluster[leader].wall_ahead_ms = kFarMs;
  EXPECT_TRUE(cluster.propose(leader, "x"));
  EXPECT_LT(cluster.raft(leader).log().last_stamp().wall_ms, kDayMs);
  EXPECT_NEAR(static_cast<double>(cluster_ahead_ms(cluster)), 0, 200);
}

// All nodes were down for an hour, and one comes back with a clock that is days ahead.
TEST(WallClocks, AfterAnOutageTheVotersClocksTellTheTime) {
  RaftCluster cluster(3);
  cluster.run(1s);
  for (size_t i = 0; i < 3; ++i) cluster[i].down = true;
  cluster.run(3600s);
  cluster[0].wall_ahead_ms = kFarMs;
  for (size_t i = 0; i < 3; ++i) cluster.boot(i);
  cluster.run(2s);
  make_leader(cluster, 0);
  EXPECT_NEAR(static_cast<double>(cluster_ahead_ms(cluster)), 0, 200);
}

class AfterAWrongMajority : public ::testing::Test {
 protected:
  // Two of three clocks were wrong, which the cluster can't detect, and are right again.
  AfterAWrongMajority() {
    cluster_.run(1s);
    for (const size_t i : {size_t{0}, size_t{1}}) cluster_[i].wall_ahead_ms = kFarMs;
    cluster_.run(1s);
    EXPECT_TRUE(cluster_.propose(cluster_.leader(), "wrong time"));
    EXPECT_NEAR(static_cast<double>(cluster_ahead_ms(cluster_)), kFarMs, 200);
    for (const size_t i : {size_t{0}, size_t{1}}) cluster_[i].wall_ahead_ms = 0;
    cluster_.run(1s);
  }
  int64_t last_ms(size_t i) { return cluster_.raft(i).log().last_stamp().wall_ms; }

  RaftCluster cluster_{3};
};

TEST_F(AfterAWrongMajority, OnlyACorrectionSetsTheTimeBack) {
  const size_t leader = cluster_.leader();
  EXPECT_TRUE(cluster_.propose(leader, "x"));
  EXPECT_GE(last_ms(leader), kFarMs);
  EXPECT_NEAR(static_cast<double>(cluster_.raft(leader).wall_ahead_ms(cluster_.now(leader))), kFarMs, 3000);
  const int64_t lease_ms = cluster_.raft(leader).log().last_stamp().lease_ms;
  EXPECT_TRUE(cluster_.propose(leader, "correction", true));
  EXPECT_EQ(last_ms(leader), cluster_.now().wall.unix_ms);
  EXPECT_GE(cluster_.raft(leader).log().last_stamp().lease_ms, lease_ms);
  // Followers learn it from the entry, before the next heartbeat.
  for (size_t i = 0; i < 3; ++i)
    EXPECT_EQ(cluster_.raft(i).cluster_stamp(cluster_.now(i)).wall_ms, cluster_.now().wall.unix_ms) << i;
  EXPECT_NEAR(static_cast<double>(cluster_ahead_ms(cluster_)), 0, 200);
  EXPECT_TRUE(cluster_.propose(leader, "again", true)) << "a second one finds nothing to correct";
  EXPECT_EQ(last_ms(leader), cluster_.now().wall.unix_ms);
}

TEST_F(AfterAWrongMajority, TheNextLeaderContinuesFromTheCorrectedTime) {
  const size_t first = cluster_.leader();
  EXPECT_TRUE(cluster_.propose(first, "correction", true));
  cluster_[first].down = true;
  cluster_.run(3s);
  ASSERT_NE(cluster_.leader(), SIZE_MAX);
  ASSERT_NE(cluster_.leader(), first);
  EXPECT_NEAR(static_cast<double>(last_ms(cluster_.leader()) - cluster_.now().wall.unix_ms), 0, 3000);
}

TEST_F(AfterAWrongMajority, WithoutAMajorityThatAgreesNothingIsCorrected) {
  const size_t leader = cluster_.leader();
  const size_t other = (leader + 1) % 3;
  cluster_[(leader + 2) % 3].down = true;
  cluster_[other].wall_ahead_ms = kDayMs / 100;
  cluster_.run(2s);
  ASSERT_EQ(cluster_.leader(), leader);
  EXPECT_EQ(cluster_.raft(leader).wall_ahead_ms(cluster_.now(leader)), 0);
  EXPECT_TRUE(cluster_.propose(leader, "correction", true));
  EXPECT_GE(last_ms(leader), kFarMs);
}

}  // namespace
}  // namespace patronus::test::wall_clocks_test
