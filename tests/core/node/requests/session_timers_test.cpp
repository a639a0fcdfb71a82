// When a node reports the sessions that were used, and when a leader proposes to end a session.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/node/upkeep.h"
#include "tests/mutant_guard.h"

namespace patronus::session_timers_test {
namespace {

using namespace std::chrono_literals;

TEST(SessionTimers, SessionsThatWereNotSeenForAMinuteShareOneEntryASecond) {
  SessionKeeper keeper;
  const auto touch = [&](const std::string& id, int64_t lease_ms) {
    SessionView session;
    session.id = id;
    keeper.touch(session, lease_ms);
  };
  for (const Instant now : {Instant{}, Instant{} + 1s}) {
    touch("recent", 59'999);
    EXPECT_EQ(keeper.deadline(), Instant::never());
    touch("b", 60'000);
    touch("a", 60'001);
    EXPECT_FALSE(keeper.take_touches(now - 1ms));
    EXPECT_EQ(keeper.take_touches(now).value().ids, (std::vector<std::string>{"a", "b"}));
  }
}

TEST(SessionTimers, AnExpiryIsProposedOnTimeAndRepeatedOnlyAfterAWhile) {
  SessionKeeper keeper;
  const auto is_due = [&](int64_t ms, std::optional<NextExpiry> next = NextExpiry{500, 1}) {
    return keeper.expiry_is_due(next, ms, {Instant{} + ms * 1ms, {}});
  };
  const int64_t retry_ms = 500 + in_ms(limits::kExpiryRetry);
  for (const int64_t ms : {int64_t{500}, retry_ms}) {
    EXPECT_FALSE(is_due(ms - 1));
    EXPECT_TRUE(is_due(ms));
  }
  keeper.rest();
  EXPECT_EQ(keeper.deadline(), Instant::never());
  EXPECT_TRUE(is_due(60'000));
  EXPECT_FALSE(is_due(60'000, std::nullopt));
  EXPECT_EQ(keeper.deadline(), Instant::never());
  const test::MutantGuard guard("kExpireByNextWrite");
  EXPECT_FALSE(is_due(90'000));
}

// Each namespace that is cleared is due at once, so two with equally many keys look the same.
TEST(SessionTimers, NewWorkThatLooksLikeTheLastIsNotTakenForARepetition) {
  const NextExpiry clearing{1, 5};
  for (const std::optional<NextExpiry> between : {std::optional<NextExpiry>(), {NextExpiry{9'000, 4}}}) {
    SessionKeeper keeper;
    const auto is_due = [&](int64_t ms, std::optional<NextExpiry> next) {
      return keeper.expiry_is_due(next, ms, {Instant{} + ms * 1ms, {}});
    };
    EXPECT_TRUE(is_due(500, clearing));
    EXPECT_FALSE(is_due(505, between));
    EXPECT_FALSE(is_due(510, clearing));
    EXPECT_EQ(keeper.deadline(), Instant{} + 520ms);
    EXPECT_TRUE(is_due(520, clearing));
    EXPECT_FALSE(is_due(600, clearing));
  }
}

}  // namespace
}  // namespace patronus::session_timers_test
