// Replies that are written and sent in several turns.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_long_replies_test {
namespace {

using namespace fixture;

class LongReplies : public RedisFixture {
 protected:
  LongReplies() {
    log_in(2);
    log_in(3);
    log_in(4);
    const std::string large(2'000, 'v');
    for (int i = 0; i < 3'000; ++i) list_ += text(std::to_string(i) + large);
    for (int first = 0; first < 3'000; first += 20) {
      std::string command = "RPUSH list";
      for (int i = first; i < first + 20; ++i) command += " " + std::to_string(i) + large;
      (void)say(command);
    }
    list_ = "*3000\r\n" + list_;
  }
  // Sends the commands, and runs until the reply has begun.
  void begin(const std::string& lines, ConnId conn) {
    server_.received(conn, lines + "\r\n", node_.now());
    while (output_[conn].empty()) turn();
  }

  std::string list_;  // the reply to LRANGE
};

TEST_F(LongReplies, TakeSeveralTurnsAndShowOneRevision) {
  const Work before = gateway_.meter().done();
  begin("LRANGE list 0 -1\r\nPING", 2);
  EXPECT_LT(gateway_.meter().done() - before, 2 * limits::kTurnWork);
  ASSERT_LT(output_[2].size(), list_.size());
  EXPECT_EQ(say("DEL list"), number(1));
  EXPECT_TRUE(heard(2) == list_ + "+PONG\r\n");
}

TEST_F(LongReplies, OfAnApplicationWaitForEachOtherButNotForASlowOrLostClient) {
  stalled_ = 2;
  for (const ConnId conn : {2U, 3U, 4U}) server_.received(conn, "LRANGE list 0 -1\r\n", node_.now());
  while (output_[3].empty()) turn();
  EXPECT_EQ(output_[4], "");
  server_.ended(3);
  EXPECT_TRUE(heard(4) == list_);
  EXPECT_EQ(server_.unanswered(), 0U);
}

TEST_F(LongReplies, AreNotInterruptedByMessages) {
  (void)say("HELLO 3\r\nSUBSCRIBE news", 2);
  begin("LRANGE list 0 -1", 2);
  EXPECT_EQ(say("PUBLISH news x"), number(1));
  EXPECT_TRUE(heard(2) == list_ + ">3\r\n" + text("message") + text("news") + text("x"));
}

TEST_F(LongReplies, CountTogetherWithLaterMessagesWhileTheClientReadsNothing) {
  (void)say("HELLO 3\r\nSUBSCRIBE news", 2);
  stalled_ = 2;
  EXPECT_EQ(say("LRANGE list 0 -1", 2), "");
  const size_t before = table_.held_bytes();
  EXPECT_EQ(say("PUBLISH news " + std::string(10'000, 'm')), number(1));
  EXPECT_GT(table_.held_bytes(), before + 10'000);
}

TEST_F(LongReplies, EqualThoseOfATransaction) {
  const std::string large(500, 'v');
  for (int i = 0; i < 1'000; ++i) {
    const std::string name = std::to_string(i) + large;
    (void)say("HSET h " + name + " 1\r\nSADD s " + name + "\r\nZADD z " + std::to_string(i) + " " + name +
              "\r\nXADD x * f " + name);
  }
  EXPECT_EQ(say("SETRANGE string 3000000 end"), number(3'000'003));
  for (const std::string command :
       {"HGETALL h", "HKEYS h", "HVALS h", "SMEMBERS s", "ZRANGE z 3 -3", "ZREVRANGE z 3 -3 WITHSCORES",
        "XRANGE x - +", "XREVRANGE x + - COUNT 900", "GET string", "GETRANGE string 7 -2"}) {
    const std::string alone = say(command);
    EXPECT_TRUE(say("MULTI\r\n" + command + "\r\nEXEC") == kOk + "+QUEUED\r\n*1\r\n" + alone) << command;
  }
  EXPECT_EQ(say("CLIENT REPLY SKIP\r\nLRANGE list 0 -1\r\nPING"), "+PONG\r\n");
}

}  // namespace
}  // namespace patronus::redis::redis_long_replies_test
