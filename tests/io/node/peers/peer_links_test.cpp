// Links between nodes: a node must have the id in its certificate, and when a peer's process counts as ended.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"

#include "core/node/belonging/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "tests/io/node/peers/peer_links_fixture.h"

namespace patronus::peer_links_test {
namespace {

using namespace std::chrono_literals;
using test::identity;
using test::kAccepted;
using test::kCluster;
using test::Links;

// The greeting of this node when it dials `to`, followed by a message.
std::string hello_and_message(const NodeId& id, const NodeId& to = "b", uint64_t process = 0) {
  PeerIdentity caller = identity(id);
  caller.process = process;
  peer::Session session(peer::Side::kDialler, caller, to, Instant{0});
  peer::Session answering(peer::Side::kAcceptor, identity(to), "", Instant{0});
  std::string bytes = session.take_output();
  answering.feed(bytes);
  session.feed(answering.take_output());
  session.send({kCluster, Term{3}, ReadIndexRequest{1}});
  return bytes + session.take_output();
}

// The messages of "a" count once "b" has dialled it.
void dial_a(Links& b) {
  b->set_targets({{"a", "a:7443"}}, Instant{0});
  b->wake(Instant{0});
  b->dialled(1, Instant{0});
  peer::Session answering(peer::Side::kAcceptor, identity("a"), "", Instant{0});
  answering.feed(b.output[1]);
  b->received(1, answering.take_output(), Instant{0});
}

TEST(PeerLinks, AcceptANodeWithItsOwnCertificate) {
  Links b("b");
  dial_a(b);
  b.proven[kAccepted] = "a";
  ASSERT_TRUE(b->accept(kAccepted, Instant{0}));
  b->received(kAccepted, hello_and_message("a"), Instant{0});
  EXPECT_EQ(b.messages_from, std::vector<NodeId>{"a"});
  EXPECT_TRUE(b.closed.empty());
}

// As in the simulator, and on loopback without TLS.
TEST(PeerLinks, AcceptANodeWithoutTls) {
  Links b("b");
  dial_a(b);
  ASSERT_TRUE(b->accept(kAccepted, Instant{0}));
  b->received(kAccepted, hello_and_message("a"), Instant{0});
  EXPECT_EQ(b.messages_from, std::vector<NodeId>{"a"});
}

TEST(PeerLinks, RefuseANodeWithAnothersId) {
  Links b("b");
  dial_a(b);
  b.proven[kAccepted] = "c";
  ASSERT_TRUE(b->accept(kAccepted, Instant{0}));
  b->received(kAccepted, hello_and_message("a"), Instant{0});
  EXPECT_TRUE(b.messages_from.empty()) << "not even what came with the hello";
  EXPECT_EQ(b.output[kAccepted], "");
  EXPECT_EQ(b.closed, std::vector<ConnId>{kAccepted});
  EXPECT_EQ(b.lines, std::vector<std::string>{
                         "a connecting node presented the certificate of node c but claims to be a"});
}

TEST(PeerLinks, TakeTheCertificateOfReplicasOnlyFromAReplica) {
  for (const bool is_replica : {false, true}) {
    Links b("b");
    dial_a(b);
    b.proven[kAccepted] = kAnyReplica;
    PeerIdentity caller = identity("r");
    caller.is_replica = is_replica;
    ASSERT_TRUE(b->accept(kAccepted, Instant{0}));
    b->received(kAccepted, peer::Session(peer::Side::kDialler, caller, "b", Instant{0}).take_output(),
                Instant{0});
    EXPECT_EQ(b.visits, is_replica ? std::vector<std::string>{"+r"} : std::vector<std::string>{});
    EXPECT_EQ(b.closed.empty(), is_replica);
  }
}

// The machine lost power or has another address now, so nothing ends the stream to the old process.
TEST(PeerLinks, DialAgainANodeThatWasReplaced) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  a->dialled(1, Instant{0});
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", Instant{0});
  answering.feed(a.output[1]);
  a->received(1, answering.take_output(), Instant{0});
  ASSERT_EQ(a.up, std::vector<NodeId>{"b"});
  ASSERT_TRUE(a->accept(kAccepted, Instant{0}));
  a->received(kAccepted, hello_and_message("b", "a"), Instant{0});
  EXPECT_TRUE(a.closed.empty()) << "it is the process that was dialled";
  ASSERT_TRUE(a->accept(kAccepted + 1, Instant{0}));
  a->received(kAccepted + 1, hello_and_message("b", "a", 2), Instant{0});
  EXPECT_EQ(a.lost, std::vector<NodeId>{"b"});
  a->wake(Instant{0});
  EXPECT_EQ(a.dialled, (std::vector<std::string>{"b:7443", "b:7443"}));
}

TEST(PeerLinks, RefuseToSendToANodeWithAnothersId) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  a->dialled(1, Instant{0});
  a.proven[1] = "c";
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", Instant{0});
  answering.feed(a.output[1]);
  a->received(1, answering.take_output(), Instant{0});
  EXPECT_TRUE(a.up.empty());
  EXPECT_EQ(a.closed, std::vector<ConnId>{1});
  EXPECT_EQ(a.lines, std::vector<std::string>{
                         "the node at b:7443 presented the certificate of node c but claims to be b"});
}

