// The number of password guesses that get an answer, however they are spread over time and nodes.
#include "io/protocols/auth/passwords/login_guard.h"
#include "io/protocols/auth/limits.h"

#include <gtest/gtest.h>

#include <array>
#include <vector>

#include "tests/mutant_guard.h"

namespace patronus::auth::login_guard_test {
namespace {

using namespace std::chrono_literals;

const std::string kUser = "admin@example.org";
const std::string kAddress = "192.0.2.66";
constexpr Instant kStart{1'000'000'000};
constexpr uint32_t kGuesses = limits::kLoginFailuresPerUser;

TEST(LoginGuard, ManyAtOnceGetNoMoreGuesses) {
  LoginGuard guard;
  uint32_t begun = 0;
  for (int i = 0; i < 200; ++i)
    if (guard.begin(kUser, kAddress, kStart).wait == Duration{0}) ++begun;
  EXPECT_EQ(begun, kGuesses);
  const LoginGuard::Refusal refused = guard.begin(kUser, kAddress, kStart);
  EXPECT_TRUE(refused.is_busy);
  EXPECT_LE(refused.wait, 1s);
  for (uint32_t i = 0; i < begun; ++i) EXPECT_TRUE(guard.end(kUser, kAddress, false, kStart + 1s));
  const LoginGuard::Refusal later = guard.begin(kUser, kAddress, kStart + 1s);
  EXPECT_FALSE(later.is_busy);
  EXPECT_GT(later.wait, 20s);
  EXPECT_EQ(guard.begin(kUser, kAddress, kStart + limits::kLoginFailurePerUserRefill + 1s).wait, Duration{0});
}

TEST(LoginGuard, TheSameUserElsewhereIsNotLockedOut) {
  LoginGuard guard;
  while (guard.begin(kUser, kAddress, kStart).wait == Duration{0}) {
  }
  EXPECT_EQ(guard.begin(kUser, "192.0.2.1", kStart).wait, Duration{0});
  EXPECT_TRUE(guard.end(kUser, "192.0.2.1", true, kStart));
}

TEST(LoginGuard, RightPasswordsAndThoseNotCheckedCostNothing) {
  LoginGuard guard;
  for (int i = 0; i < 1'000; ++i) {
    ASSERT_EQ(guard.begin(kUser, kAddress, kStart).wait, Duration{0});
    if (i % 2 == 0) {
      ASSERT_TRUE(guard.end(kUser, kAddress, true, kStart));
    } else {
      guard.cancel(kUser, kAddress);
    }
  }
}

TEST(LoginGuard, OneAddressMayNotTryAllUsers) {
  LoginGuard guard;
  uint32_t begun = 0;
  for (int i = 0; i < 1'000; ++i) {
    if (guard.begin("u" + std::to_string(i), kAddress, kStart).wait == Duration{0}) ++begun;
  }
  EXPECT_EQ(begun, limits::kLoginFailuresPerAddress);
}

// Simulates an hour of guesses at three nodes, as many at once as each accepts, and checked one after the
// other. If `nodes_talk`, each node tells the others about failed logins.
uint32_t guesses_answered(bool nodes_talk) {
  std::array<LoginGuard, 3> nodes;
  std::array<uint32_t, 3> under_way{};
  uint32_t answered = 0;
  for (Duration time{}; time < 1h; time += 250ms) {
    const Instant now = kStart + time;
    for (size_t i = 0; i < nodes.size(); ++i) {
      while (nodes[i].begin(kUser, kAddress, now).wait == Duration{0}) ++under_way[i];
    }
    std::vector<size_t> refused;
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (under_way[i] == 0) continue;
      --under_way[i];
      if (nodes[i].end(kUser, kAddress, false, now)) refused.push_back(i);
    }
    answered += static_cast<uint32_t>(refused.size());
    for (const size_t from : refused) {
      for (size_t to = 0; nodes_talk && to < nodes.size(); ++to) {
        if (to != from) nodes[to].failed_elsewhere(kUser, kAddress, now);
      }
    }
  }
  return answered;
}

TEST(LoginGuard, AskingOtherNodesGetsNoMoreGuesses) {
  const auto by_time = static_cast<uint32_t>(1h / limits::kLoginFailurePerUserRefill);
  const uint32_t answered = guesses_answered(true);
  EXPECT_GE(answered, kGuesses);
  EXPECT_LE(answered, kGuesses + by_time + 2) << "two may be told at the very moment that a third is";
  EXPECT_GT(guesses_answered(false), 2 * (kGuesses + by_time));
}

// Otherwise the response would reveal the result of one guess too many.
TEST(LoginGuard, WithholdsTheResultIfAnotherNodeHasUsedTheLastGuess) {
  const auto tells_result = [] {
    LoginGuard guard;
    for (uint32_t i = 0; i < kGuesses; ++i) {
      EXPECT_EQ(guard.begin(kUser, kAddress, kStart).wait, Duration{0});
      EXPECT_TRUE(guard.end(kUser, kAddress, false, kStart));
    }
    const Duration wait = guard.begin(kUser, kAddress, kStart).wait;
    EXPECT_EQ(wait, limits::kLoginFailurePerUserRefill);
    EXPECT_EQ(guard.begin(kUser, kAddress, kStart + wait).wait, Duration{0});
    guard.failed_elsewhere(kUser, kAddress, kStart + wait);
    return guard.end(kUser, kAddress, true, kStart + wait);
  };
  EXPECT_FALSE(tells_result());
  const test::MutantGuard mutant("kGuessesApart");
  EXPECT_TRUE(tells_result());
}

}  // namespace
}  // namespace patronus::auth::login_guard_test
