#include "io/programs/sdwan/routing/layout.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/io/programs/sdwan/routed.h"

namespace patronus::ctl::routing {
namespace {

class RouteLayouts : public ::testing::Test {
 protected:
  std::string share(size_t pair) const {
    return networks_text(lay_out(wanted, machine).shares.at(pair).networks);
  }
  PairShare whole_share(size_t pair) const { return lay_out(wanted, machine).shares.at(pair); }
  std::string exceptions() const {
    const auto all = lay_out(wanted, machine).exceptions;
    return networks_text({all.begin(), all.end()});
  }

  Wanted wanted;
  MachineNetworks machine{.allowed = networks_in("0.0.0.0/0 ::/0")};
};

TEST_F(RouteLayouts, TheLowerPriorityWinsAndNoneComesLast) {
  wanted.pairs = {pair_to("a", "hub", "10.2.0.0/16"), pair_to("b", "hub", "10.2.0.0/16", 20),
                  pair_to("c", "hub", "10.2.0.0/16", 3)};
  EXPECT_EQ(share(2), "10.2.0.0/16");
  EXPECT_EQ(share(0) + share(1), "");
  EXPECT_EQ(whole_share(0).note, "10.2.0.0/16 is already routed by policy c to hub");
  EXPECT_FALSE(whole_share(0).is_restricted);
}

TEST_F(RouteLayouts, ThePolicysIdDecidesBetweenEqualPriorities) {
  wanted.pairs = {pair_to("b", "x", "10.2.0.0/16", 5), pair_to("a", "y", "10.2.0.0/16", 5)};
  EXPECT_EQ(share(0), "");
  EXPECT_EQ(share(1), "10.2.0.0/16");
}

TEST_F(RouteLayouts, TheWinnerTakesLongerPrefixesOfTheLoserToo) {
  wanted.pairs = {pair_to("a", "x", "10.2.3.0/24 10.3.0.0/24", 2), pair_to("b", "y", "10.2.0.0/16", 1),
                  pair_to("c", "z", "10.0.0.0/8", 3)};
  EXPECT_EQ(share(0), "10.3.0.0/24");
  EXPECT_EQ(share(1), "10.2.0.0/16");
  EXPECT_EQ(share(2), "10.0.0.0/8");
}

TEST_F(RouteLayouts, SitesOfOnePolicyMayLieWithinEachOtherButNotBeEqual) {
  wanted.pairs = {pair_to("p", "a", "10.0.0.0/8"), pair_to("p", "b", "10.2.0.0/16"),
                  pair_to("p", "c", "10.2.0.0/16")};
  EXPECT_EQ(share(0), "10.0.0.0/8");
  EXPECT_EQ(share(1), "10.2.0.0/16");
  EXPECT_EQ(share(2), "");
}

TEST_F(RouteLayouts, OnlyTheAllowedPartsOfANetworkAreRouted) {
  machine.allowed = networks_in("10.2.0.0/16 10.4.0.0/16");
  wanted.pairs = {pair_to("a", "x", "10.2.1.0/24"), pair_to("b", "x", "192.168.0.0/16 ::/0"),
                  pair_to("c", "x", "0.0.0.0/0")};
  EXPECT_EQ(share(0), "10.2.1.0/24");
  EXPECT_FALSE(whole_share(0).is_restricted);
  EXPECT_EQ(share(1), "");
  EXPECT_EQ(whole_share(1).note, "192.168.0.0/16 is outside the networks allowed by --route");
  EXPECT_EQ(share(2), "10.2.0.0/16, 10.4.0.0/16");
  EXPECT_EQ(whole_share(2).note, "--route restricts 0.0.0.0/0 to 10.2.0.0/16, 10.4.0.0/16");
}

TEST_F(RouteLayouts, WhatMustStayIsNeverRouted) {
  wanted.own_networks = networks_in("10.1.0.0/16");
  wanted.peer_addresses = {"192.0.2.5"};
  machine.connected = networks_in("172.16.0.0/24");
  machine.cluster = networks_in("203.0.113.1");
  for (const char* network :
       {"10.1.0.0/16", "10.1.7.0/24", "172.16.0.128/25", "203.0.113.1/32", "192.0.2.5/32"}) {
    wanted.pairs = {pair_to("a", "x", network)};
    EXPECT_EQ(share(0), "") << network;
    EXPECT_TRUE(whole_share(0).is_restricted) << network;
  }
}

TEST_F(RouteLayouts, WhatMustStayIsAnExceptionOfWiderRoutes) {
  wanted.own_networks = networks_in("10.1.0.0/16 fd00:1::/48");
  wanted.peer_addresses = {"192.0.2.5", "2001:db8::5", "no address"};
  machine.connected = networks_in("172.16.0.0/24");
  machine.cluster = networks_in("203.0.113.1");
  wanted.pairs = {pair_to("a", "x", "0.0.0.0/0")};
  EXPECT_EQ(exceptions(), "10.1.0.0/16, 172.16.0.0/24, 192.0.2.5/32, 203.0.113.1/32");
  wanted.pairs = {pair_to("a", "x", "10.0.0.0/8 ::/0")};
  EXPECT_EQ(exceptions(), "10.1.0.0/16, 2001:db8::5/128, fd00:1::/48");
  wanted.pairs = {pair_to("a", "x", "10.2.0.0/16")};
  EXPECT_EQ(exceptions(), "");
}

}  // namespace
}  // namespace patronus::ctl::routing
