// How a node handles messages from unknown, removed and faulty nodes, and commands that it doesn't know.
// Where a protection can be switched off, both cases are shown.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/limits.h"
#include "core/node/node.h"
#include "core/raft/limits.h"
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
  const MutantGuard guard("kHeedRemoved");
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
    const MutantGuard guard("kLeapTerms");
    EXPECT_TRUE(one_member_raises_the_term_at_will());
  }
  NodeA a;
  constexpr uint64_t kFar = uint64_t{1} << 58;
  a.hear("b", kB, kFar, Heartbeat{});
  EXPECT_EQ(a->raft().leader(), "");
  a.hear("b", kB, kFar, Heartbeat{});
  a.hear("x", kX, kFar, Heartbeat{});
  EXPECT_EQ(a->raft().term(), Term{1}) << "a repetition and an unknown node make no majority";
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
  a.pass(2 * kTimeout);
  a.hear("c", kC, 1, NotMember{Index{50}, true});
  EXPECT_EQ(a.removed, 0U);
  a.pass(1ms);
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

TEST(AbandonedClusters, StopANodeOnceAndOnlyIfItsLeaderIsSilent) {
  NodeA a;
  a.follow_b();
  for (const auto& [time, stops] :
       {std::pair<Duration, size_t>{0ms, 0}, {2 * kTimeout, 0}, {1ms, 1}, {0ms, 1}}) {
    a.pass(time);
    a.step(ClusterAbandoned{"c", {{7, 7}}});
    EXPECT_EQ(a.stopped, stops);
  }
}

TEST(AbandonedClusters, SendANodeThatLostItsDiskToTheirSuccessor) {
  Boot boot = NodeA::boot({});
  boot.rebuilds = true;
  boot.lost_cluster = kCluster;
  NodeA a(std::move(boot));
  a.pass(3 * kTimeout);
  for (int i = 0; i < 2; ++i) a.step(ClusterAbandoned{"c", {{7, 7}}});
  EXPECT_EQ(a.stopped, 0U);
  EXPECT_EQ(a.quarantined, 1U);
  EXPECT_EQ(a.rejoins, (ClusterId{{7, 7}}));
}

TEST(Leaders, AreSentAWriteThatWaitedThroughTwoElections) {
  for (const Duration silence : {Duration{0}, 4 * kTimeout, 4 * kTimeout + 1ms}) {
    NodeA a;
    a.link("b", kB);
    a.link("c", kC);
    a.follow_b();
    a.pass(silence);
    a.step(ClientWrite{RequestId{1}, PutOp{"ns", "key", Blob("value"), "", {}}, std::nullopt,
                       a.now().mono + 30s, std::nullopt});
    const bool waits = silence <= 4 * kTimeout;
    EXPECT_EQ(a.refused, waits ? std::vector<Outcome>{} : std::vector{Outcome::kNoLeader});
    a.hear("c", kC, 3, AppendRequest{Index{1}, Term{1}, Index{1}, {}});
    const std::vector<NodeId> to = a.told<ForwardWrites>();
    EXPECT_EQ(std::ranges::count(to, "b"), silence == Duration{0} ? 1 : 0);
    EXPECT_EQ(std::ranges::count(to, "c"), waits ? 1 : 0);
  }
}

// Another disk under a member's id has forgotten that member's promises.
TEST(UnknownNodes, AreAskedForNoPromiseAndGetRequestsOfClientsOnlyAsLeader) {
  NodeA a;
  const auto allowed = [&](const NodeId& id, Incarnation disk, const std::vector<MessageBody>& bodies) {
    return std::ranges::count_if(bodies, [&](const MessageBody& body) {
      return a->may_send_to(identity(id, disk), {kCluster, Term{2}, body});
    });
  };
  const std::vector<MessageBody> of_raft{VoteRequest{}, PreVoteRequest{}, AppendRequest{}, Heartbeat{},
                                         TimeoutNow{}};
  const std::vector<MessageBody> of_clients{ForwardWrites{}, ReadIndexRequest{}, TransferRequest{}};
  EXPECT_EQ(allowed("b", kB, of_raft) + allowed("b", kB, of_clients), 8);
  EXPECT_EQ(allowed("b", kX, of_raft) + allowed("b", kX, of_clients), 0);
  EXPECT_EQ(allowed("b", kX, {VoteResponse{}, NotMember{}, DiskRolledBack{}, MembersRequest{}, NodeReport{}}),
            5);
  a.follow_b();
  EXPECT_EQ(allowed("b", kX, of_clients), 3);
  EXPECT_EQ(allowed("b", kX, of_raft) + allowed("c", kX, of_clients), 0);
}

