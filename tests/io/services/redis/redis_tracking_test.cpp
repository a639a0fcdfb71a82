// Clients that cache keys. tests/e2e/redis/test_redis_tracking.py compares the replies with those of Redis.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_tracking_test {
namespace {

using namespace fixture;
using namespace std::chrono_literals;

constexpr ConnId kCacher = 2;
constexpr ConnId kTarget = 3;
const std::string kInvalidate = ">2\r\n" + text("invalidate");
const std::string kAllInvalid = kInvalidate + "_\r\n";
const std::string kMessage = "*3\r\n" + text("message") + text("__redis__:invalidate");
const std::string kNoTarget = error("ERR The client ID you want redirect to does not exist");

std::string invalid(const std::string& key) { return kInvalidate + array({text(key)}); }

class RedisTracking : public RedisFixture {
 protected:
  using RedisFixture::RedisFixture;

  void track(const std::string& options = "", ConnId conn = kCacher, const std::string& secret = "") {
    log_in(conn, secret);
    (void)say("HELLO 3", conn);
    EXPECT_EQ(say("CLIENT TRACKING ON " + options, conn), kOk);
  }
  void configure(const std::string& ns, const NamespaceSettings& settings) {
    const BatchStep step{StepKind::kPut, ns, Blob(serialized(settings)), ""};
    (void)node_.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}});
  }
  void put(const std::string& ns, const std::string& key) {
    (void)node_.write(PutOp{ns, key, Blob("v"), "", {}});
  }
  bool is_closed(ConnId conn) const { return std::ranges::count(closed_, conn) > 0; }
  std::string id_of(ConnId conn) const { return std::to_string(activity_.client_id(conn)); }
  // As the node of a client that redirects to kTarget. Returns true if this node has that target.
  bool ask(activity::Topic topic, uint64_t source, std::vector<std::string> prefixes = {""}) {
    const activity::Query query{.topic = topic,
                                .application = auth::api_token_id(secret_, crypto_),
                                .arguments = std::move(prefixes),
                                .client = source,
                                .redirect = {{activity_.client_id(kTarget)}, "redis", 1}};
    return !activity_.own_part(query, node_.now()).reports[0].second.redis.targets.empty();
  }
  static std::string numbered(std::string command, int first, int count, const std::string& after = "") {
    for (int i = first; i < first + count; ++i) command += " " + std::to_string(i) + after;
    return command;
  }
};

TEST_F(RedisTracking, AKeyIsInvalidatedOnceByAnyProtocolAlsoWithoutAHistory) {
  configure("redis", {.history_bytes = 0});
  track();
  (void)say("MGET a b", kCacher);
  put("redis", "a");
  EXPECT_EQ(heard(kCacher), invalid("a"));
  put("redis", "a");
  put("redis-1", "b");
  EXPECT_EQ(heard(kCacher), "");
}

TEST_F(RedisTracking, AChangeOfAnElementInvalidatesItsKey) {
  track();
  (void)say("HSET h f 1");
  (void)say("HGET h f", kCacher);
  (void)say("HSET h f 2");
  EXPECT_EQ(heard(kCacher), invalid("h"));
}

TEST_F(RedisTracking, NoloopHidesOwnWritesButNotExpiryOrEviction) {
  configure("redis", {.quota_bytes = 64 * limits::kKiB, .eviction = Eviction::kOldest});
  track("NOLOOP");
  const std::string large(40 * limits::kKiB, 'v');
  (void)say("MGET brief old", kCacher);
  EXPECT_EQ(say("SET brief v PX 100\r\nSET old " + large, kCacher), kOk + kOk);
  pass(2s);
  EXPECT_EQ(heard(kCacher), invalid("brief"));
  EXPECT_EQ(say("SET new " + large, kCacher), kOk + invalid("old"));
}

TEST_F(RedisTracking, AClearingInvalidatesAllKeys) {
  track();
  put("redis-3", "k");
  (void)node_.write(ClearOp{"redis-3"});
  EXPECT_EQ(heard(kCacher), kAllInvalid);
  EXPECT_EQ(say("FLUSHALL", kCacher), kOk + kAllInvalid);
}

