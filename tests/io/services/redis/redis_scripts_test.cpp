// Scripts on their way through the leader and the log; and what a cluster of protocol version 1 can do.
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_scripts_test {
namespace {

using namespace fixture;
using RedisScripts = RedisFixture;

const std::string kDoubles =
    R"lua(EVAL "local n = 2 * redis.call('get', KEYS[1]) redis.call('set', KEYS[1], n) return n" 1 k)lua";

TEST_F(RedisScripts, AScriptRunsAgainIfWhatItReadHasChanged) {
  EXPECT_EQ(say("SET k 1"), kOk);
  during_script_ = [&] { (void)node_.write(PutOp{"redis", "k", Blob("10"), "", {}}); };
  EXPECT_EQ(say(kDoubles + "\r\nGET k"), number(20) + text("20"));
}

TEST_F(RedisScripts, ADeferredWriteThatFailsEndsItsScript) {
  const std::string script = "redis.call('incr', 'a')\nredis.call('lpush', 'a', 1)\nredis.call('incr', 'b')";
  const size_t before = core_requests_;
  EXPECT_TRUE(send(array({text("EVAL"), text(script), text("0")})).starts_with("-WRONGTYPE"));
  EXPECT_EQ(core_requests_ - before, 1U) << "the leader has run it again by itself";
  EXPECT_EQ(say("GET a\r\nEXISTS b"), text("1") + number(0));
}

TEST_F(RedisScripts, AScriptSeesEntriesThatAreNotCommitted) {
  log_in(2);
  log_in(3);
  EXPECT_EQ(say("SET k 1\r\n" + kDoubles), kOk + number(2));
  const size_t before = core_requests_;
  const size_t messages = script_messages_;
  node_.holds_writes = true;
  EXPECT_EQ(say("INCR k"), "");
  EXPECT_EQ(say(kDoubles, 2), "");
  EXPECT_EQ(say(kDoubles, 3), "");
  node_.holds_writes = false;
  (void)node_.write(PutOp{"other", "k", {}, "", {}});
  EXPECT_EQ(heard(kConn), number(3));
  EXPECT_EQ(heard(2), number(6));
  EXPECT_EQ(heard(3), number(12));
  EXPECT_EQ(core_requests_ - before, 3U) << "none ran twice";
  EXPECT_EQ(script_messages_ - messages, 2U) << "the process had all that it needed";
}

TEST_F(RedisScripts, TheLeaderRunsACallOnceBeforeItAppliesIt) {
  const auto work_of = [&](const std::string& command) {
    const Work before = gateway_.meter().done();
    EXPECT_EQ(say(command), number(0));
    return gateway_.meter().done() - before;
  };
  EXPECT_EQ(say("SET a " + std::string(2'000, 'a') + "\r\nSET b " + std::string(1'000, 'b')), kOk + kOk);
  const Work once = work_of("LCS a b LEN");
  // The second database's keys are never copied to the process.
  EXPECT_EQ(say("MOVE a 1\r\nMOVE b 1"), number(1) + number(1));
  const Work in_script =
      work_of(R"lua(EVAL "redis.call('select', 1) return redis.call('lcs', 'a', 'b', 'len')" 0)lua");
  EXPECT_EQ((in_script + once / 2) / once, 2U);
}

TEST_F(RedisScripts, AScriptThatTakesTooLongDoesNothingAndHoldsUpOnlyItsApplication) {
  log_in(2);
  log_in(3, make_token("shop", UserRole::kOperator, {}, "shop"));
  scripts_hang_ = true;
  EXPECT_EQ(say(kDoubles), "");
  scripts_hang_ = false;
  EXPECT_EQ(say("SET k 4\r\n" + kDoubles, 3), kOk + number(8));
  pass(std::chrono::seconds(limits::kScriptSeconds) - std::chrono::milliseconds(500));
  EXPECT_EQ(say("SET k 1", 2), "");
  pass(std::chrono::milliseconds(500));
  EXPECT_EQ(heard(kConn), error("ERR the script was ended after 5000 ms; nothing was done"));
  EXPECT_EQ(say(kDoubles, 2), kOk + number(2));
}

TEST_F(RedisScripts, AnApplicationMayLetScriptsRunLongerThanRequestsWait) {
  const NamedToken token{"id", {"shop", UserRole::kOperator, {}, 0, 0, "u", "shop"}};
  ASSERT_EQ(node_
                .write(ApplicationOp{
                    PutApplicationOp{"shop", {.has_redis = true, .script_seconds = 25}, {}, token}})
                ->outcome,
            Outcome::kOk);
  const std::string secret = make_token("shop", UserRole::kOperator, {}, "shop");
  log_in(2, secret);
  log_in(3, secret);
  EXPECT_EQ(say("CONFIG GET lua-time-limit", 2), array({text("lua-time-limit"), text("25000")}));
  scripts_hang_ = true;
  EXPECT_EQ(say(kDoubles, 2), "");
  EXPECT_EQ(say("INCR k", 3), "");
  pass(std::chrono::seconds(24));
  EXPECT_EQ(heard(2) + heard(3), "");
  pass(std::chrono::seconds(1));
  EXPECT_EQ(heard(2), error("ERR the script was ended after 25000 ms; nothing was done"));
  EXPECT_EQ(heard(3), number(1));
}

TEST_F(RedisScripts, ASlowScriptOfAReaderDoesNotHoldUpWrites) {
  log_in(2, make_token("reader", UserRole::kViewer));
  scripts_hang_ = true;
  EXPECT_EQ(say(R"(EVAL_RO "while true do end" 0)", 2), "");
  EXPECT_EQ(say("SET k 1"), "");
  pass(limits::kReaderScriptPatience);
  EXPECT_EQ(heard(kConn), kOk);
  scripts_hang_ = false;
  EXPECT_EQ(say("INCR k\r\n" + kDoubles), number(2) + number(4));
  pass(std::chrono::seconds(limits::kScriptSeconds));
  EXPECT_EQ(heard(2), error("ERR the script was ended after 5000 ms; nothing was done"));
}

TEST_F(RedisScripts, ASlowPipelineOfScriptsLetsOtherWritesIn) {
  EXPECT_EQ(say("SET k 1"), kOk);
  log_in(2);
  during_script_ = [&] {
    server_.received(2, "INCR k\r\n", node_.now());
    node_.send(std::get<ClientWrite>(std::exchange(asked_, {}).at(0)));
    pass(std::chrono::milliseconds(300), false);
  };
  EXPECT_EQ(say(kDoubles + "\r\n" + kDoubles), number(2) + number(6));
  EXPECT_EQ(heard(2), number(3));
}

TEST_F(RedisScripts, ASlowScriptTakesEffectAlthoughItsKeysKeepExpiring) {
  using std::chrono::milliseconds;
  for (int i = 1; i <= 30; ++i)
    EXPECT_EQ(say("SET k" + std::to_string(i) + " v PX " + std::to_string(i * 100 - 50)), kOk);
  log_in(2);
  // Each run takes 200 ms after it has listed the keys.
  int runs = 0;
  node_.on_effect = [&, pass_on = node_.on_effect](const Effect& effect) {
    const auto* tell = std::get_if<TellScripts>(&effect);
    if (tell != nullptr && tell->message.contains("$3\r\nk30\r\n")) {
      ++runs;
      during_script_ = [&] { pass(milliseconds(200), false); };
    }
    pass_on(effect);
  };
  EXPECT_EQ(say(R"lua(EVAL "return redis.call('del', 'n', unpack(redis.call('keys', '*')))" 0)lua"), "");
  EXPECT_EQ(say("INCR n", 2), "");
  EXPECT_EQ(say("EXISTS k30", 2), "");
  pass(milliseconds(100));
  EXPECT_EQ(heard(kConn), number(25)) << "the keys that are left after 500 ms";
  EXPECT_EQ(heard(2), number(1) + number(0));
  EXPECT_EQ(runs, 2);
}

TEST_F(RedisScripts, AScriptHasOnlyItsCallersRights) {
  log_in(2, make_token("reader", UserRole::kViewer));
  log_in(3, make_token("narrow", UserRole::kOperator, {"redis"}));
  EXPECT_EQ(say("SET k 1"), kOk);
  EXPECT_EQ(say(R"lua(EVAL "return redis.call('get', 'k')" 0)lua", 2), text("1"));
  EXPECT_TRUE(say(kDoubles, 2).starts_with("-NOPERM "));
  EXPECT_TRUE(
      say(R"lua(EVAL "redis.call('select', 1) redis.call('set', 'k', 1)" 0)lua", 3).starts_with("-NOPERM "));
  EXPECT_EQ(say("GET k\r\nSELECT 1\r\nDBSIZE"), text("1") + kOk + number(0));
}

TEST_F(RedisScripts, LoadedScriptsBelongToAnApplicationUntilTheyAreFlushed) {
  const std::string digest = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
  log_in(2, make_token("shop", UserRole::kOperator, {}, "shop"));
  EXPECT_EQ(say("SCRIPT LOAD 'return 1'\r\nEVALSHA " + digest + " 0"), text(digest) + number(1));
  EXPECT_TRUE(say("EVALSHA " + digest + " 0", 2).starts_with("-NOSCRIPT "));
  EXPECT_TRUE(say("SCRIPT FLUSH\r\nEVALSHA " + digest + " 0").starts_with(kOk + "-NOSCRIPT "));
}

TEST_F(RedisScripts, ATransactionMayHaveScripts) {
  EXPECT_TRUE(say("MULTI\r\nSET k 3\r\n" + kDoubles + "\r\nSCAN 0\r\nEXEC")
                  .ends_with(array({kOk, number(6), array({text("0"), array({text("k")})})})));
}

struct RedisInAnOldCluster : RedisFixture {
  RedisInAnOldCluster() : RedisFixture(protocol::kPrevious - 1) {}
};

TEST_F(RedisInAnOldCluster, EveryCommandWaitsForTheUpgrade) {
  for (const std::string command :
       {"SET k v", "GET k", "SUBSCRIBE c", "CLIENT TRACKING ON", "EVAL return 0", "PING"})
    EXPECT_TRUE(say(command).starts_with("-LOADING ")) << command;
}

TEST_F(RedisScripts, NoProcessServesTwoApplications) {
  std::map<uint64_t, std::set<ConnId>> served;
  ConnId conn = 0;
  node_.on_effect = [&, pass_on = node_.on_effect](const Effect& effect) {
    if (const auto* tell = std::get_if<TellScripts>(&effect)) served[tell->process].insert(conn);
    pass_on(effect);
  };
  for (conn = 10; conn < 12 + limits::kScriptProcessesMax; ++conn) {
    log_in(conn, make_token("app", UserRole::kOperator, {}, "own" + std::to_string(conn)));
    for (int i = 0; i < 2; ++i) EXPECT_EQ(say("EVAL \"return 1\" 0", conn), number(1));
  }
  EXPECT_EQ(served.size(), limits::kScriptProcessesMax + 2);
  for (const auto& [process, clients] : served) EXPECT_EQ(clients.size(), 1U);
}

TEST_F(RedisScripts, ANodeWithoutSeccompRunsThemOnlyIfThatIsAllowed) {
  gateway_.set_confines_scripts(false);
  EXPECT_TRUE(say("EVAL \"return 1\" 0").starts_with("-ERR"));
  EXPECT_EQ(script_messages_, 0U);
  ClusterSettings settings;
  settings.values = {{"redis_scripts", "unconfined"}};
  node_.write(BatchOp{std::string(kConfigNamespace),
                      {},
                      {{StepKind::kPut, std::string(kClusterSettingsKey), Blob(serialized(settings)), ""}},
                      {}});
  EXPECT_EQ(say("EVAL \"return 1\" 0"), number(1));
}

}  // namespace
}  // namespace patronus::redis::redis_scripts_test
