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

const std::vector<MemberName> kKnown{{"a", Incarnation{1}}, {"b", kB}, {"c", kC}};
const std::vector<MemberName> kWithX{{"a", Incarnation{1}}, {"b", kB}, {"c", kC}, {"x", kX}};

bool an_unknown_node_raises_the_term() {
  NodeA a;
  a.link("b", kB);
  a.list("b", kKnown);
  a.hear("x", kX, 40, VoteRequest{Index{90}, Term{39}, true});
  a.hear("x", kX, 40, Heartbeat{});
  return a->raft().term() >= Term{40};
}
TEST(UnknownNodes, CantRaiseTheTerm) {
  EXPECT_FALSE(an_unknown_node_raises_the_term());
  const MutantGuard guard(Mutant::kHeedUnknown);
  EXPECT_TRUE(an_unknown_node_raises_the_term());
}

// The log of "a" is behind: "x" has become a member and leads.
TEST(UnknownNodes, CountOnceAnotherNodeConfirmsThem) {
  NodeA a;
  a.link("b", kB);
  a.link("x", kX);
  for (int i = 0; i < 9; ++i) a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "");
  EXPECT_EQ(a.told<MembersRequest>().size(), 2U) << "now and again, whatever x sends";
  EXPECT_NE(a.reason("leader").find("no other node confirms that it is a member: x"), std::string::npos)
      << a.reason("leader");
  a.list("x", kWithX);
  a.list("y", kWithX);
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "") << "nobody confirms itself, and y was not asked";
  a.list("b", kWithX);
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "x");
  for (Duration time{}; time <= limits::kPeerReportsValid; time += 100ms) {
    a.pass(100ms);
    a.hear("x", kX, 40, Heartbeat{});
  }
  EXPECT_EQ(a->raft().leader(), "x") << "a leader that is followed stays heeded in its term";
}

// Two removed nodes can't confirm each other while other nodes deny them.
TEST(UnknownNodes, NeedAsManyConfirmationsAsDenials) {
  NodeA a;
  a.link("b", kB);
  a.link("c", kC);
  a.link("y", Incarnation{10});
  a.hear("b", kB, 1, Heartbeat{});
  a.list("y", kWithX);
  a.list("b", kKnown, 1);
  a.list("c", kKnown, 1);
  a.hear("x", kX, 40, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
}

// "a" was away while "b" was removed. "b" has no vote any more, but the log of "a" still lists it.
TEST(RemovedNodes, AreRefusedByANodeThatWasAway) {
  NodeA a;
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b") << "nobody says otherwise yet";
  a.hear("b", kB, 7, TimeoutNow{LeaderCause::kTransfer});
  EXPECT_EQ(a->raft().term(), Term{7}) << "but it takes more to make a node ask for votes at once";
  const std::vector<MemberName> today{{"a", Incarnation{1}}, {"c", kC}, {"d", Incarnation{4}}};
  a.link("c", kC);
  a.link("d", Incarnation{4});
  a.list("c", today);
  a.hear("b", kB, 8, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b") << "c may be the one that lies";
  a.list("d", today);
  a.hear("b", kB, 9, Heartbeat{});
  EXPECT_EQ(a->raft().term(), Term{8});
  a.list("b", {}, 1'000);
  a.hear("c", kC, 9, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "c");
}

// "a" has no leader, and reaches only one of the nodes that know of the removal of "b".
TEST(RemovedNodes, AreNotFollowedAgainstTheWordOfOneMember) {
  const std::vector<MemberName> today{{"a", Incarnation{1}}, {"c", kC}, {"d", Incarnation{4}}};
  NodeA a;
  a.link("c", kC);
  a.list("c", today);
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a->raft().term(), Term{1});
  EXPECT_NE(a.reason("leader").find("confirms that it is a member: b"), std::string::npos)
      << a.reason("leader");
  a.link("x", kX);
  a.list("x", kWithX);
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b") << "c may be the one that lies";
}

// Seed 5591.
TEST(RemovedNodes, AreNotFollowedByANodeThatReachesNobody) {
  NodeA a;
  a.pass(5 * kTimeout);
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a->raft().term(), Term{1});
  a.link("b", kB);
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
}

// The configuration of "c" may be one that a deposed leader never committed. Only an election ends that.
TEST(Members, GetVotesAgainstTheWordOfOneMember) {
  NodeA a;
  a.link("c", kC);
  a.pass(kTimeout);
  a.list("c", {{"a", Incarnation{1}}, {"c", kC}});
  a.hear("b", kB, 7, VoteRequest{Index{90}, Term{6}});
  EXPECT_EQ(a->raft().hard_state().voted_for, "b");
}

TEST(UnknownNodes, CantKeepANodeFromItsLeader) {
  NodeA a;
  a.link("x", kX);
  a.list("x", {{"x", kX}});
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "b");
}

