// When a leader transfers leadership by itself, and when it must not. Each test shows both cases.
#include "core/node/transfer_policy.h"

#include <gtest/gtest.h>

#include "core/base/limits.h"
#include "core/node/health/disk_pace.h"
#include "core/node/limits.h"
#include "core/raft/limits.h"
#include "tests/mutant_guard.h"

namespace patronus::transfer_policy_test {
namespace {

using namespace std::chrono_literals;

constexpr Duration kTimeout = 1s;
constexpr Duration kPatience = limits::kTransferPatienceTimeouts * kTimeout;
constexpr Duration kFast = 2ms;
constexpr Duration kSlow = 400ms;
const Instant kLedSince{1'000'000'000};

// Calls the policy at every heartbeat, as a leader does. Returns its first choice, and after which time.
struct Asked {
  std::optional<TransferPolicy::Choice> choice;
  Duration after{};
};
Asked ask_for(TransferPolicy& policy, Duration time, Duration pace, const std::vector<Contender>& contenders,
              Instant from = kLedSince, Instant led_since = kLedSince) {
  for (Duration at{}; at <= time; at += 100ms) {
    if (auto choice = policy.review(from + at, led_since, pace, LogSpace::kPlenty, contenders))
      return {std::move(choice), at};
  }
  return {};
}

TEST(DiskPace, IsKnownAfterOneWriteAndSettledAfterFour) {
  DiskPace pace;
  EXPECT_EQ(pace.pace(kLedSince), Duration{0}) << "not known yet";
  for (int i = 0; i < 3; ++i) pace.done(kSlow);
  EXPECT_EQ(pace.pace(kLedSince), kSlow);
  EXPECT_FALSE(pace.is_settled());
  pace.done(kSlow);
  EXPECT_TRUE(pace.is_settled());
  for (int i = 0; i < 5; ++i) pace.done(kFast);
  EXPECT_EQ(pace.pace(kLedSince), kFast);
  pace.done(10s);
  EXPECT_EQ(pace.pace(kLedSince), kFast) << "one of eight";
}

TEST(DiskPace, IsTheUpperMedianOfTheLastEightWrites) {
  DiskPace pace;
  pace.began(kLedSince);
  EXPECT_EQ(pace.pace(kLedSince + 1s), Duration{0}) << "the first write counts once it is done";
  std::vector<int64_t> medians;
  for (int ms = 10; ms > 0; --ms) {
    pace.done(ms * 1ms);
    medians.push_back(in_ms(pace.pace(kLedSince + 10s)));
  }
  EXPECT_EQ(medians, (std::vector<int64_t>{10, 10, 9, 9, 8, 8, 7, 7, 6, 5}));
}

TEST(DiskPace, AWriteThatHangsCountsBeforeItIsDone) {
  DiskPace pace;
  for (size_t i = 0; i < DiskPace::kWrites; ++i) pace.done(kFast);
  pace.began(kLedSince);
  EXPECT_EQ(pace.pace(kLedSince), kFast);
  EXPECT_EQ(pace.pace(kLedSince + 3s), 3s);
  pace.done(3s);
  EXPECT_EQ(pace.pace(kLedSince + 4s), kFast);
}

TEST(LeaderPriority, ANodeWithAHigherPriorityGetsLeadershipAfterAWhile) {
  TransferPolicy policy(10, kTimeout);
  const Asked asked = ask_for(policy, 60s, kFast, {{"b", 20, kFast}, {"c", 30, kFast}, {"d", 0, kFast}});
  ASSERT_TRUE(asked.choice);
  EXPECT_EQ(asked.choice->target, "c");
  EXPECT_GE(asked.after, kPatience);
}

TEST(LeaderPriority, EqualOrLowerPrioritiesChangeNothing) {
  TransferPolicy policy(10, kTimeout);
  EXPECT_FALSE(ask_for(policy, 600s, kFast, {{"b", 10, kFast}, {"c", 0, kFast}}).choice);
  EXPECT_TRUE(ask_for(policy, 600s, kFast, {{"b", 11, kFast}}).choice);
}

TEST(LeaderPriority, NodesWithSlowDisksAreNotPreferred) {
  TransferPolicy policy(0, kTimeout);
  EXPECT_FALSE(ask_for(policy, 600s, kFast, {{"b", 100, kSlow}, {"c", 100, Duration{0}}}).choice);
  EXPECT_TRUE(ask_for(policy, 600s, kFast, {{"b", 100, kFast}}).choice);
}

// Scenario 43: the leader's disk is slow.
TEST(SlowDisk, LeadershipGoesToAClearlyFasterDisk) {
  TransferPolicy policy(0, kTimeout);
  const Asked asked = ask_for(policy, 60s, kSlow, {{"b", 0, 20ms}, {"c", 0, kFast}});
  ASSERT_TRUE(asked.choice);
  EXPECT_EQ(asked.choice->target, "c");
  EXPECT_GE(asked.after, kPatience) << "slow for a while";
  const test::MutantGuard guard("kStayWithSlowDisk");
  EXPECT_FALSE(ask_for(policy, 60s, kSlow, {{"c", 0, kFast}}, kLedSince + 100s).choice);
}

TEST(SlowDisk, LeadershipStaysIfAllDisksAreSlow) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> slow{{"b", 0, kSlow}, {"c", 0, kSlow / 3}, {"d", 0, Duration{0}}};
  EXPECT_FALSE(ask_for(policy, 600s, kSlow, slow).choice);
  EXPECT_TRUE(ask_for(policy, 600s, kSlow, {{"b", 0, kFast}}).choice);
}

TEST(SlowDisk, AShortSlowPeriodChangesNothing) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> fast{{"b", 0, kFast}};
  for (Instant at = kLedSince; at < kLedSince + 100s; at = at + kPatience) {
    EXPECT_FALSE(ask_for(policy, kPatience - 1s, kSlow, fast, at).choice);
    EXPECT_FALSE(ask_for(policy, 900ms, kFast, fast, at + (kPatience - 1s)).choice);
  }
}

// Between half the limit and the limit, a disk becomes neither slow nor fast again.
TEST(SlowDisk, HasHysteresis) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> fast{{"b", 0, kFast}};
  const Duration between = policy.slow_above() * 3 / 4;
  EXPECT_FALSE(ask_for(policy, 600s, between, fast).choice) << "never was slow";
  EXPECT_FALSE(ask_for(policy, 0s, kSlow, fast, kLedSince + 600s).choice);
  EXPECT_TRUE(ask_for(policy, 60s, between, fast, kLedSince + 600s).choice) << "was, and is not good again";
}

