// Links to nodes behind a DNS name: one to each node, none to this node itself, and all of them again when
// every address changes.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "tests/io/node/peers/named_peers.h"
#include "tests/io/node/peers/peer_links_fixture.h"

namespace patronus::peer_links_name_test {
namespace {

using namespace named_peers;
using namespace std::chrono_literals;
using test::identity;
using test::kAccepted;
using test::Links;

using Lines = std::vector<std::string>;

TEST(PeersByName, AreLinkedOnceEach) {
  Three all;
  all.run(1min);
  EXPECT_EQ(all.links.up, (std::vector<NodeId>{"b", "c"}));
  EXPECT_TRUE(all.links.lost.empty());
  EXPECT_EQ(all.dials("10.0.0.2:7443"), 1U);
  EXPECT_EQ(all.links.lines, Lines{"nodes.test resolves to 10.0.0.1:7443, 10.0.0.2:7443, 10.0.0.3:7443"});
}

// A node is dialled again to find out whether its disk was rolled back. Then all its links must be closed. If
// a link through another address stayed, the node would not be dialled (simulator seed 700: a node never
// heard its leader again). Data that was sent before doesn't answer the question (seed 3903: an intact disk
// was quarantined).
TEST(PeersByName, ARedialledNodeIsDialledAtEveryAddress) {
  Links a("a", {{"b", "b.test:7443"}}, Address{"nodes.test", 7443});
  Instant now{1'000'000'000};
  a->start(now);
  a->looked_up({{"10.0.0.2:7443", "10.0.0.9:7443"}, ""}, now);
  a->wake(now);
  ASSERT_EQ(a.dialled, (Lines{"b.test:7443", "10.0.0.2:7443", "10.0.0.9:7443"}));
  a->dialled(2, now);
  peer::Session answering(peer::Side::kAcceptor, identity("b"), "", now);
  answering.feed(a.output[2]);
  a->received(2, answering.take_output(), now);
  ASSERT_EQ(a.up, std::vector<NodeId>{"b"});
  a->redial("b", now);
  EXPECT_EQ(a.closed, (std::vector<ConnId>{1, 2, 3})) << "nobody knows yet whose the last address is";
  EXPECT_EQ(a.lost, std::vector<NodeId>{"b"});
  a->wake(now);
  EXPECT_GT(a.dialled.size(), 3U);
}

// Without certificates, a second stream to a node ends the first, since its id is known only afterwards. The
// lost link must not be dialled again, or the two addresses would end each other's streams forever (found by
// libFuzzer as a storm).
TEST(PeersByName, TwoAddressesOfANodeDoNotTakeTurns) {
  Links a("a", {}, Address{"nodes.test", 7443});
  Instant now{1'000'000'000};
  a->start(now);
  a->set_targets({{"b", "b.test:7443"}}, now);
  a->looked_up({{"10.0.0.2:7443"}, ""}, now);
  a->wake(now);
  ASSERT_EQ(a.dialled, (Lines{"b.test:7443", "10.0.0.2:7443"}));
  const auto meet = [&](ConnId conn) {
    a->dialled(conn, now);
    peer::Session answering(peer::Side::kAcceptor, identity("b"), "", now);
    answering.feed(a.output[conn]);
    a->received(conn, answering.take_output(), now);
  };
  meet(1);
  a->ended(1, LinkEnd::kEndOfFile, now);
  meet(2);
  EXPECT_EQ(a.up, (std::vector<NodeId>{"b", "b"}));
  a->wake(now);
  EXPECT_EQ(a.dialled.size(), 2U);
  for (const Instant end = now + 1min; now < end; now = now + 100ms) a->wake(now);
  EXPECT_EQ(a.dialled.size(), 2U) << "b is linked all the time";
  EXPECT_TRUE(a.gone.empty());
}

// Dials that may lead to the same node are stopped too: they would end the link that works.
TEST(PeersByName, OtherDialsToALinkedNodeAreStopped) {
  Links a("a", {}, Address{"nodes.test", 7443});
  const Instant now{1'000'000'000};
  a->start(now);
  a->set_targets({{"b", "b.test:7443"}}, now);
  a->looked_up({{"10.0.0.2:7443"}, ""}, now);
  a->wake(now);
  const auto meet = [&](ConnId conn) {
    a->dialled(conn, now);
    peer::Session answering(peer::Side::kAcceptor, identity("b"), "", now);
    answering.feed(a.output[conn]);
    a->received(conn, answering.take_output(), now);
  };
  meet(1);
  a->ended(1, LinkEnd::kEndOfFile, now);
  a->wake(now);
  ASSERT_EQ(a.dialled.size(), 3U) << "whether b is gone";
  meet(2);
  EXPECT_EQ(a.closed.back(), 3U);
  EXPECT_TRUE(a.gone.empty());
}

// Addresses that are known to lead to another node are left alone.
TEST(PeersByName, OtherNodesAreNotDialledAgain) {
  Links a("a", {}, Address{"nodes.test", 7443});
  const Instant now{1'000'000'000};
  a->start(now);
  a->looked_up({{"10.0.0.3:7443", "10.0.0.4:7443"}, ""}, now);
  a->wake(now);
  ASSERT_EQ(a.dialled.size(), 2U);
  a.proven = {{1, "c"}, {2, "d"}};
  a->dialled(1, now);
  a->dialled(2, now);
  peer::Session answering(peer::Side::kAcceptor, identity("d"), "", now);
  answering.feed(a.output[2]);
  a->received(2, answering.take_output(), now);
  a->ended(2, LinkEnd::kEndOfFile, now);
  a->wake(now);
  ASSERT_EQ(a.dialled.size(), 3U) << "whether d is gone";
  const std::vector<ConnId> closed = a.closed;
  a->redial("b", now);
  EXPECT_EQ(a.closed, closed) << "neither c, who has said who it is, nor the question about d";
}

// Otherwise the node would dial itself forever, and both ends would log it.
TEST(PeersByName, ThisNodeDoesNotDialItself) {
  Three all;
  all.run(limits::kNameRest - 1s);
  EXPECT_EQ(all.dials("10.0.0.1:7443"), 1U);
  all.run(2s);
  EXPECT_EQ(all.dials("10.0.0.1:7443"), 2U) << "the address may be another node's by then";
  EXPECT_EQ(all.links.lines.size(), 1U);
}

TEST(PeersByName, TheListenerDoesNotReportItEither) {
  Links a("a");
  ASSERT_TRUE(a->accept(kAccepted, Instant{0}));
  peer::Session itself(peer::Side::kDialler, identity("a"), "", Instant{0});
  a->received(kAccepted, itself.take_output(), Instant{0});
  EXPECT_TRUE(a.lines.empty()) << a.lines[0];
  EXPECT_EQ(a.closed, std::vector<ConnId>{kAccepted});
  itself.feed(a.output[kAccepted]);
  EXPECT_EQ(itself.failure(), "is this node itself");
  EXPECT_TRUE(itself.met_itself()) << "the dialling end must know where it has come to";
}

TEST(PeersByName, ListedByMistakeThisNodeIsNamedOnce) {
  Links a("a", {{"", "here:7443"}});
  a->start(Instant{0});
  Instant now{0};
  while (now < Instant{0} + limits::kNameRest - 1s) {
    if (a->owns(a.last_dialled)) {
      a->dialled(a.last_dialled, now);
      peer::Session itself(peer::Side::kAcceptor, identity("a"), "", now);
      itself.feed(a.output[a.last_dialled]);
      a->received(a.last_dialled, itself.take_output(), now);
    }
    now = now + 1s;
    a->wake(now);
  }
  EXPECT_EQ(a.lines, Lines{"the node at here:7443 is this node itself"});
  EXPECT_EQ(a.dialled.size(), 1U);
}

TEST(PeersByName, ListedByMistakeThisNodeIsNotCountedTwice) {
  Links a("a", {{"", "here:7443"}, {"", "there:7443"}, {"", "b:7443"}});
  a->start(Instant{0});
  EXPECT_FALSE(a->lists_itself());
  const auto meets_itself = [&](ConnId conn) {
    a->dialled(conn, Instant{0});
    peer::Session itself(peer::Side::kAcceptor, identity("a"), "", Instant{0});
    itself.feed(a.output[conn]);
    a->received(conn, itself.take_output(), Instant{0});
  };
  meets_itself(1);
  EXPECT_TRUE(a->lists_itself());
  EXPECT_EQ(a->sought(Instant{0}), "");
  meets_itself(2);
  EXPECT_EQ(a->sought(Instant{0}),
            "PATRONUS_PEERS lists this node twice, as here:7443 and as there:7443; list each node once");
}

// Otherwise the second stream would end the first at the other end, then the redial of the first would end
// the second.
TEST(PeersByName, TwoAddressesOfANodeAreOneLink) {
  Three all;
  all.records.push_back("[fd00::2]:7443");
  all.nodes["[fd00::2]:7443"] = "b";
  all.run(limits::kNameRest - 1s);
  EXPECT_EQ(all.links.up.size(), 2U);
  EXPECT_TRUE(all.links.lost.empty());
  EXPECT_EQ(all.dials("10.0.0.2:7443"), 1U);
  EXPECT_EQ(all.dials("[fd00::2]:7443"), 1U);
  EXPECT_EQ(all.silent.size(), 1U) << "the certificate is enough to know it by";
  all.run(1min);
  EXPECT_EQ(all.dials("[fd00::2]:7443"), 2U) << "another node may have it by now";
  EXPECT_EQ(all.silent.size(), 2U);
  all.lose("b");
  all.nodes.erase("10.0.0.2:7443");
  all.run(3s);
  EXPECT_EQ(all.links.up.back(), "b") << "by the other address";
}

// As after a start, when an address from the state and one from the DNS name are dialled at the same time.
TEST(PeersByName, ANodeGetsOneHello) {
  Links a("a", {}, Address{"nodes.test", 7443});
  a->start(Instant{0});
  a->set_targets({{"b", "b:7443"}}, Instant{0});
  a->looked_up({{"10.0.0.2:7443"}, ""}, Instant{0});
  a->wake(Instant{0});
  ASSERT_EQ(a.dialled, (Lines{"b:7443", "10.0.0.2:7443"}));
  for (const ConnId conn : {ConnId{1}, ConnId{2}}) {
    a.proven[conn] = "b";
    a->dialled(conn, Instant{0});
  }
  EXPECT_EQ(a.output[2], "");
  EXPECT_EQ(a.closed, std::vector<ConnId>{2});
  // The first greeting gets no answer, so the other address may be used.
  a->ended(1, LinkEnd::kTimeout, Instant{0} + 2s);
  a->wake(Instant{0} + 2s);
  ASSERT_EQ(a.last_dialled, 3U);
  EXPECT_EQ(a.dialled.back(), "10.0.0.2:7443");
  a.proven[3] = "b";
  a->dialled(3, Instant{0} + 2s);
  EXPECT_NE(a.output[3], "");
}

TEST(PeersByName, WithoutTlsASecondAddressIsDialledOnce) {
  Three all(false);
  all.records.push_back("[fd00::2]:7443");
  all.nodes["[fd00::2]:7443"] = "b";
  all.run(10min);
  EXPECT_EQ(all.dials("[fd00::2]:7443"), 1U);
  EXPECT_EQ(all.links.up.size(), 2U);
}

TEST(PeersByName, AMemberIsNotDialledAtASecondAddress) {
  Three all;
  all.run(1s);
  all.links->set_targets({{"b", "b:7443"}, {"c", "c:7443"}}, all.now);
  all.run(1min);
  EXPECT_EQ(all.dials("b:7443"), 0U);
  // The address in the state is dialled once the DNS name no longer leads to the node.
  all.nodes.erase("10.0.0.2:7443");
  all.nodes["b:7443"] = "b";
  all.records = {"10.0.0.1:7443", "10.0.0.3:7443"};
  all.lose("b");
  all.run(3s);
  EXPECT_EQ(all.links.up, (std::vector<NodeId>{"b", "c", "b"}));
  all.run(limits::kNameAddressKept);
  const size_t before = all.dials("10.0.0.2:7443");
  all.run(1min);
  EXPECT_EQ(all.dials("10.0.0.2:7443"), before) << "its record is gone";
  EXPECT_EQ(all.links.up.size(), 3U);
}

// Two streams to the same node would end each other there.
TEST(PeersByName, WithoutTlsOneAddressIsTriedAtATime) {
  Three all(false);
  all.run(1s);
  all.links->set_targets({{"b", "b:7443"}}, all.now);
  all.run(1s);
  all.silent_places = {"10.0.0.2:7443", "b:7443"};
  all.lose("b", LinkEnd::kTimeout);
  const ConnId before = all.links.dialled.size();
  for (int i = 0; i < 200; ++i) {
    all.run(100ms);
    size_t under_way = 0;
    for (ConnId conn = 1; conn <= all.links.dialled.size(); ++conn)
      under_way +=
          all.silent_places.contains(all.links.dialled[conn - 1]) && conn > before && !all.is_closed(conn);
    EXPECT_LE(under_way, 1U);
  }
  EXPECT_GT(all.dials("b:7443"), 0U) << "both are tried";
  EXPECT_GT(all.dials("10.0.0.2:7443"), 2U);
}

TEST(PeersByName, TheNameIsLookedUpMoreOftenWhileANodeIsMissing) {
  Three all;
  const auto look_ups_in_a_minute = [&] {
    all.run_by_deadlines(30s);
    const size_t before = all.links.look_ups;
    all.run_by_deadlines(1min);
    return static_cast<int64_t>(all.links.look_ups - before);
  };
  const int64_t idle = look_ups_in_a_minute();
  EXPECT_GE(idle, 1min / limits::kNameIntervalIdle);
  EXPECT_LE(idle, 2 + 1min / limits::kNameIntervalIdle);
  all.nodes.erase("10.0.0.3:7443");
  all.lose("c");
  EXPECT_GE(look_ups_in_a_minute(), 1min / limits::kNameIntervalMax);
}

// ---- Whether all nodes behind the name are known, which bootstrap waits for.

TEST(PeersSought, WaitForTheNameFirst) {
  Named all;
  EXPECT_EQ(all.links->sought(all.now), "nodes.test is being resolved");
  all.resolves = false;
  all.run(1s);
  EXPECT_EQ(all.links->sought(all.now), "nodes.test could not be resolved: unknown node or service");
}

TEST(PeersSought, WaitForEveryAddressThen) {
  Three all;
  all.run(200ms);
  EXPECT_EQ(all.links->sought(all.now), "");
  all.records.push_back("10.0.0.9:7443");
  all.run(limits::kNameIntervalIdle + 500ms);
  EXPECT_EQ(all.links->sought(all.now), "nodes.test resolves to 10.0.0.9:7443, which has not responded yet");
  all.run(limits::kBootstrapPatience - 1s);
  EXPECT_NE(all.links->sought(all.now), "");
  all.run(1500ms);
  EXPECT_EQ(all.links->sought(all.now), "") << "nobody is there";
}

TEST(PeersSought, WaitForASilentAddressFromTheFirstSuccessfulLookup) {
  Three all;
  all.records.emplace_back("10.0.0.9:7443");
  all.silent_places = {"10.0.0.9:7443"};
  all.resolves = false;
  all.run(10s);
  all.resolves = true;
  for (int i = 0; i < 100 && all.links.up.empty(); ++i) all.run(100ms);
  all.run(limits::kBootstrapPatience - 200ms);
  EXPECT_NE(all.links->sought(all.now), "");
  all.run(100ms);
  EXPECT_EQ(all.links->sought(all.now), "");
}

TEST(PeersSought, WaitUntilAnotherNodeIsListedOnlyOnce) {
  for (const bool proves : {false, true}) {
    Named all({{"", "x:7443"}, {"", "y:7443"}, {"", "z:7443"}}, proves);
    all.nodes = {{"x:7443", "b"}, {"y:7443", "c"}, {"z:7443", "b"}};
    all.run(3s);
    EXPECT_FALSE(all.links->lists_itself());
    EXPECT_EQ(all.links->sought(all.now),
              "PATRONUS_PEERS lists node b twice, as x:7443 and as z:7443; list each node once");
  }
}

TEST(PeersSought, WaitForNobodyWithAList) {
  Links a("a", {{"b", "b:7443"}});
  a->start(Instant{0});
  EXPECT_EQ(a->sought(Instant{0}), "");
}

}  // namespace
}  // namespace patronus::peer_links_name_test
