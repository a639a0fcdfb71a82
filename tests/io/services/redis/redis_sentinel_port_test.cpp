// The Sentinel port offers only discovery. tests/e2e/redis/test_redis_sentinel.py replays real clients.
#include <gtest/gtest.h>

#include <string>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_sentinel_port_test {
namespace {

using namespace fixture;

constexpr ConnId kStranger = 2;
constexpr ConnId kLoggedIn = 3;

class SentinelPort : public RedisFixture {
 protected:
  SentinelPort() {
    for (const ConnId conn : {kStranger, kLoggedIn})
      server_.accept_at_sentinel_port(conn, {"192.0.2.7", true}, node_.now());
    EXPECT_EQ(say("AUTH " + secret_, kLoggedIn), kOk);
  }
};

TEST_F(SentinelPort, HasNoCommandsForKeysOrOtherConnections) {
  for (const ConnId conn : {kStranger, kLoggedIn}) {
    for (const char* command :
         {"GET k", "SET k v", "PUBLISH a b", "MULTI", "EVAL 'return 1' 0", "CONFIG GET *", "MONITOR",
          "SSUBSCRIBE a", "CLIENT LIST", "CLIENT KILL TYPE normal", "CLIENT TRACKING ON"})
      EXPECT_TRUE(say(command, conn).starts_with("-ERR unknown ")) << command;
    EXPECT_EQ(say("RESET\r\nPING", conn), "+RESET\r\n+PONG\r\n");
    EXPECT_TRUE(say("GET k", conn).starts_with("-ERR unknown "));
    const std::string info = say("INFO all", conn);
    for (const char* part : {"patronus_", "Keyspace", "used_memory"})
      EXPECT_EQ(info.find(part), std::string::npos) << part;
  }
  EXPECT_TRUE(say("AUTH wrong", kStranger).starts_with("-WRONGPASS "));
}

TEST_F(SentinelPort, SubscribersGetNoMessagesOfApplications) {
  for (const ConnId conn : {kStranger, kLoggedIn})
    EXPECT_EQ(say("PSUBSCRIBE *", conn), array({text("psubscribe"), text("*"), number(1)}));
  EXPECT_EQ(say("PUBLISH news secret\r\nPUBLISH +switch-master forged"), number(0) + number(0));
  for (const ConnId conn : {kStranger, kLoggedIn}) {
    EXPECT_EQ(say("PING", conn), array({text("pong"), text("")}));
    EXPECT_TRUE(say("ROLE", conn).starts_with("-ERR Can't execute 'role'"));
    EXPECT_EQ(say("SUBSCRIBE " + std::string(65, 'c'), conn),
              error("ERR channel names are limited to 64 bytes"));
    EXPECT_EQ(say("PUNSUBSCRIBE", conn), array({text("punsubscribe"), text("*"), number(0)}));
  }
}

TEST_F(SentinelPort, NamesOnlyAMemberThatHasARedisPort) {
  const std::string ask = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster";
  EXPECT_EQ(say(ask, kStranger), "*-1\r\n");
  ASSERT_TRUE(node_.write(BatchOp{std::string(kRedisAddressNamespace),
                                  {},
                                  {{StepKind::kPut, gateway_.self(), Blob("node1:6379"), ""}},
                                  {}}));
  EXPECT_EQ(say(ask, kStranger), array({text("node1"), text("6379")}));
}

}  // namespace
}  // namespace patronus::redis::redis_sentinel_port_test