TEST(Members, AreNamedToACandidateThatHasMissedAChange) {
  NodeA a({configuration(1, three()), configuration(2, {three()[0], three()[1]})});
  a.link("b", kB);
  a.hear("b", kB, 1, PreVoteRequest{Term{2}, Index{2}, Term{1}});
  EXPECT_TRUE(a.told<MembersResponse>().empty());
  a.hear("b", kB, 1, PreVoteRequest{Term{2}, Index{1}, Term{1}});
  EXPECT_EQ(a.told<MembersResponse>(), std::vector<NodeId>{"b"});
}

TEST(Members, AreAskedUntilTheyAnswer) {
  NodeA a;
  a.link("b", kB);
  a.link("c", kC);
  const auto asked = [&] {
    a.sent.clear();
    a.pass(limits::kMembersAskInterval);
    a.hear("b", kB, 1, Heartbeat{});
    return a.told<MembersRequest>();
  };
  EXPECT_EQ(asked(), (std::vector<NodeId>{"b", "c"}));
  a.list("b", kKnown);
  EXPECT_EQ(asked(), (std::vector<NodeId>{"c"}));
  a.list("c", kKnown);
  EXPECT_TRUE(asked().empty());
}

// An operator may restart nodes one after the other, so the next leadership transfer comes right after the
// last.
TEST(Members, ConfirmANewLeaderSoThatItCanTransferLeadershipAtOnce) {
  NodeA a;
  a.link("b", kB);
  a.link("c", kC);
  for (Duration time{}; time <= limits::kPeerReportsValid; time += 100ms) a.pass(100ms);
  a.hear("b", kB, 7, Heartbeat{});
  a.sent.clear();
  a.hear("b", kB, 7, Heartbeat{});
  EXPECT_EQ(a.told<MembersRequest>(), (std::vector<NodeId>{"b", "c"}));
  a.list("c", kKnown);
  a.hear("b", kB, 7, TimeoutNow{LeaderCause::kDrain});
  EXPECT_EQ(a->raft().term(), Term{8});
}

// The confirmation may be on its way when the leader already hands over.
TEST(Members, ConfirmALeaderThatHasJustTransferredLeadership) {
  for (const bool is_late : {false, true}) {
    NodeA a;
    a.link("b", kB);
    a.link("c", kC);
    a.hear("b", kB, 7, Heartbeat{});
    a.hear("b", kB, 7, TimeoutNow{LeaderCause::kDrain});
    EXPECT_EQ(a->raft().term(), Term{7});
    a.pass(is_late ? kTimeout * 3 / 4 : kTimeout / 4);
    a.list("b", kKnown);
    EXPECT_EQ(a->raft().term(), Term{7}) << "nobody confirms itself";
    a.list("c", kKnown);
    EXPECT_EQ(a->raft().term(), Term{is_late ? 7U : 8U})
        << "later, the leader may have abandoned the transfer";
  }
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

bool leaves_at_one_nodes_word() {
  NodeA a;
  a.link("b", kB);
  a.link("c", kC);
  a.hear("b", kB, 1, NotMember{Index{50}, true});
  return a.removed > 0;
}
TEST(Removals, AreBelievedFromAMajority) {
  EXPECT_FALSE(leaves_at_one_nodes_word());
  {
    const MutantGuard guard(Mutant::kBelieveOneNode);
    EXPECT_TRUE(leaves_at_one_nodes_word());
  }
  NodeA a;
  a.hear("b", kB, 1, NotMember{Index{50}, true});
  a.pass(limits::kPeerReportsValid);
  a.hear("c", kC, 1, NotMember{Index{50}, true});
  EXPECT_EQ(a.removed, 0U) << "what b said is too old by now";
  a.hear("b", kB, 1, NotMember{Index{50}, true});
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

// A disk that seems to be rolled back is quarantined, so a node may report epochs only for itself.
bool a_stranger_makes_a_disk_look_old() {
  NodeA a;
  PeerIdentity b = identity("b", kB);
  b.epoch = 3;
  b.processes = {30};
  a.step(LinkUp{b});
  PeerIdentity x = identity("x", kB);
  x.epoch = 1'000;
  x.processes = {99};
  a.step(JoiningNodeCame{x});
  a.step(LinkUp{b});
  return a.redials > 0;
}
TEST(Disks, EpochsAreReportedOnlyByTheirOwnNode) {
  EXPECT_FALSE(a_stranger_makes_a_disk_look_old());
  const MutantGuard guard(Mutant::kForeignDiskEpochs);
  EXPECT_TRUE(a_stranger_makes_a_disk_look_old());
}

}  // namespace
}  // namespace patronus::node_peers_test
