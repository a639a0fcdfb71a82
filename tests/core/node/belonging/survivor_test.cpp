// One of two voters continues without the other, whose disk is lost. core/node/belonging/survivor.h explains
// why that is safe.
#include <gtest/gtest.h>

#include "core/node/belonging/survivor.h"
#include "tests/core/raft/raft_cluster.h"

namespace patronus::test::survivor_test {
namespace {

constexpr Duration kTimeout = RaftCluster::kTimeout;

// Three founders, of which the last was removed. n1 leads.
class Pair : public testing::Test {
 protected:
  Pair() {
    cluster_.run(2 * kTimeout);
    const size_t leader = cluster_.leader();
    if (leader != 0) {
      cluster_.step(leader, [&](Raft& raft, RaftOutput& out) {
        EXPECT_TRUE(raft.transfer(cluster_.now(), RaftCluster::name(0), LeaderCause::kTransfer, out));
      });
      cluster_.deliver();
      cluster_.run(kTimeout);
    }
    EXPECT_EQ(only_other_voter(cluster_.raft(0)), nullptr) << "there are three voters";
    EXPECT_TRUE(cluster_.change(0, cluster_.with(0, 2, MemberState::kLeaving)));
    EXPECT_EQ(only_other_voter(cluster_.raft(1)), nullptr) << "the configuration is joint";
    cluster_.run(kTimeout);
    EXPECT_TRUE(cluster_.change(0, after_joint(cluster_.raft(0).log().configuration())));
    cluster_.run(kTimeout);
    cluster_[2].down = true;
  }

  void go_on_alone(size_t i) {
    cluster_.step(
        i, [&](Raft& raft, RaftOutput& out) { continue_without_other_voter(raft, cluster_.now(), out); });
    cluster_.deliver();
    cluster_.run(kTimeout);
  }

  RaftCluster cluster_{3};
};

TEST_F(Pair, EachKnowsTheOther) {
  ASSERT_NE(only_other_voter(cluster_.raft(1)), nullptr);
  EXPECT_EQ(only_other_voter(cluster_.raft(1))->id, RaftCluster::name(0));
  EXPECT_EQ(only_other_voter(cluster_.raft(2)), nullptr) << "it was taken out";
}

TEST_F(Pair, TheSurvivorLeadsWithAllCommittedEntries) {
  ASSERT_TRUE(cluster_.propose(0, "acknowledged"));
  const Index committed = cluster_.raft(0).commit();
  cluster_[0].down = true;
  cluster_.run(10 * kTimeout);
  ASSERT_EQ(cluster_.leader(), SIZE_MAX) << "one of two is no majority";
  go_on_alone(1);
  ASSERT_EQ(cluster_.leader(), 1U);
  EXPECT_EQ(cluster_.raft(1).log().at(committed).payload.view(), "acknowledged");
  ASSERT_TRUE(cluster_.propose(1, "later"));
  EXPECT_EQ(cluster_.raft(1).commit(), cluster_.raft(1).log().last_index());
}

// The disk wasn't lost but out of reach. Entries that its node appended meanwhile were never committed.
TEST_F(Pair, TheOtherOneFollowsIfItsDiskTurnsUpAgain) {
  cluster_.cut(0, 1);
  ASSERT_TRUE(cluster_.propose(0, "never acknowledged"));
  cluster_[0].down = true;
  go_on_alone(1);
  ASSERT_TRUE(cluster_.propose(1, "acknowledged"));
  const Index committed = cluster_.raft(1).commit();
  cluster_.heal();
  cluster_.boot(0);
  cluster_.run(10 * kTimeout);
  EXPECT_EQ(cluster_.leader(), 1U) << "it does not get the survivor's vote";
  ASSERT_TRUE(cluster_.change(1, cluster_.with(1, 0, MemberState::kLearner)));
  cluster_.run(kTimeout);
  EXPECT_EQ(cluster_.raft(0).log().at(committed).payload.view(), "acknowledged");
}

}  // namespace
}  // namespace patronus::test::survivor_test
