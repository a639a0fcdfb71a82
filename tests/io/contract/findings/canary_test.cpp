#include "io/contract/findings/canary.h"

#include <gtest/gtest.h>

#include <string>

#include "io/contract/limits.h"

namespace patronus::findings::canary_test {
namespace {

// All successful requests take this long.
Traffic traffic(uint64_t requests, uint64_t errors, double seconds = 0.001) {
  const auto& bounds = limits::kLatencyBounds;
  Traffic made{requests, errors, std::vector<uint64_t>(bounds.size() + 1)};
  made.latency.at(static_cast<size_t>(std::ranges::lower_bound(bounds, seconds) - bounds.begin())) =
      requests - errors;
  return made;
}

TEST(CanaryTraffic, ErrorsCountOnlyIfTheOthersHaveFewer) {
  EXPECT_EQ(compare_errors(traffic(100, 5), {traffic(2'000, 0)}).result, Comparison::kWorse);
  EXPECT_EQ(compare_errors(traffic(100, 5), {traffic(2'000, 100)}).result, Comparison::kGood)
      << "an election";
  EXPECT_EQ(compare_errors(traffic(100, 2), {traffic(2'000, 0)}).result, Comparison::kGood);
  EXPECT_EQ(compare_errors(traffic(5, 0), {traffic(2'000, 0)}).result, Comparison::kUnknown);
  EXPECT_EQ(compare_errors(traffic(5, 5), {}).result, Comparison::kWorse);
}

TEST(CanaryTraffic, LatencyIsComparedWithTheSlowestOther) {
  EXPECT_EQ(compare_latency(traffic(100, 0, 0.4), {traffic(100, 0), traffic(100, 0)}).result,
            Comparison::kWorse);
  EXPECT_EQ(compare_latency(traffic(100, 0, 0.4), {traffic(100, 0), traffic(100, 0, 0.3)}).result,
            Comparison::kGood);
  EXPECT_EQ(compare_latency(traffic(100, 0, 0.004), {traffic(100, 0, 0.0001)}).result, Comparison::kGood);
  EXPECT_EQ(compare_latency(traffic(100, 0, 0.4), {traffic(3, 0)}).result, Comparison::kUnknown);
}

TEST(CanaryTraffic, CountersOfAnotherProcessAreNotSubtracted) {
  const auto report = [](const std::string& process, uint64_t requests) {
    contract::NodeReport made;
    made.process = process;
    made.traffic = Traffic{requests};
    return made;
  };
  EXPECT_EQ(traffic_between(report("a", 10), report("a", 25)).value().requests, 15U);
  EXPECT_FALSE(traffic_between(report("a", 10), report("b", 25)));
}

}  // namespace
}  // namespace patronus::findings::canary_test
