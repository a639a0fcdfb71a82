// What the load balancers' probes of each other prove, and when the holder gives up the virtual IP address.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/services/cluster/reports/balancer_reach.h"

namespace patronus::api::balancer_reach_test {
namespace {

using contract::ReachState;

constexpr uint64_t kLongMs = 30'000;

// a holds the address, and all probes succeed.
class BalancersThatProbe : public testing::Test {
 protected:
  BalancersThatProbe() {
    for (const char* name : {"a", "b", "c"})
      all_.push_back(
          {name, std::string("at ") + name, all_.empty(), true, {.ports = {{443}}, .connections = 0}});
    for (ProbingBalancer& balancer : all_) {
      for (const contract::ProbeTarget& target : reach().targets_for(balancer.name, "virtual"))
        balancer.probes.results.push_back({target.name});
    }
  }

  ProbingBalancer& balancer(char name) { return all_.at(static_cast<size_t>(name - 'a')); }
  // `probers` has the names of those that fail.
  void close(const std::string& target, const std::string& probers, bool was_open = true,
             uint64_t ms = kLongMs) {
    for (const char name : probers) {
      for (contract::ProbeResult& result : balancer(name).probes.results) {
        if (result.name == target) result.closed = {{443, ms, was_open}};
      }
    }
  }
  void block_holder() {
    close("a", "bc");
    close("", "bc");
  }
  void block_all(bool was_open) {
    for (const char* target : {"a", "b", "c", ""}) close(target, "abc", was_open);
  }
  BalancerReach reach() const { return BalancerReach(all_); }
  ReachState state(const std::string& name) const { return reach().of_balancer(name).state; }

  std::vector<ProbingBalancer> all_;
};

TEST_F(BalancersThatProbe, OneThatNoPeerReachesIsUnreachable) {
  close("a", "b");
  EXPECT_EQ(state("a"), ReachState::kReached);
  close("a", "c", true, 3'000);
  EXPECT_EQ(state("a"), ReachState::kUnknown);
  block_holder();
  EXPECT_EQ(state("a"), ReachState::kUnreachable);
  EXPECT_EQ(reach().of_virtual_address().ports, std::vector<uint64_t>{443});
  EXPECT_TRUE(reach().must_yield("a"));
  EXPECT_FALSE(reach().must_yield("b"));
}

TEST_F(BalancersThatProbe, ASingleOneIsUnknown) {
  all_.resize(1);
  EXPECT_EQ(state("a"), ReachState::kUnknown);
  EXPECT_EQ(reach().of_virtual_address().state, ReachState::kUnknown);
  EXPECT_FALSE(reach().must_yield("a"));
}

TEST_F(BalancersThatProbe, AFirewallThatAdmitsOnlyClientsIsNoFault) {
  block_all(false);
  EXPECT_EQ(state("a"), ReachState::kUnverified);
  block_all(true);
  balancer('a').probes.ports.front().idle_ms = kLongMs;  // the last probe that came through
  EXPECT_EQ(state("a"), ReachState::kUnreachable);
  balancer('a').probes.ports.front().idle_ms = 1'000;
  for (const char* name : {"a", "b"}) EXPECT_EQ(state(name), ReachState::kUnverified);
  EXPECT_EQ(reach().of_virtual_address().state, ReachState::kUnverified);
}

TEST_F(BalancersThatProbe, ProbesOfTheHolderAreNoClientsOfTheVirtualAddress) {
  balancer('a').probes.ports.front().idle_ms = 1'000;
  close("", "bc");
  EXPECT_EQ(reach().of_virtual_address().state, ReachState::kUnreachable);
  close("", "bc", false);
  EXPECT_EQ(reach().of_virtual_address().state, ReachState::kUnverified);
}

TEST_F(BalancersThatProbe, TheHolderYieldsOnlyWithAllTheEvidence) {
  block_holder();
  const std::vector<ProbingBalancer> blocked = all_;
  const auto yields_after = [&](const auto& change) {
    all_ = blocked;
    change();
    return reach().must_yield("a");
  };
  EXPECT_FALSE(yields_after([&] { balancer('a').probes.connections = 1; }));
  EXPECT_FALSE(yields_after([&] { balancer('a').probes.connections.reset(); }));
  EXPECT_FALSE(yields_after([&] { close("a", "b", false); }));
  EXPECT_FALSE(yields_after([&] { block_all(true); }));
  EXPECT_FALSE(yields_after([&] { balancer('b').has_ready_node = balancer('c').has_ready_node = false; }));
  EXPECT_FALSE(yields_after([&] { balancer('c').probes.yielded_ms = 599'000; }));
  EXPECT_TRUE(yields_after([&] { balancer('c').probes.yielded_ms = 601'000; }));
}

TEST_F(BalancersThatProbe, BothEndsShowThatVrrpIsBlocked) {
  balancer('a').probes.results.back().lacks_vrrp = true;
  EXPECT_EQ(reach().without_vrrp("a"), std::vector<std::string>{"c"});
  EXPECT_EQ(reach().without_vrrp("c"), std::vector<std::string>{"a"});
  EXPECT_TRUE(reach().without_vrrp("b").empty());
}

}  // namespace
}  // namespace patronus::api::balancer_reach_test
