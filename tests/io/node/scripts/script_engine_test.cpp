// What the engine asks the leader, and what it predicts.
#include <gtest/gtest.h>

#include <string>

#include "io/node/scripts/digest.h"
#include "io/node/scripts/limits.h"
#include "tests/io/node/scripts/script_leader.h"

namespace patronus::scripts::script_engine_test {

constexpr std::string_view kCount = "return redis.call('hincrby', KEYS[1], 'n', 1)";

TEST(ScriptEngine, AsksNothingForAHotScriptOnKnownKeys) {
  ScriptLeader leader;
  leader.known = {"k"};
  const std::string digest = digest_of(kCount);
  EXPECT_EQ(leader.run({"script", "load", kCount}), bulk(digest));
  const JobUnit unit = leader.unit({{"evalsha", digest, "1", "k"}});
  EXPECT_EQ(leader.run_job({unit, unit}), (std::vector<std::string>{":1\r\n", ":2\r\n"}));
  EXPECT_EQ(leader.questions, 0U);
  EXPECT_EQ(leader.run({"eval", kCount, "1", "k"}), ":3\r\n");
  EXPECT_EQ(leader.questions, 0U);
  EXPECT_EQ(leader.run({"eval", kCount, "1", "other"}), ":1\r\n");
  EXPECT_EQ(leader.questions, 1U);
}

TEST(ScriptEngine, ForgetsKnownKeysWhenTheLeaderWrites) {
  ScriptLeader leader;
  leader.known = {"k"};
  EXPECT_EQ(leader.eval(
                "redis.call('set', 'k', 1) redis.call('rename', 'k', 'j') return redis.call('exists', 'k')"),
            ":0\r\n");
}

TEST(ScriptEngine, PredictsLoadedScriptsUntilItIsToldNotTo) {
  ScriptLeader leader;
  const std::string digest = digest_of("return 1");
  const Command by_digest{"evalsha", digest, "0"};
  EXPECT_TRUE(leader.run(by_digest).starts_with("-NOSCRIPT"));
  leader.eval("return 1");
  leader.application = "another";
  EXPECT_TRUE(leader.run(by_digest).starts_with("-NOSCRIPT"));
  leader.application = "app";
  leader.forgets = true;
  EXPECT_EQ(leader.run(by_digest), ":1\r\n");
  EXPECT_EQ(leader.questions, 1U);
  EXPECT_TRUE(leader.transaction({by_digest, {"script", "flush"}, by_digest})
                  .starts_with("*3\r\n:1\r\n+OK\r\n-NOSCRIPT"));
}

TEST(ScriptEngine, FetchesTheTextForAnInterpreterThatLacksIt) {
  ScriptLeader leader;
  const std::string digest = digest_of("return 1");
  leader.eval("return 1");
  for (size_t i = 0; i <= limits::kLuaInterpretersMax; ++i) {
    leader.caller = i < limits::kLuaInterpretersMax ? std::to_string(i) : "token";
    EXPECT_EQ(leader.run({"evalsha", digest, "0"}), ":1\r\n");
    // The leader must also confirm that a new caller may see the script.
    EXPECT_EQ(leader.questions, i < limits::kLuaInterpretersMax ? 2U : 1U);
  }
}

TEST(ScriptEngine, ATransactionKeepsItsDatabaseAndProtocol) {
  ScriptLeader leader;
  leader.protocol = 3;
  EXPECT_EQ(leader.transaction({{"select", "1"},
                                {"eval", "redis.call('select', 2) redis.call('set', 'k', 1)", "0"},
                                {"get", "k"},
                                {"@reply", "+mine\r\n"},
                                {"select", "2"},
                                {"eval", "return redis.call('get', 'k')", "0"}}),
            "*6\r\n+OK\r\n_\r\n_\r\n+mine\r\n+OK\r\n" + bulk("1"));
}

TEST(ScriptEngine, EndsAtAMessageOutOfTurn) {
  const std::string job = serialized(ToProcess{
      Job{"token", "app", {}, false, "app", {}, {ScriptLeader().unit({{"eval", "return 1", "0"}})}}});
  sim::ScriptProcess process;
  EXPECT_EQ(process.tell(job).size(), 1U);
  EXPECT_FALSE(process.has_ended());
  EXPECT_TRUE(process.tell(job).empty());
  EXPECT_TRUE(process.has_ended());
}

}  // namespace patronus::scripts::script_engine_test
