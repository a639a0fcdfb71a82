// The SD-WAN engine with more endpoints and paths than it may probe in one interval.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/io/services/sdwan/probes/probe_world.h"

namespace patronus::sdwan::test::long_rounds_test {
namespace {

constexpr int kShops = 50;
constexpr size_t kRate = 40;
// 102 endpoints, 50 selected paths and a quarter of the 150 others.
constexpr Duration kRound = 4725ms;

// Site 0 is the hub. Each site has two lines, of which the first is faster.
class LongRounds : public ::testing::Test {
 protected:
  LongRounds() {
    world_.line = [this](const UdpAddress& from, const UdpAddress& to, std::string&) {
      const auto delay = delays_.find(from);
      if (delay != delays_.end()) return std::vector<Duration>{delay->second};
      return std::vector<Duration>{from.ip.bytes[1] == 2 || to.ip.bytes[1] == 2 ? 20ms : 1ms};
    };
    for (int site = 0; site <= kShops; ++site) add_site(site);
    PolicyFields fields{"p", true, "", "s0", PathPreference::kLatency, 150'000, {}, {}, "shop"};
    apply(PutPolicyOp{"p", true, fields, {}});
    node_ = std::make_unique<NodeAt>(world_, tables_, place(100), 1s, 1);
    (**node_).set_options({1s, true, true, kRate});
    node_->leads = true;
  }

  static std::string id(int site) { return "s" + std::to_string(site); }
  static std::string address(int site, int line) {
    return "10." + std::to_string(line) + ".0." + std::to_string(site + 1) + ":7700";
  }
  void add_site(int site) {
    PutSiteOp op{
        id(site), true, {id(site), {{address(site, 1), "fiber", 0}, {address(site, 2), "dsl", 0}}, 1}, {}};
    op.details.tags = std::vector<std::string>{"shop"};
    apply(op);
    for (const int line : {1, 2}) {
      lines_[{site, line}] = std::make_unique<SiteAt>(
          world_, id(site), parse_udp_address(address(site, line)).value(), probe_key(id(site), 1, crypto_));
    }
  }
  void apply(const TableOp& op) {
    ASSERT_EQ(tables_.apply(op, Index{++index_}, Stamp{1, world_.now().wall.unix_ms}).outcome, Outcome::kOk);
  }
  const PathKey* selected(int site) const {
    return selected_path(tables_, tables_.pair(*tables_.policy("p"), id(site)).value());
  }
  bool all_pairs(const auto& holds) const {
    return std::ranges::all_of(tables_.pairs(), [&](const PolicyPair& pair) {
      const PathKey* path = selected_path(tables_, pair);
      return path != nullptr && holds(*path);
    });
  }
  // The simulated time until the condition holds; ten minutes if it never does.
  Duration time_until(const auto& holds) {
    const Instant began = world_.mono;
    while (!holds() && world_.mono - began < 10min) {
      world_.run(500ms);
      world_.sent.clear();
    }
    return world_.mono - began;
  }
  void settle() {
    const auto has_result = [](const auto& path) { return path.second.has_value(); };
    ASSERT_LT(time_until([&] { return std::ranges::all_of(tables_.paths(), has_result); }), 4min);
    world_.run(10s);
  }

  ProbeWorld world_;
  Tables tables_;
  uint64_t index_ = 0;
  sim::SimCrypto crypto_{"the cluster's secret", 5};
  std::map<UdpAddress, Duration> delays_;  // by the sender
  std::map<std::pair<int, int>, std::unique_ptr<SiteAt>> lines_;
  std::unique_ptr<NodeAt> node_;
};

TEST_F(LongRounds, EachPairGetsAPathFirstAndANewSiteNeedsNoRounds) {
  EXPECT_LT(time_until([&] { return all_pairs([](const PathKey&) { return true; }); }), 35s);
  settle();
  const uint64_t sent = (**node_).figures().sent;
  world_.run(20s);
  EXPECT_NEAR(static_cast<double>((**node_).figures().sent - sent), 20.0 * kRate, kRate);
  EXPECT_NEAR((**node_).figures().interval_seconds, 4.725, 0.01);
  add_site(kShops + 1);
  EXPECT_LT(time_until([&] { return selected(kShops + 1) != nullptr; }), 12s);
}

TEST_F(LongRounds, ADeadLineIsLeftWithinOneRoundAndSomeSeconds) {
  settle();
  ASSERT_EQ(selected(7)->source_endpoint, address(7, 1));
  lines_[{7, 1}]->die();
  EXPECT_LT(
      time_until([&] { return selected(7) != nullptr && selected(7)->source_endpoint == address(7, 2); }),
      kRound + 10s);
  lines_[{7, 1}]->revive();
  const PathKey best{id(7), address(7, 1), id(0), address(0, 1)};
  EXPECT_LT(time_until([&] { return tables_.paths().at(best).value().verdict.status != PathStatus::kDown; }),
            kRound + 20s);
}

TEST_F(LongRounds, TheDeadLineOfAHubSettlesAllItsPaths) {
  settle();
  lines_[{0, 1}]->die();
  const auto has_left = [](const PathKey& path) { return path.destination_endpoint == address(0, 2); };
  EXPECT_LT(time_until([&] { return all_pairs(has_left); }), 15s);
}

TEST_F(LongRounds, ASlowPathIsFollowedUntilItIsLeft) {
  settle();
  delays_[parse_udp_address(address(9, 1)).value()] = 300ms;
  EXPECT_LT(
      time_until([&] { return selected(9) != nullptr && selected(9)->source_endpoint == address(9, 2); }),
      kRound + 70s);
}

TEST_F(LongRounds, ManyDeadSitesDoNotCutTheNodeOffButSilenceDoes) {
  settle();
  for (int site = 3; site <= kShops; ++site) {
    for (const int line : {1, 2}) lines_[{site, line}]->die();
  }
  bool was_cut_off = false;
  time_until([&] {
    was_cut_off = was_cut_off || (**node_).figures().is_cut_off;
    return (**node_).figures().endpoints_reachable == 6;
  });
  EXPECT_EQ((**node_).figures().endpoints_reachable, 6U);
  EXPECT_FALSE(was_cut_off);
  for (auto& [key, line] : lines_) line->die();
  world_.run(60s);
  EXPECT_TRUE((**node_).figures().is_cut_off);
  EXPECT_TRUE(tables_.endpoint(id(0), address(0, 1))->reachable);
}

TEST_F(LongRounds, TargetsFollowTheTablesOverSeveralTurns) {
  constexpr int kMany = 200;
  static_assert(size_t{4} * kMany > limits::kTargetsSwept);
  for (int site = kShops + 1; site <= kMany; ++site) add_site(site);
  world_.run(2s);
  EXPECT_EQ((**node_).figures().paths, 4U * kMany);
  const PathKey last = tables_.paths().rbegin()->first;
  ASSERT_NE((**node_).path_numbered(path_number(last)), nullptr);
  apply(DeleteSiteOp{last.source_site, {}});
  apply(PutSiteOp{id(0), false, {id(0), {{address(0, 2), "dsl", 0}}, 1}, {}});
  world_.run(3s);
  EXPECT_EQ((**node_).figures().paths, 2U * (kMany - 1));
  EXPECT_EQ((**node_).figures().endpoints, (2U * kMany) - 1);
  EXPECT_EQ((**node_).path_numbered(path_number(last)), nullptr);
}

}  // namespace
}  // namespace patronus::sdwan::test::long_rounds_test
