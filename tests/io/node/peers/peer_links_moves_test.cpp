// Links to nodes behind a DNS name whose addresses change.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "tests/io/node/peers/named_peers.h"
#include "tests/io/node/peers/peer_links_fixture.h"

namespace patronus::peer_links_moves_test {
namespace {

using namespace named_peers;
using namespace std::chrono_literals;
using test::identity;
using test::kAccepted;

TEST(MovingPeers, ALinkOutlivesItsDnsRecord) {
  Three all;
  all.run(1s);
  all.records = {"10.0.0.1:7443", "10.0.0.3:7443"};
  all.run(2min);
  EXPECT_TRUE(all.links.lost.empty());
  EXPECT_FALSE(all.is_closed(all.conns["b"]));
  all.lose("b");
  all.nodes.erase("10.0.0.2:7443");
  all.run(10s);
  const size_t before = all.dials("10.0.0.2:7443");
  all.run(1min);
  EXPECT_EQ(all.dials("10.0.0.2:7443"), before);
}

TEST(MovingPeers, AllAddressesChangeAtOnce) {
  Three all;
  all.run(1min);
  all.links->set_targets({{"b", "10.0.0.2:7443"}, {"c", "10.0.0.3:7443"}}, all.now);
  all.nodes = {{"10.0.1.1:7443", "a"}, {"10.0.1.2:7443", "b"}, {"10.0.1.3:7443", "c"}};
  all.records = {"10.0.1.1:7443", "10.0.1.2:7443", "10.0.1.3:7443"};
  all.lose("b");
  all.lose("c");
  all.run(3s);
  EXPECT_EQ(all.links.up, (std::vector<NodeId>{"b", "c", "b", "c"}));
  // Another node now has the address of an old one.
  all.nodes["10.0.0.2:7443"] = "d";
  all.records.push_back("10.0.0.2:7443");
  all.run(20s);
  EXPECT_EQ(all.links.up.back(), "d");
}

// A machine disappeared silently, and each dial to its old address takes until the timeout.
TEST(MovingPeers, ASilentAddressDelaysNoOther) {
  for (Duration offset{0}; offset < 1s; offset += 100ms) {
    Three all;
    all.records.push_back("10.0.0.4:7443");
    all.nodes["10.0.0.4:7443"] = "b";
    all.run(20s + offset);
    all.silent_places.insert("10.0.0.2:7443");
    all.lose("b", LinkEnd::kTimeout);
    all.run(1500ms);
    EXPECT_EQ(all.links.up, (std::vector<NodeId>{"b", "c", "b"})) << offset / 1ms;
  }
}

// The node still sends messages to this one, so it isn't gone. Only its old address refuses connections. Its
// new address is dialled at once.
TEST(MovingPeers, AMoveOfANodeThatStillSpeaksIsFollowed) {
  Three all;
  all.run(1s);
  ASSERT_TRUE(all.links->accept(kAccepted + 1'000, all.now));
  peer::Session speaking(peer::Side::kDialler, identity("b"), "a", all.now);
  all.links->received(kAccepted + 1'000, speaking.take_output(), all.now);
  all.links->set_targets({{"b", "b:7443"}}, all.now);
  all.nodes.erase("10.0.0.2:7443");
  all.nodes["b:7443"] = "b";
  all.records = {"10.0.0.1:7443", "10.0.0.3:7443"};
  all.lose("b");
  all.run(3s);
  EXPECT_EQ(all.links.up.back(), "b");
  EXPECT_TRUE(all.links.gone.empty());
  all.run(limits::kNameAddressKept + 1min);
  const size_t before = all.dials("10.0.0.2:7443");
  all.run(1min);
  EXPECT_EQ(all.dials("10.0.0.2:7443"), before);
}

TEST(MovingPeers, AFailedLookupRemovesNobody) {
  Three all;
  all.run(1s);
  all.resolves = false;
  all.run(2min);
  EXPECT_TRUE(all.links.lost.empty());
  all.lose("b");
  all.run(3s);
  EXPECT_EQ(all.links.up.back(), "b");
  EXPECT_EQ(all.links.lines.size(), 2U) << "one for the fault";
}

TEST(MovingPeers, AreResolvedAgainWhenAnUnreachedNodeConnects) {
  Three all;
  all.run(20s);
  const size_t before = all.links.look_ups;
  all.run(2s);
  all.records.push_back("10.0.0.4:7443");
  all.nodes["10.0.0.4:7443"] = "d";
  ASSERT_TRUE(all.links->accept(kAccepted + 1'000, all.now));
  peer::Session coming(peer::Side::kDialler, identity("d"), "", all.now);
  all.links->received(kAccepted + 1'000, coming.take_output(), all.now);
  all.run(2s);
  EXPECT_LE(all.links.look_ups, before + 3);
  EXPECT_EQ(all.links.up.back(), "d");
}

// Whatever the DNS name, members and unknown nodes do, there is at most one link to a node, and a limit on
// dials under way.
TEST(MovingPeers, ManyRecordsAreDialledUpToALimit) {
  Named all;
  for (int i = 100; i < 200; ++i) all.records.push_back("10.0.0." + std::to_string(i) + ":7443");
  all.run(1min);
  const std::set<std::string> places(all.links.dialled.begin(), all.links.dialled.end());
  EXPECT_EQ(places.size(), limits::kNameAddressesMax);
  EXPECT_NE(all.links->sought(all.now).find("resolves to 100 addresses"), std::string::npos);
  EXPECT_EQ(all.links.lines.size(), 2U);
}

}  // namespace
}  // namespace patronus::peer_links_moves_test
