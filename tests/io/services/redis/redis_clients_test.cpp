// What client libraries do besides single commands about keys: they set up their connection, ask about the
// server, and send pipelines.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "io/services/redis/limits.h"
#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_clients_test {
namespace {

using namespace fixture;

class RedisClients : public RedisFixture {
 protected:
  // Each command, and how its reply begins.
  void expect_replies(const std::vector<std::pair<std::string, std::string>>& cases) {
    for (const auto& [command, beginning] : cases)
      EXPECT_EQ(say(command).substr(0, beginning.size()), beginning) << command;
  }
};

TEST_F(RedisClients, SetUpTheirConnection) {
  const std::string id = std::to_string(activity_.client_id(kConn));
  connect(2);
  EXPECT_TRUE(say("HELLO 3", 2).starts_with("%7\r\n"));
  EXPECT_EQ(say("CLIENT SETINFO lib-name x", 2), kOk);
  for (const char* command : {"CLIENT LIST", "GET k"}) EXPECT_TRUE(say(command, 2).starts_with("-NOAUTH "));
  expect_replies(
      {{"HELLO 2 AUTH app " + secret_ + " SETNAME shop", "*14\r\n" + text("server") + text("redis")},
       {"CLIENT GETNAME", text("shop")},
       {"CLIENT SETNAME 'a b'", "-ERR Client names cannot contain spaces"},
       {"CLIENT SETNAME cart", kOk},
       {"CLIENT SETINFO lib-name x", kOk},
       {"CLIENT ID", ":" + id + "\r\n"},
       {"SELECT 15", kOk},
       {"ping x", text("x")},
       {R"(ECHO "a\x41\n")", text("aA\n")}});
  EXPECT_NE(say("CLIENT INFO").find("\nid=" + id + " addr=192.0.2.7:0 "), std::string::npos);
  for (const char* field : {" name=cart ", " db=15 ", " user=app ", " resp=2"})
    EXPECT_NE(say("CLIENT INFO").find(field), std::string::npos) << field;
}

TEST_F(RedisClients, AskAboutTheServer) {
  const int64_t ms = (*node_).cluster_stamp(node_.now()).wall_ms;
  const std::string infos = say("COMMAND INFO");
  const std::string count = infos.substr(1, infos.find('\n'));  // with its line end
  expect_replies(
      {{"TIME", "*2\r\n" + text(std::to_string(ms / 1'000)) + text(std::to_string(ms % 1'000 * 1'000))},
       {"INFO persistence",
        text("# Persistence\r\nrdb_bgsave_in_progress:0\r\naof_rewrite_in_progress:0\r\nloading:0\r\n")},
       {"COMMAND COUNT", ":" + count},
       {"COMMAND", "*" + count + "*10\r\n" + text("append") + number(3)},
       {"COMMAND INFO nothing get", "*2\r\n" + kNil + "*10\r\n" + text("get") + ":2\r\n*1\r\n+readonly\r\n"},
       {"COMMAND DOCS get", "*2\r\n" + text("get") + "*4\r\n" + text("summary")}});
}

TEST_F(RedisClients, FindSubcommandsInsideTheirContainer) {
  const std::string no_keys = ":0\r\n:0\r\n:0\r\n*0\r\n*0\r\n*0\r\n";
  const std::string create = "*10\r\n" + text("xgroup|create") + ":-5\r\n*1\r\n+write\r\n:2\r\n:2\r\n:1\r\n";
  expect_replies({{"COMMAND INFO xgroup",
                   "*1\r\n*10\r\n" + text("xgroup") + ":-2\r\n*0\r\n" + no_keys + "*6\r\n" + create},
                  {"COMMAND INFO XGROUP|CREATE", "*1\r\n" + create},
                  {"COMMAND INFO client|id", "*1\r\n*10\r\n" + text("client|id") + ":2\r\n"},
                  {"COMMAND INFO command|getkeys @reply", "*2\r\n" + kNil + kNil},
                  {"COMMAND DOCS nothing config", "*2\r\n" + text("config") + "*6\r\n"},
                  {"COMMAND GETKEYS get k", "-ERR unknown subcommand 'GETKEYS'"},
                  {"CLIENT ID 1", "-ERR wrong number of arguments for 'client|id' command"},
                  {"client|id x", "-ERR unknown command 'client|id'"}});
  EXPECT_TRUE(say("COMMAND DOCS config").contains(text("subcommands") + "*6\r\n" + text("config|get")));
  const std::string list = say("COMMAND LIST");
  for (const char* name : {"get", "xgroup", "xgroup|create", "client", "client|id"})
    EXPECT_TRUE(list.contains(text(name))) << name;
}

TEST_F(RedisClients, AskAboutALimitedNumberOfCommands) {
  std::string names;
  for (size_t i = 0; i < limits::kRedisCommandNamesMax; ++i) names += " get";
  expect_replies({{"COMMAND INFO" + names, "*1024\r\n"},
                  {"COMMAND INFO get" + names, "-ERR at most 1024 "},
                  {"COMMAND DOCS get" + names, "-ERR at most 1024 "}});
}

TEST_F(RedisClients, GetTheTypesOfResp3AfterHello) {
  expect_replies({{"HELLO 3", "%7\r\n"},
                  {"INFO persistence", "=83\r\ntxt:# Persistence\r\n"},
                  {"SET k 1 XX", "_\r\n"},
                  {"GETDEL k", "_\r\n"},
                  {"GETSET k 1", "_\r\n"},
                  {"MGET k none", "*2\r\n" + text("1") + "_\r\n"},
                  {"MULTI\r\nGET none\r\nEXEC", kOk + "+QUEUED\r\n*1\r\n_\r\n"}});
}

// One or more complete lines. '#' stands for a key.
std::string draw_command(Random& random) {
  static constexpr const char* kShapes[] = {"SET # 7",
                                            "SET # text EX 100",
                                            "SET # 9223372036854775807 NX",
                                            "SET # 1 XX GET",
                                            "SET # 2 KEEPTTL",
                                            "SET # 3 ODD",
                                            "SETNX # 4",
                                            "GETSET # 5",
                                            "APPEND # 0",
                                            "MSET # 6 # x",
                                            "DEL # #",
                                            "INCR #",
                                            "DECRBY # 5",
                                            "EXPIRE # 50 LT",
                                            "EXPIRE # -1",
                                            "PERSIST #",
                                            "GETDEL #",
                                            "GETEX # EX 70",
                                            "GET #",
                                            "PTTL #",
                                            "MGET # #",
                                            "KEYS *",
                                            "MULTI\r\nINCR #\r\nGET #\r\nEXEC",
                                            "MULTI\r\nDEL #\r\nDISCARD"};
  std::string command = kShapes[random.below(std::size(kShapes))];
  for (char& c : command) {
    if (c == '#') c = static_cast<char>('a' + random.below(3));
  }
  return command + "\r\n";
}

// The commands of a pipeline share entries of the log. The two connections use different databases.
TEST_F(RedisClients, APipelineGetsTheRepliesThatItsCommandsGetOneByOne) {
  connect(2);
  EXPECT_EQ(say("AUTH " + secret_ + "\r\nSELECT 15", 2), kOk + kOk);
  Random random(1);
  for (int round = 0; round < 150; ++round) {
    std::string pipeline;
    std::string replies;
    for (uint64_t left = 2 + random.below(8); left > 0; --left) {
      const std::string command = draw_command(random);
      pipeline += command;
      replies += send(command);
    }
    ASSERT_EQ(send(pipeline, 2), replies) << pipeline;
  }
}

}  // namespace
}  // namespace patronus::redis::redis_clients_test
