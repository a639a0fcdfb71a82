// Which process counts as a node when several have its id, and nodes whose keys are on the deny list.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "core/node/belonging/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "tests/io/node/peers/peer_links_fixture.h"
#include "tests/mutant_guard.h"

namespace patronus::peer_callers_test {
namespace {

using test::identity;
using test::kCluster;
using test::Links;

constexpr Instant kNow{0};

PeerIdentity process_of_b(uint64_t process) {
  PeerIdentity peer = identity("b");
  peer.process = process;
  return peer;
}

// Node "a", whose link to "b" leads to process 1.
class Callers : public testing::Test {
 protected:
  Callers() {
    a->start(kNow);
    answer_dial(process_of_b(1));
    original = call(process_of_b(1));
  }

  // This process answers at the address of "b".
  void answer_dial(const PeerIdentity& peer) {
    a->wake(kNow + limits::kRedialDelayMax);
    a->dialled(a.last_dialled, kNow);
    peer::Session answering(peer::Side::kAcceptor, peer, "", kNow);
    answering.feed(a.output[a.last_dialled]);
    a->received(a.last_dialled, answering.take_output(), kNow);
  }
  // The process connects and sends a message.
  ConnId call(const PeerIdentity& peer) { return speak(connect(), peer); }
  ConnId connect() {
    const ConnId conn = a.next_conn++;
    EXPECT_TRUE(a->accept(conn, kNow, "10.0.0.9"));
    return conn;
  }
  ConnId speak(ConnId conn, const PeerIdentity& peer) {
    peer::Session session(peer::Side::kDialler, peer, "a", kNow);
    a->received(conn, session.take_output(), kNow);
    session.feed(a.output[conn]);
    if (session.established()) session.send({kCluster, Term{3}, ReadIndexRequest{1}});
    a->received(conn, session.take_output(), kNow);
    return conn;
  }
  std::optional<peer::Refusal> refusal_on(ConnId conn) {
    peer::Session session(peer::Side::kDialler, process_of_b(9), "a", kNow);
    session.feed(a.output[conn]);
    return session.refusal();
  }