TEST(PeerLinks, SendToANodeWithItsOwnCertificate) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  a->dialled(1, Instant{0});
  a.proven[1] = "b";
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", Instant{0});
  answering.feed(a.output[1]);
  a->received(1, answering.take_output(), Instant{0});
  EXPECT_EQ(a.up, std::vector<NodeId>{"b"});
}

// Node a with a link to b, and b with one to a.
struct Linked {
  Linked() : a("a", {{"b", "b:7443"}}) {
    a->start(Instant{0});
    a->dialled(1, Instant{0});
    answering.feed(a.output[1]);
    a->received(1, answering.take_output(), Instant{0});
    EXPECT_TRUE(a->accept(kAccepted, Instant{0}));
    a->received(kAccepted, hello_from_b(), Instant{0});
  }
  static std::string hello_from_b() {
    peer::Session session(peer::Side::kDialler, identity("b"), "a", Instant{0});
    return session.take_output();
  }
  // Dials what is due.
  void probe() { a->wake(now); }

  Links a;
  peer::Session answering{peer::Side::kAcceptor, identity("b"), "", Instant{0}};
  Instant now{1'000'000};
};

// ---- Nodes to dial besides the configured ones.

TEST(PeerTargets, AreDialledAndDropped) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  a->set_targets({{"b", "b:7443"}, {"d", "d:7443"}}, Instant{1});
  EXPECT_EQ(a->deadline(), Instant{1});
  a->wake(Instant{1});
  EXPECT_EQ(a.dialled, (std::vector<std::string>{"b:7443", "d:7443"})) << "nobody is dialled twice";
  const ConnId to_d = a.last_dialled;
  a->set_targets({{"b", "b:7443"}}, Instant{2});
  EXPECT_EQ(a.closed, std::vector<ConnId>{to_d});
  for (int i = 0; i < 20; ++i) a->wake(a->deadline());
  EXPECT_EQ(std::count(a.dialled.begin(), a.dialled.end(), "d:7443"), 1);
  EXPECT_GT(std::count(a.dialled.begin(), a.dialled.end(), "b:7443"), 1);
}

// At first the node may be starting or cut off. A cut link must not lead around the address that an operator
// configured.
void tries_the_other_place_after_a_while(Links& a, Instant since, const std::string& configured) {
  Instant now = since;
  const auto fail_and_dial_again = [&] {
    a->ended(a.last_dialled, LinkEnd::kRefused, now);
    now = std::max(now + 1ms, a->deadline());
    a->wake(now);
  };
  while (now - since < limits::kOtherAddressPatience) {
    ASSERT_EQ(a.dialled.back(), configured) << "after " << (now - since) / 1ms << " ms";
    fail_and_dial_again();
  }
  a.dialled.clear();
  for (int i = 0; i < 4; ++i) fail_and_dial_again();
  EXPECT_EQ(std::count(a.dialled.begin(), a.dialled.end(), configured), 2);
  EXPECT_EQ(std::count(a.dialled.begin(), a.dialled.end(), "elsewhere:7443"), 2);
}

TEST(PeerTargets, AConfiguredNodeThatMovedIsTriedAtBothPlaces) {
  Links a("a", {{"b", "old:7443"}});
  a->start(Instant{0});
  a->set_targets({{"b", "elsewhere:7443"}}, Instant{0});
  tries_the_other_place_after_a_while(a, Instant{0}, "old:7443");
}

TEST(PeerTargets, AllAddressesOfANodeAreTriedInTurn) {
  Links a("a", {{"b", "old:7443"}});
  a->start(Instant{0});
  a->set_targets({{"b", "moved:7443"}, {"b", "new:7443"}, {"c", "c:7443"}, {"c", "c2:7443"}}, Instant{0});
  Instant now{0};
  ConnId ended = 0;
  for (int i = 0; i < 200; ++i) {
    while (ended < a.last_dialled) a->ended(++ended, LinkEnd::kRefused, now);
    now = std::max(now + 1ms, a->deadline());
    a->wake(now);
  }
  for (const char* place : {"old:7443", "moved:7443", "new:7443", "c:7443", "c2:7443"})
    EXPECT_GT(std::count(a.dialled.begin(), a.dialled.end(), place), 10) << place;
}

