// How soon the SD-WAN engine detects that an endpoint or a path is down, up again, or has changed.
#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <string>

#include "core/base/random.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/score.h"
#include "tests/io/services/sdwan/probes/engine_fixture.h"

namespace patronus::sdwan::test::probe_detection_test {
namespace {

using DetectionTest = EngineTest;

TEST_F(DetectionTest, SaysWhoFallsSilentAndWhoComesBack) {
  world_.run(15s);
  for (uint8_t i = 1; i <= 4; ++i) EXPECT_EQ(held(i), true);
  sites_[1]->die();
  world_.run(6s);
  EXPECT_EQ(held(2), true) << "not after a few";
  world_.run(8s);
  EXPECT_EQ(held(2), false);
  EXPECT_EQ(held(1), true);
  sites_[1]->revive();
  world_.run(5s);
  EXPECT_EQ(held(2), false);
  world_.run(8s);
  EXPECT_EQ(held(2), true);
  size_t told = 0;
  for (const VerdictsOp& op : node().verdicts) {
    for (const EndpointVerdict& verdict : op.endpoints)
      if (verdict.site == "s2") ++told;
  }
  EXPECT_EQ(told, 3U) << "reachable, not, and again";
}

TEST_F(DetectionTest, FindsAPathDownWhenTheSecondSiteIsSilentOrTheFirst) {
  add_policy();
  world_.run(80s);
  ASSERT_EQ(path_held(), PathStatus::kUp);
  sites_[1]->die();
  world_.run(20s);
  EXPECT_EQ(path_held(), PathStatus::kDown);
  EXPECT_EQ((*node()).latest(path())->loss_ppm, 1'000'000U) << "what was before says nothing of it now";
  sites_[1]->revive();
  world_.run(80s);
  ASSERT_NE(path_held(), PathStatus::kDown);
  sites_[0]->die();
  world_.run(20s);
  EXPECT_EQ(path_held(), PathStatus::kDown);
}

// Three misses, one second apart, then five quick probes. When they are over, the path is known to be down,
// and the policy chooses another one at once.
TEST_F(DetectionTest, FindsADeadEndLikeBfd) {
  add_policy();
  world_.run(80s);
  ASSERT_NE(selected_path(tables_, pair()), nullptr);
  for (const uint8_t dead : std::initializer_list<uint8_t>{2, 1}) {
    const Instant died = world_.mono;
    sites_[dead - 1U]->die();
    while (path_held() != PathStatus::kDown || held(dead) != false) {
      ASSERT_LT(world_.mono - died, 3 * kInterval + 2 * limits::kProbeTimeout + 1s);
      world_.run(100ms);
    }
    EXPECT_GT(world_.mono - died, 2 * kInterval + limits::kProbeTimeout) << "not after a hiccup";
    EXPECT_EQ(selected_path(tables_, pair()), nullptr);
    EXPECT_EQ(tables_.paths().at(path())->verdict.loss_ppm, 1'000'000U);
    sites_[dead - 1U]->revive();
    world_.run(5s);
    EXPECT_EQ(path_held(), PathStatus::kDown) << "not after the first answers";
    world_.run(7s);
    EXPECT_EQ(path_held(), PathStatus::kUp);
    EXPECT_EQ(tables_.paths().at(path())->verdict.loss_ppm, 0U) << "it is not held against it";
    world_.run(60s);
  }
}

TEST_F(DetectionTest, ALineThatLosesOneInTenStaysUp) {
  add_policy();
  Random random(11);
  world_.line = [&](const UdpAddress& from, const UdpAddress&, std::string&) {
    const bool is_lost = !is_from_node(from) && random.below(100) < 10;
    return is_lost ? std::vector<Duration>{} : std::vector<Duration>{1ms};
  };
  world_.run(40s);
  const size_t before = node().verdicts.size();
  world_.run(3h);
  for (size_t i = before; i < node().verdicts.size(); ++i) {
    for (const EndpointVerdict& verdict : node().verdicts[i].endpoints) EXPECT_TRUE(verdict.reachable);
    for (const PathVerdict& verdict : node().verdicts[i].paths) EXPECT_NE(verdict.status, PathStatus::kDown);
  }
}

// After a large change, the replicated state follows the leader's measurements within two seconds.
TEST_F(DetectionTest, TheClusterFollowsALineThatChanges) {
  add_policy();
  Duration delay = 10ms;
  world_.line = [&](const UdpAddress& from, const UdpAddress& to, std::string&) {
    const bool between_sites = !is_from_node(from) && !is_from_node(to);
    return std::vector<Duration>{between_sites ? delay : Duration(1ms)};
  };
  world_.run(80s);
  delay = 100ms;
  world_.run(4s);
  for (int i = 0; i < 50; ++i) {
    const auto measured = (*node()).since(path(), WallTime{world_.now().wall.unix_ms - 2'500});
    const uint32_t held = tables_.paths().at(path())->verdict.latency_us;
    EXPECT_GE(held, measured.front().latency_us * 9 / 10 - 1'000) << i;
    world_.run(1s);
  }
  EXPECT_NEAR(tables_.paths().at(path())->verdict.latency_us, 200'000, 20'000);
}

// The score stays good, so only the policy's limit can degrade the path.
TEST_F(DetectionTest, EachLimitOfAPolicyDegradesAPathUntilItsLineRecovers) {
  using Delays = std::vector<Duration>;
  const std::pair<PolicyFields, Delays (*)(size_t)> cases[] = {
      {{"p", true, "s1", "s2", PathPreference::kScore, 20'000, {}, {}}, [](size_t) { return Delays{40ms}; }},
      {{"p", true, "s1", "s2", PathPreference::kScore, {}, 1'000, {}},
       [](size_t count) { return Delays{count % 2 == 0 ? 1ms : 6ms}; }},
      {{"p", true, "s1", "s2", PathPreference::kScore, {}, {}, 10'000},
       [](size_t count) { return count % 25 == 0 ? Delays{} : Delays{1ms}; }}};
  add_policy();
  for (const auto& one : cases) {
    apply(PutPolicyOp{"p", false, one.first, {}});
    size_t count = 0;
    for (const bool is_bad : {true, false}) {
      world_.line = [&](const UdpAddress& from, const UdpAddress& to, std::string&) {
        return is_bad && from == place(1) && to == place(2) ? one.second(++count) : Delays{1ms};
      };
      world_.run(90s);
      EXPECT_EQ(path_held(), is_bad ? PathStatus::kDegraded : PathStatus::kUp);
      EXPECT_GE(tables_.paths().at(path())->verdict.score, limits::kScoreDegraded);
    }
    EXPECT_NEAR(tables_.paths().at(path())->verdict.latency_us, 2'000, limits::kLatencyFollowedUs);
  }
}

TEST_F(DetectionTest, TheStrictestEnabledPolicyJudgesTheExactFiguresOfASteadyLine) {
  world_.line = [](const UdpAddress&, const UdpAddress&, std::string&) {
    return std::vector<Duration>{10ms};
  };
  const auto put_policy = [&](const std::string& id, bool is_new, bool enabled, uint32_t latency_us) {
    apply(PutPolicyOp{id, is_new, {id, enabled, "s1", "s2", PathPreference::kScore, latency_us, {}, {}}, {}});
  };
  const auto verdict_later = [&] {
    world_.run(40s);
    return tables_.paths().at(path()).value().verdict;
  };
  put_policy("exact", true, true, 20'000);
  put_policy("strict", true, false, 19'999);
  put_policy("wide", true, true, 90'000);
  const auto score = line_score(20'000, 0, 0);
  EXPECT_EQ(verdict_later(), (PathVerdict{path(), PathStatus::kUp, 20'000, 0, 0, score}));
  put_policy("strict", false, true, 19'999);
  EXPECT_EQ(verdict_later(), (PathVerdict{path(), PathStatus::kDegraded, 20'000, 0, 0, score}));
  sites_[1]->die();
  EXPECT_EQ(verdict_later(), (PathVerdict{path(), PathStatus::kDown, 0, 0, 1'000'000, 0}));
}

// A path that is down counts as up only when all recent probes were answered, whichever node leads.
TEST_F(DetectionTest, APathThatIsHeldToBeDownStaysSoWhileItLosesNowAndThen) {
  add_policy();
  world_.run(80s);
  sites_[1]->die();
  world_.run(20s);
  ASSERT_EQ(path_held(), PathStatus::kDown);
  sites_[1]->revive();
  size_t count = 0;
  world_.line = [&](const UdpAddress& from, const UdpAddress& to, std::string&) {
    const bool is_lost = from == place(1) && to == place(2) && ++count % 5 == 0;
    return is_lost ? std::vector<Duration>{} : std::vector<Duration>{1ms};
  };
  world_.run(80s);
  EXPECT_EQ(path_held(), PathStatus::kDown);
  count = 0;
  world_.line = [](const UdpAddress&, const UdpAddress&, std::string&) { return std::vector<Duration>{1ms}; };
  world_.run(12s);
  EXPECT_NE(path_held(), PathStatus::kDown);
}

// If many targets fail at once, their quick probes keep to the rate limit too, and leave space for other
// probes.
TEST_F(DetectionTest, QuickProbesKeepToTheRate) {
  for (int site = 0; site < 400; ++site) {
    SiteFields fields{"many " + std::to_string(site), {}, 1};
    for (int i = 0; i < 4; ++i)
      fields.endpoints.push_back({"10.1." + std::to_string(i) + ".1:" + std::to_string(1 + site), "dsl", 0});
    const std::string id = "many" + std::to_string(site);
    apply(PutSiteOp{id, true, fields, {}});
    VerdictsOp held;
    for (const SiteEndpoint& endpoint : fields.endpoints)
      held.endpoints.push_back({id, endpoint.address, true, 1});
    apply(held);
  }
  size_t to_those_alive = 0;
  size_t most = 0;
  for (int second = 0; second < 15; ++second) {
    const uint64_t sent = figures().sent;
    const uint64_t answers = figures().answers;
    world_.run(1s);
    most = std::max<size_t>(most, figures().sent - sent);
    to_those_alive += figures().answers - answers;
  }
  EXPECT_GT(most, 1'900U) << "those that are silent are asked more often";
  EXPECT_LE(most, limits::kProbesPerSecond + limits::kProbesPerTurn);
  EXPECT_GE(to_those_alive, 4U * 9U);
  EXPECT_EQ(held(1), true);
  EXPECT_FALSE(tables_.endpoint("many7", "10.1.0.1:8")->reachable);
}

}  // namespace
}  // namespace patronus::sdwan::test::probe_detection_test
