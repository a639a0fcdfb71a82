#include "io/programs/patronusctl/installer/balancer/balancer_ports.h"

#include <gtest/gtest.h>

#include <string>

namespace patronus::ctl::balancer_ports_test {
namespace {

contract::JoinAnswer with_redis() {
  return {
      .nodes = {{"a", "10.0.0.1:8443", "", "10.0.0.1:6379"}, {"b", "127.0.0.1:8443", "", "127.0.0.1:6380"}},
      .redis_port = 6379};
}

bool is_free(const Address&) { return true; }
bool is_taken(const Address&) { return false; }
bool has(const BalancerPorts& ports, const std::string& text) { return ports.text.contains(text); }

TEST(BalancerPorts, OpensOnlyWhatTheClusterHasTurnedOn) {
  EXPECT_EQ(balancer_ports({}, "", "", is_free).text, "");
  const BalancerPorts ports = balancer_ports(with_redis(), "# FRONT_REDIS=:1\n", "", is_free);
  EXPECT_EQ(ports.redis_port, 6379);
  EXPECT_TRUE(has(ports, ".if !defined(FRONT_REDIS)\n    setenv FRONT_REDIS \":6379 ssl crt ")) << ports.text;
  EXPECT_TRUE(has(ports, "FRONT_REDIS_NODE1 \"10.0.0.1:6379\""));
  EXPECT_TRUE(has(ports, "FRONT_REDIS_NODE2 \"127.0.0.1:6380 no-ssl\""));
  EXPECT_FALSE(has(ports, "FRONT_ETCD"));
}

TEST(BalancerPorts, AReloadForgetsPortsThatWereTurnedOff) {
  const BalancerPorts off =
      balancer_ports({}, "", balancer_ports(with_redis(), "", "", is_free).text, is_free);
  EXPECT_TRUE(has(off, "unsetenv"));
  EXPECT_FALSE(has(off, "FRONT_REDIS"));
}

TEST(BalancerPorts, FollowsTheOperatorsVariables) {
  EXPECT_TRUE(
      has(balancer_ports(with_redis(), "FRONT_BIND=\"10.0.0.5:443\"\n", "", is_free), "\"10.0.0.5:6379 ssl"));
  for (const char* defaults : {"FRONT_REDIS=127.0.0.1:6379\n", "FRONT_REDIS=\n"}) {
    const BalancerPorts ports = balancer_ports(with_redis(), defaults, "", is_taken);
    EXPECT_EQ(ports.redis_port, 0);
    EXPECT_TRUE(ports.warnings.empty());
    EXPECT_TRUE(has(ports, "FRONT_REDIS_NODE1"));
  }
}

TEST(BalancerPorts, LeavesOutAPortOfAnotherProgramButKeepsItsOwn) {
  const BalancerPorts taken = balancer_ports(with_redis(), "", "", is_taken);
  EXPECT_EQ(taken.redis_port, 0);
  EXPECT_EQ(taken.warnings.size(), 1U);
  EXPECT_FALSE(has(taken, "setenv FRONT_REDIS "));
  const std::string present = balancer_ports(with_redis(), "", "", is_free).text;
  EXPECT_EQ(balancer_ports(with_redis(), "", present, is_taken).text, present);
}

}  // namespace
}  // namespace patronus::ctl::balancer_ports_test
