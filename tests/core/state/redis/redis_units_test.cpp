// What makes a unit of Redis commands depend on others: watched keys, the reads of a script, and waiting
// clients.
#include "tests/core/state/redis_units.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/state/redis/holdings.h"
#include "core/state/redis/run.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::redis_units_test {
namespace {

class RedisUnits : public Tenants {
 protected:
  RedisUnits() {
    for (const uint64_t holder : {1U, 2U}) write(RedisHolderOp{holder, true});
  }
  std::string run(const redis::Unit& unit) {
    const std::vector<redis::UnitResult> results = write(RedisOp{"r", false, 2, {unit}}).units;
    if (results.empty()) return "outdated";
    return results[0].wait ? "waits" : results[0].lacks_holder ? "no holder" : plain(results[0].reply);
  }
  std::string run(const std::string& text) { return run(unit_of(text)); }
  std::string pop(const redis::Waiter& waiter, const std::string& command = "BLPOP q 0") {
    redis::Unit unit = unit_of(command);
    unit.waiter = waiter;
    return run(unit);
  }
  std::string run_watching(Index revision) {
    redis::Unit unit = unit_of("INCR n; INCR n");
    unit.watched = {{0, "k", revision}};
    return run(unit);
  }
  // A script that has read "1", and has written "2".
  std::string run_script() {
    redis::Unit unit = unit_of("GET k; SET k 2 PX 500");
    unit.is_transaction = false;
    const uint64_t hash = redis::with_reply(redis::with_reply(0, "$1\r\n1\r\n"), "+OK\r\n");
    unit.ran = {{now.lease_ms - 100, now.wall_ms - 100}, 0, hash, Blob(":7\r\n")};
    return run(unit);
  }
  void let_first_holder_end() {
    pass(limits::kRedisHolderMs - 1);
    write(RedisHolderOp{2});
    pass(1);
    tidy();
  }
};
INSTANTIATE_TEST_SUITE_P(, RedisUnits, testing::Bool());

TEST_P(RedisUnits, ATransactionRunsOnlyIfItsWatchedKeyIsUnchanged) {
  EXPECT_EQ(run_watching({}), "*2 :1 :2");
  run("SADD k a");
  const Index seen = store.applied();
  EXPECT_EQ(run_watching({}), "*-1");
  EXPECT_EQ(run_watching(seen), "*2 :3 :4");
  run("SADD k b; PEXPIRE k 5");
  const Index later = store.applied();
  EXPECT_EQ(run_watching(seen), "*-1");
  pass(5);
  EXPECT_EQ(run_watching(later), "*-1");
  const MutantGuard guard("kIgnoreWatched");
  EXPECT_EQ(run_watching(later), "*2 :5 :6");
}

TEST_P(RedisUnits, AScriptTakesEffectOnlyIfItsCallsGetTheSameReplies) {
  run("SET k 0");
  EXPECT_EQ(run_script(), "outdated");
  EXPECT_EQ(run("GETSET k 1"), "0");
  EXPECT_EQ(run_script(), ":7");
  EXPECT_EQ(run("GET k; PTTL k"), "*2 2 :400");
  const MutantGuard guard("kTrustScripts");
  EXPECT_EQ(run_script(), ":7");
}

TEST_P(RedisUnits, WhoHasWaitedLongestPopsFirst) {
  const redis::Waiter first{2, 9};
  const redis::Waiter second{1, 1};
  for (const redis::Waiter& waiter : {first, second, first}) EXPECT_EQ(pop(waiter), "waits");
  run("RPUSH q a");
  EXPECT_EQ(pop(second), "waits");
  EXPECT_EQ(pop(first), "*2 q a");
  run("RPUSH q b c");
  EXPECT_EQ(pop({1, 2}), "*2 q b") << "there is enough for both";
  EXPECT_EQ(pop({1, 3}), "waits");
  EXPECT_EQ(pop({1, 3, true}), "*2 q c");
  run("RPUSH q d");
  const MutantGuard guard("kPopOutOfTurn");
  EXPECT_EQ(pop({1, 4}), "*2 q d");
}

TEST_P(RedisUnits, APlaceEndsWithItsClientOrItsNode) {
  for (const redis::Waiter waiter : {redis::Waiter{1, 1}, {2, 1}, {2, 2}}) EXPECT_EQ(pop(waiter), "waits");
  run("RPUSH q a");
  write(RedisHolderOp{.holder = 2, .left = {1}});
  EXPECT_EQ(pop({2, 2}), "waits");
  let_first_holder_end();
  EXPECT_EQ(pop({1, 1}), "no holder");
  EXPECT_EQ(write(RedisHolderOp{1}).outcome, Outcome::kNoSuchLease);
  EXPECT_EQ(pop({2, 2}), "*2 q a");
}

TEST_P(RedisUnits, WhatWasNotDeliveredReturns) {
  run("RPUSH q a b c d; ZADD z 1.5 m");
  for (const uint64_t ticket : {1U, 2U, 3U}) pop({1, ticket});
  EXPECT_EQ(pop({1, 4}, "BZPOPMIN z 0"), "*3 z m 1.5");
  write(RedisHolderOp{.holder = 1, .delivered = {1}, .left = {3}});
  EXPECT_EQ(run("LRANGE q 0 -1"), "*2 c d");
  let_first_holder_end();
  EXPECT_EQ(run("LRANGE q 0 -1; ZSCORE z m"), "*2 *3 b c d 1.5");
  const MutantGuard guard("kLoseUndelivered");
  pop({2, 1});
  write(RedisHolderOp{.holder = 2, .left = {1}});
  EXPECT_EQ(run("LLEN q"), ":2");
}

TEST_P(RedisUnits, FlushdbDeletesWhatReturnsInItsEntry) {
  write(RaiseVersionOp{protocol::kFlushedReturns});
  run("RPUSH q a b; SET other v");
  pop({1, 1});
  pass(limits::kRedisHolderMs);
  run("FLUSHDB");
  EXPECT_EQ(run("LLEN q"), ":0");
  tidy();
  EXPECT_EQ(run("DBSIZE"), ":0");
}

TEST_P(RedisUnits, SubscribersCountUntilTheirNodeEndsAndLeaveNothingBehind) {
  for (const uint32_t holder : {1U, 2U})
    write(RedisHolderOp{holder, false, {{"r", redis::ChannelKind::kChannel, "news", holder}}});
  write(RedisHolderOp{
      2,
      false,
      {{"r", redis::ChannelKind::kPattern, "n*", 10}, {"other", redis::ChannelKind::kChannel, "news", 100}}});
  EXPECT_EQ(run("PUBLISH news x"), ":13");
  let_first_holder_end();
  EXPECT_EQ(run("PUBLISH news x"), ":12");
  pass(limits::kRedisHolderMs);
  tidy();
  EXPECT_EQ(store.system_keys(), 0U);
}

TEST_P(RedisUnits, AnEntryStopsBeforeAUnitBeyondItsAllowanceWithoutDoingItsWork) {
  write(RaiseVersionOp{protocol::kWorkAllowances});
  std::string command = "ZADD z";
  for (int i = 0; i < 1'000; ++i) command += " 1 " + std::to_string(i);
  run(command);
  const RedisOp op{"r", false,
                   2,   {unit_of("INCR n"), unit_of("INCR n; ZREMRANGEBYRANK z 0 499"), unit_of("INCR n")},
                   0,   10'000};
  const Work before = store.meter().done();
  EXPECT_EQ(write(op).units.size(), 1U);
  EXPECT_LT(store.meter().done(), before + 1'000);
  EXPECT_EQ(run("GET n; ZCARD z"), "*2 1 :1000");
}

}  // namespace
}  // namespace patronus::test::redis_units_test
