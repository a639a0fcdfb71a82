// Commands that do much more work than their words suggest.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_work_test {
namespace {

using namespace fixture;

class RedisWork : public RedisFixture {
 protected:
  // Sends the command with the pairs "0 0", "1 1" and so on.
  void fill(std::string command, int count) {
    for (int i = 0; i < count; ++i) command += " " + std::to_string(i) + " " + std::to_string(i);
    core_requests_ = 0;
    EXPECT_FALSE(say(command).starts_with('-'));
    EXPECT_EQ(core_requests_, 1U);
  }
  static std::string scans(int count) {
    std::string commands = "MULTI\r\n";
    for (int i = 0; i < count; ++i) commands += "SCAN 1\r\n";
    return commands + "EXEC\r\n";
  }
};

TEST_F(RedisWork, ALargeCommandIsSentAgainWithMoreAllowanceAndDoneOnce) {
  fill("ZADD z", 3'000);
  core_requests_ = 0;
  EXPECT_EQ(say("INCR n\r\nZUNIONSTORE top 1 z\r\nINCR n"), number(1) + number(3'000) + number(2));
  EXPECT_EQ(core_requests_, 3U);
}

TEST_F(RedisWork, ALargeBlockingPopIsSentAgainToo) {
  log_in(2);
  EXPECT_EQ(say("BZMPOP 0 1 z MIN COUNT 400", 2), "");
  fill("ZADD source", 1'000);
  EXPECT_EQ(say("RENAME source z"), kOk);
  EXPECT_TRUE(heard(2).starts_with("*2\r\n" + text("z") + "*400\r\n"));
  EXPECT_EQ(say("ZCARD z", 2), number(600));
}

TEST_F(RedisWork, TheSearchesForTheCursorsOfATransactionAreBounded) {
  fill("MSET", 2'000);
  const Work before = gateway_.meter().done();
  EXPECT_TRUE(send(scans(1'000)).ends_with("begin again with SCAN 0\r\n"));
  EXPECT_GT(gateway_.meter().done() - before, limits::kRedisCursorLooksMax);
  EXPECT_LT(gateway_.meter().done() - before, 2 * limits::kRedisWorkMax);
}

TEST_F(RedisWork, ApplicationsTakeTurnsAndAHalfClosedConnectionIsServed) {
  constexpr ConnId kLast = 9;
  constexpr ConnId kQuiet = 10;
  fill("MSET", 2'000);
  for (ConnId conn = 2; conn <= kLast; ++conn) log_in(conn);
  log_in(kQuiet, make_token("shop", UserRole::kOperator, {}, "shop"));
  for (ConnId conn = 2; conn <= kLast; ++conn) server_.received(conn, scans(10), node_.now());
  server_.end_of_input(kLast, node_.now());
  server_.received(kQuiet, "PING\r\n", node_.now());
  for (int turn = 0; turn < 2; ++turn) server_.flush(node_.now());
  EXPECT_EQ(output_[kQuiet], "+PONG\r\n");
  EXPECT_EQ(output_[kLast], "");
  EXPECT_TRUE(heard(kLast).ends_with("SCAN 0\r\n"));
}

TEST_F(RedisWork, ManyMessagesForManySubscribersArePassedOnInOrderOverSeveralTurns) {
  constexpr ConnId kLast = 100;
  for (ConnId conn = 2; conn <= kLast; ++conn) {
    log_in(conn);
    (void)say("SUBSCRIBE c", conn);
  }
  std::vector<News> news;
  std::string expected;
  for (int i = 0; i < 1'000; ++i) {
    news.push_back({News::Kind::kMessage, "redis", "c", std::to_string(i)});
    expected += array({text("message"), text("c"), text(std::to_string(i))});
  }
  server_.announce(news, node_.now());
  server_.flush(node_.now());
  EXPECT_LT(output_[kLast].size(), expected.size() / 2);
  server_.received(kConn, "SUBSCRIBE c\r\n", node_.now());
  EXPECT_EQ(say("UNSUBSCRIBE", kLast), expected + array({text("unsubscribe"), text("c"), number(0)}));
  EXPECT_EQ(heard(kConn), array({text("subscribe"), text("c"), number(1)}));
}

}  // namespace
}  // namespace patronus::redis::redis_work_test
