// The decisions of a site's agent besides liveness: where it listens, how it reaches the cluster, and what it
// reports.
#include <gtest/gtest.h>

#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "io/programs/sdwan/site/placement.h"
#include "io/programs/sdwan/site/route_reports.h"
#include "io/programs/sdwan/site/ways.h"

namespace patronus::ctl::agent::site_agent_parts_test {
namespace {

using namespace std::chrono_literals;

std::string place(const std::string& ip, const std::string& gateway = "", const std::string& device = "",
                  bool is_only = false) {
  const std::vector<Interface> here{{"eth0", *Network::parse("198.51.100.7/24")},
                                    {"eth1", *Network::parse("192.168.8.2/24")},
                                    {"lo", *Network::parse("192.0.2.1/32")}};
  const auto result = place_line({"line.example:7000", "fiber", gateway, device}, ip, is_only, here);
  return result.ok() ? result->text() : result.message();
}

TEST(LinePlacement, BindsALocalAddressToItsOwnDevice) {
  EXPECT_EQ(place("198.51.100.7"), "198.51.100.7:7000 on eth0");
  EXPECT_EQ(place("198.51.100.7", "", "wg0"), "198.51.100.7:7000 on eth0");
  EXPECT_EQ(place("192.0.2.1"), "192.0.2.1:7000");
  EXPECT_EQ(place("127.0.0.9"), "127.0.0.9:7000");
}

TEST(LinePlacement, FindsALineBehindNatByItsInterfaceOrGateway) {
  EXPECT_EQ(place("203.0.113.9", "", "eth1"), "192.168.8.2:7000 on eth1");
  EXPECT_EQ(place("203.0.113.9", "192.168.8.1"), "192.168.8.2:7000 on eth1");
  EXPECT_EQ(place("2001:db8::9", "", "eth1"), "[::]:7000 on eth1");
  EXPECT_EQ(place("", "", "", true), "0.0.0.0:7000");
}

TEST(LinePlacement, SaysWhyALineHasNoPlace) {
  EXPECT_EQ(place("203.0.113.9", "", "ppp0"), "interface ppp0 is missing or has no address");
  EXPECT_EQ(place("203.0.113.9", "10.0.0.1"), "no interface is on the same network as gateway 10.0.0.1");
  EXPECT_EQ(place(""), "the host name has not been resolved");
  EXPECT_NE(place("203.0.113.9").find("behind NAT"), std::string::npos);
}

const std::vector<Way> kLines{{"192.0.2.2", "eth1"}, {"192.0.2.1", "eth0"}};

TEST(WayChooser, ChangesLineAndNodeAfterSilence) {
  WayChooser chooser(3, 0);
  ASSERT_TRUE(chooser.failed(false, kLines));
  EXPECT_EQ(chooser.current(), (Attempt{kLines[0], 1}));
}

TEST(WayChooser, KeepsItsWayWhileNodesRefuse) {
  WayChooser chooser(3, 2);
  for (const size_t endpoint : {0U, 1U}) {
    ASSERT_TRUE(chooser.failed(true, kLines));
    EXPECT_EQ(chooser.current(), (Attempt{{}, endpoint}));
  }
  EXPECT_FALSE(chooser.failed(true, kLines));
}

TEST(WayChooser, TriesEachWayWithEachNodeOnceInARound) {
  WayChooser chooser(3, 0);
  std::multiset<Attempt> tried{chooser.current()};
  while (chooser.failed(false, kLines)) tried.insert(chooser.current());
  EXPECT_EQ(tried.size(), 9U);
  EXPECT_EQ(std::set<Attempt>(tried.begin(), tried.end()).size(), 9U);
}

class RouteReportsTest : public ::testing::Test {
 protected:
  RouteReportsTest() {
    plan_with("a");
    apply("a");
  }
  void plan_with(const std::string& selected, const std::optional<contract::RouteView>& recorded = {}) {
    const contract::PlannedPair pair{
        .policy = kId.first, .peer = kId.second, .selected_path = selected, .recorded = recorded};
    reports_.follow(plan_.take({.parts = {{.pairs = {pair}}}}));
  }
  void apply(const std::string& path) {
    reports_.expect(kId, path);
    reports_.take(kId, {RouteState::kApplied, path});
  }
  std::vector<contract::RouteView> reported(Duration at) {
    std::vector<contract::RouteView> views;
    for (const contract::ReportedRoute& route : reports_.next(Instant{} + at).routes)
      views.push_back(route.applied);
    return views;
  }

  const RouteReports::PairId kId{"voice", "oslo"};
  const contract::RouteView kOnA{RouteState::kApplied, "a"};
  contract::PlanCopy plan_;
  RouteReports reports_{plan_};
};

TEST_F(RouteReportsTest, RepeatsARouteUntilThePlanShowsIt) {
  EXPECT_EQ(reported(0s), std::vector{kOnA});
  EXPECT_TRUE(reported(1s).empty());
  EXPECT_EQ(reported(6s), std::vector{kOnA});
  plan_with("a", kOnA);
  EXPECT_TRUE(reported(7s).empty());
  EXPECT_TRUE(reported(60s).empty());
}

TEST_F(RouteReportsTest, TellsADetourFromASwitchThatIsUnderWay) {
  plan_with("b", kOnA);
  reports_.expect(kId, "b");
  EXPECT_TRUE(reported(0s).empty());
  apply("c");
  EXPECT_EQ(reported(1s), (std::vector<contract::RouteView>{{RouteState::kLeftDeadLine, "c"}}));
}

}  // namespace
}  // namespace patronus::ctl::agent::site_agent_parts_test