  Links a{"a", {{"b", "b:7443"}}};
  ConnId original = 0;
};

TEST_F(Callers, ACopyIsToldSoOnceTheOriginalHasAnsweredAgain) {
  const ConnId copy = call(process_of_b(2));
  EXPECT_TRUE(a->owns(copy)) << "the link may be half open";
  answer_dial(process_of_b(1));
  EXPECT_EQ(refusal_on(copy), peer::Refusal::kCopy);
  EXPECT_TRUE(a->owns(original));
  EXPECT_EQ(a.messages_from.size(), 1U) << "only the original's";
  EXPECT_NE(a->namesake(kNow).find("from a copy of its data directory"), std::string::npos);
  EXPECT_EQ(a.visits.back(), "+b") << "the original is the latest caller again";
  EXPECT_EQ(refusal_on(call(process_of_b(2))), peer::Refusal::kCopy);
  EXPECT_EQ(a.lost.size(), 1U) << "a known copy doesn't disturb the link again";
}

TEST_F(Callers, WithoutTheCheckACopyIsHeard) {
  const test::MutantGuard guard("kTrustCallers");
  (void)call(process_of_b(2));
  EXPECT_EQ(a.messages_from.size(), 2U);
}

TEST_F(Callers, AnotherDiskWithTheSameIdIsRefused) {
  PeerIdentity other = process_of_b(2);
  other.incarnation = Incarnation{8};
  const ConnId conn = call(other);
  answer_dial(process_of_b(1));
  EXPECT_EQ(refusal_on(conn), peer::Refusal::kSameId);
  EXPECT_EQ(a->namesake(kNow),
            "node b is running twice, at b:8443 and at b:8443 on 10.0.0.9; give each node a unique "
            "PATRONUS_NODE_ID");
}

TEST_F(Callers, ARestartBehindAHalfOpenLinkLosesNoMessage) {
  const ConnId restarted = call(process_of_b(2));
  EXPECT_EQ(a.messages_from.size(), 1U);
  answer_dial(process_of_b(2));
  EXPECT_EQ(a.messages_from.size(), 2U);
  EXPECT_TRUE(a->owns(restarted));
  EXPECT_FALSE(a->owns(original));
  EXPECT_EQ(a->namesake(kNow), "");
}

TEST_F(Callers, TheLateHelloOfAnEndedProcessDoesNotHideItsSuccessor) {
  const ConnId ended = connect();
  (void)call(process_of_b(3));
  (void)speak(ended, process_of_b(2));
  answer_dial(process_of_b(3));
  EXPECT_FALSE(a->owns(ended));
  EXPECT_EQ(a.visits.back(), "+b");
  EXPECT_EQ(a.latest_caller.process, 3U);
}

TEST_F(Callers, ANodeThatConnectedWithAnEmptyDiskIsReportedAgainOnceItLeads) {
  for (const bool rebuilds : {false, true}) {
    PeerIdentity empty = identity(rebuilds ? "rebuilt" : "new");
    empty.rebuilds = rebuilds;
    if (!rebuilds) empty.cluster_id = {};
    const ConnId conn = connect();
    peer::Session session(peer::Side::kDialler, empty, "a", kNow);
    a->received(conn, session.take_output(), kNow);
    session.feed(a.output[conn]);
    a.visits.clear();
    for (int heartbeat = 0; heartbeat < 2; ++heartbeat) {
      session.send({kCluster, Term{3}, Heartbeat{}});
      a->received(conn, session.take_output(), kNow);
    }
    EXPECT_EQ(a.visits, std::vector<std::string>{"+" + empty.id});
    EXPECT_EQ(a.latest_caller.cluster_id, kCluster);
    EXPECT_FALSE(a.latest_caller.rebuilds);
  }
  EXPECT_EQ(a.messages_from, std::vector<NodeId>{"b"}) << "the heartbeats wait for a link";
}

TEST_F(Callers, ACopyHasNoEffectWhileTheOriginalIsDown) {
  a->ended(a.last_dialled, LinkEnd::kReset, kNow);
  a->ended(original, LinkEnd::kReset, kNow);
  const ConnId copy = call(process_of_b(2));
  answer_dial(process_of_b(3));
  EXPECT_FALSE(a->owns(copy));
  EXPECT_EQ(a.messages_from.size(), 1U);
}

TEST_F(Callers, WhatWaitsForALinkIsBounded) {
  const ConnId conn = call(process_of_b(2));
  peer::Session session(peer::Side::kDialler, process_of_b(2), "a", kNow);
  session.feed(a.output[conn]);
  (void)session.take_output();
  session.relay(std::string(limits::kPeerHeldBytesMax, 'x'));
  a->received(conn, session.take_output(), kNow);
  answer_dial(process_of_b(2));
  EXPECT_TRUE(a->owns(conn));
  EXPECT_EQ(a.messages_from.size(), 1U) << "what has waited is gone";
}

TEST(AddressOfACopy, IsNotDialledWhileThatOfTheOriginalIsProbed) {
  Links a("a", {{"", "b:7443"}});
  a->start(kNow);
  a->set_targets({{"b", "b:7443"}, {"b", "copy:7443"}}, kNow);
  a->wake(kNow);
  EXPECT_EQ(a.dialled, std::vector<std::string>{"b:7443"});
}

TEST(AddressOfACopy, IsNotDialledInTurnWithASeedAndTheAddressThatTheClusterKnows) {
  Links a("a", {{"b", "seed:7443"}});
  a->treat_peers_as_seeds();
  a->start(kNow);
  a->set_targets({{"b", "moved:7443"}, {"b", "copy:7443"}}, kNow);
  for (int round = 1; round <= 3; ++round) {
    const Instant now = kNow + round * limits::kRedialDelayMax;
    a->ended(a.last_dialled, LinkEnd::kTimeout, now - limits::kRedialDelayMax);
    a->wake(now);
  }
  EXPECT_EQ(a.dialled, (std::vector<std::string>{"seed:7443", "moved:7443", "seed:7443", "moved:7443"}));
}

TEST(AddressOfACopy, IsNotDialledBecauseTheNodeHasOnceMoved) {
  Links a("a");
  const Instant late = kNow + 2 * limits::kOtherAddressPatience;
  a->set_targets({{"b", "old:7443"}, {"b", "new:7443"}}, kNow);
  a->wake(kNow);
  a->ended(a.last_dialled, LinkEnd::kRefused, late);
  a->set_targets({{"b", "new:7443"}}, late);
  a->set_targets({{"b", "new:7443"}, {"b", "copy:7443"}}, late);
  a->wake(late + limits::kRedialDelayMax);
  EXPECT_EQ(a.dialled.back(), "new:7443");
}

TEST_F(Callers, ARevokedKeyEndsItsStreamsAndIsRefusedFromThenOn) {
  a.key = "stolen";
  a->refuse_revoked(kNow);
  EXPECT_TRUE(a->owns(original));
  a.revoked = "stolen";
  a->refuse_revoked(kNow);
  EXPECT_EQ(refusal_on(original), peer::Refusal::kRevoked);
  EXPECT_EQ(a.lost, std::vector<NodeId>{"b"});
  EXPECT_EQ(refusal_on(call(process_of_b(1))), peer::Refusal::kRevoked);
  answer_dial(process_of_b(1));
  EXPECT_EQ(a.up.size(), 1U);
}

}  // namespace
}  // namespace patronus::peer_callers_test
