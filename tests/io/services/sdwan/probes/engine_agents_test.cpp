// Lines and paths that an agent measures in place of the nodes.
#include <gtest/gtest.h>

#include "io/services/sdwan/probes/metering.h"
#include "tests/io/services/sdwan/probes/engine_fixture.h"

namespace patronus::sdwan::test::engine_agents_test {
namespace {

class EngineWithAgents : public EngineTest {
 protected:
  void apply_at_agents(const SiteAgentOp& op) {
    ASSERT_EQ(tables_.apply(op, Index{++index_}, Stamp{1, world_.now().wall.unix_ms}).outcome, Outcome::kOk);
  }
  void join_with_tunnels(const std::string& site) {
    apply_at_agents(InviteSitesOp{site, "hash", {site}, 60'000});
    apply_at_agents(ClaimSiteOp{site, site, "credential", {}, {"key of " + site}});
  }
};

TEST_F(EngineWithAgents, LeavesTheirResultsAloneUntilTheyFallSilent) {
  add_policy();
  join_with_tunnels("s1");
  apply(VerdictsOp{{{"s1", endpoint(1).second, true, 1}}, {{path(), PathStatus::kUp, 7'000, 0, 0, 99}}});
  world_.run(1s);
  const ResponderCounts before = (**sites_[0]).counts();
  world_.run(59s);
  EXPECT_EQ((**sites_[0]).counts(), before);
  EXPECT_EQ(held(1), true);
  EXPECT_EQ(path_held(), PathStatus::kUp);
  EXPECT_EQ((*node()).latest(path()).value().latency_us, 7'000U);
  world_.run(20s);
  EXPECT_EQ(held(1), false);
  EXPECT_EQ(path_held(), PathStatus::kDown);
}

TEST_F(EngineWithAgents, ANewLeaderGivesThemTime) {
  node().leads = false;
  join_with_tunnels("s1");
  apply(VerdictsOp{{{"s1", endpoint(1).second, true, 1}}, {}});
  world_.run(200s);
  node().leads = true;
  world_.run(60s);
  EXPECT_EQ(held(1), true);
}

TEST_F(EngineWithAgents, IsNotCutOffWhereItProbesNothing) {
  for (const char* site : {"s1", "s2", "s3", "s4"}) join_with_tunnels(site);
  world_.run(30s);
  EXPECT_FALSE(figures().is_cut_off);
}

TEST_F(EngineWithAgents, AnIdleMeteredLineTakesLittle) {
  apply(PutSiteOp{"s1", false, {"shop", {{"a:1", "fiber", 0}, {"a:2", "4G-LTE", 0}}, 1}, {}});
  apply(PutSiteOp{"s2", false, {"hub", {{"b:1", "fiber", 0}, {"b:2", "dsl", 0}}, 1}, {}});
  add_policy();
  apply(VerdictsOp{{}, {{{"s1", "a:1", "s2", "b:1"}, PathStatus::kUp, 7'000, 0, 0, 99}}});
  const std::vector<uint64_t> of_nodes = monthly_probe_bytes(tables_, *tables_.site("s1"), 3, 1s);
  EXPECT_NEAR(static_cast<double>(of_nodes.at(0)), 13.9e9, 0.2e9);
  EXPECT_LT(of_nodes.at(1), 50'000'000U);
  join_with_tunnels("s1");
  join_with_tunnels("s2");
  EXPECT_LT(monthly_probe_bytes(tables_, *tables_.site("s1"), 3, 1s).at(1), 30'000'000U);
}

}  // namespace
}  // namespace patronus::sdwan::test::engine_agents_test
