// Which peer gets which tunnel device, and what is blocked when a route is missing.
#include "io/programs/sdwan/site/tunnel_plan.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "io/programs/sdwan/routing/side_tables.h"
#include "tests/io/programs/sdwan/routed.h"

namespace patronus::ctl::agent::tunnel_plan_test {
namespace {

using Texts = std::vector<std::string>;

contract::PlannedPair peer(const std::string& policy, const std::string& id, const std::string& network,
                           uint64_t revision = 1) {
  return {.policy = policy,
          .peer = id,
          .peer_name = id,
          .networks = {network},
          .peer_agent = contract::PlannedPeer{id + std::string(43 - id.size(), 'A') + "=", Index{revision}}};
}

TunnelPlan tunnels_of(std::vector<contract::PlannedPair> pairs) {
  contract::PlanCopy plan;
  plan.take({.parts = {{.pairs = std::move(pairs)}}});
  return plan_tunnels(plan);
}

TEST(TunnelPlan, OnlyOverlappingPeersAreSetApart) {
  EXPECT_EQ(tunnels_of(
                {peer("p", "a", "10.1.0.0/16"), peer("p", "b", "10.1.2.0/24"), peer("q", "c", "10.3.0.0/16")})
                .apart,
            Texts{});
  EXPECT_EQ(tunnels_of({peer("p", "hub1", "10.0.0.0/8"), peer("q", "hub2", "10.0.0.0/8")}).apart,
            Texts{"hub2"});
  EXPECT_EQ(tunnels_of({peer("p", "a", "10.1.0.0/16"), peer("p", "b", "10.2.0.0/16"),
                        peer("q", "top", "10.0.0.0/8")})
                .apart,
            Texts{"top"});
}

TEST(TunnelPlan, SaysWhyAPeerGetsNoTunnel) {
  std::vector<contract::PlannedPair> hubs;
  for (const char* id : {"a", "b", "c", "d", "e"}) hubs.push_back(peer(id, id, "10.0.0.0/8"));
  EXPECT_EQ(tunnels_of(hubs).peers.at("e").obstacle, "more than 4 peers have overlapping networks");

  contract::PlannedPair thief = peer("p", "a", "10.1.0.0/16", 9);
  const contract::PlannedPair owner = peer("p", "b", "10.2.0.0/16", 5);
  thief.peer_agent->tunnel_key = owner.peer_agent->tunnel_key;
  const TunnelPlan both = tunnels_of({thief, owner});
  EXPECT_EQ(both.peers.at("a").obstacle, "a has the same WireGuard key as b");
  EXPECT_EQ(both.peers.at("b").obstacle, "");

  thief.peer_agent.reset();
  EXPECT_EQ(tunnels_of({thief}).peers.at("a").obstacle, "a has no agent");
}

TEST(SideRoutes, TheGuardBlocksAllButTheClusterPeersAndNameServers) {
  using namespace routing;
  const RoutingOptions options{.wireguard = true};
  const Wanted desired{.peer_addresses = {"192.0.2.5"}, .pairs = {pair_to("p", "hub", "0.0.0.0/0")}};
  const RouteLayout layout =
      lay_out(desired, {.allowed = networks_in("0.0.0.0/0"), .cluster = networks_in("203.0.113.1")});
  Texts routes;
  for (const auto& [route, hop] :
       side_routes(options, desired, layout, {.name_servers = networks_in("9.9.9.9 2620:fe::9")}))
    routes.push_back(route_arguments(route.network, hop));
  EXPECT_EQ(routes, (Texts{"unreachable 0.0.0.0/0", "throw 9.9.9.9/32", "throw 192.0.2.5/32",
                           "throw 203.0.113.1/32"}));
}

TEST(RouteLayoutWithTrouble, APairThatWorksComesBeforeAHigherPriority) {
  using namespace routing;
  Wanted desired{.pairs = {pair_to("p", "first", "10.0.0.0/8", 1), pair_to("q", "second", "10.0.0.0/8", 2)}};
  const auto winner = [&] {
    return lay_out(desired, {.allowed = networks_in("10.0.0.0/8")}).shares[0].networks.empty() ? "second"
                                                                                               : "first";
  };
  desired.pairs[0].trouble = Trouble::kBeyondLimits;
  EXPECT_STREQ(winner(), "second");
  desired.pairs[1].trouble = Trouble::kNoPath;
  EXPECT_STREQ(winner(), "first");
  desired.pairs[0].trouble = Trouble::kNoPath;
  EXPECT_STREQ(winner(), "first");
}

}  // namespace
}  // namespace patronus::ctl::agent::tunnel_plan_test
