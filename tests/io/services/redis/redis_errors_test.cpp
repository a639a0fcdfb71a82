// What a node records about the errors of Redis clients.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_errors_test {
namespace {

using namespace fixture;
using Lines = std::vector<std::string>;

class RedisErrors : public RedisFixture {
 protected:
  std::vector<activity::ErrorRow> rows() {
    return activity_.own_part({activity::Topic::kErrors}, node_.now()).errors();
  }
  // "COUNT COMMAND CODE", sorted.
  Lines errors() {
    Lines lines;
    for (const activity::ErrorRow& row : rows())
      lines.push_back(std::to_string(row.count) + " " + row.command + " " + row.code);
    std::ranges::sort(lines);
    return lines;
  }
  // Writes values of this size until one is refused.
  void fill(size_t bytes, ConnId conn = kConn) {
    for (int number = 0; number < 100'000; ++number) {
      const std::string reply = send(
          array({text("SET"), text("key" + std::to_string(number)), text(std::string(bytes, 'v'))}), conn);
      if (reply.starts_with("-OOM")) return;
      ASSERT_EQ(reply, kOk);
    }
    FAIL() << "no write was refused";
  }
  contract::ClientExperience experience() { return activity_.experience(node_.now().mono); }
};

TEST_F(RedisErrors, NamesUnsupportedCommandsAndCountsByCode) {
  ASSERT_EQ(say("SET text v"), kOk);
  for (int i = 0; i < 30; ++i) (void)say("GEOADD places 13 38 Palermo\r\nLPUSH text v");
  (void)say("CLIENT PAUSE 1");
  EXPECT_EQ(errors(), (Lines{"1 client|pause ERR", "30 geoadd ERR", "30 lpush WRONGTYPE"}));
  EXPECT_EQ(rows().front().host, "192.0.2.7");
  const std::string info = say("INFO errorstats");
  EXPECT_TRUE(info.contains("errorstat_ERR:count=31\r\n") &&
              info.contains("errorstat_WRONGTYPE:count=30\r\n"))
      << info;
}

TEST_F(RedisErrors, ContainNoKeyValueOrToken) {
  ASSERT_TRUE(say(secret_).starts_with('-'));
  for (const char* line : {"secret", "OBJECT secret", "XREADGROUP GROUP secret c STREAMS secret >",
                           R"x(EVAL "return redis.error_reply('SECRET secret')" 0)x"})
    ASSERT_TRUE(say(line).starts_with('-')) << line;
  for (const activity::ErrorRow& row : rows())
    EXPECT_FALSE(ascii_lower(row.command + row.code + row.reason).contains("secret")) << row.command;
  EXPECT_EQ(errors(), (Lines{"1 eval ERR", "1 unknown ERR", "1 xreadgroup NOGROUP", "2 unknown ERR"}));
}

TEST_F(RedisErrors, AreBoundedButTheirTotalsStay) {
  for (ConnId conn = 2; conn < 52; ++conn) {
    server_.accept(conn, {"198.51.100." + std::to_string(conn), true}, node_.now());
    (void)say("AUTH " + secret_ + "\r\nGET", conn);
  }
  EXPECT_EQ(rows().size(), limits::kErrorsKept);
  EXPECT_TRUE(say("INFO errorstats").contains("errorstat_ERR:count=50\r\n"));
}

TEST_F(RedisErrors, AScriptCannotPretendThatAQuotaIsFull) {
  ASSERT_TRUE(say("EVAL \"return redis.error_reply(ARGV[1])\" 0 \"" + std::string(kOutOfMemory) + "\"")
                  .starts_with("-OOM"));
  EXPECT_TRUE(experience().refused_writes.empty());
}

TEST_F(RedisErrors, CountAConnectionWhoseTokenHasExpired) {
  const std::string id = auth::api_token_id(secret_, crypto_);
  ApiToken token = *(*node_).store().api_token(id);
  token.expires_wall_ms = 1;
  ASSERT_TRUE(node_.write(
      BatchOp{std::string(kApiTokenNamespace), {}, {{StepKind::kPut, id, Blob(encode(token)), ""}}, {}}));
  EXPECT_TRUE(say("GET k\r\nGET k").starts_with("-NOAUTH"));
  EXPECT_TRUE(say("AUTH app " + secret_).starts_with("-WRONGPASS"));
  EXPECT_EQ(errors(), (Lines{"1 auth WRONGPASS", "2 get NOAUTH"}));
  ASSERT_EQ(experience().old_tokens.size(), 1U);
  EXPECT_EQ(experience().old_tokens.front().count, 3U);
}

TEST_F(RedisErrors, OutOfMemoryNamesTheClustersQuotaUntilSpaceIsFreed) {
  ASSERT_TRUE(
      node_.write(BatchOp{std::string(kCapacityNamespace),
                          {},
                          {{StepKind::kPut, std::string(kCapacityKey), Blob(std::string("2000000")), ""}},
                          {}}));
  fill(20'000);
  pass(limits::kRefusalShownMin);
  ASSERT_NE(experience().refused_writes.size(), 0U);
  EXPECT_EQ(experience().refused_writes.front().scope, contract::QuotaScope::kCluster);
  ASSERT_EQ(say("DEL key0 key1 key2"), number(3));
  EXPECT_TRUE(experience().refused_writes.empty());
}

TEST_F(RedisErrors, OutOfMemoryNamesACacheThatCannotEvict) {
  NamespaceSettings cache;
  cache.quota_bytes = 200'000;
  cache.eviction = Eviction::kExpiring;
  ASSERT_TRUE(node_.write(BatchOp{
      std::string(kSettingsNamespace), {}, {{StepKind::kPut, "redis", Blob(serialized(cache)), ""}}, {}}));
  fill(20'000);
  const std::vector<contract::RefusedWrites> refused = experience().refused_writes;
  ASSERT_EQ(refused.size(), 1U);
  EXPECT_EQ(refused.front().name, "redis");
  EXPECT_TRUE(refused.front().evicts);
}

TEST_F(RedisErrors, LatencyReportsTheSlowLog) {
  EXPECT_EQ(say("LATENCY LATEST\r\nLATENCY HISTOGRAM"), "*0\r\n*0\r\n");
  ASSERT_EQ(send(array({text("SET"), text("k"), text(std::string(limits::kSlowBytes, 'v'))})), kOk);
  EXPECT_TRUE(say("LATENCY LATEST").starts_with("*1\r\n*4\r\n" + text("command")));
}

}  // namespace
}  // namespace patronus::redis::redis_errors_test