TEST_F(RedisTracking, AReadInAWriteIsInvalidatedAfterItsReplyByTheNextEntry) {
  track();
  server_.received(kCacher, "MULTI\r\nGET k\r\nSET other v\r\nEXEC\r\n", node_.now());
  EXPECT_TRUE(say("SET k v").starts_with(kOk));
  EXPECT_TRUE(heard(kCacher).ends_with("*2\r\n_\r\n" + kOk + invalid("k")));
}

TEST_F(RedisTracking, AChangeBeforeTheReadInvalidatesNothing) {
  track();
  server_.received(kConn, "SET k v\r\n", node_.now());
  EXPECT_EQ(say("GET k", kCacher), text("v"));
}

TEST_F(RedisTracking, KeysThatAScriptReadsAreTrackedAlsoIfItDoesNotDeclareThem) {
  track("OPTIN");
  (void)say("CLIENT CACHING YES\r\nEVAL \"return redis.call('GET', 'a')\" 0", kCacher);
  (void)say("EVAL \"return redis.call('GET', 'b')\" 0", kCacher);
  (void)say("MSET b 1 a 1");
  EXPECT_EQ(heard(kCacher), invalid("a"));
}

TEST_F(RedisTracking, ABroadcastHasOnlyTheDatabasesThatTheClientMayRead) {
  track("BCAST", kCacher, make_token("reader", UserRole::kViewer, {"redis-1"}));
  put("redis", "secret");
  put("redis-1", "open");
  put("other", "foreign");
  EXPECT_EQ(heard(kCacher), invalid("open"));
}

TEST_F(RedisTracking, AClientThatLosesARightIsDisconnectedAndLearnsNothingMore) {
  track("BCAST");
  configure("redis-1", {.is_private = true});
  put("redis-1", "secret");
  EXPECT_EQ(heard(kCacher), "");
  EXPECT_TRUE(is_closed(kCacher));
}

TEST_F(RedisTracking, AnIdleClientWhoseTokenEndsIsDisconnectedWithItsTarget) {
  const std::string secret = make_token("brief", UserRole::kViewer);
  log_in(kTarget, secret);
  track("REDIRECT " + id_of(kTarget), kCacher, secret);
  revoke(secret);
  pass(2 * limits::kTrackingLook);
  EXPECT_TRUE(is_closed(kCacher) && is_closed(kTarget));
}

TEST_F(RedisTracking, ItNeedsALoginARightAndATargetOfTheSameApplication) {
  connect(kCacher);
  EXPECT_EQ(say("CLIENT TRACKING ON BCAST", kCacher), error("NOAUTH Authentication required."));
  log_in(kTarget, make_token("elsewhere", UserRole::kOperator, {"other"}));
  EXPECT_EQ(say("CLIENT TRACKING ON", kTarget), error("NOPERM No permissions to access a key"));
  log_in(4, make_token("neighbour", UserRole::kOperator));
  EXPECT_EQ(say("CLIENT TRACKING ON REDIRECT " + id_of(4)), kNoTarget);
  EXPECT_EQ(say("CLIENT TRACKING ON REDIRECT " + id_of(kCacher)), kNoTarget);
}

TEST_F(RedisTracking, ATargetThatSubscribesLateIsToldThatItHasMissedSomething) {
  log_in(kTarget);
  EXPECT_EQ(say("CLIENT TRACKING ON REDIRECT " + id_of(kTarget) + "\r\nGET k\r\nSET k v"), kOk + kNil + kOk);
  EXPECT_TRUE(say("SUBSCRIBE __redis__:invalidate", kTarget).ends_with(kMessage + kNil));
}

