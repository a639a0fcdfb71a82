// Requests that don't fit into one entry.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::fixture {
namespace {

using StagedUnits = RedisFixture;
std::string two_large_values() {
  const std::string value(limits::kMiB, 'v');
  return array({text("MSET"), text("a"), text(value), text("b"), text(value)});
}

TEST_F(StagedUnits, TakeEffectInTheOrderOfThePipeline) {
  EXPECT_EQ(send("SET a 1\r\n" + two_large_values() + "STRLEN a\r\n"), kOk + kOk + number(limits::kMiB));
  EXPECT_EQ(gateway_.store().staged_requests().count(), 0U);
}

TEST_F(StagedUnits, APieceWhoseFateIsUnknownHasDoneNothing) {
  failure_ = refused(Outcome::kMaybeApplied);
  failure_->maybe_applied = true;
  EXPECT_TRUE(send(two_large_values()).starts_with("-TRYAGAIN "));
  failure_.reset();
  EXPECT_EQ(send(two_large_values()), kOk);
}

TEST_F(StagedUnits, AShortTransactionWithMuchWorkRunsInSteps) {
  const std::string value(limits::kMiB, 'v');
  EXPECT_EQ(send(array({text("RPUSH"), text("l"), text(value)})), number(1));
  std::string commands = "MULTI";
  for (int i = 0; i < 70; ++i)
    commands += "\r\nLREM l 0 " + std::to_string(i) + "\r\nSORT l ALPHA STORE copy";
  EXPECT_TRUE(say(commands + "\r\nEXEC").ends_with(number(0) + number(1)));
}

}  // namespace
}  // namespace patronus::redis::fixture
