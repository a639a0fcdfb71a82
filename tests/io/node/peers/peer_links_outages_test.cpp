// Links to listed nodes over time: through repeated outages, moves and restarts, and beside copies of a
// machine and silent clients.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/limits.h"
#include "io/base/limits.h"
#include "io/node/peers/limits.h"
#include "tests/io/node/peers/named_peers.h"
#include "tests/mutant_guard.h"

namespace patronus::peer_links_outages_test {
namespace {

using namespace std::chrono_literals;
using named_peers::Named;
using test::identity;

// Node "a" has "b" in its list. The parameter says whether nodes have certificates.
class ListedPeer : public testing::TestWithParam<bool> {
 protected:
  void pass(Duration time) { net.run_by_deadlines(time); }
  bool is_open(ConnId conn) { return net.links->owns(conn); }
  bool is_linked() const { return net.links.up.size() > net.links.lost.size(); }
  void start_b(const std::string& address = "b:7443") {
    net.nodes = {{address, "b"}};
    net.silent_places.clear();
    pass(limits::kDialTimeout + limits::kRedialDelayMax);
  }
  void stop_b(LinkEnd how = LinkEnd::kReset) {
    net.nodes.clear();
    net.lose("b", how);
  }
  // The pauses between the dials of the next ten seconds.
  std::vector<Duration> pauses() {
    net.dial_times.clear();
    pass(10s);
    std::vector<Duration> all;
    for (size_t i = 1; i < net.dial_times.size(); ++i)
      all.push_back(net.dial_times[i] - net.dial_times[i - 1]);
    return all;
  }

