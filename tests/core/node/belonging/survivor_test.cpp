// One of two voters continues without the other, whose disk is lost. core/node/belonging/survivor.h explains
// why that is safe.
#include <gtest/gtest.h>

#include "core/node/belonging/survivor.h"
#include "tests/core/node/node_a.h"
#include "tests/core/raft/lone_raft.h"
#include "tests/mutant_guard.h"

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

TEST(Survivor, IsOneOfExactlyTwoVoters) {
  for (const char* states : {"v", "vl", "lvv", "vvj", "vg", "gv", "jvv", "vvvl"})
    EXPECT_EQ(only_other_voter(*LoneRaft(states)), nullptr) << states;
}

// The other voter, n3, is lost, also while this node is promoting n2.
TEST(Survivor, KeepsTheOtherMembersAsLearners) {
  for (const bool promotes : {false, true}) {
    LoneRaft node("vlv");
    node.win();
    node.acknowledge(3, 2);
    Configuration joint = node->log().configuration();
    joint.members[1].state = MemberState::kJoining;
    node.act([&](Raft& raft, RaftOutput& out) {
      EXPECT_TRUE(!promotes || raft.change_configuration(node.now(), joint, out));
    });
    node.peer_gone("n3");
    ASSERT_NE(only_other_voter(*node), nullptr);
    node.act([&](Raft& raft, RaftOutput& out) { continue_without_other_voter(raft, node.now(), out); });
    EXPECT_TRUE(node->is_leader());
    EXPECT_EQ(node->commit(), node->log().last_index());
    EXPECT_EQ(describe(node->log().configuration()), "n1, n2 (learner)");
  }
}

// The other voter, "b", is linked again at `back_ms`. Returns when "a" continues alone; -1 if it doesn't.
// `hint` is an event at the start, and the connection of the former "b" ends at 2000 ms.
int continues_at_ms(const PeerIdentity& back, int back_ms, Event hint = Wake{}) {
  std::vector<Member> members = node_a::three();
  members[2].state = MemberState::kLearner;
  node_a::NodeA a({node_a::configuration(1, members)});
  a.link("c", node_a::kC);
  a.step(std::move(hint));
  for (int ms = 0; ms <= 3000; ms += 100) {
    if (ms == back_ms) a.step(LinkUp{back});
    if (ms == 2000) a.step(JoiningNodeLeft{"b"});
    if (a->raft().log().last_index() > Index{1}) return ms;
    a.pass(100ms);
  }
  return -1;
}

TEST(Survivor, ContinuesOnlyIfTheOtherVoterIsBackWithAnEmptyDisk) {
  const auto new_disk = [](ClusterId cluster, bool rebuilds) {
    return PeerIdentity{"b", Incarnation{77}, cluster, "b:7443", "b:8443", "1.0", rebuilds};
  };
  const PeerIdentity empty = new_disk({}, false);
  const PeerIdentity former = node_a::identity("b", node_a::kB);
  EXPECT_EQ(continues_at_ms(empty, 0), 1000) << "two election timeouts without a leader";
  EXPECT_EQ(continues_at_ms(empty, 1200), 1700) << "one election timeout with the link";
  EXPECT_EQ(continues_at_ms(new_disk(node_a::kCluster, true), 0), 1000);
  EXPECT_EQ(continues_at_ms(empty, 0, JoiningNodeCame{former}), 2000);
  EXPECT_EQ(continues_at_ms(empty, 0, LinkUp{node_a::identity("x", Incarnation{9})}), -1)
      << "the cluster may have continued with other members";
  for (const PeerIdentity& back : {new_disk(node_a::kCluster, false), new_disk({{5, 5}}, true), former})
    EXPECT_EQ(continues_at_ms(back, 0), -1);
  const MutantGuard guard("kSurviveSilence");
  EXPECT_EQ(continues_at_ms(former, 0), 1000);
}

}  // namespace
}  // namespace patronus::test::survivor_test