TEST(PeerTargets, AllAddressesAreTriedAlsoIfOneWorkedBefore) {
  Linked world;
  Links& a = world.a;
  a->set_targets({{"b", "elsewhere:7443"}}, Instant{0});
  const Instant lost = Instant{0} + 60s;
  a->ended(1, LinkEnd::kReset, lost);
  a->wake(lost);
  tries_the_other_place_after_a_while(a, lost, "b:7443");
}

// An address without an id leads to a node that is also known by its id. One link is enough.
TEST(PeerTargets, ANodeThatIsLinkedIsNotDialledAgain) {
  Links a("a", {{"", "here:7443"}});
  a->start(Instant{0});
  a->dialled(1, Instant{0});
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", Instant{0});
  answering.feed(a.output[1]);
  a->received(1, answering.take_output(), Instant{0});
  a->set_targets({{"b", "b:7443"}}, Instant{1});
  a->wake(Instant{2});
  EXPECT_EQ(a.dialled, std::vector<std::string>{"here:7443"});
}

TEST(JoiningNodes, AreReportedOnceAndAgainWhenTheyLeave) {
  Links b("b");
  ASSERT_TRUE(b->accept(kAccepted, Instant{0}));
  b->received(kAccepted, hello_and_message("a"), Instant{0});
  EXPECT_EQ(b.visits, std::vector<std::string>{"+a"});
  // The node dials again, as another process, before the end of the old stream arrives.
  ASSERT_TRUE(b->accept(kAccepted + 1, Instant{0}));
  b->received(kAccepted + 1, hello_and_message("a"), Instant{0});
  b->ended(kAccepted, LinkEnd::kReset, Instant{0});
  b->ended(kAccepted + 1, LinkEnd::kReset, Instant{0});
  EXPECT_EQ(b.visits, (std::vector<std::string>{"+a", "-a", "+a", "-a"}));
}

// A host name may have several addresses, and the first one may never answer.
TEST(PeerLinks, BeginWithAnotherAddressUntilOneLeadsToANode) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  for (int i = 0; i < 2; ++i) {
    a->ended(a.last_dialled, LinkEnd::kTimeout, Instant{0});
    a->wake(a->deadline());
  }
  EXPECT_EQ(a.attempts, (std::vector<size_t>{0, 1, 2}));
  a->dialled(a.last_dialled, Instant{0});
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", Instant{0});
  answering.feed(a.output[a.last_dialled]);
  a->received(a.last_dialled, answering.take_output(), Instant{0});
  ASSERT_EQ(a.up, std::vector<NodeId>{"b"});
  a->ended(a.last_dialled, LinkEnd::kReset, Instant{0});
  a->wake(a->deadline());
  EXPECT_EQ(a.attempts, (std::vector<size_t>{0, 1, 2, 2})) << "where it was is tried first";
}

// ---- Log lines about nodes that can't be reached or don't belong here.

TEST(PeerComplaints, TheReasonForAnUnreachableNodeIsReportedOnce) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  Instant now{0};
  const auto is_refused = [&](Duration time) {
    for (const Instant end = now + time; now < end;) {
      if (a->owns(a.last_dialled)) {
        a->dial_progress(a.last_dialled, "10.0.0.2: connection refused");
        a->ended(a.last_dialled, LinkEnd::kRefused, now);
      }
      now = now + 100ms;
      a->wake(now);
    }
  };
  is_refused(limits::kUnreachedPatience - 1s);
  EXPECT_TRUE(a.lines.empty()) << "it may only be starting";
  is_refused(10min);
  EXPECT_EQ(a.lines,
            std::vector<std::string>{"node b at b:7443 is unreachable: 10.0.0.2: connection refused"});
  while (!a->owns(a.last_dialled)) a->wake(now = now + 100ms);
  a->dialled(a.last_dialled, now);
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", now);
  answering.feed(a.output[a.last_dialled]);
  a->received(a.last_dialled, answering.take_output(), now);
  ASSERT_EQ(a.up, std::vector<NodeId>{"b"});
  EXPECT_EQ(a.lines.back(), "node b is now reachable");
}

TEST(PeerComplaints, AnotherReasonIsReportedAfterAWhile) {
  Complaint complaint;
  EXPECT_TRUE(complaint.admit("one", Instant{0}));
  EXPECT_FALSE(complaint.admit("two", Instant{1}));
  EXPECT_TRUE(complaint.admit("two", Instant{0} + limits::kPeerComplaintPause));
  complaint.settle();
  EXPECT_TRUE(complaint.admit("two", Instant{1} + limits::kPeerComplaintPause));
}

