// Configurations that patronusctl writes for HAProxy and Prometheus.
#include "io/programs/patronusctl/machine/surroundings.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"

#include <gtest/gtest.h>

namespace patronus::ctl::surroundings_test {
namespace {

const NodeAddresses kTwo{{"a", "10.0.0.1:8443", "east"}, {"b", "[fd00::2]:8443"}};

TEST(Surroundings, HaproxyIsToldOfAllNodesAndOfNoOthers) {
  const std::string text = haproxy_nodes(kTwo);
  EXPECT_EQ(text.substr(text.find("global")),
            "global\n"
            "    setenv FRONT_NODE1 10.0.0.1:8443\n    setenv FRONT_ID1 a\n"
            "    setenv FRONT_PORT1 8443\n    setenv FRONT_ZONE1 east\n"
            "    setenv FRONT_NODE2 [fd00::2]:8443\n    setenv FRONT_ID2 b\n"
            "    setenv FRONT_PORT2 8443\n    unsetenv FRONT_ZONE2\n"
            "    setenv FRONT_NODE3 none\n"
            "    unsetenv FRONT_NODE4\n    unsetenv FRONT_NODE5\n    unsetenv FRONT_NODE6\n"
            "    unsetenv FRONT_NODE7\n");
  EXPECT_EQ(addresses_in(text), (std::vector<std::string>{"10.0.0.1:8443", "[fd00::2]:8443"}));
}

TEST(Surroundings, OtherSettingsOfHaproxyStay) {
  const std::string once =
      balancer::with_our_configuration("#CONFIG=x\nFRONT_STATS=10.0.0.5:8404\nEXTRAOPTS=\"-de\"\n");
  EXPECT_TRUE(once.starts_with("#CONFIG=x\nFRONT_STATS=10.0.0.5:8404\nCONFIG=/etc/haproxy/patronus.cfg\n"))
      << once;
  EXPECT_EQ(once.find("-de"), std::string::npos);
  EXPECT_EQ(balancer::with_our_configuration(once), once);
}

TEST(Surroundings, PrometheusAsksEachNode) {
  const std::string text =
      prometheus_config(kTwo, {{"10.0.0.5:8404", "10.0.0.6:8404"}, {"10.0.0.1:9190"}, "localhost:9093"});
  EXPECT_NE(text.find("['10.0.0.1:8443', '[fd00::2]:8443']"), std::string::npos) << text;
  EXPECT_NE(text.find("['10.0.0.1:9190']"), std::string::npos);
  EXPECT_NE(text.find("      - targets: ['10.0.0.5:8404']\n      - targets: ['10.0.0.6:8404']\n"),
            std::string::npos)
      << text;
  EXPECT_NE(text.find("targets: ['localhost:9093']"), std::string::npos) << text;
}

TEST(Surroundings, PrometheusAsksNothingThatIsOnLoopbackByDefault) {
  for (const char* absent : {"haproxy", "litestream", "9190", "alerting"})
    EXPECT_EQ(prometheus_config(kTwo, {}).find(absent), std::string::npos) << absent;
}

}  // namespace
}  // namespace patronus::ctl::surroundings_test
