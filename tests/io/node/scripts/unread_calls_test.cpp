// Writes whose replies a script doesn't read, and the children of declared keys: neither costs a question.
#include <gtest/gtest.h>

#include <string>

#include "core/base/random.h"
#include "io/node/scripts/limits.h"
#include "tests/io/node/scripts/script_leader.h"

namespace patronus::scripts::unread_calls_test {

class UnreadCallsTest : public ::testing::Test {
 protected:
  UnreadCallsTest() { leader_.copies_declared = true; }
  // Loads the script first, so that only its calls ask questions.
  std::string eval(const std::string& script, std::string_view key = "declared") {
    leader_.run({"script", "load", script});
    return leader_.run({"eval", script, "1", key});
  }

  ScriptLeader leader_;
};

TEST_F(UnreadCallsTest, WaitForTheNextQuestion) {
  EXPECT_EQ(eval("local call = redis.call\n"
                 "local function add(key)\n"
                 "  call('rpush', key,\n 1.5, 'x')\n"
                 "end\n"
                 "for i = 1, 50 do\n add('list' .. i)\n end\n"
                 "return call('llen', 'list50')"),
            ":2\r\n");
  EXPECT_EQ(leader_.questions, 1U);
  EXPECT_EQ(eval("for i = 1, 130 do\n redis.call('incr', 'n' .. i)\n end"), "$-1\r\n");
  EXPECT_EQ(leader_.questions, 130 / (kUnreadCallsMax + 1));
}

TEST_F(UnreadCallsTest, DontIncludeAnyWhoseReplyCanBeSeen) {
  for (const char* script : {
           "local n = redis.call('incr', 'a') return n",
           "return redis.call('incr', 'b')",
           "redis.call('incr', 'x') local n = redis.call('incr', 'c')\n return n",
           "local seen = {}\n table.insert(seen, redis.call('incr', 'd'))\n return seen[1]",
           "local n\n local function keep() n = redis.call('incr', 'e') end keep()\n return n",
           "local n\n for i in redis.call, 'incr', 'f' do n = i break end redis.call('incr', 'y')\n return n",
           "redis.call('incr', 'z')\n local _, n = pcall(redis.call, 'incr', 'g') return n",
           "redis.call('incr', 'w')\n return loadstring(\"local n = redis.call('incr', 'h') return n\")()",
       })
    EXPECT_EQ(eval(script), ":1\r\n") << script;
}

TEST_F(UnreadCallsTest, ThatFailEndTheScriptWhereTheyStand) {
  const std::string script =
      "redis.call('incr', 'before')\nredis.call('lpush', 'before', 1)\nredis.call('incr', 'after')";
  for (const size_t restarts : {1U, 1U, 2U}) {
    const std::string reply = eval(script);
    EXPECT_TRUE(reply.starts_with("-WRONGTYPE") && reply.ends_with("@user_script:2.\r\n")) << reply;
    EXPECT_EQ(leader_.restarts, restarts) << "the process is cautious for a while";
    leader_.lease_ms += limits::kLuaCautionMs / 2;
  }
  EXPECT_EQ(eval("return redis.call('mget', 'before', 'after')"), "*2\r\n" + bulk("3") + "$-1\r\n");
}

TEST_F(UnreadCallsTest, AKeyBringsItsChildrenUnlessTheyAreMany) {
  eval("redis.call('mset', 'job', 1, 'job:lock', 2, 'jobs', 3)");
  const std::string script =
      "return redis.call('get', KEYS[1] .. ':lock') + redis.call('scard', KEYS[1] .. ':none')";
  EXPECT_EQ(eval(script, "job"), ":2\r\n");
  EXPECT_EQ(leader_.questions, 0U);
  EXPECT_EQ(eval("redis.call('rename', 'jobs', 'job:new')\n return redis.call('get', 'job:new')", "job"),
            bulk("3"));
  eval("for i = 1, 9 do redis.call('set', 'job:' .. i, i) end");
  EXPECT_EQ(eval(script, "job"), ":2\r\n");
}

// A call isn't deferred if another one on its line has a result.
TEST_F(UnreadCallsTest, RandomScriptsDoWhatTheyDoWithoutDeferring) {
  const std::string calls[] = {"'rpush', A, B", "'lpush', A, ''", "'rpoplpush', A, B", "'del', A, B",
                               "'lpop', A",     "'copy', A, B",   "'rename', A, B",    "'pexpire', A, 90",
                               "'llen', A",     "'exists', A, B", "'move', A, 1",      "'select', 1",
                               "'select', 0",   "'select', 0",    "'rpush', A, Large"};
  const char* keys[] = {"a", "a:1", "a:2", "a:1:x", "b", "b:1"};
  Random random(1);
  ScriptLeader waiting;
  for (int round = 0; round < 400; ++round) {
    std::string deferring = "local A, B, Large, seen = '', '', ('v'):rep(5000), {}\n";
    std::string plain = deferring;
    for (int i = 0; i < 12; ++i) {
      std::string line =
          std::string("A, B = '") + keys[random.next() % 6] + "', '" + keys[random.next() % 6] + "' ";
      line += (random.next() % 4 == 0 ? "seen[#seen + 1] = " : "") +
              ("redis.call(" + calls[random.next() % std::size(calls)] + ")");
      deferring += line + "\n";
      plain += line + " A = tostring(A)\n";
    }
    const auto without_digest = [](const std::string& reply) {
      return reply.substr(0, reply.find(" script: "));
    };
    waiting.lease_ms = leader_.lease_ms += round % 2 * limits::kLuaCautionMs;
    ASSERT_EQ(without_digest(eval(deferring + "return seen", "a")),
              without_digest(waiting.eval(plain + "return seen")))
        << deferring;
  }
  EXPECT_GT(leader_.restarts, 0U);
  EXPECT_EQ(waiting.restarts, 0U);
}

}  // namespace patronus::scripts::unread_calls_test