// A disk that was slow in an earlier term must be slow again in this one.
TEST(SlowDisk, IsJudgedAgainInEachLeadership) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> fast{{"b", 0, kFast}};
  ASSERT_TRUE(ask_for(policy, 60s, kSlow, fast).choice);
  const Instant again = kLedSince + 1000s;
  const Asked asked = ask_for(policy, 60s, kSlow, fast, again, again);
  ASSERT_TRUE(asked.choice);
  EXPECT_GE(asked.after, kPatience);
}

// Scenario 42: transfers at once, and to a node with free space.
TEST(TransferOnFullDisk, LeadershipGoesToANodeWithSpaceAtOnce) {
  TransferPolicy policy(100, kTimeout);
  const std::vector<Contender> others{{"b", 0, kFast, LogSpace::kUnknown},
                                      {"c", 0, kSlow, LogSpace::kPlenty}};
  const auto choice = policy.review(kLedSince, kLedSince, kFast, LogSpace::kLow, others);
  ASSERT_TRUE(choice);
  EXPECT_EQ(choice->target, "c");
  EXPECT_FALSE(policy.review(kLedSince + 100ms, kLedSince, kFast, LogSpace::kLow, others))
      << "it is on its way";
  EXPECT_TRUE(policy.review(kLedSince + 2s, kLedSince, kFast, LogSpace::kLow, others))
      << "it came to nothing";
}

