// A cluster is bootstrapped once, by all its first nodes together, or not at all.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/node/bootstrap.h"

#include "sim/hooks/hooks.h"
#include "tests/core/raft/raft_cluster.h"

namespace patronus::bootstrap_test {
namespace {

using namespace std::chrono_literals;

PeerIdentity peer(const NodeId& id, ClusterId cluster = {}) {
  return {id, Incarnation{static_cast<uint64_t>(id.back())}, cluster, id + ":1", id + ":2", "0.1.0", false};
}

Boot boot(const NodeId& id) {
  Boot self;
  self.id = id;
  self.incarnation = peer(id).incarnation;
  self.peer_address = id + ":1";
  self.api_address = id + ":2";
  return self;
}

// Remembers the hellos, so that a test can repeat them.
struct Founding : Bootstrap {
  using Bootstrap::Bootstrap;
  void link_up(const PeerIdentity& hello) {
    hellos[hello.id] = hello;
    Bootstrap::link_up(hello);
  }
  std::map<NodeId, PeerIdentity> hellos;
};

// Nodes that are dialled again say the same as before.
std::optional<Configuration> attempt(Founding founding, const NodeId& self, uint64_t seed = 1) {
  for (const NodeId& id : founding.begin_confirmation(boot(self))) founding.link_up(founding.hellos.at(id));
  Random random(seed);
  return founding.try_bootstrap(boot(self), random);
}

class BootstrapTest : public ::testing::Test {
 protected:
#ifdef PATRONUS_MUTANTS
  // The active mutant is global, so every test resets it.
  void TearDown() override { set_mutant(""); }
#endif
};

TEST_F(BootstrapTest, ASingleNodeCreatesACluster) {
  const auto founded = attempt(Founding(1), "a");
  ASSERT_TRUE(founded);
  ASSERT_EQ(founded->members.size(), 1U);
  EXPECT_EQ(founded->members[0], (Member{"a", peer("a").incarnation, "a:1", "a:2", MemberState::kVoter}));
}

// Scenario 48 with damaged disks: a node that has lost its disk doesn't bootstrap, and doesn't count as
// empty.
TEST_F(BootstrapTest, ANodeThatLostItsDiskCreatesNoCluster) {
  Founding founding(2);
  PeerIdentity lost = peer("b");
  lost.rebuilds = true;
  founding.link_up(lost);
  EXPECT_FALSE(attempt(founding, "a"));
  EXPECT_NE(founding.waits_for(boot("a")).find("node b lost its disk"), std::string::npos);
  Boot self = boot("a");
  self.rebuilds = true;
  self.lost_cluster.words = {1, 2};
  Random random(1);
  founding.link_up(peer("b"));
  EXPECT_FALSE(founding.try_bootstrap(self, random));
  EXPECT_NE(founding.waits_for(self).find(self.lost_cluster.hex()), std::string::npos);
}

TEST_F(BootstrapTest, TheNodeWithTheLowestIdCreatesTheCluster) {
  Founding founding(3);
  founding.link_up(peer("c"));
  EXPECT_FALSE(attempt(founding, "a")) << "one is missing";
  founding.link_up(peer("b"));
  const auto founded = attempt(founding, "a");
  ASSERT_TRUE(founded);
  EXPECT_EQ(founded->voters(), 3U);
  // The log must accept this configuration.
  EXPECT_EQ(decode_configuration(encode_configuration(*founded)), founded);
  EXPECT_EQ(founded->find("b")->incarnation, peer("b").incarnation);
  EXPECT_EQ(founded->find("c")->peer_address, "c:1");
}

TEST_F(BootstrapTest, NoOtherNodeCreatesOne) {
  Founding founding(3);
  founding.link_up(peer("a"));
  founding.link_up(peer("c"));
  EXPECT_FALSE(attempt(founding, "b"));
  EXPECT_EQ(founding.waits_for(boot("b")), "all nodes are present; a is creating the cluster");
}

TEST_F(BootstrapTest, ANodeWhoseLinkEndedIsNotPresent) {
  Founding founding(3);
  founding.link_up(peer("b"));
  founding.link_up(peer("c"));
  founding.link_lost("b");
  EXPECT_FALSE(attempt(founding, "a"));
  EXPECT_EQ(founding.waits_for(boot("a")), "creating a cluster requires all 3 nodes; 2 present");
}

// A node of a running cluster has lost its disk: the empty node must not bootstrap a second cluster.
TEST_F(BootstrapTest, NoClusterIsCreatedWhileAMemberOfAnotherIsPresent) {
  Founding founding(3);
  founding.link_up(peer("b"));
  founding.link_up(peer("c", {{7, 8}}));
  EXPECT_FALSE(attempt(founding, "a"));
  const std::string belongs = "node c belongs to cluster " + ClusterId{{7, 8}}.hex();
  EXPECT_TRUE(founding.waits_for(boot("a")).starts_with(belongs)) << founding.waits_for(boot("a"));
}

// More nodes than configured: one configuration is wrong, and it is unknown which.
TEST_F(BootstrapTest, NoClusterIsCreatedWithTooManyNodes) {
  Founding founding(2);
  founding.link_up(peer("b"));
  founding.link_up(peer("c"));
  EXPECT_FALSE(attempt(founding, "a"));
}

// ---- Nodes behind a DNS name: there may be more of them than the bootstrap needs.

class FoundingByName : public BootstrapTest {
 protected:
  FoundingByName() {
    founding.searches("");
    founding.link_up(peer("b"));
  }
  Founding founding{3, true};
};

TEST_F(FoundingByName, AllAddressesMustBeKnownFirst) {
  Founding fresh(2, true);
  fresh.link_up(peer("b"));
  EXPECT_FALSE(attempt(fresh, "a")) << "nobody has looked yet";
  founding.searches("somebody has not answered");
  founding.link_up(peer("c"));
  EXPECT_FALSE(attempt(founding, "a"));
  EXPECT_EQ(founding.waits_for(boot("a")), "all nodes are present; somebody has not answered");
  founding.searches("");
  EXPECT_TRUE(attempt(founding, "a"));
}

TEST_F(FoundingByName, ReportsTheSearchWithTheMissingNodes) {
  founding.searches("the name leads nowhere");
  EXPECT_EQ(founding.waits_for(boot("a")),
            "creating a cluster requires all 3 nodes; 2 present; the name leads nowhere");
}

TEST_F(FoundingByName, ReportsTooManyNodes) {
  founding.link_up(peer("c"));
  founding.link_up(peer("d"));
  EXPECT_FALSE(attempt(founding, "a"));
  EXPECT_NE(founding.waits_for(boot("a")).find("4 nodes are present"), std::string::npos)
      << founding.waits_for(boot("a"));
  founding.link_lost("c");
  EXPECT_TRUE(attempt(founding, "a"));
}

TEST_F(FoundingByName, ANodeThatConnectedCountsBeforeItIsReached) {
  founding.link_up(peer("c"));
  founding.came("c");
  founding.came("d");
  EXPECT_FALSE(attempt(founding, "a"));
  EXPECT_EQ(founding.waits_for(boot("a")), "node d has connected but is not yet reachable from this node");
  founding.left("d");
  EXPECT_TRUE(attempt(founding, "a"));
}

TEST_F(BootstrapTest, AListNamesTheNodes) {
  Founding founding(2);
  founding.link_up(peer("b"));
  founding.came("d");
  EXPECT_TRUE(attempt(founding, "a")) << "whoever knocks is none of them";
}

// There are more nodes than the bootstrap needs. Each knows all nodes that started before it, and all that
// reach it. Two clusters must never appear, whatever the order in which links are connected.
RC_GTEST_PROP(BootstrapProperty, TwoClustersAreNeverCreated, ()) {
  const auto nodes = *rc::gen::inRange<size_t>(2, 9);
  const auto wanted = *rc::gen::inRange<size_t>(2, nodes + 1);
  std::vector<Founding> all(nodes, Founding(wanted, true));
  const auto name = [](size_t node) { return "n" + std::to_string(node); };
  std::vector<std::set<size_t>> reached(nodes);
  std::set<size_t> founded;  // nodes that are in a cluster
  size_t clusters = 0;
  // What each node's DNS name returns: a prefix of the start order that includes the node itself. Nodes start
  // in the order of a permutation.
  std::vector<size_t> order(nodes);
  for (size_t i = 0; i < nodes; ++i) order[i] = i;
  for (size_t i = nodes; i > 1; --i) std::swap(order[i - 1], order[*rc::gen::inRange<size_t>(0, i)]);
  std::vector<std::pair<size_t, size_t>> dials;
  for (size_t i = 0; i < nodes; ++i) {
    for (size_t j = 0; j < i; ++j) {
      dials.emplace_back(order[i], order[j]);
      dials.emplace_back(order[j], order[i]);
    }
  }
  std::vector<size_t> views(nodes);  // length of that prefix
  for (size_t i = 0; i < nodes; ++i) views[order[i]] = *rc::gen::inRange<size_t>(i + 1, nodes + 1);
  for (size_t i = dials.size(); i > 1; --i) std::swap(dials[i - 1], dials[*rc::gen::inRange<size_t>(0, i)]);
  for (const auto& [from, to] : dials) {
    const auto place = static_cast<size_t>(std::find(order.begin(), order.end(), to) - order.begin());
    if (place >= views[from]) continue;
    reached[from].insert(to);
    all[from].link_up(peer(name(to), founded.contains(to) ? ClusterId{{1, 1}} : ClusterId{}));
    all[to].came(name(from));
    for (size_t self = 0; self < nodes; ++self) {
      const bool knows_all = reached[self].size() + 1 >= views[self];
      all[self].searches(knows_all ? "" : "others");
      if (founded.contains(self) || !attempt(all[self], name(self))) continue;
      ++clusters;
      founded.insert(self);
      for (const size_t member : reached[self]) founded.insert(member);
    }
  }
  RC_ASSERT(clusters <= 1U);
}

TEST_F(BootstrapTest, TwoWipedNodesOfThreeCreateNoCluster) {
  Founding founding(3);
  founding.link_up(peer("b"));
  EXPECT_FALSE(attempt(founding, "a"));
}

// "c" was empty when its link was opened. Then it joined the cluster, and the two others were wiped (seed
// 39313).
bool an_old_hello_creates_a_cluster() {
  Founding founding(3);
  founding.link_up(peer("c"));
  founding.link_up(peer("b"));
  founding.hellos["c"] = peer("c", {{7, 8}});
  return attempt(founding, "a").has_value();
}
TEST_F(BootstrapTest, ANodeThatHasJoinedSinceItsHelloIsNotEmpty) {
  EXPECT_FALSE(an_old_hello_creates_a_cluster());
#ifdef PATRONUS_MUTANTS
  set_mutant("kTrustOldHello");
  EXPECT_TRUE(an_old_hello_creates_a_cluster());
#endif
}

// "c" may have joined a cluster after its second hello, and before "b" was wiped.
TEST_F(BootstrapTest, AllAreAskedAgainIfOneHasAnotherDisk) {
  const std::vector<NodeId> both{"b", "c"};
  Random random(1);
  Founding founding(3);
  founding.link_up(peer("b"));
  founding.link_up(peer("c"));
  EXPECT_FALSE(founding.try_bootstrap(boot("a"), random));
  EXPECT_EQ(founding.begin_confirmation(boot("a")), both);
  EXPECT_FALSE(founding.try_bootstrap(boot("a"), random)) << "nobody has answered yet";
  PeerIdentity wiped = peer("b");
  wiped.incarnation = Incarnation{5};
  founding.link_up(peer("c"));
  founding.link_up(wiped);
  EXPECT_FALSE(founding.try_bootstrap(boot("a"), random));
  EXPECT_EQ(founding.begin_confirmation(boot("a")), both);
  founding.link_up(peer("c"));
  founding.link_up(wiped);
  EXPECT_TRUE(founding.begin_confirmation(boot("a")).empty());
  EXPECT_TRUE(founding.try_bootstrap(boot("a"), random));
}

#ifdef PATRONUS_MUTANTS
// Without the protection, the same two wiped nodes bootstrap a second cluster.
TEST_F(BootstrapTest, TheMutantCreatesAClusterWithAMajority) {
  set_mutant("kBootstrapWithMajority");
  Founding founding(3);
  founding.link_up(peer("b"));
  EXPECT_TRUE(attempt(founding, "a"));
}
#endif

TEST_F(BootstrapTest, EveryClusterHasItsOwnId) {
  const auto one = attempt(Founding(1), "a", 1);
  const auto other = attempt(Founding(1), "a", 2);
  EXPECT_TRUE(one->cluster_id);
  EXPECT_NE(one->cluster_id, other->cluster_id);
}

// If any number of nodes all see each other, exactly one bootstraps.
RC_GTEST_PROP(BootstrapProperty, ExactlyOneNodeCreatesTheCluster, ()) {
  const auto nodes = *rc::gen::inRange<size_t>(1, 8);
  size_t founders = 0;
  for (size_t self = 0; self < nodes; ++self) {
    Founding founding(nodes);
    for (size_t other = 0; other < nodes; ++other) {
      if (other != self) founding.link_up(peer("n" + std::to_string(other)));
    }
    if (attempt(founding, "n" + std::to_string(self))) ++founders;
  }
  RC_ASSERT(founders == 1U);
}

// A node that is left after the majority was lost continues alone: everything in its log is committed, under
// a new cluster id.
TEST(ForceNewCluster, OneNodeOfALostClusterContinuesWithItsData) {
  test::RaftCluster cluster(3);
  cluster.run(3s);
  const size_t leader = cluster.leader();
  ASSERT_LT(leader, 3U);
  const size_t survivor = (leader + 1) % 3;
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(cluster.propose(leader, "kept"));
  cluster.run(300ms);
  // The last entry reaches the survivor, but the survivor doesn't know that it is committed.
  cluster.cut_one_way(survivor, leader);
  ASSERT_TRUE(cluster.propose(leader, "the last"));
  const Index end = cluster.raft(survivor).log().last_index();
  for (const size_t lost : {leader, (leader + 2) % 3}) cluster[lost].down = true;
  cluster.run(5s);
  EXPECT_FALSE(cluster.raft(survivor).is_leader());
  cluster.boot(survivor);
  const ClusterId fresh{{5, 5}};
  const Term before = cluster.raft(survivor).term();
  cluster.step(survivor, [&](Raft& raft, RaftOutput& out) {
    const Member self{cluster[survivor].id, Incarnation{survivor + 1}, "p:1", "a:1", MemberState::kVoter};
    raft.bootstrap(cluster.now(), {fresh, {self}}, out);
  });
  cluster.deliver();
  cluster.run(1s);
  const Raft& raft = cluster.raft(survivor);
  ASSERT_TRUE(raft.is_leader());
  EXPECT_GT(raft.term(), before);
  EXPECT_EQ(raft.hard_state().cluster_id, fresh);
  EXPECT_GT(raft.commit(), end);
  EXPECT_EQ(raft.log().configuration().members.size(), 1U);
  EXPECT_EQ(raft.log().at(end).payload.view(), "the last");
  // The new cluster id is on its disk.
  EXPECT_EQ(cluster[survivor].disk.cluster_id, fresh);
  // The nodes of the old cluster and the new cluster don't accept each other.
  for (const size_t lost : {leader, (leader + 2) % 3}) cluster.boot(lost);
  cluster.heal();
  cluster.run(5s);
  EXPECT_TRUE(cluster.raft(survivor).is_leader());
  EXPECT_NE(cluster.raft(leader).hard_state().cluster_id, fresh);
}

// Two members of an abandoned cluster come back. They would be a majority.
TEST(ForceNewCluster, AbandonedNodesDoNotReviveTheOldCluster) {
  test::RaftCluster cluster(3);
  cluster.run(3s);
  ASSERT_LT(cluster.leader(), 3U);
  for (size_t i = 0; i < 3; ++i) cluster[i].down = true;
  for (size_t i = 0; i < 3; ++i) cluster.boot(i);
  cluster[2].down = true;
  cluster.raft(0).abstain();
  cluster.run(10s);
  EXPECT_EQ(cluster.leader(), SIZE_MAX) << "one asks for a vote and one gives none";
  // A node that hears a leader after all continues as a normal member.
  cluster.boot(2);
  cluster.run(3s);
  const size_t leader = cluster.leader();
  ASSERT_LT(leader, 3U);
  EXPECT_NE(leader, 0U);
  cluster[leader].down = true;
  cluster.run(10s);
  EXPECT_LT(cluster.leader(), 3U) << "its vote is needed, and given";
}

}  // namespace
}  // namespace patronus::bootstrap_test
