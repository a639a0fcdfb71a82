// How long points are kept, and the steps of responses.
#include "io/storage/history/thinning.h"

#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

namespace patronus::history::thinning_test {
namespace {

TEST(Retention, IsShorterWhileTheFileIsTooLarge) {
  Retention retention;
  EXPECT_EQ(retention.kept(0), 3'600);
  int64_t time = 1'000;
  retention.follow(limits::kHistoryBytesMax + 1, time);
  EXPECT_EQ(retention.kept(0), 1'800);
  EXPECT_EQ(retention.kept(2), 15 * 86'400);
  retention.follow(limits::kHistoryBytesMax + 1, time + 10);
  EXPECT_EQ(retention.kept(0), 1'800) << "the last change has not had its effect yet";
  for (int i = 0; i < 100; ++i) retention.follow(limits::kHistoryBytesMax + 1, time += 200);
  EXPECT_GT(retention.kept(0), 0);
  for (int i = 0; i < 100; ++i) retention.follow(0, time += 4'000);
  EXPECT_EQ(retention.kept(0), 3'600);
}

TEST(ClockCheck, AgesCountOnlyWhileTheClockIsSteady) {
  ClockCheck clock;
  EXPECT_FALSE(clock.is_steady(1'000'000, 0)) << "nobody knows the clock yet";
  EXPECT_TRUE(clock.is_steady(1'000'600, 600));
  EXPECT_TRUE(clock.is_steady(1'000'615, 610)) << "a clock may be corrected slowly";
  EXPECT_FALSE(clock.is_steady(9'000'000, 620));
  EXPECT_FALSE(clock.is_steady(1'000'630, 630)) << "it was set back";
  EXPECT_TRUE(clock.is_steady(1'001'230, 1'230));
}

RC_GTEST_PROP(Steps, NeverMoreThanAskedFor, ()) {
  const auto from = *rc::gen::inRange<int64_t>(0, 2'000'000'000);
  const auto range = *rc::gen::inRange<int64_t>(1, 400'000'000);
  const auto points = *rc::gen::inRange<int64_t>(3, 1'001);
  const int64_t step = step_for(from, from + range, points);
  RC_ASSERT(step >= 1);
  RC_ASSERT((from + range - 1) / step - from / step + 1 <= points);
}

TEST(Steps, AreRoundTimes) {
  EXPECT_EQ(step_for(0, 3'600, 300), 15);
  EXPECT_EQ(step_for(0, 30 * 86'400, 300), 14'400);
  EXPECT_EQ(step_for(0, 60, 300), 1);
}

}  // namespace
}  // namespace patronus::history::thinning_test
