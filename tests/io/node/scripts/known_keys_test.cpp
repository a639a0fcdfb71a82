// Calls on keys that a script has not declared: how many questions they take, and that predictions are right.
#include <gtest/gtest.h>

#include <string>

#include "core/base/random.h"
#include "core/node/scripts/limits.h"
#include "tests/io/node/scripts/script_leader.h"

namespace patronus::scripts::known_keys_test {

constexpr size_t kKeys = 2'000;
constexpr size_t kWindows = kKeys / limits::kScriptKeysAhead + 1;

class KnownKeysTest : public ::testing::Test {
 protected:
  void fill(const std::string& value = "'v'") {
    leader_.eval("for i = 1, 2000 do redis.call('setex', 'k' .. i, 90, " + value + ") end");
  }
  // Runs the code for each key `k`. It adds to `n`, which is the reply.
  std::string for_scanned(const std::string& code) {
    return leader_.eval(
        "local n, at = 0, 0 repeat local page = redis.call('scan', at, 'match', 'k*', 'count', 10) "
        "at = page[1] for _, k in ipairs(page[2]) do " +
        code + " end until at == '0' return n");
  }
  std::string for_listed(const std::string& code) {
    return leader_.eval("local n = 0 for _, k in ipairs(redis.call('keys', 'k*')) do " + code +
                        " end return n");
  }

  ScriptLeader leader_;
};

// Besides the questions that count, there are two for the script's text, and a few for bounded turns.
constexpr size_t kFew = 8;

TEST_F(KnownKeysTest, DeletingScannedKeysNeedsOnlyTheirHeads) {
  fill();
  EXPECT_LE(leader_.questions, kFew);
  EXPECT_EQ(for_scanned("n = n + redis.call('ttl', k) + #redis.call('type', k).ok + redis.call('del', k)"),
            ":194000\r\n");
  EXPECT_LE(leader_.questions, kKeys / 10 + kWindows + kFew);
  EXPECT_EQ(leader_.values, 0U);
  EXPECT_LE(leader_.heads, kKeys);
}

TEST_F(KnownKeysTest, AScanWithoutACountTakesLargerSteps) {
  fill();
  EXPECT_EQ(leader_.eval("return {#redis.call('scan', 0)[2], #redis.call('scan', 0, 'count', 3)[2]}"),
            "*2\r\n:100\r\n:3\r\n");
}

TEST_F(KnownKeysTest, ListedKeysComeWithTheirValuesIfThoseAreRead) {
  fill("i");
  EXPECT_EQ(for_listed("redis.call('type', k) n = n + redis.call('get', k)"), ":2001000\r\n");
  EXPECT_LE(leader_.questions, 2 * kWindows + kFew);
  EXPECT_LE(leader_.values, kKeys);
}

TEST_F(KnownKeysTest, NoKeyIsBroughtTwiceIfThatDoesNotHelp) {
  fill("('v'):rep(i % 10 == 0 and 5000 or 1)");
  EXPECT_EQ(for_listed("n = n + #redis.call('get', k) + redis.call('exists', k .. ':none')"), ":1001800\r\n");
  EXPECT_LE(leader_.heads + leader_.values, 3 * kKeys);
}

TEST_F(KnownKeysTest, AWriteAtTheLeaderLeavesOtherKeysKnown) {
  leader_.known = {"id", "wait"};
  EXPECT_EQ(leader_.eval("for i = 1, 2000 do local job = 'job' .. redis.call('incr', 'id') "
                         "redis.call('hset', job, 'a', 1) redis.call('hset', job, 'b', 2) "
                         "redis.call('lpush', 'wait', i) end return redis.call('llen', 'wait')"),
            ":2000\r\n");
  EXPECT_LE(leader_.questions, kKeys + kFew);
}

TEST_F(KnownKeysTest, AMessageHasAboutTheWorkOfOneTurn) {
  leader_.known = {"n"};
  EXPECT_EQ(leader_.eval("for i = 1, 10000 do redis.call('incr', 'n') end return redis.call('get', 'n')"),
            bulk("10000"));
  EXPECT_LT(leader_.most_work, limits::kTurnWork + 1'000);
}

TEST_F(KnownKeysTest, RandomCallsAreNeverMispredicted) {
  // A, B and C stand for keys.
  const std::string calls[] = {"'set', A, 1",        "'set', A, ('v'):rep(5000)",
                               "'get', A",           "'incr', A",
                               "'del', A, B",        "'type', A",
                               "'expire', A, 50",    "'pttl', A",
                               "'persist', A",       "'rename', A, B",
                               "'copy', A, B",       "'rpush', A, B",
                               "'rpoplpush', A, B",  "'lrange', A, 0, -1",
                               "'sadd', A, B",       "'sunionstore', A, B, C",
                               "'scard', A",         "'mget', A, B",
                               "'mset', A, 2, B, 3", "'sort', A, 'by', '*', 'get', '*'",
                               "'keys', '*'",        "'keys', '*'",
                               "'scan', 0",          "'move', A, 1",
                               "'select', 1",        "'select', 0",
                               "'select', 0",        "'copy', A, B, 'db', 0, 'replace'",
                               "'strlen', A",        "'flushdb'"};
  Random random(1);
  leader_.known = {"a", "b"};
  for (int round = 0; round < 200; ++round) {
    std::string script = "local A, B, C";
    for (int i = 0; i < 30; ++i) {
      for (const char* name : {" A = '", " B = '", " C = '"})
        script += name + std::string(1, static_cast<char>('a' + random.next() % 5)) + "'";
      script += " redis.pcall(" + calls[random.next() % std::size(calls)] + ")";
    }
    ASSERT_EQ(leader_.eval(script), "$-1\r\n") << script;
  }
}

}  // namespace patronus::scripts::known_keys_test
