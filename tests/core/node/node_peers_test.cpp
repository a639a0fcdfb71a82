// How a node handles messages from unknown, removed and faulty nodes, and commands that it doesn't know.
// Where a protection can be switched off, both cases are shown.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/node.h"
#include "tests/core/node/node_a.h"
#include "tests/mutant_guard.h"

namespace patronus::node_peers_test {
namespace {

using namespace node_a;
using namespace std::chrono_literals;
using test::MutantGuard;

constexpr Incarnation kX{9};  // of a node that "a" doesn't know

// The log of "a" is behind: "x" has become a member and leads.
TEST(UnknownNodes, MayLead) {
  NodeA a;
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "x");
}

TEST(UnknownNodes, CantDeposeALeaderThatIsHeard) {
  NodeA a;
  a.hear("b", kB, 1, Heartbeat{});
  a.hear("x", kX, 40, VoteRequest{Index{90}, Term{39}});
  a.hear("x", kX, 40, VoteResponse{});
  EXPECT_EQ(a->raft().term(), Term{1});
}

// Its messages count only once it is dialled.
TEST(UnknownNodes, AreDialledByAnEmptyNode) {
  NodeA a(std::vector<Entry>{});
  a.step(JoiningNodeCame{identity("x", kX)});
  ASSERT_EQ(a->peer_targets().size(), 1U);
  EXPECT_EQ(a->peer_targets().front().address, "x:7443");
}

TEST(Members, AreListedForNodesOfTheEarlierRelease) {
  NodeA a;
  a.link("b", kB, protocol::kOldest);
  a.hear("b", kB, 1, MembersRequest{});
  EXPECT_EQ(a.told<MembersResponse>(), std::vector<NodeId>{"b"});
}

// Seed 42004.
TEST(Leaders, AreToldAPriorityOnlyByANodeThatCouldWin) {
  std::vector<Member> five = three();
  five.push_back(voter("d", Incarnation{4}));
  five.push_back(voter("e", Incarnation{5}));
  NodeA a({configuration(1, five)});
  const auto priority = [&a] {
    a.sent.clear();
    a.hear("b", kB, 1, Heartbeat{});
    for (const Send& send : a.sent) {
      if (const auto* response = std::get_if<HeartbeatResponse>(&send.message.body))
        return int{decode_report(response->report.view()).value_or(FollowerReport{}).priority};
    }
    return -1;
  };
  a.link("b", kB);
  EXPECT_EQ(priority(), 0);
  a.link("c", kC);
  EXPECT_EQ(priority(), 20);
}

TEST(Leaders, WritesAreRefusedAfterALongTimeWithoutOne) {
  NodeA a;
  a.link("b", kB);
  a.link("c", kC);
  const auto write = [&a] {
    a.refused.clear();
    a.step(ClientWrite{RequestId{1}, PutOp{"ns", "key", Blob(std::string("value")), "", {}}, std::nullopt,
                       a.now().mono + 10s, std::nullopt});
    return a.refused;
  };
  EXPECT_TRUE(write().empty()) << "a node that has just started may hear from a leader";
  a.hear("b", kB, 1, Heartbeat{});
  a.pass(2 * kTimeout);
  EXPECT_TRUE(write().empty()) << "the next leader will come soon";
  a.pass(3 * kTimeout);
  EXPECT_EQ(write(), std::vector{Outcome::kNoLeader});
  a.hear("b", kB, 9, Heartbeat{});
  EXPECT_TRUE(write().empty());
}

// Node "b" may not hear for seconds that its write was lost.
TEST(Leaders, ProposeWhatArrivedDuringATransferThatFailed) {
  NodeA a;
  a.link("b", kB);
  a.link("c", kC);
  for (int i = 0; i < 20 && a->raft().term() == Term{1}; ++i) {
    a.pass(100ms);
    a.hear("b", kB, 1, PreVoteResponse{a->raft().term().next(), true});
  }
  a.hear("b", kB, a->raft().term().value, VoteResponse{true, a.now().wall});
  ASSERT_TRUE(a->raft().is_leader());
  const uint64_t term = a->raft().term().value;
  const auto acknowledge = [&] {
    a.hear("b", kB, term, AppendResponse{true, a->raft().log().last_index(), {}, {}, {}});
    a.hear("b", kB, term, HeartbeatResponse{});
  };
  acknowledge();
  for (Duration time{}; !a->raft().is_transferring() && time < 10 * kTimeout; time += 100ms) {
    a.step(Drain{true});
    a.pass(100ms);
    acknowledge();
  }
  ASSERT_TRUE(a->raft().is_transferring());
  Command command;
  command.origin = {kB, 1, 1};
  command.op = PutOp{"ns", "key", Blob(std::string("value")), "", {}};
  const Index before = a->raft().log().last_index();
  a.hear("b", kB, term, ForwardWrites{{Blob(encode_command(command))}});
  EXPECT_EQ(a->raft().log().last_index(), before);
  a.step(Drain{false});  // or the next transfer would begin at once
  for (int i = 0; i < 20 && a->raft().is_transferring(); ++i) {
    a.pass(100ms);
    a.hear("b", kB, term, HeartbeatResponse{});
  }
  ASSERT_TRUE(a->raft().is_leader());
  ASSERT_GT(a->raft().log().last_index(), before);
  EXPECT_EQ(a->raft().log().at(before.next()).payload, Blob(encode_command(command)));
}

bool a_removed_node_is_heeded() {
  const Command removal{{kB, 1, 1}, {}, MemberOp{RemoveNodeOp{"x", false}}, {}};
  std::vector<Member> four = three();
  four.push_back(voter("x", kX));
  NodeA a({configuration(1, four), command(2, encode_command(removal)), configuration(3, three())});
  a.hear("b", kB, 2, AppendRequest{Index{3}, Term{1}, Index{3}, {}});
  EXPECT_TRUE(a->store().members().was_removed(kX));
  a.link("b", kB);
  a.link("c", kC);
  a.hear("x", kX, 40, Heartbeat{});
  return a->raft().leader() == "x";
}
TEST(RemovedNodes, HaveNoEffect) {
  EXPECT_FALSE(a_removed_node_is_heeded());
  const MutantGuard guard(Mutant::kHeedRemoved);
  EXPECT_TRUE(a_removed_node_is_heeded());
}

bool one_member_raises_the_term_at_will() {
  NodeA a;
  a.hear("b", kB, uint64_t{1} << 61, VoteRequest{Index{90}, Term{39}, true});
  return a->raft().term() > Term{1};
}
TEST(Terms, AreReachedInStepsUnlessAMajorityIsThere) {
  EXPECT_FALSE(one_member_raises_the_term_at_will());
  {
    const MutantGuard guard(Mutant::kLeapTerms);
    EXPECT_TRUE(one_member_raises_the_term_at_will());
  }
  NodeA a;
  constexpr uint64_t kFar = uint64_t{1} << 58;
  a.hear("b", kB, kFar, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "");
  a.hear("c", kC, kFar - 1, PreVoteResponse{Term{2}, false});
  a.hear("b", kB, kFar, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
  a.hear("c", kC, kFar + limits::kTermStepMax + 1, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
  a.hear("c", kC, kFar + limits::kTermStepMax, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "c") << "a step is always possible";
}

TEST(Terms, HaveOneLeader) {
  NodeA a;
  a.hear("b", kB, 7, Heartbeat{});
  a.hear("c", kC, 7, AppendRequest{Index{1}, Term{1}, Index{1}, {command(2, "x", Term{7})}});
  EXPECT_EQ(a->raft().leader(), "b");
  EXPECT_EQ(a->raft().log().last_index(), Index{1});
}

TEST(Removals, AreBelievedUnlessTheOwnLeaderStillListsTheNode) {
  NodeA a;
  a.link("b", kB);
  a.hear("b", kB, 1, AppendRequest{Index{1}, Term{1}, Index{1}, {}});
  a.hear("b", kB, 1, Heartbeat{Round{1}, Index{1}, Index{1}, {}, a.now().mono, Index{1}, {}});
  a.hear("c", kC, 1, NotMember{Index{50}, true});
  EXPECT_EQ(a.removed, 0U);
  a.pass(3 * kTimeout);
  a.hear("c", kC, 1, NotMember{Index{50}, true});
  EXPECT_EQ(a.removed, 1U);
}

TEST(AbandonedClusters, AreNotBelievedFromUnknownNodes) {
  NodeA a;
  a.pass(10 * kTimeout);
  a.step(ClusterAbandoned{"x", {{7, 7}}});
  EXPECT_EQ(a.stopped, 0U);
  a.step(ClusterAbandoned{"b", {{7, 7}}});
  EXPECT_EQ(a.stopped, 1U);
}

}  // namespace
}  // namespace patronus::node_peers_test