TEST_F(RedisTracking, TheTargetOfOtherNodesGetsTheirPrefixesUntilAllHaveTurnedTrackingOff) {
  using enum activity::Topic;
  EXPECT_FALSE(ask(kRedisRedirect, 1));
  log_in(kTarget);
  (void)say("SUBSCRIBE __redis__:invalidate", kTarget);
  EXPECT_TRUE(ask(kRedisRedirect, 1, {"a"}));
  (void)say("MSET a 1 b 1");
  EXPECT_EQ(heard(kTarget), kMessage + array({text("a")}));
  EXPECT_TRUE(ask(kRedisRedirect, 2));
  (void)ask(kRedisEndRedirect, 1);
  (void)say("MSET a 1 b 1");
  EXPECT_EQ(heard(kTarget), kMessage + array({text("a"), text("b")}));
  EXPECT_TRUE(ask(kRedisTargets, 0));
  (void)ask(kRedisEndRedirect, 2);
  EXPECT_FALSE(ask(kRedisTargets, 0));
}

TEST_F(RedisTracking, AFullTableInvalidatesKeysToMakeSpace) {
  track();
  const std::string padding(4'000, 'k');
  constexpr int kAtOnce = 300;
  const size_t fitting = limits::kTrackedKeysBytesMax / 2 / (padding.size() + limits::kTrackingOverheadBytes);
  int read = 0;
  for (;; read += kAtOnce) {
    ASSERT_LT(read, 2 * fitting);
    std::vector<std::string> args{text("EXISTS")};
    for (int i = read; i < read + kAtOnce; ++i) args.push_back(text(std::to_string(i) + padding));
    const std::string got = send(array(args), kCacher);
    if (got == number(0)) continue;
    EXPECT_TRUE(got.starts_with(number(0) + invalid("0" + padding)));
    break;
  }
  EXPECT_NEAR(read, static_cast<double>(fitting), kAtOnce + 50);
}

TEST_F(RedisTracking, ManyChangesForManyClientsTakeTurnsWithOtherApplications) {
  constexpr ConnId kLast = 100;
  constexpr ConnId kQuiet = 101;
  for (ConnId conn = kCacher; conn <= kLast; ++conn) track("BCAST", conn);
  track("", kQuiet, make_token("shop", UserRole::kOperator, {}, "shop"));
  (void)say("GET k", kQuiet);
  for (int first = 0; first < 10'000; first += 100) {
    BatchOp batch{"redis", {}, {}, {}};
    for (int i = first; i < first + 100; ++i)
      batch.then.push_back({StepKind::kPut, std::to_string(i), Blob("v"), ""});
    (void)node_.write(batch);
  }
  put("shop", "k");
  for (int turn = 0; turn < 3; ++turn) {
    const Work before = gateway_.meter().done();
    server_.flush(node_.now());
    EXPECT_LT(gateway_.meter().done() - before, 3 * limits::kTurnWork);
  }
  EXPECT_EQ(output_[kQuiet], invalid("k"));
  EXPECT_EQ(output_[kLast].find(text("9999")), std::string::npos);
  // The rest has waited too long.
  pass(limits::kTrackingDelayMax + 100ms, false);
  EXPECT_TRUE(heard(kLast).ends_with(kAllInvalid));
}

TEST_F(RedisTracking, AllInvalidationsOfAnOwnWriteComeBeforeTheNextReply) {
  for (ConnId conn = kCacher; conn <= 100; ++conn) track("BCAST", conn);
  server_.received(kCacher, numbered("MSET", 0, 2'000, " v") + "\r\nPING\r\n", node_.now());
  EXPECT_TRUE(heard(kCacher).ends_with("+PONG\r\n"));
}

TEST_F(RedisTracking, NothingIsRecordedOnceNobodyTracks) {
  track();
  EXPECT_EQ(say("RESET", kCacher), "+RESET\r\n");
  put("redis", "k");
  EXPECT_TRUE(gateway_.store().change_log().feed().empty());
}

TEST_F(RedisTracking, ClientReplySkipsOneReplyOrAll) {
  EXPECT_EQ(say("CLIENT REPLY SKIP\r\nINCR n\r\nINCR n"), number(2));
  EXPECT_EQ(say("CLIENT REPLY OFF\r\nINCR n\r\nNONSENSE\r\nCLIENT REPLY ON\r\nGET n"), kOk + text("3"));
}

}  // namespace
}  // namespace patronus::redis::redis_tracking_test