TEST(Members, AreDialledAndSpeakTheOldestVersionUntilAllWereMet) {
  NodeA a;
  std::string targets;
  for (const PeerTarget& target : a->peer_targets()) targets += target.id + "@" + target.address + " ";
  EXPECT_EQ(targets, "b@b:7443 c@c:7443 ");
  a.link("b", kB, protocol::kNewest + 1);
  EXPECT_EQ(a->cluster_protocol(), protocol::kOldest);
  a.link("c", kC, protocol::kNewest + 1);
  a.step(LinkLost{"b"});
  EXPECT_EQ(a->cluster_protocol(), protocol::kNewest);
  a.link("c", kC, protocol::kOldest);
  EXPECT_EQ(a->cluster_protocol(), protocol::kOldest);
}

TEST(RolledBackNodes, AreToldAgainAsLongAsTheyAsk) {
  NodeA a;
  PeerIdentity b = identity("b", kB);
  for (const uint64_t epoch : {9U, 5U, 5U}) {
    b.epoch = epoch;
    b.processes = {100 + epoch};
    a.step(LinkUp{b});
  }
  for (const size_t told : {1U, 1U, 2U, 2U, 3U}) {
    a.hear("b", kB, 2, VoteRequest{Index{90}, Term{1}, true});
    EXPECT_EQ(a.told<DiskRolledBack>().size(), told);
    a.pass(limits::kDiskRolledBackInterval / 2);
  }
  EXPECT_TRUE(a.told<VoteResponse>().empty());
}

TEST(Rebuilds, BeginOnTheNamedNodeOnceTheOthersAreAMajority) {
  for (const NodeId named : {"a", "c"}) {
    const Command request{{kB, 1, 1}, {}, MemberOp{ReinitNodeOp{named}}, {}};
    NodeA a({configuration(1, voters(5)), command(2, encode_command(request))});
    std::vector<MemberView> views;
    for (const Member& member : voters(5)) {
      views.push_back({member.id, true, Index{2}, Index{2}, 0, false, LogSpace::kPlenty, {}});
      a.pass(100ms);
      a.follow_b(views);
      EXPECT_EQ(a.quarantined, named == "a" && views.size() >= 4 ? 1U : 0U) << views.size();
    }
  }
}

// Links the others as empty nodes, and again if they are redialled. Returns true if "a" has created a
// cluster.
bool creates_cluster(NodeA& a, const std::vector<Member>& others) {
  const auto link_all = [&] {
    for (const Member& other : others) {
      PeerIdentity empty = identity(other.id, other.incarnation);
      empty.cluster_id = {};
      a.step(LinkLost{other.id});
      a.step(LinkUp{empty});
    }
  };
  link_all();
  EXPECT_FALSE(a.status().cluster_id) << "all must be asked twice";
  if (a.redialled.size() == others.size()) link_all();
  const Status status = a.status();
  EXPECT_EQ(status.waits_for.empty(), static_cast<bool>(status.cluster_id));
  EXPECT_FALSE(status.ready);
  return static_cast<bool>(status.cluster_id);
}

TEST(EmptyNodes, CreateAClusterOnceAllHaveRespondedTwice) {
  struct Case {
    bool by_name;
    PeersSought search;
    std::vector<NodeId> connected;  // "d" leaves again
    size_t linked;
    bool creates;
  };
  const Case cases[] = {{false, {}, {}, 2, true},
                        {false, {}, {}, 1, false},
                        {false, {"", true, ""}, {}, 1, true},  // the list of three names this node too
                        {true, {"an address is silent", false, ""}, {}, 2, false},
                        {true, {}, {"b", "d"}, 2, true},
                        {true, {}, {"e"}, 2, false}};
  for (const Case& c : cases) {
    SCOPED_TRACE(&c - cases);
    Boot boot = NodeA::boot({});
    boot.peer_address = "a:7443";
    boot.api_address = "a:8443";
    boot.founding_by_name = c.by_name;
    NodeA a(std::move(boot));
    a.step(c.search);
    for (const NodeId& id : c.connected) a.step(JoiningNodeCame{{id, kX, {}, "", "", ""}});
    a.step(JoiningNodeLeft{"d"});
    const std::vector<Member> all = voters(1 + c.linked);
    EXPECT_EQ(creates_cluster(a, {all.begin() + 1, all.end()}), c.creates);
    EXPECT_EQ(a->raft().log().configuration().members, c.creates ? all : std::vector<Member>{});
    EXPECT_EQ(a.redialled.size(), c.creates ? c.linked : 0U);
  }
}

}  // namespace
}  // namespace patronus::node_peers_test
