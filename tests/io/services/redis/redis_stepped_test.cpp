// Commands that run in steps because of the size of their data. A script runs each call whole, so it shows
// what the result must be.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_stepped_test {
namespace {

using namespace fixture;

// Half of them are more than limits::kRedisEntryWork.
constexpr int kElements = 36'000;

class SteppedWrites : public RedisFixture {
 protected:
  SteppedWrites() {
    node_.on_effect = [this, pass_on = node_.on_effect](const Effect& effect) {
      has_been_long_ = has_been_long_ || !(*node_).store().long_writes().empty();
      pass_on(effect);
    };
  }

  // Sends `command` followed by `pattern` for each number, which stands where the pattern has '#'.
  void fill(const std::string& command, const std::string& pattern, int first = 0, int count = kElements) {
    for (int begin = first; begin < first + count; begin += 2'000) {
      std::string line = command;
      for (int i = begin; i < begin + 2'000; ++i) {
        for (const char c : pattern) line += c == '#' ? std::to_string(i) : std::string(1, c);
      }
      ASSERT_EQ(say(line).find("-ERR"), std::string::npos);
    }
  }
  // Runs the command with `key` replaced by "stepped", and in a script with "whole". Both are copies of
  // `original` at first, if that exists.
  void expect_same(const std::string& command, const std::string& original = "none") {
    SCOPED_TRACE(command);
    const auto with_key = [&](const std::string& key) {
      return std::string(command).replace(command.find("key"), 3, key);
    };
    (void)say("DEL stepped whole\r\nCOPY " + original + " stepped\r\nCOPY " + original + " whole");
    has_been_long_ = false;
    const std::string reply = say(with_key("stepped"));
    EXPECT_TRUE(has_been_long_);
    EXPECT_FALSE(reply.starts_with('-')) << reply;
    EXPECT_EQ(reply, say("EVAL 'return redis.call(unpack(ARGV))' 0 " + with_key("whole")));
    EXPECT_TRUE(say("DUMP stepped") == say("DUMP whole"));
  }

  bool has_been_long_ = false;
};

TEST_F(SteppedWrites, RemoveRangesOfSortedSets) {
  fill("ZADD scores", " # m#");
  expect_same("ZREMRANGEBYSCORE key (100 18100", "scores");
  expect_same("ZREMRANGEBYRANK key 9000 -9000", "scores");
  fill("ZADD names", " 0 #");
  expect_same("ZREMRANGEBYLEX key - [25", "names");
}

TEST_F(SteppedWrites, TrimListsAtBothEnds) {
  fill("RPUSH list", " #");
  expect_same("LTRIM key 9000 -9001", "list");
  expect_same("LTRIM key 0 17999", "list");
}

TEST_F(SteppedWrites, TrimStreamsAndKeepTheirGroups) {
  fill("PING", "\r\nXADD stream #-1 field value");
  EXPECT_EQ(say("XGROUP CREATE stream workers 0"), kOk);
  expect_same("XTRIM key MINID 18000", "stream");
  expect_same("XADD key MAXLEN 18000 99999-1 field value", "stream");
  expect_same("COPY stream key");
}

TEST_F(SteppedWrites, CombineSets) {
  fill("SADD a", " #");
  fill("SADD b", " #", kElements / 2);
  for (const std::string command : {"SUNIONSTORE", "SINTERSTORE", "SDIFFSTORE"})
    expect_same(command + " key a b", "b");
  expect_same("SDIFFSTORE key a b a", "b");
  EXPECT_EQ(say("EXISTS stepped"), number(0));
  EXPECT_EQ(say("SUNIONSTORE b a b"), number(kElements * 3 / 2)) << "the result replaces a source";
}

TEST_F(SteppedWrites, CombineSortedSets) {
  fill("ZADD a", " #.1 #");
  fill("SADD b", " #", kElements / 2, kElements - 2'000);
  for (const char* command : {"ZUNIONSTORE key 2 a b WEIGHTS 3 0.7", "ZINTERSTORE key 2 a b AGGREGATE MIN",
                              "ZDIFFSTORE key 2 a b", "ZRANGESTORE key a 30000 (7 BYSCORE REV LIMIT 5 20000"})
    expect_same(command);
}

TEST_F(SteppedWrites, CopyKeepsTheTimeToLiveAndCanChangeTheDatabase) {
  fill("HSET hash", " field# #");
  expect_same("COPY hash key");
  EXPECT_EQ(say("EXPIRE hash 100\r\nCOPY hash copy DB 2\r\nDEL hash\r\nSELECT 2\r\nTTL copy\r\nHLEN copy"),
            number(1) + number(1) + number(1) + kOk + number(100) + number(kElements));
}

TEST_F(SteppedWrites, SendOneNotificationAndKeepTheOrderOfAPipeline) {
  fill("RPUSH list", " #");
  log_in(2);
  EXPECT_EQ(say("CONFIG SET notify-keyspace-events Kl"), kOk);
  (void)say("SUBSCRIBE __keyspace@0__:list", 2);
  EXPECT_EQ(say("INCR n\r\nLTRIM list 0 17999\r\nINCR n\r\nLLEN list"),
            number(1) + kOk + number(2) + number(18'000));
  EXPECT_EQ(heard(2), array({text("message"), text("__keyspace@0__:list"), text("ltrim")}));
}

TEST_F(SteppedWrites, AResultThatExceedsTheQuotaChangesNothing) {
  fill("SADD a", " #");
  NamespaceSettings settings;
  settings.quota_bytes = gateway_.store().kv().space("redis").used_bytes() * 3 / 2;
  ASSERT_TRUE(node_.write(BatchOp{
      std::string(kSettingsNamespace), {}, {{StepKind::kPut, "redis", Blob(serialized(settings)), ""}}, {}}));
  const std::string refusal = error(std::string(kOutOfMemory));
  EXPECT_EQ(say("SET k old\r\nSUNIONSTORE k a\r\nCOPY a k REPLACE\r\nGET k"),
            kOk + refusal + refusal + text("old"));
}

TEST_F(SteppedWrites, WhatExceedsAnEntryWorksInATransactionAndAfterALargeCommand) {
  fill("RPUSH list", " #", 0, 150'000);
  EXPECT_EQ(say("MULTI\r\nCOPY list copy\r\nLLEN copy\r\nEXEC"),
            kOk + "+QUEUED\r\n+QUEUED\r\n" + array({number(1), number(150'000)}));
  // So many words get the maximum allowance at once.
  std::string removal = "SREM none";
  for (int i = 0; i < 22'000; ++i) removal += " x";
  removal = array({text("DEL"), text("copy")}) + removal + "\r\n" + removal + "\r\n";
  EXPECT_EQ(say("SET a b\r\nCOPY list other\r\n" + removal + "LLEN other"),
            kOk + number(1) + number(1) + number(0) + number(0) + number(150'000));
}

}  // namespace
}  // namespace patronus::redis::redis_stepped_test
