// What happens when the state of a node differs.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "core/node/limits.h"
#include "io/services/cluster/status/node_status.h"
#include "tests/core/node/small_cluster.h"
#include "tests/mutant_guard.h"

namespace patronus::test::state_comparison_test {
namespace {

using namespace std::chrono_literals;
using Names = std::set<NodeId>;
using Program = SmallCluster::Program;

constexpr Duration kInterval = limits::kComparisonInterval;
constexpr Duration kLongEnough = 3 * kInterval;

PutOp a_put() { return {"ns", "key", Blob("value"), "text/plain", {}}; }

void diverge(SmallCluster& cluster, const Names& nodes) {
  cluster.faulty = nodes;
  ASSERT_EQ(cluster.write("a", a_put()), Outcome::kOk);
  cluster.faulty.clear();
}

// The code of the node's component "state"; empty if that doesn't fail.
std::string code_of(const SmallCluster& cluster, const NodeId& id) {
  const std::vector<ComponentView> all = components_of(cluster[id], cluster.now());
  const auto at = std::ranges::find(all, "state", &ComponentView::name);
  return at == all.end() ? "" : at->code;
}

// False if that takes longer than until the next comparison.
bool is_found_out(SmallCluster& cluster, const NodeId& id) {
  for (const Instant until = cluster.now().mono + kInterval; cluster.now().mono <= until; cluster.pass(1ms)) {
    if (!code_of(cluster, id).empty()) return true;
  }
  return false;
}

TEST(StateComparison, AnIdleClusterComparesAndWritesNothing) {
  SmallCluster cluster;
  const Index last = cluster["a"].raft().log().last_index();
  cluster.pass(kLongEnough);
  for (const char* id : {"a", "b", "c"}) {
    EXPECT_EQ(cluster[id].comparison().standing(id).at, last);
    EXPECT_FALSE(cluster[id].comparison().has_doubts());
    EXPECT_LE(cluster.reports_to[id], 2 * (kLongEnough / kInterval + 1));
  }
  EXPECT_EQ(cluster["a"].raft().log().last_index(), last);
}

TEST(StateComparison, ANodeThatDiffersLetsItsClientsLeaveAndIsRebuilt) {
  SmallCluster cluster;
  diverge(cluster, {"c"});
  ASSERT_TRUE(is_found_out(cluster, "c"));
  EXPECT_EQ(code_of(cluster, "c"), "rebuilds");
  EXPECT_EQ(code_of(cluster, "a") + code_of(cluster, "b"), "");
  EXPECT_EQ(cluster.write("c", a_put()), Outcome::kOk);
  cluster.pass(SmallCluster::kGrace - 250ms);
  EXPECT_EQ(cluster.quarantined, Names{});
  EXPECT_FALSE(cluster["c"].vouches(cluster.now()));
  EXPECT_EQ(cluster.write("c", a_put()), Outcome::kNoLeader);
  cluster.pass(kInterval);
  EXPECT_EQ(cluster.quarantined, Names{"c"});
  const std::vector<Divergence> history = divergences_in(cluster["b"].store());
  ASSERT_EQ(history.size(), 1U);
  EXPECT_TRUE(history.front().node == "c" && history.front().has_majority);
}

TEST(StateComparison, WorksWhileTheIndexNeverRests) {
  SmallCluster cluster;
  diverge(cluster, {"b"});
  for (int i = 0; i < 44 && code_of(cluster, "b").empty(); ++i)
    ASSERT_EQ(cluster.write("a", a_put()), Outcome::kOk);
  EXPECT_EQ(code_of(cluster, "b"), "rebuilds");
}

TEST(StateComparison, ANodeThatLagsForAMomentCausesNoDispute) {
  for (const int later_writes : {0, 1, 20}) {
    SCOPED_TRACE(later_writes);
    SmallCluster cluster;
    cluster.lagging = {"c"};
    diverge(cluster, {"b"});
    cluster.connect("b");  // all report, and only two of them are at the same entry
    ASSERT_TRUE(cluster["a"].comparison().has_doubts());
    cluster.lagging.clear();
    for (int i = 0; i < later_writes; ++i) ASSERT_EQ(cluster.write("a", a_put()), Outcome::kOk);
    cluster.pass(kLongEnough);
    EXPECT_EQ(cluster.quarantined, Names{"b"});
    EXPECT_EQ(divergences_in(cluster["a"].store()).size(), 1U);
  }
}

size_t records_after_a_lag_of(Duration time) {
  SmallCluster cluster;
  cluster.lagging = {"c"};
  diverge(cluster, {"b"});
  cluster.connect("b");
  cluster.pass(time);
  return divergences_in(cluster["a"].store()).size();
}
TEST(StateComparison, ANodeThatLagsIsAwaitedButNotForEver) {
  EXPECT_EQ(records_after_a_lag_of(limits::kLaggardTimeout - 2s), 0U);
  EXPECT_EQ(records_after_a_lag_of(limits::kLaggardTimeout + 5s), 2U);
  const MutantGuard guard("kDisputeWithoutLaggard");
  EXPECT_EQ(records_after_a_lag_of(kInterval), 2U);
}

TEST(StateComparison, ALeaderThatDiffersStepsDownFirst) {
  SmallCluster cluster;
  diverge(cluster, {"a"});
  ASSERT_TRUE(is_found_out(cluster, "a"));
  cluster.pass(1s);
  EXPECT_FALSE(cluster["a"].raft().is_leader());
  cluster.pass(kInterval);
  EXPECT_EQ(cluster.quarantined, Names{"a"});
}

TEST(StateComparison, NodesAreRebuiltOneAtATime) {
  SmallCluster cluster{std::vector<Program>(5)};
  diverge(cluster, {"d", "e"});
  cluster.pass(kLongEnough);
  ASSERT_TRUE(cluster.quarantined == Names{"d"} || cluster.quarantined == Names{"e"});
  EXPECT_EQ(code_of(cluster, cluster.quarantined.contains("d") ? "e" : "d"), "waits");
}

TEST(StateComparison, AmongDifferentProgramsTheMinorityMayBeRight) {
  SmallCluster cluster({{}, {}, {protocol::kNewest, "1.1"}});
  diverge(cluster, {"c"});
  cluster.pass(kLongEnough);
  EXPECT_EQ(cluster.quarantined, Names{});
  EXPECT_EQ(code_of(cluster, "c"), "mixed_programs");
  EXPECT_EQ(divergences_in(cluster["a"].store()).size(), 1U);
}

Names rebuilt_a_second_time() {
  SmallCluster cluster;
  EXPECT_EQ(cluster.write("a", record(Divergence{"c", Incarnation{99}, Index{1}, 1, true})), Outcome::kOk);
  diverge(cluster, {"c"});
  cluster.pass(kLongEnough);
  return cluster.quarantined;
}
TEST(StateComparison, ANodeIsRebuiltOnce) {
  EXPECT_EQ(rebuilt_a_second_time(), Names{});
  const MutantGuard guard("kRebuildAgain");
  EXPECT_EQ(rebuilt_a_second_time(), Names{"c"});
}

TEST(StateComparison, WithoutAMajorityNobodyIsTakenForWrong) {
  SmallCluster cluster{std::vector<Program>(2)};
  diverge(cluster, {"b"});
  cluster.pass(kLongEnough);
  for (const char* id : {"a", "b"}) {
    EXPECT_EQ(code_of(cluster, id), "no_majority");
    EXPECT_TRUE(cluster[id].vouches(cluster.now()));
  }
  EXPECT_EQ(cluster.quarantined, Names{});
  EXPECT_EQ(divergences_in(cluster["a"].store()).size(), 2U);
}

// It may have got its state from the leader, which would then always win.
TEST(StateComparison, ANodeThatComesBackDecidesADisputeButNobodyIsRebuilt) {
  SmallCluster cluster;
  cluster.disconnect("c");
  diverge(cluster, {"b"});
  cluster.pass(kLongEnough);
  ASSERT_EQ(code_of(cluster, "a"), "no_majority");
  cluster.connect("c");
  cluster.pass(kLongEnough);
  EXPECT_EQ(code_of(cluster, "a"), "");
  EXPECT_EQ(code_of(cluster, "b"), "disputed_before");
  EXPECT_EQ(cluster.quarantined, Names{});
}

TEST(StateComparison, AMistakeOfAllNodesIsNoDifference) {
  const MutantGuard guard("kMisapplyPuts");
  SmallCluster cluster;
  diverge(cluster, {});
  cluster.pass(kLongEnough);
  EXPECT_FALSE(cluster["a"].comparison().has_doubts());
  EXPECT_EQ(cluster["b"].store().get("ns", "key")->content_type, "ns");
}

}  // namespace
}  // namespace patronus::test::state_comparison_test
