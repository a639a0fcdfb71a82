// Path selection with the real engine and responders, on two lines that are equally good.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "tests/io/services/sdwan/probes/engine_fixture.h"

namespace patronus::sdwan::test::flapping_test {
namespace {

// The second site has the lines 2 and 5.
class TwoLines : public EngineTest {
 protected:
  void begin(PathPreference prefer, uint64_t jitter_ms, uint64_t loss_pct) {
    for (const char* unused : {"s3", "s4"}) apply(DeleteSiteOp{unused, {}});
    apply(PutSiteOp{
        "s2", false, {"site s2", {{place(2).text(), "fiber", 0}, {place(5).text(), "fiber", 0}}, 1}, {}});
    sites_.push_back(std::make_unique<SiteAt>(world_, "s2", place(5), probe_key("s2", 1, crypto_)));
    apply(PutPolicyOp{"p", true, {"p", true, "s1", "s2", prefer, {}, {}, {}}, {}});
    world_.line = [this, jitter_ms, loss_pct](const UdpAddress& from, const UdpAddress&, std::string&) {
      if (from != place(2) && from != place(5)) return std::vector<Duration>{1ms};
      if (random_.below(100) < loss_pct) return std::vector<Duration>{};
      return std::vector<Duration>{20ms + std::chrono::microseconds(random_.below(jitter_ms * 1'000))};
    };
    world_.run(1min);
  }
  const PathKey* used() const { return selected_path(tables_, pair()); }
  uint64_t switches_in_an_hour() {
    const uint64_t before = tables_.selection(pair())->switch_count;
    world_.run(1h);
    return tables_.selection(pair())->switch_count - before;
  }

  Random random_{1};
};

TEST_F(TwoLines, WithJitterSwitchAtMostOnceAnHour) {
  begin(PathPreference::kLatency, 60, 0);
  EXPECT_LE(switches_in_an_hour(), 1U);
}

TEST_F(TwoLines, WithJitterAndLossSwitchAtMostOnceAnHour) {
  begin(PathPreference::kScore, 30, 2);
  EXPECT_LE(switches_in_an_hour(), 1U);
}

TEST_F(TwoLines, ADeadOneIsLeftAsSoonAsItIsKnownToBeDown) {
  begin(PathPreference::kScore, 30, 0);
  const PathKey first = *used();
  (first.destination_endpoint == place(2).text() ? sites_[1] : sites_.back())->die();
  while (tables_.paths().at(first)->verdict.status != PathStatus::kDown) world_.run(10ms);
  ASSERT_NE(used(), nullptr);
  EXPECT_NE(*used(), first);
}

}  // namespace
}  // namespace patronus::sdwan::test::flapping_test
