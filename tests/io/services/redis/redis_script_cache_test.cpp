// Tokens that share the databases of `redis` see only the scripts of the databases that they may use.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "core/state/redis/call.h"
#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_script_cache_test {
namespace {

using namespace fixture;

constexpr ConnId kOfZero = 2;
constexpr ConnId kOfThree = 3;
constexpr ConnId kAlsoOfThree = 4;
const std::string kLoad = "SCRIPT LOAD 'return 1'";
const std::string kDigest = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
const std::string kRun = "EVALSHA " + kDigest + " 0";
const std::string kNoScript = error("NOSCRIPT No matching script. Please use EVAL.");

// The token of kConn may use all databases.
class ScriptCache : public RedisFixture {
 protected:
  ScriptCache() {
    log_in(kOfZero, make_token("zero", UserRole::kOperator, {"redis"}));
    for (const ConnId conn : {kOfThree, kAlsoOfThree}) {
      log_in(conn, make_token("three" + std::to_string(conn), UserRole::kOperator, {"redis-3"}));
      EXPECT_EQ(say("SELECT 3", conn), kOk);
    }
  }
};

TEST_F(ScriptCache, ATokenCannotRunOrFlushTheScriptsOfAnotherDatabase) {
  EXPECT_EQ(say(kLoad + "\r\n" + kRun, kOfThree), text(kDigest) + number(1));
  EXPECT_EQ(say(kRun + "\r\nSCRIPT EXISTS " + kDigest, kOfZero), kNoScript + array({number(0)}));
  EXPECT_EQ(say("SCRIPT FLUSH", kOfZero), kOk);
  EXPECT_EQ(say(kRun, kAlsoOfThree), number(1));
  EXPECT_EQ(say(kRun), number(1)) << "its token may read database 3";
  EXPECT_EQ(say("SCRIPT FLUSH"), kOk);
  EXPECT_EQ(say(kRun, kOfThree), kNoScript);
}

TEST_F(ScriptCache, AScriptThatTwoDatabasesHaveLoadedSurvivesTheFlushOfOne) {
  EXPECT_EQ(say(kLoad, kOfThree), text(kDigest));
  EXPECT_EQ(say("EVAL 'return 1' 0\r\n" + kRun, kOfZero), number(1) + number(1));
  EXPECT_EQ(say("SCRIPT FLUSH\r\n" + kRun, kOfThree), kOk + kNoScript);
  EXPECT_EQ(say(kRun, kOfZero), number(1));
  EXPECT_EQ(say("SCRIPT FLUSH", kOfZero), kOk);
  EXPECT_EQ(gateway_.store().kv().count(kScriptsNamespace), 0U);
}

TEST_F(ScriptCache, ScriptsFromBeforeTheUpgradeKeepWorkingForAll) {
  const std::string of_zero = make_token("a", UserRole::kOperator, {"redis"});
  const std::string of_three = make_token("b", UserRole::kOperator, {"redis-3"});
  Overlay keys(&gateway_.store().kv());
  const auto run = [&](protocol::Version version, const std::string& secret,
                       const std::vector<std::string_view>& args) {
    const std::string id = auth::api_token_id(secret, crypto_);
    Context context{"redis", gateway_.store().principal(id, true), 2, {}};
    context.database = secret == of_three ? 3 : 0;
    context.version = version;
    std::string reply;
    Call(keys, context, reply).execute(args);
    return reply;
  };
  const auto exists = [&] { return run(4, of_three, {"script", "exists", kDigest}) == array({number(1)}); };
  EXPECT_EQ(run(3, of_zero, {"@keep", kDigest, "return 1"}), kOk);
  EXPECT_EQ(run(3, of_three, {"script", "flush"}), kOk);
  EXPECT_FALSE(exists()) << "old entries replay as before";
  for (const protocol::Version version : {protocol::Version{3}, protocol::kRedis74})
    EXPECT_EQ(run(version, of_zero, {"@keep", kDigest, "return 1"}), kOk);
  EXPECT_EQ(run(4, of_zero, {"script", "flush"}), kOk);
  EXPECT_TRUE(exists());
  EXPECT_EQ(run(4, secret_, {"script", "flush"}), kOk);
  EXPECT_FALSE(exists());
}

}  // namespace
}  // namespace patronus::redis::redis_script_cache_test
