// INFO, SLOWLOG, CLIENT LIST, CLIENT KILL and MONITOR show and change only the caller's application.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_tools_test {
namespace {

using namespace fixture;
using std::chrono::milliseconds;

constexpr ConnId kShop = 2;
constexpr ConnId kShopViewer = 3;
constexpr ConnId kBlog = 4;
constexpr ConnId kPlain = 5;  // shares the namespace redis with kConn

bool has(const std::string& reply, const std::string& part) { return reply.contains(part); }

class RedisTools : public RedisFixture {
 protected:
  RedisTools() {
    log_in(kShop, shop_);
    log_in(kShopViewer, viewer_);
    log_in(kBlog, make_token("blog", UserRole::kOperator, {}, "blog"));
    log_in(kPlain, make_token("plain", UserRole::kOperator));
  }
  std::string info(const std::string& field, ConnId conn) {
    const std::string all = say("INFO all", conn);
    const size_t at = all.find("\n" + field + ":");
    if (at == std::string::npos) return "missing";
    const size_t begin = at + field.size() + 2;
    return all.substr(begin, all.find('\r', begin) - begin);
  }
  void set_large(const std::string& key, ConnId conn, size_t bytes = limits::kSlowBytes) {
    ASSERT_EQ(send(array({text("SET"), text(key), text(std::string(bytes, 'v'))}), conn), kOk);
  }
  void monitor(ConnId conn) { ASSERT_EQ(say("MONITOR", conn), kOk); }
  std::string monitored(ConnId conn) {
    pass(milliseconds(100));
    return heard(conn);
  }
  std::string id_of(ConnId conn) const { return std::to_string(activity_.client_id(conn)); }

