// What patronusctl redis reads: its URL, and the replies and statistics of a server.
#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "io/programs/patronusctl/migration/redis/command_usage.h"
#include "io/programs/patronusctl/migration/redis/redis_url.h"
#include "io/programs/patronusctl/migration/redis/resp.h"

namespace patronus::ctl::moving::redis_client_test {
namespace {

std::string understood(const std::string& text) {
  const RedisUrl url = *parse_redis_url(text);
  return (url.has_tls ? "tls " : "") + url.user + "|" + url.password + "|" + url.address + "|" +
         (url.database ? std::to_string(*url.database) : "all");
}

// The bytes arrive one by one.
Reply reply_in(const std::string& bytes) {
  size_t next = 0;
  return ReplyReader([&](std::string& buffer) {
           if (next == bytes.size()) throw Stop{};
           buffer += bytes[next++];
         })
      .next();
}

TEST(RedisClient, AUrlHasALoginAnAddressAndADatabase) {
  EXPECT_EQ(understood("redis://cache"), "||cache:6379|all");
  EXPECT_EQ(understood("redis://[::1]/"), "||[::1]:6379|all");
  EXPECT_EQ(understood("redis://secret@cache/0"), "|secret|cache:6379|0");
  EXPECT_EQ(understood("rediss://me:p@s/s:%25@cache:6380/12"), "tls me|p@s/s:%|cache:6380|12");
}

TEST(RedisClient, AWrongUrlIsRefusedWithoutShowingIt) {
  for (const char* url : {"http://:secret@a", "redis://me:secret", "redis://:secret%@a", "redis://a/secret",
                          "redis://a?password=secret", "redis://:secret@", "redis://:secret@a/-1"}) {
    const auto parsed = parse_redis_url(url);
    ASSERT_TRUE(!parsed.ok()) << url;
    EXPECT_EQ(parsed.message().find("secret"), std::string::npos) << url;
  }
}

TEST(RedisClient, RepliesAreReadAcrossAnyBoundary) {
  const Reply reply = reply_in("*5\r\n+name\r\n:-7\r\n$4\r\na\r\nb\r\n$-1\r\n*1\r\n-ERR no\r\n");
  EXPECT_EQ(reply.field("name").number, -7);
  EXPECT_EQ(reply.at(2).text, "a\r\nb");
  EXPECT_TRUE(reply.at(3).is_null());
  EXPECT_TRUE(reply.at(4).at(0).is_error());
}

TEST(RedisClient, OtherBytesEndTheCopy) {
  std::string deep;
  for (int i = 0; i < 100; ++i) deep += "*1\r\n";
  for (const std::string& bytes :
       {std::string("HTTP/1.1 400\r\n"), std::string("\r\n"), std::string("$1\r\nabc\r\n"),
        std::string("*2\r\n:1\r\n"), deep + ":1\r\n"})
    EXPECT_THROW((void)reply_in(bytes), Stop) << bytes;
}

std::string findings_in(const std::string& statistics) {
  CheckReport report;
  check_command_usage("# Commandstats\r\n" + statistics, report);
  std::string codes;
  for (const CheckFinding& finding : report.findings)
    codes += finding.level == CheckFinding::Level::kPassed ? "ok " : finding.code + " ";
  return codes;
}

TEST(RedisClient, StatisticsShowTheCommandsThatPatronusLacks) {
  for (const char* name : {"get", "xgroup", "xgroup|create", "client|setname", "multi", "bgsave",
                           "acl|whoami", "command", "command|docs", "config|get", "config|resetstat"})
    EXPECT_EQ(findings_in("cmdstat_" + std::string(name) + ":calls=3,usec=1\r\n"), "ok ") << name;
  EXPECT_EQ(findings_in("cmdstat_geoadd:calls=0,usec=0,rejected_calls=1\r\n"), "ok ");
  EXPECT_EQ(findings_in("cmdstat_JSON.SET:calls=2\r\ncmdstat_georadius_ro:calls=1\r\ncmdstat_fcall:calls=1"),
            "commands functions geo ");
  for (const char* name : {"client|pause", "command|getkeys", "script|debug"})
    EXPECT_EQ(findings_in("cmdstat_" + std::string(name) + ":calls=1\r\n"), "commands ") << name;
}

TEST(RedisClient, ConfigSetIsAWarningSinceNodesAcceptOnlyOneSetting) {
  CheckReport report;
  check_command_usage("cmdstat_config|set:calls=2\r\n", report);
  EXPECT_EQ(report.findings.at(0).code, "config_set");
  EXPECT_EQ(report.findings.at(0).level, CheckFinding::Level::kWarning);
}

}  // namespace
}  // namespace patronus::ctl::moving::redis_client_test
