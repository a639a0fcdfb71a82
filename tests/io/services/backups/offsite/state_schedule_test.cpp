// When the whole state is copied off site.
#include <gtest/gtest.h>

#include "io/services/backups/offsite/state_schedule.h"

namespace patronus::backup::state_schedule_test {
namespace {

using namespace std::chrono_literals;
using Kind = StateOutcome::Kind;

constexpr int64_t kStart = 1'800'000'000'000;
constexpr int64_t kMinute = 60'000;

class StateScheduleTest : public ::testing::Test {
 protected:
  StateScheduleTest() { schedule_.restart(now_); }
  std::optional<StateCopy> take(uint64_t wanted = 0) { return schedule_.take(now_, wanted); }
  void end(Kind kind, const std::string& keys, int64_t took = 100) {
    now_ += took;
    schedule_.ended(now_, StateOutcome{kind, keys});
  }

  int64_t now_ = kStart;
  StateSchedule schedule_{1min};
};

TEST_F(StateScheduleTest, CopiesOnceAnIntervalAndKeepsOneAnHour) {
  size_t kept = 0;
  size_t copies = 0;
  for (; now_ < kStart + 3 * 60 * kMinute; now_ += 1'000) {
    const std::optional<StateCopy> copy = take();
    if (!copy) continue;
    ++copies;
    if (copy->is_kept) ++kept;
    EXPECT_EQ(copy->known.empty(), copy->is_kept) << "once an hour it is copied in any case";
    end(Kind::kCopied, std::to_string(copies));
  }
  EXPECT_EQ(kept, 3U);
  EXPECT_NEAR(static_cast<double>(copies), 180, 5);
}

// Otherwise a supervisor that restarts again and again would replace all older copies within minutes.
TEST_F(StateScheduleTest, ARestartedSupervisorMakesNoFurtherCopyToKeepLong) {
  ASSERT_TRUE(take()->is_kept);
  end(Kind::kCopied, "a");
  StateSchedule next{1min};
  next.restart(now_, schedule_.kept_ms());
  EXPECT_FALSE(next.take(now_, 0)->is_kept);
  next.ended(now_, StateOutcome{Kind::kCopied, "b"});
  EXPECT_TRUE(next.take(now_ + 60 * kMinute, 0)->is_kept);
}

TEST_F(StateScheduleTest, CopiesAtOnceWhatIsWanted) {
  ASSERT_TRUE(take());
  end(Kind::kCopied, "a");
  EXPECT_FALSE(take());
  const std::optional<StateCopy> now = take(7);
  ASSERT_TRUE(now);
  EXPECT_TRUE(now->is_kept);
  EXPECT_EQ(now->from, 7U);
  EXPECT_EQ(now->known, "a");
  end(Kind::kKnown, "a");
  now_ += kMinute;
  ASSERT_TRUE(take());
  end(Kind::kCopied, "b");
  EXPECT_EQ(take(9)->known, "a") << "the copy of b is not kept for long";
}

TEST_F(StateScheduleTest, TriesAgainWhatATargetDidNotTake) {
  ASSERT_TRUE(take());
  end(Kind::kCopied, "a");
  now_ += kMinute;
  ASSERT_TRUE(take());
  schedule_.ended(now_, std::nullopt);
  EXPECT_FALSE(take());
  now_ += kMinute;
  const std::optional<StateCopy> again = take();
  ASSERT_TRUE(again);
  EXPECT_EQ(again->known, "") << "that target may lack what the others have";
}

TEST_F(StateScheduleTest, LooksAgainSoonWhileThereIsNoState) {
  ASSERT_TRUE(take());
  end(Kind::kNoState, "");
  now_ += 2'000;
  ASSERT_TRUE(take());
}

TEST_F(StateScheduleTest, SpendsATenthOfTheTimeAtMost) {
  ASSERT_TRUE(take());
  end(Kind::kCopied, "a", kMinute);
  now_ += 8 * kMinute;
  EXPECT_FALSE(take());
  now_ += kMinute;
  EXPECT_TRUE(take());
}

}  // namespace
}  // namespace patronus::backup::state_schedule_test