TEST(PeerComplaints, AreBoundedForUnknownNodes) {
  Complaints all;
  for (size_t i = 0; i < 2 * limits::kPeerComplaintsMax; ++i)
    EXPECT_EQ(all.admit(std::to_string(i), Instant{0}), i < limits::kPeerComplaintsMax);
  EXPECT_TRUE(all.admit("later", Instant{1} + limits::kPeerComplaintKept));
}

// Two machines with the same id, each of which has the other's address in its list.
TEST(PeerComplaints, NodesWithTheSameIdDialEachOtherLessAndLess) {
  Links a("a", {{"", "other:7443"}});
  PeerIdentity other = identity("a");
  other.incarnation = Incarnation{8};
  a->start(Instant{0});
  EXPECT_EQ(a->namesake(Instant{0}), "");
  Instant now{0};
  for (ConnId conn = kAccepted; now < Instant{0} + 20min; now = now + 500ms) {
    a->wake(now);
    if (a->owns(a.last_dialled)) {
      a->dialled(a.last_dialled, now);
      peer::Session answering(peer::Side::kAcceptor, other, "", now);
      answering.feed(a.output[a.last_dialled]);
      a->received(a.last_dialled, answering.take_output(), now);
    }
    ASSERT_TRUE(a->accept(++conn, now));
    a->received(conn, peer::Session(peer::Side::kDialler, other, "", now).take_output(), now);
  }
  EXPECT_LE(a.dialled.size(), 30U);
  ASSERT_EQ(a.lines.size(), 2U) << "one for each direction";
  for (const std::string& line : a.lines)
    EXPECT_NE(line.find("give each node its own PATRONUS_NODE_ID"), std::string::npos) << line;
  EXPECT_NE(a->namesake(now), "");
  EXPECT_EQ(a->namesake(now + 2 * limits::kNamesakeDelayMax), "") << "somebody has mended it";
}

TEST(PeerGone, WhenBothStreamsEndAndANewOneIsRefused) {
  Linked one;
  one.a->ended(1, LinkEnd::kReset, one.now);
  one.a->ended(kAccepted, LinkEnd::kReset, one.now);
  EXPECT_TRUE(one.a.gone.empty());
  one.probe();
  ASSERT_EQ(one.a.last_dialled, 2U) << "at once, not after the delay of a redial";
  one.a->ended(2, LinkEnd::kRefused, one.now);
  EXPECT_EQ(one.a.gone, (std::vector<std::pair<NodeId, bool>>{{"b", false}}));
}

TEST(PeerGone, NotWhileThePeerStillSpeaks) {
  Linked one;
  one.a->ended(1, LinkEnd::kReset, one.now);
  one.probe();
  one.a->ended(2, LinkEnd::kRefused, one.now);
  EXPECT_TRUE(one.a.gone.empty()) << "a firewall may refuse; the peer's own stream stands";
  one.a->ended(kAccepted, LinkEnd::kEndOfFile, one.now);
  EXPECT_EQ(one.a.gone.size(), 1U);
}

TEST(PeerGone, IsProbedAgainIfAClosingListenerAccepts) {
  Linked one;
  one.a->ended(1, LinkEnd::kEndOfFile, one.now);
  one.a->ended(kAccepted, LinkEnd::kEndOfFile, one.now);
  one.probe();
  one.a->dialled(2, one.now);
  one.a->ended(2, LinkEnd::kReset, one.now);
  EXPECT_TRUE(one.a.gone.empty());
  one.now = one.now + limits::kProbeInterval;
  one.probe();
  ASSERT_EQ(one.a.last_dialled, 3U);
  one.a->ended(3, LinkEnd::kRefused, one.now);
  EXPECT_EQ(one.a.gone.size(), 1U);
}

TEST(PeerGone, AMachineThatDoesNotAnswerProvesNothing) {
  Linked one;
  one.a->ended(1, LinkEnd::kTimeout, one.now);
  one.a->ended(kAccepted, LinkEnd::kTimeout, one.now);
  one.now = one.now + limits::kRedialDelayMax;
  one.probe();
  one.a->ended(one.a.last_dialled, LinkEnd::kRefused, one.now);
  EXPECT_TRUE(one.a.gone.empty());
}

TEST(PeerGone, AGoodbyeMakesItOnPurpose) {
  Linked one;
  one.answering.goodbye();
  one.a->received(1, one.answering.take_output(), one.now);
  one.a->ended(kAccepted, LinkEnd::kEndOfFile, one.now);
  one.probe();
  one.a->ended(one.a.last_dialled, LinkEnd::kRefused, one.now);
  EXPECT_EQ(one.a.gone, (std::vector<std::pair<NodeId, bool>>{{"b", true}}));
}

}  // namespace
}  // namespace patronus::peer_links_test
