// Consumers of a group that wait or poll, against a node that leads alone.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/core/state/redis_units.h"
#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_consumers_test {
namespace {

using namespace fixture;
using namespace std::chrono_literals;
using test::plain;

class RedisConsumers : public RedisFixture {
 protected:
  RedisConsumers() {
    for (ConnId conn = 2; conn <= 5; ++conn) log_in(conn);
    EXPECT_EQ(say("XGROUP CREATE s g 0 MKSTREAM"), kOk);
  }
  void wait_as(ConnId conn, const std::string& options = "COUNT 1 BLOCK 0", const std::string& group = "g") {
    EXPECT_EQ(
        say("XREADGROUP GROUP " + group + " c" + std::to_string(conn) + " " + options + " STREAMS s >", conn),
        "");
  }
  uint64_t applied() { return (*node_).store().applied().value; }
};

std::string delivery(const std::string& id) { return "*1 *2 s *1 *2 " + id + " *2 f v"; }

TEST_F(RedisConsumers, AnEntryWakesOnlyTheLongestWaitingConsumerOfEachGroup) {
  EXPECT_EQ(say("XGROUP CREATE s h 0"), kOk);
  for (const ConnId conn : {4U, 2U, 3U}) wait_as(conn);
  wait_as(5, "BLOCK 0", "h");
  const uint64_t before = applied();
  (void)say("XADD s 1 f v");
  EXPECT_EQ(applied() - before, 3U);
  EXPECT_EQ(plain(heard(4)), delivery("1-0"));
  EXPECT_EQ(plain(heard(5)), delivery("1-0"));
  wait_as(4);
  (void)say("XADD s 2 f v\r\nXADD s 3 f v");
  EXPECT_EQ(plain(heard(2)), delivery("2-0"));
  EXPECT_EQ(plain(heard(3)), delivery("3-0"));
  EXPECT_EQ(heard(4), "");
}

TEST_F(RedisConsumers, EntriesThatOneConsumerTakesWakeNoOther) {
  for (const ConnId conn : {2U, 3U, 4U}) wait_as(conn, "COUNT 10 BLOCK 0");
  const uint64_t before = applied();
  (void)say("XADD s 1 f v\r\nXADD s 2 f v\r\nXADD s 3 f v");
  EXPECT_EQ(applied() - before, 2U);
  EXPECT_TRUE(plain(heard(2)).starts_with("*1 *2 s *3 "));
}

TEST_F(RedisConsumers, AConsumerOfAnotherNodeComesFirstUnlessItsNodeIsSilent) {
  (void)node_.write(RedisHolderOp{77, true});
  Unit unit = test::unit_of("XREADGROUP GROUP g far BLOCK 0 STREAMS s >");
  unit.waiter = Waiter{77, 1};
  EXPECT_TRUE(node_.write(RedisOp{"redis", false, 2, {unit}}).value().units.at(0).wait);
  (void)say("XADD s 1 f v");
  wait_as(2);
  pass(limits::kRedisOvertaking);
  EXPECT_EQ(plain(heard(2)), delivery("1-0"));
}

TEST_F(RedisConsumers, TheEndOfTheStreamOrGroupEndsAllWaitsWithOneEntry) {
  for (const std::string command : {"DEL s", "SET s text", "FLUSHDB", "PEXPIRE s 1", "XGROUP DESTROY s g"}) {
    (void)say("DEL s\r\nXGROUP CREATE s g 0 MKSTREAM");
    for (const ConnId conn : {2U, 3U, 4U, 5U}) wait_as(conn);
    const size_t before = core_requests_;
    (void)say(command);
    pass(100ms);
    // FLUSHDB needs more than its first allowance of work. No consumer sends its command again.
    EXPECT_EQ(core_requests_ - before, command == "FLUSHDB" ? 2U : 1U) << command;
    for (const ConnId conn : {2U, 3U, 4U, 5U})
      EXPECT_TRUE(heard(conn).starts_with(command[0] == 'S' ? "-WRONGTYPE " : "-NOGROUP No such key 's'"))
          << command;
  }
  pass(7s);
  EXPECT_EQ((*node_).store().system_keys(), system_keys_at_start_);
}

TEST_F(RedisConsumers, AnEntryForAClientThatHasLeftStaysPending) {
  (void)say("XADD s 1 f v");
  server_.received(2, "XREADGROUP GROUP g c2 BLOCK 0 STREAMS s >\r\n", node_.now());
  server_.ended(2);
  pass(7s);
  EXPECT_EQ(plain(say("XREADGROUP GROUP g c2 STREAMS s 0")), delivery("1-0"));
}

TEST_F(RedisConsumers, APollThatFindsNothingIsNoEntryOfTheLog) {
  // A consumer's first poll creates it.
  (void)say("XREADGROUP GROUP g c STREAMS s >\r\nXREADGROUP GROUP g c2 STREAMS s >");
  const uint64_t before = applied();
  EXPECT_EQ(plain(say("XREADGROUP GROUP g c STREAMS s >\r\nXAUTOCLAIM s g c 1000 0")), "*-1 *3 0-0 *0 *0");
  wait_as(2, "BLOCK 50");
  pass(50ms);
  EXPECT_EQ(plain(heard(2)), "*-1");
  EXPECT_EQ(applied(), before);
  EXPECT_EQ(consistency_, Consistency::kLinearizable);
  wait_as(2, "BLOCK 50");
  (void)say("XADD s 1 f v");
  EXPECT_EQ(plain(heard(2)), delivery("1-0"));
}

TEST_F(RedisConsumers, APollGetsAnEntryThatItsNodeHadNotAppliedYet) {
  server_.received(2, "XREADGROUP GROUP g c STREAMS s >\r\n", node_.now());
  (void)node_.write(RedisOp{"redis", false, 2, {test::unit_of("XADD s 1 f v")}});
  EXPECT_EQ(plain(heard(2)), delivery("1-0"));
  EXPECT_TRUE(plain(say("XPENDING s g")).starts_with("*4 :1 "));
}

TEST_F(RedisConsumers, ChangesOfGroupsAreAnnounced) {
  (void)say("SUBSCRIBE __keyspace@0__:s", 2);
  (void)say(
      "CONFIG SET notify-keyspace-events Kt\r\nXGROUP CREATE s h 0\r\nXADD s 1 f v\r\n"
      "XREADGROUP GROUP h c STREAMS s >\r\nXCLAIM s h d 0 1\r\nXACK s h 1\r\nXGROUP SETID s h 0\r\n"
      "XGROUP DELCONSUMER s h c\r\nXGROUP DESTROY s h");
  std::string expected;
  for (const char* event : {"xgroup-create", "xadd", "xgroup-createconsumer", "xgroup-createconsumer",
                            "xgroup-setid", "xgroup-delconsumer", "xgroup-destroy"})
    expected += array({text("message"), text("__keyspace@0__:s"), text(event)});
  EXPECT_EQ(heard(2), expected);
}

}  // namespace
}  // namespace patronus::redis::redis_consumers_test
