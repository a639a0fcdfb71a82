// Whom a node follows while it joins a cluster, and its own log can't tell yet who the members are.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/node.h"
#include "tests/core/node/node_a.h"

namespace patronus::node_joining_test {
namespace {

using namespace node_a;
using namespace std::chrono_literals;

constexpr Incarnation kX{9};  // of a node that "a" doesn't know

const std::vector<MemberName> kKnown{{"a", Incarnation{1}}, {"b", kB}, {"c", kC}};
const std::vector<MemberName> kWithX{{"a", Incarnation{1}}, {"b", kB}, {"c", kC}, {"x", kX}};

TEST(EmptyNodes, JoinNodesThatTheyHaveDialled) {
  NodeA a(std::vector<Entry>{});
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_FALSE(a->raft().hard_state().cluster_id);
  a.link("b", kB);
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_FALSE(a->raft().hard_state().cluster_id);
  a.hear("b", kB, 40, Heartbeat{});
  EXPECT_EQ(a->raft().hard_state().cluster_id, kCluster);
}

// While it has a leader, only what the others say now counts for another one: "x" was removed long after they
// had named it as a member (simulator, seed 5114).
TEST(EmptyNodes, FollowAnotherLeaderOnlyOnceOthersConfirmItAgain) {
  NodeA a(std::vector<Entry>{});
  a.link("b", kB);
  a.link("c", kC);
  a.link("x", kX);
  a.hear("b", kB, 1, Heartbeat{});
  a.list("b", kWithX);
  a.list("c", kWithX);
  const auto follow_b_for_long = [&] {
    a.pass(2 * limits::kMembersAskPatience);
    a.hear("b", kB, 1, Heartbeat{});
  };
  follow_b_for_long();
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
  a.list("b", kKnown);
  a.list("c", kKnown);
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
  follow_b_for_long();
  a.hear("c", kC, 41, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
  a.list("b", kKnown);
  a.hear("c", kC, 41, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "c");
}

// "x" was refused, confirmed and followed while it was a member; then it was removed (seed 44609).
TEST(EmptyNodes, DoNotFollowAFormerLeaderByAnOldConfirmation) {
  NodeA a(std::vector<Entry>{});
  a.link("b", kB);
  a.hear("b", kB, 1, Heartbeat{});
  a.hear("x", kX, 2, Heartbeat{});
  a.list("b", kWithX);
  a.hear("x", kX, 2, Heartbeat{});
  ASSERT_EQ(a->raft().leader(), "x");
  a.link("c", kC);
  a.hear("b", kB, 3, Heartbeat{});
  a.list("c", kWithX);
  for (int i = 0; i < 3; ++i) {
    a.hear("b", kB, 3, Heartbeat{});
    a.pass(kTimeout / 2);
  }
  a.hear("b", kB, 3, Heartbeat{});
  ASSERT_EQ(a->raft().leader(), "b");
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
}

// "a" joins. It is in term 14, and its state is older than the membership of "x". Only "b" is there besides,
// and denies "x".
bool a_joining_node_follows_against(uint64_t denied_in, const std::vector<MemberName>& members) {
  NodeA a({configuration(1, {voter("b", kB), voter("c", kC)})});
  a.hear("c", kC, 14, VoteRequest{Index{90}, Term{13}});
  a.link("b", kB);
  a.link("x", kX);
  for (Duration time{}; time <= (limits::kUnknownNodePatienceTimeouts + 2) * kTimeout; time += 100ms) {
    a.pass(100ms);
    a.hear("b", kB, denied_in, MembersResponse{Index{9}, members});
    a.hear("x", kX, 15, Heartbeat{});
  }
  return a->raft().leader() == "x";
}
TEST(JoiningNodes, AreNotHeldBackByANodeThatKnowsNeitherThemNorTheirTerm) {
  EXPECT_TRUE(a_joining_node_follows_against(10, {{"b", kB}, {"c", kC}})) << "seed 48520";
  EXPECT_FALSE(a_joining_node_follows_against(14, {{"b", kB}, {"c", kC}}));
  EXPECT_FALSE(a_joining_node_follows_against(10, kKnown));
}

// "b" and "c" were removed before "x" and "a" came, and don't know it (seed 24235).
TEST(JoiningNodes, KeepTheirLeaderAgainstTwoOutdatedNodes) {
  NodeA a(std::vector<Entry>{});
  a.link("b", kB);
  a.link("c", kC);
  a.link("x", kX);
  a.hear("x", kX, 8, Heartbeat{});
  a.list("b", {{"b", kB}, {"c", kC}});
  a.list("c", {{"b", kB}, {"c", kC}});
  a.sent.clear();
  a.hear("x", kX, 8, Heartbeat{});
  EXPECT_EQ(a.told<HeartbeatResponse>(), std::vector<NodeId>{"x"});
}

// "a" has caught up only to a configuration with "b", which may have been removed since (seed 12551).
TEST(JoiningNodes, LeaveTheirLeaderOnlyForAConfirmedMember) {
  NodeA a({configuration(1, {voter("b", kB), voter("c", kC)})});
  a.link("c", kC);
  a.hear("c", kC, 2, Heartbeat{});
  a.hear("b", kB, 40, VoteResponse{});
  a.hear("b", kB, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "c");
  a.list("c", kKnown);
  a.hear("b", kB, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
}

}  // namespace
}  // namespace patronus::node_joining_test
