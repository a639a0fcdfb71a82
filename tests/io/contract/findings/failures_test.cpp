// When a node counts as crashing repeatedly.
#include "io/contract/findings/failures.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace patronus::findings::failures_test {
namespace {

// The reported number of restarts, or 0. The times are in seconds.
uint64_t counted(std::vector<int64_t> starts, int64_t now) {
  for (int64_t& start : starts) start *= 1'000;
  return repeated_restarts(starts, now * 1'000).value_or(contract::Restarts{}).count;
}

TEST(RepeatedRestarts, NeedThreeCrashes) {
  EXPECT_EQ(counted({}, 0), 0U);
  EXPECT_EQ(counted({0, 8}, 9), 0U);
  EXPECT_EQ(counted({0, 8, 16}, 17), 0U);
  EXPECT_EQ(counted({0, 8, 16, 24}, 25), 3U);
  EXPECT_EQ(counted({0, 1'000, 2'000, 3'000, 4'000}, 4'999), 4U);
  EXPECT_EQ(counted({0, 10'000, 20'000, 30'000}, 30'001), 0U) << "hours apart";
}

TEST(RepeatedRestarts, EndOnceTheNodeStaysUp) {
  EXPECT_EQ(counted({0, 8, 16, 24}, 47), 3U);
  EXPECT_EQ(counted({0, 8, 16, 24}, 48), 0U);
  EXPECT_EQ(counted({0, 1, 2, 3}, 12), 3U);
  EXPECT_EQ(counted({0, 1, 2, 3}, 13), 0U);
}

TEST(RepeatedRestarts, CountOnlyTheLatestSeries) {
  const std::vector<int64_t> starts{0, 1'000, 900'000, 908'000, 916'000};
  const contract::Restarts restarts = repeated_restarts(starts, 917'000).value_or(contract::Restarts{});
  EXPECT_EQ(restarts.count, 3U);
  EXPECT_EQ(restarts.period_seconds, 17);
}

TEST(RepeatedRestarts, IgnoreAClockThatWasSetBack) {
  EXPECT_EQ(counted({0, 108, 116, 124}, 50), 0U);
  EXPECT_EQ(counted({0, 108, 116, 24}, 25), 0U);
}

}  // namespace
}  // namespace patronus::findings::failures_test