  Named net{{{"b", "b:7443"}}, GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Certificates, ListedPeer, testing::Bool());

TEST_P(ListedPeer, PausesBetweenDialsGrowToALimitInEachOutage) {
  for (int outage = 0; outage < 2; ++outage) {
    const std::vector<Duration> all = pauses();
    ASSERT_GE(all.size(), 8U);
    EXPECT_LE(all[0] + all[1], 500ms);
    EXPECT_TRUE(std::is_sorted(all.begin(), all.end()));
    EXPECT_EQ(all.back(), limits::kRedialDelayMax);
    start_b();
    stop_b();
  }
  const test::MutantGuard guard("kDialSeldom");
  EXPECT_GT(pauses().back(), limits::kRedialDelayMax);
}

TEST_P(ListedPeer, EachOutageIsLoggedWithEachOfItsReasons) {
  for (int outage = 0; outage < 2; ++outage) {
    const std::vector<std::string>& lines = net.links.lines;
    net.links.lines.clear();
    pass(limits::kUnreachedPatience - 100ms);
    EXPECT_TRUE(lines.empty()) << "it may be starting";
    pass(2min);
    net.silent_places = {"b:7443"};
    pass(2min);
    start_b();
    ASSERT_EQ(lines.size(), 3U);
    EXPECT_NE(lines[0].find("refused"), std::string::npos) << lines[0];
    EXPECT_NE(lines[1].find("no response"), std::string::npos) << lines[1];
    EXPECT_EQ(lines[2], "node b is now reachable");
    pass(1min);
    stop_b();
  }
}

TEST_P(ListedPeer, IsFoundAtAnyOfItsAddressesAndDialledThereFirst) {
  const std::vector<PeerAddress> known{{"b", "x:7443"}, {"b", "b:7443"}, {"b", "y:7443"}};
  net.links->set_targets(known, net.now);
  for (const PeerAddress& address : known) {
    pass(limits::kOtherAddressPatience);
    start_b(address.address);
    ASSERT_TRUE(is_linked()) << address.address;
    net.lose("b", LinkEnd::kEndOfFile);
    pass(10ms);
    ASSERT_TRUE(is_linked()) << address.address;
    stop_b();
  }
}

TEST_P(ListedPeer, TheEndOfEachProcessIsReportedOnce) {
  PeerIdentity& b = net.processes["b"] = identity("b");
  for (const LinkEnd how : {LinkEnd::kGoodbye, LinkEnd::kReset, LinkEnd::kEndOfFile}) {
    for (const bool speaks_longer : {false, true}) {
      ++b.process;
      net.links.gone.clear();
      start_b();
      // The process loses both streams, but lives.
      net.links->ended(net.call(b), LinkEnd::kEndOfFile, net.now);
      net.lose("b", speaks_longer ? LinkEnd::kTimeout : LinkEnd::kReset);
      pass(limits::kRedialDelayMax);
      const ConnId call = net.call(b);
      if (!speaks_longer) net.links->ended(call, LinkEnd::kEndOfFile, net.now);
      EXPECT_TRUE(net.links.gone.empty());
      stop_b(how);
      pass(60ms);
      EXPECT_EQ(net.links.gone.empty(), speaks_longer);
      if (speaks_longer) net.links->ended(call, LinkEnd::kEndOfFile, net.now);
      pass(3s);
      EXPECT_EQ(net.links.gone, (std::vector<std::pair<NodeId, bool>>{{"b", how == LinkEnd::kGoodbye}}));
    }
  }
}

TEST_P(ListedPeer, ACopyIsRefusedUntilItAnswersAtTheAddress) {
  std::vector<PeerIdentity> processes(4, identity("b"));
  // Each differs from the previous one in a single field.
  processes[3].process = processes[2].process = ++processes[1].process;
  processes[3].boot = ++processes[2].boot;
  ++processes[3].incarnation.value;
  start_b();
  ConnId original = net.call(processes[0]);
  for (size_t i = 1; i < processes.size(); ++i) {
    const ConnId refused = net.call(processes[i]);
    pass(1s);
    EXPECT_TRUE(!is_open(refused) && is_open(original) && is_linked()) << i;
    EXPECT_NE(net.links->namesake(net.now), "");
    net.processes["b"] = processes[i];
    net.lose("b");
    const ConnId accepted = net.call(processes[i]);
    pass(2 * limits::kNamesakeDelayMax);
    EXPECT_TRUE(is_open(accepted) && !is_open(original)) << i;
    EXPECT_EQ(net.links->namesake(net.now), "");
    original = accepted;
  }
}

TEST_P(ListedPeer, AMachineWithThisNodesIdIsLinkedOnceItHasItsOwn) {
  for (const bool calls : {false, true}) {
    Named shared({{"", "b:7443"}}, GetParam());
    shared.nodes = {{"b:7443", "a"}};
    PeerIdentity& duplicate = shared.processes["a"] = identity("a");
    ++duplicate.process;
    for (int i = 0; i < 30; ++i) {
      shared.run_by_deadlines(10s);
      ASSERT_NE(shared.links->namesake(shared.now), "") << i;
    }
    shared.nodes = {{"b:7443", "b"}};
    if (calls) (void)shared.call(identity("b"));
    shared.run_by_deadlines(calls ? 10ms : limits::kNamesakeDelayMax);
    EXPECT_EQ(shared.links.up, std::vector<NodeId>{"b"});
    shared.run_by_deadlines(2 * limits::kNamesakeDelayMax);
    EXPECT_EQ(shared.links->namesake(shared.now), "");
    EXPECT_FALSE(shared.links->owns(shared.call(duplicate)));
    EXPECT_NE(shared.links->namesake(shared.now), "");
  }
}

TEST_P(ListedPeer, ACallerReplacesOnlyItsOwnStream) {
  const ConnId first = net.call(identity("c"));
  const ConnId other = net.call(identity("d"));
  const ConnId second = net.call(identity("c"));
  pass(1min);
  EXPECT_TRUE(!is_open(first) && is_open(other) && is_open(second));
  net.links->ended(other, LinkEnd::kEndOfFile, net.now);
  EXPECT_EQ(net.links.visits, (std::vector<std::string>{"+c", "+d", "-c", "+c", "-d"}));
}

TEST(SilentClients, MakeWayForNodesOldestFirstAndTimeOut) {
  Named net({}, true);
  const ConnId node = net.call(identity("b"));
  for (size_t i = 1; i < limits::kPeerConnectionsMax; ++i)
    ASSERT_TRUE(net.links->accept(net.links.next_conn++, net.now));
  EXPECT_TRUE(net.links.closed.empty());
  const ConnId other = net.call(identity("c"));
  net.run_by_deadlines(limits::kHandshakeTimeout - 10ms);
  EXPECT_EQ(net.links.closed, std::vector<ConnId>{node + 1});
  net.run_by_deadlines(20ms);
  EXPECT_FALSE(net.links->owns(other - 1));
  EXPECT_TRUE(net.links->owns(node) && net.links->owns(other));
}

}  // namespace
}  // namespace patronus::peer_links_outages_test
