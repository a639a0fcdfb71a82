// A component is as healthy as it last reported, and one that stops reporting has failed.
#include <gtest/gtest.h>

#include <string>

#include "core/node/health/health.h"
#include "core/node/node.h"

namespace patronus::health_test {
namespace {

using namespace std::chrono_literals;

Now at(int64_t seconds) { return {Instant{0} + std::chrono::seconds(seconds), WallTime{seconds * 1000}}; }

class HealthTest : public ::testing::Test {
 protected:
  void add(Duration silence = Duration::max()) { health_.add("disk", at(0), silence); }
  void good(int64_t second) { health_.ok("disk", at(second)); }
  void bad(int64_t second, const std::string& reason = "slow") { health_.failed("disk", reason, at(second)); }
  ComponentView disk(int64_t second) const { return health_.view(at(second))[0]; }

  Health health_;
};

TEST_F(HealthTest, AComponentCountsAsFailedUntilItsFirstReport) {
  add();
  EXPECT_FALSE(disk(0).ok);
  EXPECT_EQ(disk(0).reason, "has not reported yet");
  good(3);
  EXPECT_TRUE(disk(3).ok);
  EXPECT_EQ(disk(3).reason, "");
  EXPECT_EQ(disk(9).since, WallTime{3000});
}

TEST_F(HealthTest, HasFailedSinceTheFirstFailureInARow) {
  add(10s);
  good(1);
  bad(2, "slow");
  bad(3, "dead");
  EXPECT_EQ(disk(60).reason, "dead");
  EXPECT_EQ(disk(60).since, WallTime{2000});
}

TEST_F(HealthTest, ShowsRemarksOfHealthyComponents) {
  add(10s);
  health_.ok("disk", at(1), "is nearly full");
  EXPECT_TRUE(disk(1).ok);
  EXPECT_EQ(disk(1).reason, "is nearly full");
  good(2);
  EXPECT_EQ(disk(2).reason, "");
  EXPECT_TRUE(disk(12).ok);
  EXPECT_FALSE(disk(13).ok) << "silence";
}

TEST_F(HealthTest, SilencePastTheDeadlineIsAFailure) {
  add(10s);
  good(1);
  EXPECT_TRUE(disk(11).ok) << "not past it yet";
  EXPECT_FALSE(disk(12).ok);
  EXPECT_NE(disk(12).reason, "");
}

TEST_F(HealthTest, AReportEndsTheSilence) {
  add(10s);
  good(1);
  EXPECT_FALSE(disk(30).ok);
  good(31);
  EXPECT_TRUE(disk(31).ok);
}

TEST_F(HealthTest, IsHealthySinceTheReportThatEndedTheSilence) {
  add(10s);
  good(1);
  good(11);
  EXPECT_EQ(disk(11).since, WallTime{1000}) << "there was no silence";
  EXPECT_FALSE(disk(30).ok);
  good(31);
  EXPECT_TRUE(disk(32).ok);
  EXPECT_EQ(disk(32).since, WallTime{31'000});
}

TEST_F(HealthTest, AFailureAfterASilenceContinuesIt) {
  add(10s);
  good(1);
  bad(31, "dead");
  EXPECT_FALSE(disk(31).ok);
  EXPECT_EQ(disk(31).reason, "dead");
  EXPECT_EQ(disk(31).since, WallTime{11'000});
}

// The time since which a component has failed must not depend on when it is read.
TEST_F(HealthTest, TheStartOfASilenceDoesNotDependOnWhoAsks) {
  add(10s);
  good(1);
  const WallTime seen_first = disk(20).since;
  EXPECT_EQ(disk(60).since, seen_first);
  EXPECT_EQ(seen_first, WallTime{11'000});
}

TEST_F(HealthTest, AnUnknownComponentIsIgnored) {
  add();
  health_.ok("moon", at(1));
  EXPECT_EQ(health_.view(at(1)).size(), 1U);
  EXPECT_FALSE(disk(1).ok);
}

TEST_F(HealthTest, ComponentsAreShownInTheOrderTheyWereAdded) {
  for (const char* name : {"z", "a", "m"}) health_.add(name, at(0));
  health_.ok("a", at(1));
  const auto views = health_.view(at(1));
  ASSERT_EQ(views.size(), 3U);
  EXPECT_EQ(views[0].name, "z");
  EXPECT_EQ(views[1].name, "a");
  EXPECT_TRUE(views[1].ok);
  EXPECT_EQ(views[2].name, "m");
  EXPECT_FALSE(views[2].ok) << "one's report is not another's";
}

// If the SD-WAN engine hangs, it stops reporting, and its node becomes unready.
TEST(NodeHealth, FailsWhenItsEngineFallsSilent) {
  Boot boot;
  boot.id = "a";
  boot.incarnation = Incarnation{7};
  boot.election_timeout = 500ms;
  boot.heartbeat_interval = 100ms;
  boot.worker = "sdwan";
  Node node(std::move(boot), "test", at(0));
  Effects effects;
  node.start(at(0), effects);
  const auto report = [&](Now now, ComponentReport&& said) {
    node.step(now, Report(std::move(said)), effects);
  };
  const auto engine = [&](int64_t second) {
    for (const ComponentView& component : node.health().view(at(second))) {
      if (component.name == "sdwan") return component;
    }
    return ComponentView{};
  };
  EXPECT_FALSE(engine(0).ok) << "it has not turned yet";
  report(at(1), {"sdwan", true, "there are no sites"});
  EXPECT_TRUE(engine(11).ok);
  EXPECT_EQ(engine(11).reason, "there are no sites");
  EXPECT_FALSE(engine(12).ok);
  report(at(20), {"sdwan"});
  EXPECT_TRUE(engine(20).ok);
}

}  // namespace
}  // namespace patronus::health_test
