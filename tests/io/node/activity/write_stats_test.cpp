// When writes count as slow, and how their time is split.
#include "io/node/activity/write_stats.h"

#include <gtest/gtest.h>

#include <chrono>
#include <tuple>

#include "core/state/store.h"

namespace patronus::activity::write_stats_test {
namespace {

using namespace std::chrono_literals;

class SlowWrites : public ::testing::Test {
 protected:
  void write(int count, Duration latency, Outcome outcome = Outcome::kOk) {
    WriteResult result = refused(outcome);
    result.delays = {.disk = latency / 2, .replication = latency / 4};
    result.work.value = 1'000 * kWorkPerMicrosecond;
    for (int i = 0; i < count; ++i) stats_.count(result, latency, {});
  }
  bool is_slow_after_period() {
    stats_.end_period({});
    return stats_.experience({}).slow_writes.has_value();
  }

  Store store_;
  WriteStats stats_{store_};
};

TEST_F(SlowWrites, WhatNothingExplainsIsWaiting) {
  write(3, 80ms);
  const contract::LatencySplit split = stats_.experience({}).writes.value();
  EXPECT_EQ(std::tuple(split.waiting_ms, split.disk_ms, split.replication_ms, split.execution_ms),
            std::tuple(19, 40, 20, 1));
}

TEST_F(SlowWrites, MustLastAndEndWithTheFirstGoodPeriod) {
  for (const bool expected : {false, true, true}) {
    write(10, 91ms);
    EXPECT_EQ(is_slow_after_period(), expected);
  }
  write(10, 4ms);
  EXPECT_FALSE(is_slow_after_period());
}

TEST_F(SlowWrites, EndWhenNobodyWritesAnyMore) {
  for (int period = 0; period < 2; ++period) {
    write(10, 91ms);
    stats_.end_period({});
  }
  for (size_t period = 1; period < limits::kRecentPeriods; ++period) EXPECT_TRUE(is_slow_after_period());
  EXPECT_FALSE(is_slow_after_period());
}

TEST_F(SlowWrites, AreNotOutliersOrTimeoutsOfAnOutage) {
  for (int period = 0; period < 3; ++period) {
    write(10, 5s);
    write(11, 4ms);
    write(100, 5s, Outcome::kMaybeApplied);
    EXPECT_FALSE(is_slow_after_period());
  }
}

}  // namespace
}  // namespace patronus::activity::write_stats_test
