// What the nodes' probes cost on a metered line, and that failures are still found.
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/state/sdwan/path_selection.h"
#include "io/services/sdwan/probes/metering.h"
#include "tests/io/services/sdwan/probes/engine_fixture.h"

namespace patronus::sdwan::test::engine_metering_test {
namespace {

constexpr uint8_t kLte = 11;
constexpr uint8_t kSecondOfHub = 12;
constexpr double kMonthBytesMax = 60e6;

// Site s1 has fibre and a slower LTE line, and s2 has two lines. There are three nodes.
class MeteredLine : public EngineTest {
 protected:
  MeteredLine() {
    add_line(1, kLte, "4G-LTE");
    add_line(2, kSecondOfHub, "dsl");
    world_.line = [this](const UdpAddress& from, const UdpAddress& to, std::string& datagram) {
      const bool is_lte = from == place(kLte) || to == place(kLte);
      if (is_lte) lte_bytes_ += datagram.size() + 28;
      if (cut_.contains(to.ip.bytes[3])) return std::vector<Duration>{};
      return std::vector<Duration>{is_lte ? 40ms : 1ms};
    };
  }
  void add_line(uint8_t site, uint8_t at, const std::string& type) {
    const std::string id = endpoint(site).first;
    apply(PutSiteOp{id, false, {id, {{place(site).text(), "fiber", 0}, {place(at).text(), type, 0}}, 1}, {}});
    sites_.push_back(std::make_unique<SiteAt>(world_, id, place(at), probe_key(id, 1, crypto_)));
  }
  void settle() {
    apply(PutPolicyOp{"p", true, {"p", true, "s1", "s2", PathPreference::kLatency, {}, {}, {}}, {}});
    world_.run(200s);
  }
  double monthly_bytes() {
    lte_bytes_ = 0;
    world_.run(640s);
    return static_cast<double>(lte_bytes_) * 30 * 86'400 / 640;
  }
  bool is_lte_up() const { return tables_.endpoint("s1", place(kLte).text())->reachable; }
  std::string line_in_use() const {
    const PathKey* selected = selected_path(tables_, pair());
    return selected == nullptr ? "" : selected->source_endpoint;
  }

  std::unique_ptr<NodeAt> second_ = add_node(101);
  std::unique_ptr<NodeAt> third_ = add_node(102);
  std::set<uint8_t> cut_;
  size_t lte_bytes_ = 0;
};

TEST_F(MeteredLine, CostsWhatIsEstimatedWhileIdleAndLittleWhileDead) {
  settle();
  const double bytes = monthly_bytes();
  EXPECT_LT(bytes, kMonthBytesMax);
  EXPECT_NEAR(bytes, static_cast<double>(monthly_probe_bytes(tables_, *tables_.site("s1"), 3, 1s).at(1)),
              10e6);
  cut_ = {kLte};
  world_.run(240s);
  EXPECT_FALSE(is_lte_up());
  world_.run(120s);  // The paths are measured again first.
  EXPECT_LT(monthly_bytes(), kMonthBytesMax);
  cut_ = {};
  world_.run(60s);
  EXPECT_TRUE(is_lte_up());
}

TEST_F(MeteredLine, IsProbedFullyWhileInUse) {
  settle();
  cut_ = {1};
  world_.run(15s);
  EXPECT_EQ(line_in_use(), place(kLte).text());
  cut_ = {1, kLte};
  world_.run(15s);
  EXPECT_EQ(line_in_use(), "");
  EXPECT_FALSE(is_lte_up());
  cut_ = {};
  world_.run(400s);
  EXPECT_EQ(line_in_use(), place(1).text());
  EXPECT_LT(monthly_bytes(), kMonthBytesMax);
}

TEST_F(MeteredLine, AnIdlePathRecoversFromTheLossesOfItsOtherEnd) {
  settle();
  for (int second = 0; second < 400; ++second) {
    cut_ = second % 3 != 0 ? std::set<uint8_t>{kSecondOfHub} : std::set<uint8_t>{};
    world_.run(1s);
  }
  cut_ = {};
  world_.run(240s);
  const PathKey idle{"s1", place(kLte).text(), "s2", place(kSecondOfHub).text()};
  EXPECT_LT(tables_.paths().at(idle).value().verdict.loss_ppm, limits::kLossChangeFollowed);
}

TEST_F(MeteredLine, FailsTogetherWithItsSite) {
  world_.run(100s);
  cut_ = {1, kLte};
  world_.run(20s);
  EXPECT_FALSE(is_lte_up());
}

TEST_F(MeteredLine, CostsLittleWhereNoResponderIsInstalled) {
  cut_ = {1, 2, 3, 4, kLte, kSecondOfHub};
  settle();
  EXPECT_LT(monthly_bytes(), kMonthBytesMax);
}

TEST_F(MeteredLine, SilenceOfIdleLinesIsNoIsolation) {
  for (const uint8_t at : std::vector<uint8_t>{1, 2, 3, 4})
    apply(PutSiteOp{endpoint(at).first, false, {endpoint(at).first, {{place(at).text(), "lte", 0}}, 1}, {}});
  world_.run(100s);
  cut_ = {4};
  for (int second = 0; second < 200; ++second) {
    world_.run(1s);
    ASSERT_FALSE(figures().is_cut_off) << second;
  }
  EXPECT_EQ(held(4), false);
  cut_ = {100};
  world_.run(400s);
  EXPECT_TRUE(figures().is_cut_off);
  EXPECT_EQ(held(1), true);
  cut_ = {};
  world_.run(45s);
  EXPECT_FALSE(figures().is_cut_off);
}

}  // namespace
}  // namespace patronus::sdwan::test::engine_metering_test