TEST(TransferOnFullDisk, LeadershipStaysIfNobodyHasMoreSpace) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> full{{"b", 0, kFast, LogSpace::kLow}, {"c", 0, kFast, LogSpace::kNone}};
  for (Instant at = kLedSince; at < kLedSince + 600s; at = at + 100ms)
    EXPECT_FALSE(policy.review(at, kLedSince, kFast, LogSpace::kLow, full));
  EXPECT_TRUE(policy.review(kLedSince + 601s, kLedSince, kFast, LogSpace::kNone, full))
      << "b can take a little";
}

// The node would soon give leadership back.
TEST(TransferOnFullDisk, ANodeWithLessSpaceIsNeverPreferred) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> full{{"b", 100, kFast, LogSpace::kLow}};
  EXPECT_FALSE(ask_for(policy, 600s, kSlow, full).choice);
}

// Each transfer doubles the time until the node's next one.
TEST(TransferLeadership, BacksOff) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> both{{"b", 100, kFast}};
  std::vector<Instant> given;
  for (Instant at = kLedSince; at < kLedSince + 600s; at = at + 100ms) {
    if (policy.review(at, kLedSince, kSlow, LogSpace::kPlenty, both)) given.push_back(at);
  }
  ASSERT_GE(given.size(), 3U);
  EXPECT_LE(given.size(), 9U) << "4, 8, 16 s and so on, not each 4 s";
  for (size_t i = 2; i < given.size(); ++i)
    EXPECT_GE(given[i] - given[i - 1], 2 * (given[i - 1] - given[i - 2]) - 200ms);
}

TEST(TransferLeadership, BacksOffUpToALimitAndBeginsAgainAfterALongRest) {
  constexpr Duration kLongest = limits::kTransferBackOffFactorMax * kPatience;
  TransferPolicy policy(0, kTimeout);
  Instant now = kLedSince;
  const auto transfers_after = [&](Duration pause) {
    now = now + pause;
    return policy.review(now, kLedSince, kFast, LogSpace::kPlenty, {{"b", 1, kFast}}).has_value();
  };
  const auto waits_exactly = [&](Duration pause) {
    return !transfers_after(pause - 1ms) && transfers_after(1ms);
  };
  EXPECT_TRUE(waits_exactly(kPatience));
  for (Duration pause = kPatience; pause <= 4 * kLongest; pause *= 2)
    EXPECT_TRUE(waits_exactly(std::min(pause, kLongest))) << in_ms(pause);
  EXPECT_TRUE(transfers_after(2 * kLongest + 1ms));
  EXPECT_TRUE(waits_exactly(kPatience));
}

TEST(SlowDisk, AnotherOneIsFastUpToHalfTheLimit) {
  TransferPolicy policy(0, kTimeout);
  const Duration half = policy.slow_above() / 2;
  EXPECT_FALSE(ask_for(policy, 60s, kSlow, {{"b", 0, half + 1ms}}).choice);
  EXPECT_TRUE(ask_for(policy, 60s, kSlow, {{"b", 0, half}}).choice);
}

TEST(TransferOnFullDisk, LeadershipGoesToTheNodeWithTheMostSpace) {
  TransferPolicy policy(0, kTimeout);
  const std::vector<Contender> others{
      {"b", 9, kFast, LogSpace::kLow}, {"c", 0, kSlow, LogSpace::kPlenty}, {"d", 9, kFast, LogSpace::kLow}};
  const auto target_at = [&](Duration time) {
    const auto choice = policy.review(kLedSince + time, kLedSince, kFast, LogSpace::kNone, others);
    return choice ? choice->target : "";
  };
  EXPECT_EQ(target_at(0s), "c");
  EXPECT_EQ(target_at(limits::kTransferTimeout - 1ms), "");
  EXPECT_EQ(target_at(limits::kTransferTimeout), "c");
}

}  // namespace
}  // namespace patronus::transfer_policy_test
