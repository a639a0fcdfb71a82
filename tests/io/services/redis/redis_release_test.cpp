// What Redis 7.2 and 7.4 have added to the commands that a node answers by itself, and to scripts.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "tests/io/node/scripts/script_leader.h"
#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_release_test {
namespace {

using namespace fixture;

bool has(const std::string& reply, const std::string& part) { return reply.contains(part); }

class RedisRelease : public RedisFixture {
 protected:
  int64_t info(const std::string& field, ConnId conn = kConn) {
    const std::string all = say("INFO", conn);
    return std::stoll(all.substr(all.find("\n" + field + ":") + field.size() + 2));
  }
};

TEST_F(RedisRelease, Is74) {
  EXPECT_TRUE(has(say("INFO server"), "redis_version:7.4.0\r\n") && has(say("HELLO"), text("7.4.0")));
}

TEST(RedisReleaseInScripts, Is74) {
  const std::string script = "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}";
  scripts::ScriptLeader leader;
  EXPECT_EQ(leader.eval(script), array({text("7.4.0"), number(0x070400)}));
}

TEST_F(RedisRelease, ScriptsHaveOnlyTheClockOfTheLibraryOs) {
  EXPECT_EQ(
      say("EVAL 'local start = os.clock() while os.clock() == start do end return os.clock() > start' 0"),
      number(1));
  EXPECT_EQ(say("EVAL 'return {type(os.execute), type(os.getenv)}' 0"), array({text("nil"), text("nil")}));
  EXPECT_TRUE(has(say("EVAL 'os.clock = 1' 0"), "readonly table"));
}

TEST_F(RedisRelease, BlockingCommandsDoNotWaitInScripts) {
  const std::string pop = R"lua(EVAL "return redis.call('blpop', 'jobs', 0)" 0)lua";
  EXPECT_EQ(say(pop + "\r\nRPUSH jobs a\r\n" + pop), kNil + number(1) + array({text("jobs"), text("a")}));
  EXPECT_EQ(say("XGROUP CREATE s g $ MKSTREAM"), kOk);
  for (const std::string call : {"'blmove', 'jobs', 'b', 'left', 'left', 0", "'bzpopmin', 'z', 0",
                                 "'xread', 'block', 0, 'streams', 's', '$'",
                                 "'xreadgroup', 'group', 'g', 'c', 'block', 0, 'streams', 's', '>'"})
    EXPECT_EQ(say("EVAL \"return redis.call(" + call + ")\" 0"), kNil) << call;
}

TEST_F(RedisRelease, ClientInfoShowsTheLibraryTheWatchedKeysAndTheFlags) {
  EXPECT_TRUE(has(say("CLIENT INFO"), " lib-name= lib-ver=\n"));
  EXPECT_EQ(
      say("CLIENT SETINFO LIB-VER 1.2\r\nCLIENT SETINFO lib-name py\r\nCLIENT NO-TOUCH on\r\nREADONLY\r\n"
          "WATCH a b"),
      kOk + kOk + kOk + kOk + kOk);
  for (const char* part : {" flags=rT ", " watch=2 ", " lib-name=py lib-ver=1.2\n"})
    EXPECT_TRUE(has(say("CLIENT INFO"), part)) << part;
  EXPECT_EQ(say("SET k v\r\nREADWRITE"), kOk + kOk);
  EXPECT_TRUE(has(say("CLIENT INFO"), " flags=T "));
  const std::string after_reset = say("RESET\r\nAUTH " + secret_ + "\r\nCLIENT INFO");
  EXPECT_TRUE(has(after_reset, " flags=N ") && has(after_reset, " lib-name=py lib-ver=1.2\n"));
}

TEST_F(RedisRelease, InvalidArgumentsGetTheErrorsOfRedis) {
  for (const auto& [command, reply] : std::vector<std::pair<std::string, std::string>>{
           {"CLIENT SETINFO lib-name 'a b'",
            "lib-name cannot contain spaces, newlines or special characters."},
           {"CLIENT SETINFO colour red", "Unrecognized option 'colour'"},
           {"CLIENT SETINFO lib-name", "wrong number of arguments for 'client|setinfo' command"},
           {"CLIENT NO-TOUCH maybe", "syntax error"},
           {"CLIENT KILL MAXAGE old", "maxage is not an integer or out of range"},
           {"CLIENT KILL MAXAGE 0", "maxage should be greater than 0"},
           {"LREM l -9223372036854775808 a",
            "value is out of range, value must between -9223372036854775807 and 9223372036854775807"},
           {"HPERSIST h FIELDS 1 a b",
            "numfields should be greater than 0 and match the provided number of fields"},
           {"WAITAOF 2 0 0", "value is out of range, value must between 0 and 1"},
           {"WAITAOF 0 -1 0", "value is out of range, must be positive"},
           {"WAITAOF 0 0 -1", "timeout is negative"}})
    EXPECT_EQ(say(command), error("ERR " + reply)) << command;
}

TEST_F(RedisRelease, WaitAofCountsTheOwnDisk) {
  EXPECT_EQ(say("WAITAOF 1 0 0"), array({number(1), number(0)}));
}

TEST_F(RedisRelease, ClientKillWithMaxAgeSparesYoungConnections) {
  log_in(2);
  pass(std::chrono::seconds(2));
  log_in(3);
  EXPECT_EQ(say("CLIENT KILL MAXAGE 2"), number(1));
  EXPECT_EQ(closed_, std::vector<ConnId>{2});
}

TEST_F(RedisRelease, EachHelpThatAnErrorRecommendsExists) {
  for (const std::string command : {"CLIENT", "COMMAND", "CONFIG", "MEMORY", "OBJECT", "PUBSUB", "SCRIPT",
                                    "SENTINEL", "SLOWLOG", "XGROUP", "XINFO"}) {
    EXPECT_TRUE(say(command + " nothing").ends_with("Try " + command + " HELP.\r\n")) << command;
    EXPECT_TRUE(say(command + " help").starts_with('*')) << command;
  }
  EXPECT_TRUE(has(say("CLIENT HELP"), "+NO-TOUCH (ON|OFF)\r\n"));
}

TEST_F(RedisRelease, InfoCountsTheExpiredKeysOfTheCallersDatabases) {
  log_in(2, make_token("shop", UserRole::kOperator, {}, "shop"));
  (void)say(
      "SET a 1 PX 100\r\nSET deleted 1 PX 100\r\nDEL deleted\r\nSET later 1 EX 100\r\nSELECT 5\r\nSET b 1 PX "
      "100");
  EXPECT_EQ(info("expired_keys"), 0);
  pass(std::chrono::seconds(1));
  EXPECT_EQ(info("expired_keys"), 2);
  EXPECT_EQ(info("expired_keys", 2), 0);
}

TEST_F(RedisRelease, InfoHasThePeakOfTheClustersQuota) {
  ASSERT_TRUE(node_.write(PutOp{"other", "k", Blob(std::string(limits::kMiB, 'v')), "", {}}));
  settle();
  ASSERT_TRUE(node_.write(DeleteOp{"other", "k", {}}));
  EXPECT_GT(info("used_memory_peak"), info("used_memory") + 1'000'000);
  EXPECT_TRUE(has(say("INFO memory"), "used_memory_peak_human:1.0"));
}

TEST_F(RedisRelease, InfoHasThePeakOfADatabasesOwnQuota) {
  NamespaceSettings settings;
  settings.quota_bytes = 8 * limits::kMiB;
  ASSERT_TRUE(node_.write(BatchOp{
      std::string(kSettingsNamespace), {}, {{StepKind::kPut, "redis", Blob(serialized(settings)), ""}}, {}}));
  ASSERT_TRUE(node_.write(PutOp{"other", "k", Blob(std::string(limits::kMiB, 'v')), "", {}}));
  EXPECT_EQ(say("SET k " + std::string(10'000, 'v')) + say("DEL k"), kOk + number(1));
  EXPECT_EQ(info("used_memory"), 0);
  EXPECT_EQ(info("used_memory_peak") / 1'000, 10);
  // The writes of other nodes' clients are sampled at intervals.
  ASSERT_TRUE(node_.write(PutOp{"redis", "k", Blob(std::string(20'000, 'v')), "", {}}));
  pass(2 * limits::kRedisPeakInterval);
  ASSERT_TRUE(node_.write(DeleteOp{"redis", "k", {}}));
  EXPECT_EQ(info("used_memory_peak") / 1'000, 20);
}

}  // namespace
}  // namespace patronus::redis::redis_release_test
