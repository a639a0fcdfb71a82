#include "io/programs/sdwan/routing/keeper.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "io/base/json/utf8.h"
#include "tests/io/programs/sdwan/routed.h"

namespace patronus::ctl::routing {
namespace {

struct RecordingTarget final : RouteTarget {
  BatchResult apply(const RouteBatch& batch) override {
    std::string text = batch.is_complete ? "all:" : "some:";
    for (const PairRoute& route : batch.routes)
      text += " " + route.network.text() + " " + (route.pair->path ? route.pair->path->id : "stays");
    for (const Network& network : batch.exceptions) text += " except " + network.text();
    batches.push_back(text + (batch.keeps_address_exceptions ? " and earlier ones" : ""));
    return result;
  }
  bool repairs() const override { return false; }

  std::vector<std::string> batches;
  BatchResult result;
};

class RouteKeepers : public ::testing::Test {
 protected:
  RouterProgress follow() {
    keeper.follow(wanted, machine);
    return keeper.apply();
  }

  RecordingTarget target;
  RouteKeeper keeper{RoutingMode::kOn, target};
  Wanted wanted{.pairs = {pair_to("p", "a", "10.2.0.0/16"), pair_to("p", "b", "10.3.0.0/16")}};
  MachineNetworks machine{.allowed = networks_in("10.0.0.0/8")};
};

TEST_F(RouteKeepers, ASwitchAtALargeHubSendsAndReportsOnePair) {
  wanted.pairs.clear();
  for (int i = 0; i < 16'000; ++i)
    wanted.pairs.push_back(pair_to(
        "p", std::to_string(i), "10." + std::to_string(i / 256) + "." + std::to_string(i % 256) + ".0/24"));
  EXPECT_EQ(follow().outcomes.size(), 16'000U);
  keeper.switch_path({"p", "258"}, path_over("203.0.113.1"));
  const RouterProgress progress = keeper.apply();
  EXPECT_EQ(target.batches.back(), "some: 10.1.2.0/24 over 203.0.113.1");
  ASSERT_EQ(progress.outcomes.size(), 1U);
  EXPECT_EQ(progress.outcomes[0].outcome, (Outcome{RouteState::kApplied, "over 203.0.113.1"}));
}

TEST_F(RouteKeepers, TheFirstPathOverATunnelNeedsTheGuardTable) {
  for (DesiredPair& pair : wanted.pairs) pair.path.reset();
  wanted.pairs[0].uses_tunnels = true;
  follow();
  EXPECT_TRUE(keeper.switch_path({"p", "a"}, path_over("203.0.113.1")));
  EXPECT_FALSE(keeper.switch_path({"p", "a"}, path_over("203.0.113.2")));
  EXPECT_FALSE(keeper.switch_path({"p", "b"}, path_over("203.0.113.1")));
}

TEST_F(RouteKeepers, OnlyAChangeOfNetworksNeedsACompleteBatch) {
  follow();
  EXPECT_TRUE(follow().outcomes.empty());
  EXPECT_EQ(target.batches.size(), 1U);
  wanted.pairs[1].path = path_over("203.0.113.1");
  follow();
  EXPECT_EQ(target.batches.back(), "some: 10.3.0.0/16 over 203.0.113.1");
  wanted.pairs.erase(wanted.pairs.begin());
  follow();
  EXPECT_EQ(target.batches.back(), "all: 10.3.0.0/16 over 203.0.113.1");
  machine.cluster = networks_in("10.3.0.9");
  keeper.set_machine(machine);
  EXPECT_TRUE(keeper.apply().outcomes.empty());
  EXPECT_EQ(target.batches.back(), "all: 10.3.0.0/16 over 203.0.113.1 except 10.3.0.9/32");
}

TEST_F(RouteKeepers, EarlierExceptionsStayUntilAllNamesAreResolved) {
  wanted.pairs.pop_back();
  for (bool* is_unresolved : {&wanted.has_unresolved_peer, &machine.has_unresolved_cluster}) {
    RouteKeeper restarted(RoutingMode::kOn, target);
    target.batches.clear();
    for (const bool value : {true, true, false, false}) {
      *is_unresolved = value;
      restarted.follow(wanted, machine);
      (void)restarted.apply();
    }
    EXPECT_EQ(target.batches, (std::vector<std::string>{"all: 10.2.0.0/16 over 198.51.100.1 and earlier ones",
                                                        "all: 10.2.0.0/16 over 198.51.100.1"}));
  }
}

TEST_F(RouteKeepers, APairWithoutAPathKeepsItsLastRoute) {
  wanted.pairs[1].path.reset();
  EXPECT_EQ(follow().outcomes.at(1).outcome.state, RouteState::kNothingToRoute);
  wanted.pairs[0].path.reset();
  wanted.pairs[0].networks = networks_in("10.4.0.0/16");
  EXPECT_TRUE(follow().outcomes.empty());
  EXPECT_EQ(target.batches.back(), "all: 10.4.0.0/16 over 198.51.100.1 10.3.0.0/16 stays");
}

TEST_F(RouteKeepers, AFailedBatchIsRepeatedWholeUntilItSucceeds) {
  follow();
  target.result.error = "no login at the router";
  keeper.switch_path({"p", "a"}, path_over("203.0.113.1"));
  EXPECT_EQ(keeper.apply().outcomes.at(0).outcome,
            (Outcome{RouteState::kFailed, "", "no login at the router"}));
  target.result = {};
  keeper.check();
  EXPECT_EQ(keeper.apply().outcomes.at(0).outcome, (Outcome{RouteState::kApplied, "over 203.0.113.1"}));
  EXPECT_EQ(target.batches.back(), "all: 10.2.0.0/16 over 203.0.113.1 10.3.0.0/16 over 198.51.100.1");
  keeper.check();
  EXPECT_TRUE(keeper.apply().outcomes.empty());
  EXPECT_EQ(target.batches.size(), 3U);
}

TEST_F(RouteKeepers, AFailedRouteFailsOnlyItsPairWithAMessageThatTheClusterTakes) {
  std::string cause;
  for (int i = 0; i < 300; ++i) cause += "€";
  target.result.route_errors[wanted.pairs[1].networks[0]] = cause;
  const RouterProgress progress = follow();
  EXPECT_EQ(progress.outcomes.at(0).outcome.state, RouteState::kApplied);
  const Outcome& failed = progress.outcomes.at(1).outcome;
  EXPECT_EQ(failed.state, RouteState::kFailed);
  EXPECT_LE(failed.message.size(), limits::kAgentMessageBytesMax);
  EXPECT_TRUE(json::is_valid_utf8(failed.message));
}

TEST_F(RouteKeepers, NothingReachesTheTargetWhileRoutingIsOff) {
  RouteKeeper off(RoutingMode::kOff, target);
  off.follow(wanted, machine);
  EXPECT_EQ(off.apply().outcomes.at(0).outcome.state, RouteState::kRoutingOff);
  EXPECT_TRUE(target.batches.empty());
}

TEST(CheckPaces, OnlyLastingSlownessMakesChecksRarer) {
  using namespace std::chrono_literals;
  CheckPace pace;
  for (size_t i = 1; i < CheckPace::kRecentChecks; ++i) EXPECT_EQ(pace.interval_after(2s), 3s);
  EXPECT_EQ(pace.interval_after(2s), 60s);
  EXPECT_EQ(pace.interval_after(200ms), 10s);
  EXPECT_EQ(pace.interval_after(10ms), 3s);
  EXPECT_EQ(pace.interval_after(2s), 3s);
}

}  // namespace
}  // namespace patronus::ctl::routing