  std::string shop_ = make_token("shop", UserRole::kOperator, {}, "shop");
  std::string viewer_ = make_token("reader", UserRole::kViewer, {}, "shop");
};

TEST_F(RedisTools, InfoCountsTheCallersApplication) {
  (void)say("SET k v\r\nGET k\r\nMGET k a b\r\nINCR k\r\nHGET h f\r\nEXISTS k\r\nBLPOP jobs 0", kShop);
  EXPECT_EQ(info("total_commands_processed", kShopViewer), "8");
  for (const auto& [field, of_shop, of_blog] : {std::tuple{"keyspace_hits", "3", "0"},
                                                {"keyspace_misses", "3", "0"},
                                                {"total_error_replies", "1", "0"},
                                                {"connected_clients", "2", "1"},
                                                {"blocked_clients", "1", "0"},
                                                {"total_connections_received", "2", "1"}}) {
    EXPECT_EQ(info(field, kShopViewer), of_shop) << field;
    EXPECT_EQ(info(field, kBlog), of_blog) << field;
  }
  EXPECT_TRUE(info("cmdstat_incr", kShopViewer).starts_with("calls=1,usec="));
  EXPECT_TRUE(info("cmdstat_incr", kShopViewer).ends_with(",failed_calls=1"));
  EXPECT_EQ(info("cmdstat_incr", kBlog), "missing");
  EXPECT_FALSE(has(say("INFO", kBlog), "cmdstat_")) << "Redis leaves it out by default";
  EXPECT_TRUE(has(say("MULTI\r\nINFO clients\r\nEXEC", kBlog), "connected_clients:1\r\n"));
}

TEST_F(RedisTools, RepliesKeepTheirOrderAroundACommandForAllNodes) {
  EXPECT_EQ(say("SET k 1\r\nSLOWLOG LEN\r\nINCR k\r\nSLOWLOG GET\r\nPING"),
            kOk + number(0) + number(2) + array({}) + "+PONG\r\n");
}

TEST_F(RedisTools, TheSlowLogHasLargeCommandsAndSlowScriptsButNoPassword) {
  (void)say("CLIENT SETNAME importer", kShop);
  set_large("huge", kShop);
  during_script_ = [this] { node_.pass(milliseconds(30)); };
  EXPECT_EQ(say("EVAL 'return 1' 1 slowkey", kShop), number(1));
  EXPECT_EQ(say("EVAL 'return 1' 1 quickkey", kShop), number(1));
  (void)send(array({text("AUTH"), text("password" + std::string(limits::kSlowBytes, 'x'))}), kShop);
  const std::string log = say("SLOWLOG GET -1", kShopViewer);
  EXPECT_TRUE(log.starts_with("*3\r\n*6\r\n")) << log;
  EXPECT_TRUE(has(log, array({text("auth")})) && !has(log, "password")) << log;
  EXPECT_TRUE(has(log, "\r\n:3000") &&
              has(log, array({text("eval"), text("return 1"), text("1"), text("slowkey")})))
      << log;
  EXPECT_TRUE(log.ends_with(
      array({text("set"), text("huge"), text(std::string(128, 'v') + "... (262016 more bytes)")}) +
      text("192.0.2.7") + text("importer")))
      << log;
  EXPECT_TRUE(say("SLOWLOG GET 1", kShop).starts_with("*1\r\n"));
  EXPECT_EQ(say("SLOWLOG GET\r\nSLOWLOG RESET", kBlog), array({}) + kOk);
  EXPECT_TRUE(say("SLOWLOG RESET", kShopViewer).starts_with("-NOPERM "));
  EXPECT_EQ(say("SLOWLOG LEN\r\nSLOWLOG RESET\r\nSLOWLOG LEN", kShop), number(3) + kOk + number(0));
}

TEST_F(RedisTools, TheSlowLogKeepsTheLatestEntries) {
  set_large("k", kShop);
  for (size_t i = 0; i < limits::kSlowKept; ++i) (void)say("GET k", kShop);
  EXPECT_EQ(say("SLOWLOG LEN", kShop), number(limits::kSlowKept));
  EXPECT_FALSE(has(say("SLOWLOG GET -1", kShop), text("set")));
}

TEST_F(RedisTools, TokensThatShareTheNamespaceRedisAreSeparateApplications) {
  monitor(kPlain);
  set_large("k", kConn);
  EXPECT_EQ(monitored(kPlain), "");
  EXPECT_EQ(say("SLOWLOG LEN\r\nCLIENT KILL ID " + id_of(kConn), kPlain), number(0) + number(0));
  EXPECT_FALSE(has(say("CLIENT LIST", kPlain), "user=app"));
}

TEST_F(RedisTools, ArgumentsAreOnlyForReadersOfTheirDatabase) {
  const std::string limited = make_token("limited", UserRole::kOperator, {"redis", "redis-1"});
  log_in(6, limited);
  log_in(7, limited);
  monitor(7);
  (void)say("SELECT 1", 6);
  set_large("secret", 6);
  // The token is replaced by one with the same id and fewer rights.
  const ApiToken fewer{"limited", UserRole::kOperator, {"redis"}, 0, 0, "u"};
  ASSERT_TRUE(
      node_.write(BatchOp{std::string(kApiTokenNamespace),
                          {},
                          {{StepKind::kPut, auth::api_token_id(limited, crypto_), Blob(encode(fewer)), ""}},
                          {}}));
  const std::string lines = monitored(7);
  EXPECT_TRUE(has(lines, "\"SELECT\"") && !has(lines, "secret")) << lines;
  EXPECT_TRUE(has(say("SLOWLOG GET", 6), array({text("set")})));
}

TEST_F(RedisTools, ClientListAndKillReachOnlyTheApplication) {
  const std::string list = say("CLIENT LIST", kShopViewer);
  EXPECT_TRUE(has(list, "user=shop ") && has(list, "user=reader ") && !has(list, "user=blog ")) << list;
  EXPECT_EQ(say("CLIENT LIST ID " + id_of(kShop), kBlog), text(""));
  EXPECT_EQ(say("CLIENT KILL ID " + id_of(kShop) + "\r\nCLIENT KILL TYPE normal", kBlog),
            number(0) + number(0));
  EXPECT_TRUE(say("CLIENT KILL USER shop", kShopViewer).starts_with("-NOPERM "));
  EXPECT_TRUE(has(say("MULTI\r\nCLIENT KILL USER reader\r\nEXEC", kShop), "-ERR Command not allowed"));
  connect(6);
  EXPECT_TRUE(say("CLIENT KILL TYPE normal", 6).starts_with("-NOAUTH "));
  EXPECT_EQ(closed_, std::vector<ConnId>{});
  EXPECT_EQ(say("CLIENT KILL TYPE normal", kShop), number(1));
  EXPECT_EQ(closed_, std::vector<ConnId>{kShopViewer});
  EXPECT_EQ(say("CLIENT KILL 192.0.2.7:0\r\nPING", kShop), kOk);
  EXPECT_EQ(closed_, (std::vector<ConnId>{kShopViewer, kShop}));
}

TEST_F(RedisTools, MistakesGetTheErrorsOfRedis) {
  for (const auto& [command, reply] :
       {std::pair{"SLOWLOG GET -2", "ERR count should be greater than or equal to -1"},
        {"SLOWLOG LEN 1", "ERR wrong number of arguments for 'slowlog|len' command"},
        {"CLIENT KILL", "ERR wrong number of arguments for 'client|kill' command"},
        {"CLIENT KILL 192.0.2.1:5", "ERR No such client"},
        {"CLIENT KILL ID x", "ERR client-id should be greater than 0"},
        {"CLIENT KILL TYPE x", "ERR Unknown client type 'x'"},
        {"CLIENT KILL SKIPME x", "ERR syntax error"},
        {"CLIENT KILL ID 1 x", "ERR syntax error"},
        {"CLIENT LIST ID x", "ERR Invalid client ID"},
        {"CLIENT LIST ID", "ERR syntax error"}})
    EXPECT_EQ(say(command), error(reply)) << command;
  EXPECT_TRUE(
      say("CLIENT KILL USER " + std::string(129, 'u')).starts_with("-ERR a filter can have at most "));
}

TEST_F(RedisTools, AMonitorSeesTheApplicationsCommandsWithoutPasswords) {
  (void)say("SET before 1", kShop);
  monitor(kShopViewer);
  (void)say("SET other 1", kBlog);
  (void)say("SELECT 2\r\nSET k \"a\\n\\xff\\\"\"\r\nAUTH " + shop_ + "\r\nHELLO 2 AUTH shop " + shop_ +
                "\r\nAUHT " + shop_ + "\r\nCONFIG SET requirepass " + shop_,
            kShop);
  const int64_t ms = node_.now().wall.unix_ms;
  const std::string time =
      "+" + std::to_string(ms / 1'000) + "." + std::to_string(1'000 + ms % 1'000).substr(1) + "000";
  EXPECT_EQ(monitored(kShopViewer), time + " [0 192.0.2.7:0] \"SELECT\" \"2\"\r\n" + time +
                                        " [2 192.0.2.7:0] \"SET\" \"k\" \"a\\n\\xff\\\"\"\r\n" + time +
                                        " [2 192.0.2.7:0] \"AUTH\" \"(redacted)\"\r\n" + time +
                                        " [2 192.0.2.7:0] \"HELLO\" \"(redacted)\"\r\n");
  EXPECT_TRUE(
      say("GET k", kShopViewer).starts_with("-ERR keys and channels cannot be accessed in MONITOR mode"));
  EXPECT_EQ(say("RESET", kShopViewer), "+RESET\r\n");
  (void)say("GET k", kShop);
  EXPECT_EQ(monitored(kShopViewer), "");
}

TEST_F(RedisTools, AMonitorEndsWithItsTokenAndWithALoginToAnotherApplication) {
  monitor(kShopViewer);
  monitor(kBlog);
  EXPECT_EQ(say("AUTH " + secret_, kBlog), kOk);
  revoke(viewer_);
  (void)say("GET k", kShop);
  (void)say("GET k", kConn);
  EXPECT_EQ(monitored(kShopViewer) + monitored(kBlog), "");
  EXPECT_EQ(closed_, std::vector<ConnId>{kShopViewer});
}

TEST_F(RedisTools, AMonitorThatWouldMissCommandsOrDoesNotReadIsDisconnected) {
  const auto echo = [&](size_t kibibytes, ConnId conn) {
    for (size_t i = 0; i < kibibytes; ++i) (void)say("ECHO " + std::string(limits::kKiB, 'x'), conn);
    pass(milliseconds(100));
  };
  monitor(kShopViewer);
  echo(limits::kRedisTapBytesMax / limits::kKiB, kShop);
  EXPECT_EQ(closed_, std::vector<ConnId>{kShopViewer});
  log_in(6, viewer_);
  monitor(6);
  stalled_ = 6;
  for (int i = 0; i < 20; ++i) echo(512, kShop);
  EXPECT_EQ(closed_, (std::vector<ConnId>{kShopViewer, 6}));
}

}  // namespace
}  // namespace patronus::redis::redis_tools_test
