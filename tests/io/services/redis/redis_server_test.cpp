// Redis commands over complete connections, against a node that leads alone. Replies and errors are those of
// Redis.
#include "io/services/redis/server.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "io/services/redis/limits.h"
#include "tests/io/services/redis/redis_fixture.h"
#include "tests/mutant_guard.h"

namespace patronus::redis::redis_server_test {
namespace {

using namespace fixture;
using RedisServer = RedisFixture;

// What its clients write would wait in its memory until the disk answers again.
TEST_F(RedisServer, ANodeThatIsCutOffTakesNoWrites) {
  EXPECT_EQ(say("GET k"), kNil);
  Now later = node_.now();
  later.mono = later.mono + std::chrono::hours(1);
  server_.received(kConn, "SET k 1\r\n", later);
  server_.flush(later);
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(output_[kConn].substr(0, 13), "-CLUSTERDOWN ");
}

TEST_F(RedisServer, ValuesAreSetUnderConditions) {
  EXPECT_EQ(say("GET k"), kNil);
  EXPECT_EQ(say("SET k 1 XX"), kNil);
  EXPECT_EQ(say("SET k 1 NX"), kOk);
  EXPECT_EQ(say("SET k 2 NX"), kNil);
  EXPECT_EQ(say("SET k 2 nx get"), text("1"));
  EXPECT_EQ(say("SET k 3 XX GET"), text("1"));
  EXPECT_EQ(say("SETNX k 4"), number(0));
  EXPECT_EQ(say("GETDEL k"), text("3"));
  EXPECT_EQ(say("GETDEL k"), kNil);
  EXPECT_EQ(say("SET k 1 GET"), kNil);
  EXPECT_EQ(say("STRLEN k\r\nTYPE k\r\nTYPE none\r\nEXISTS k k none"),
            number(1) + "+string\r\n+none\r\n" + number(2));
  for (const char* wrong : {"NX XX", "EX", "EX 1 PX 1", "KEEPTTL EX 1", "PERSIST", "ODD"})
    EXPECT_EQ(say("SET k v " + std::string(wrong)), error("ERR syntax error")) << wrong;
  EXPECT_EQ(say("SET k v EX x"), error("ERR value is not an integer or out of range"));
  for (const char* wrong : {"EX 0", "PX -1", "EX 9223372036854775807"})
    EXPECT_EQ(say("SET k v " + std::string(wrong)), error("ERR invalid expire time in 'set' command"))
        << wrong;
  EXPECT_EQ(say("SETEX k 0 v"), error("ERR invalid expire time in 'setex' command"));
}

TEST_F(RedisServer, GetsetReturnsTheOldValueAndEndsTheExpiry) {
  EXPECT_EQ(say("GETSET k 1\r\nEXPIRE k 100\r\nGETSET k 2\r\nGET k\r\nTTL k"),
            kNil + number(1) + text("1") + text("2") + number(-1));
}

TEST_F(RedisServer, GetrangeCountsFromBothEnds) {
  EXPECT_EQ(say("SET k hello"), kOk);
  const std::pair<const char*, const char*> parts[] = {{"0 -1", "hello"},
                                                       {"1 3", "ell"},
                                                       {"-3 -2", "ll"},
                                                       {"3 99", "lo"},
                                                       {"3 1", ""},
                                                       {"5 9", ""},
                                                       {"-99 -98", "h"},
                                                       {"-1 -3", ""},
                                                       {"0 -99", "h"},
                                                       {"-98 -99", ""},
                                                       {"0 9223372036854775807", "hello"},
                                                       {"-9223372036854775808 0", "h"},
                                                       {"9223372036854775807 -1", ""}};
  for (const auto& [ends, part] : parts)
    EXPECT_EQ(say("GETRANGE k " + std::string(ends)), text(part)) << ends;
  EXPECT_EQ(say("GETRANGE none 0 -1"), text(""));
  EXPECT_EQ(say("GETRANGE k 0 x"), error("ERR value is not an integer or out of range"));
}

TEST_F(RedisServer, ATransactionIsOneWrite) {
  const std::string queued = "+QUEUED\r\n";
  const size_t before = core_requests_;
  EXPECT_EQ(say("MULTI\r\nINCR k\r\nEXPIRE k 90 NX\r\nTTL k\r\nPTTL none\r\nGET k\r\nEXISTS k\r\nEXISTS no"),
            kOk + queued + queued + queued + queued + queued + queued + queued);
  EXPECT_EQ((*node_).store().get("redis", "k"), std::nullopt) << "nothing happens before EXEC";
  EXPECT_EQ(core_requests_, before);
  EXPECT_EQ(say("EXEC"),
            "*7\r\n" + number(1) + number(1) + number(90) + number(-2) + text("1") + number(1) + number(0));
  EXPECT_EQ(core_requests_ - before, 1U);
  EXPECT_EQ(say("MULTI\r\nSET a 1\r\nINCR k\r\nDEL a k x\r\nEXEC\r\nGET a"),
            kOk + queued + queued + queued + "*3\r\n" + kOk + number(2) + number(2) + kNil);
}

TEST_F(RedisServer, ATransactionThatReadsSeesOneMoment) {
  EXPECT_EQ(say("SET a 1\r\nMULTI\r\nGET a\r\nMGET a b\r\nSTRLEN a\r\nEXEC"),
            kOk + kOk + "+QUEUED\r\n+QUEUED\r\n+QUEUED\r\n*3\r\n" + text("1") + "*2\r\n" + text("1") + kNil +
                number(1));
  const std::string large(limits::kValueBytesMax, 'x');
  EXPECT_EQ(send("*3\r\n" + text("SET") + text("a") + text(large)), kOk);
  EXPECT_EQ(say("MULTI"), kOk);
  for (size_t i = 0; i < 70; ++i) (void)say("GET a");
  EXPECT_TRUE(say("EXEC").starts_with("-ERR this is too much at once"));
}

TEST_F(RedisServer, ATransactionIsDoneCompletelyOrNotAtAll) {
  const std::string aborted = error("EXECABORT Transaction discarded because of previous errors.");
  EXPECT_EQ(say("EXEC\r\nDISCARD"), error("ERR EXEC without MULTI") + error("ERR DISCARD without MULTI"));
  EXPECT_EQ(say("MULTI\r\nEXEC\r\nMULTI\r\nMULTI\r\nSET k 1\r\nDISCARD\r\nGET k"),
            kOk + "*0\r\n" + kOk + error("ERR MULTI calls can not be nested") + "+QUEUED\r\n" + kOk + kNil);
  for (const char* wrong : {"GEOPOS l 1", "SET k", "SUBSCRIBE c", "@keep a b"}) {
    const std::string replies = say("MULTI\r\nSET k 1\r\n" + std::string(wrong) + "\r\nEXEC\r\nGET k");
    EXPECT_TRUE(replies.starts_with(kOk + "+QUEUED\r\n-ERR ")) << replies;
    EXPECT_TRUE(replies.ends_with("\r\n" + aborted + kNil)) << replies;
  }
  const std::string half =
      "*3\r\n" + text("SET") + text("k") + text(std::string(limits::kRedisRequestBytesMax / 2, 'x'));
  EXPECT_TRUE(say("MULTI\r\n" + half + half + "EXEC\r\nGET k").ends_with(" bytes\r\n" + aborted + kNil));
}

TEST_F(RedisServer, ATransactionHasAnyCommands) {
  EXPECT_TRUE(
      say("MULTI\r\nSET k 1\r\nSET k v ODD\r\nSELECT 1\r\nRPUSH k a\r\nCLIENT ID\r\nKEYS *\r\nEXEC")
          .ends_with(array({kOk, error("ERR syntax error"), kOk, number(1),
                            number(static_cast<int64_t>(activity_.client_id(kConn))), array({text("k")})})));
  EXPECT_EQ(say("TYPE k\r\nSELECT 0\r\nTYPE k"), "+list\r\n" + kOk + "+string\r\n");
}

TEST_F(RedisServer, KeysExpire) {
  EXPECT_EQ(say("TTL k\r\nSET k v\r\nTTL k\r\nPERSIST k"), number(-2) + kOk + number(-1) + number(0));
  EXPECT_EQ(say("EXPIRE k 100\r\nTTL k"), number(1) + number(100));
  EXPECT_EQ(say("EXPIRE k 200 NX\r\nEXPIRE k 50 GT\r\nEXPIRE k 200 LT\r\nEXPIRE k 200 GT\r\nTTL k"),
            number(0) + number(0) + number(0) + number(1) + number(200));
  EXPECT_EQ(say("SET k w KEEPTTL\r\nTTL k\r\nSET k w\r\nTTL k"), kOk + number(200) + kOk + number(-1));
  EXPECT_EQ(say("GETEX k EX 10\r\nTTL k\r\nGETEX k\r\nTTL k\r\nGETEX k PERSIST\r\nTTL k"),
            text("w") + number(10) + text("w") + number(10) + text("w") + number(-1));
  const int64_t later = (*node_).cluster_stamp(node_.now()).wall_ms / 1'000 + 60;
  EXPECT_EQ(say("EXPIREAT k " + std::to_string(later) + "\r\nPERSIST k"), number(1) + number(1));
  EXPECT_EQ(say("EXPIRE k 1 NX XX"),
            error("ERR NX and XX, GT or LT options at the same time are not compatible"));
  EXPECT_EQ(say("EXPIRE k 1 GT LT"), error("ERR GT and LT options at the same time are not compatible"));
  EXPECT_EQ(say("EXPIRE k 1 AB"), error("ERR Unsupported option AB"));
  EXPECT_EQ(say("EXPIRE k -1\r\nGET k\r\nEXPIRE k 1"), number(1) + kNil + number(0));
  EXPECT_EQ(say("PSETEX k 500 v"), kOk);
  for (int i = 0; i < 20; ++i) node_.pass(std::chrono::milliseconds(50));
  EXPECT_EQ(say("INCR other\r\nGET k"), number(1) + kNil);
}

TEST_F(RedisServer, EachUnitOfTimeGivesTheSameExpiry) {
  node_.pass(std::chrono::milliseconds(100));  // in a cluster's first millisecond, keys get one more
  const int64_t wall_ms = (*node_).cluster_stamp(node_.now()).wall_ms;
  const int64_t end_ms = (wall_ms / 1'000 + 60) * 1'000;
  const std::string seconds = std::to_string(end_ms / 1'000);
  const std::string ms = std::to_string(end_ms);
  const std::string left = std::to_string(end_ms - wall_ms);
  for (const std::string& command :
       {"SET k v EXAT " + seconds, "SET k v PXAT " + ms, "GETEX k EXAT " + seconds, "GETEX k PXAT " + ms,
        "GETEX k PX " + left, "EXPIREAT k " + seconds + " GT", "PEXPIREAT k " + ms + " XX"}) {
    (void)say("SET k v EX 1\r\n" + command);
    EXPECT_EQ(say("PTTL k"), number(end_ms - wall_ms)) << command;
  }
  EXPECT_EQ(say("EXPIREAT k " + seconds + " NX\r\nPEXPIREAT k " + ms + " LT"), number(0) + number(0));
  for (const std::string past : {"EXPIREAT k -1000", "PEXPIREAT k 1", "PEXPIRE k -1000"})
    EXPECT_EQ(say("SET k v\r\n" + past + "\r\nGET k"), kOk + number(1) + kNil) << past;
}

TEST_F(RedisServer, ReadsAreLinearizable) {
  EXPECT_EQ(say("GET k"), kNil);
  EXPECT_EQ(consistency_, Consistency::kLinearizable);
  const test::MutantGuard mutant("kReadOwnState");
  EXPECT_EQ(say("GET k"), kNil);
  EXPECT_EQ(consistency_, Consistency::kStale);
}

TEST_F(RedisServer, WhatIsTooLargeIsRefusedAndTheConnectionContinues) {
  const auto set = [&](size_t bytes) {
    return send("*3\r\n" + text("SET") + text("k") + text(std::string(bytes, 'x')));
  };
  EXPECT_TRUE(set(limits::kRedisRequestBytesMax).starts_with("-ERR a command is limited to "));
  EXPECT_TRUE(say("SETRANGE k 33554432 x").starts_with("-ERR string exceeds "));
  EXPECT_EQ(say("GET k"), kNil);
}

TEST_F(RedisServer, NumbersCount) {
  EXPECT_EQ(say("INCR n\r\nINCRBY n 9\r\nDECR n\r\nDECRBY n 12\r\nGET n"),
            number(1) + number(10) + number(9) + number(-3) + text("-3"));
  EXPECT_EQ(say("INCRBY n x"), error("ERR value is not an integer or out of range"));
  EXPECT_EQ(say("DECRBY n -9223372036854775808"), error("ERR decrement would overflow"));
  EXPECT_EQ(say("APPEND n x\r\nINCR n"), number(3) + error("ERR value is not an integer or out of range"));
  EXPECT_EQ(say("SET n 9223372036854775807\r\nINCR n"),
            kOk + error("ERR increment or decrement would overflow"));
}

TEST_F(RedisServer, AChangeOfAValueKeepsTheExpiry) {
  for (const std::string change : {"APPEND k 0", "INCRBY k 9", "DECRBY k -9"}) {
    EXPECT_EQ(say("SET k 1 EX 100"), kOk);
    (void)say(change);
    EXPECT_EQ(say("GET k\r\nPERSIST k"), text("10") + number(1)) << change;
  }
}

TEST_F(RedisServer, SeveralKeysAtOnce) {
  EXPECT_EQ(say("MSET a 1 b 2 c 3"), kOk);
  EXPECT_EQ(say("MSET a 1 b"), error("ERR wrong number of arguments for 'mset' command"));
  EXPECT_EQ(say("MGET a none b"), "*3\r\n" + text("1") + kNil + text("2"));
  EXPECT_EQ(say("DBSIZE\r\nDEL a b a none\r\nUNLINK c\r\nDBSIZE"),
            number(3) + number(2) + number(1) + number(0));
}

// Commands that follow each other share requests to the core, and still take effect in order.
TEST_F(RedisServer, PipelinesKeepTheirOrder) {
  const size_t before = core_requests_;
  EXPECT_EQ(say("SET k 1\r\nINCR k\r\nGET k\r\nSTRLEN k\r\nPING\r\nDEL k\r\nGET k"),
            kOk + number(2) + text("2") + number(1) + "+PONG\r\n" + number(1) + kNil);
  EXPECT_EQ(core_requests_ - before, 4U);
}

TEST_F(RedisServer, ScanListsEachKeyOnce) {
  std::string all = "MSET";
  for (int i = 100; i < 160; ++i) all += " s:" + std::to_string(i) + " x";
  EXPECT_EQ(say(all + " other x"), kOk);
  std::string cursor = "0";
  size_t found = 0;
  do {
    const std::string reply = say("SCAN " + cursor + " MATCH s:* COUNT 7 TYPE string");
    ASSERT_TRUE(reply.starts_with("*2\r\n$")) << reply;
    const size_t at = reply.find("\r\n", 4) + 2;
    cursor = reply.substr(at, reply.find("\r\n", at) - at);
    for (size_t key = reply.find("s:"); key != std::string::npos; key = reply.find("s:", key + 1)) ++found;
    // Clients often delete what was listed.
    if (cursor != "0") {
      EXPECT_EQ(say("DEL " + reply.substr(reply.rfind("s:"), 5)), number(1));
    }
  } while (cursor != "0");
  EXPECT_EQ(found, 60U);
  EXPECT_EQ(say("SCAN x"), error("ERR invalid cursor"));
  EXPECT_TRUE(say("SCAN 12345").starts_with("-ERR invalid cursor"));
  EXPECT_EQ(say("SCAN 0 COUNT 0"), error("ERR syntax error"));
  EXPECT_EQ(say("SCAN 0 TYPE hash COUNT 100"), "*2\r\n$1\r\n0\r\n*0\r\n");
}

TEST_F(RedisServer, KeysListsAllThatMatchAtOneMoment) {
  for (size_t i = 0; i <= limits::kRedisScanMax; i += 1'000) {
    std::string some = "MSET";
    for (size_t key = i; key < i + 1'000; ++key) some += " m:" + std::to_string(key) + " x";
    EXPECT_EQ(say(some), kOk);
  }
  EXPECT_EQ(say("SET other x\r\nKEYS o*r\r\nKEYS none"), kOk + "*1\r\n" + text("other") + "*0\r\n");
  EXPECT_EQ(
      say("KEYS m:999?"), "*10\r\n" + [] {
        std::string all;
        for (int i = 9'990; i < 10'000; ++i) all += text("m:" + std::to_string(i));
        return all;
      }());
  // The last keys change between two steps.
  server_.received(kConn, "KEYS *9999\r\n", node_.now());
  gateway_.answered(std::get<ClientRead>(asked_.at(0)).request, ReadResult{}, node_.now());
  asked_.clear();
  server_.flush(node_.now());
  EXPECT_EQ(output_[kConn], "");
  (void)node_.write(DeleteOp{"redis", "m:9999", {}});
  (void)node_.write(PutOp{"redis", "z:9999", {}, "", {}});
  EXPECT_EQ(heard(kConn), array({text("m:9999")}));
}

// Neither a long pattern nor many lists at once hold up other clients.
TEST_F(RedisServer, ListsHaveABudget) {
  const std::string pattern(40'000, '*');
  std::string all = "MSET";
  for (int i = 10; i < 30; ++i) all += " " + std::to_string(i) + std::string(400, 'x') + " v";
  EXPECT_EQ(say(all), kOk);
  EXPECT_TRUE(say("KEYS " + pattern).starts_with("*20\r\n"));
  std::string cursor = "0";
  size_t found = 0;
  size_t calls = 0;
  do {
    const std::string reply = say("SCAN " + cursor + " MATCH " + pattern + " COUNT 1000");
    const size_t at = reply.find("\r\n", 4) + 2;
    cursor = reply.substr(at, reply.find("\r\n", at) - at);
    for (size_t key = reply.find("xx\r\n"); key != std::string::npos; key = reply.find("xx\r\n", key + 1))
      ++found;
    ++calls;
  } while (cursor != "0");
  EXPECT_EQ(found, 20U);
  EXPECT_GT(calls, 5U);
}

// Some commands store a long value again, and are short themselves.
TEST_F(RedisServer, PipelinesStoreLittleAtATime) {
  const size_t size = limits::kValueBytesMax;
  EXPECT_EQ(send("*3\r\n" + text("SET") + text("k") + text(std::string(size, 'x'))), kOk);
  const size_t before = core_requests_;
  std::string all;
  std::string replies;
  for (size_t i = 0; i < 20; ++i) {
    all += "BITOP NOT other k\r\n";
    replies += number(static_cast<int64_t>(size));
  }
  EXPECT_EQ(send(all), replies);
  EXPECT_EQ(core_requests_ - before, 6U) << "two with an allowance, and four of the full size";
}

TEST_F(RedisServer, ClientsAuthenticate) {
  connect(2);
  const std::string unknown = error("NOAUTH Authentication required.");
  const std::string wrong = error("WRONGPASS invalid username-password pair or user is disabled.");
  EXPECT_EQ(say("GET k\r\nPING", 2), unknown + unknown);
  EXPECT_EQ(say("AUTH app wrong\r\nAUTH other " + secret_ + "\r\nAUTH patronus_unknown", 2),
            wrong + wrong + wrong);
  EXPECT_EQ(say("AUTH " + secret_ + "\r\nPING", 2), kOk + "+PONG\r\n");
  connect(3);
  const std::string hello = say("HELLO 3 AUTH app " + secret_ + " SETNAME me", 3);
  EXPECT_TRUE(hello.starts_with("%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n")) << hello;
  EXPECT_EQ(say("GET none\r\nCLIENT GETNAME", 3), "_\r\n" + text("me"));
  EXPECT_EQ(say("HELLO 4", 3), error("NOPROTO unsupported protocol version"));
  revoke(secret_);
  EXPECT_EQ(say("GET k", 3), unknown);
}

TEST_F(RedisServer, TokensPermitWhatTheyAreFor) {
  connect(2);
  EXPECT_EQ(say("AUTH reader " + make_token("reader", UserRole::kViewer), 2), kOk);
  EXPECT_EQ(say("GET k\r\nSET k v", 2),
            kNil + error("NOPERM User reader has no permissions to run the 'set' command"));
  connect(3);
  EXPECT_EQ(say("AUTH narrow " + make_token("narrow", UserRole::kOperator, {"redis-2"}), 3), kOk);
  EXPECT_EQ(say("GET k\r\nSELECT 2\r\nSET k v", 3),
            error("NOPERM No permissions to access a key") + kOk + kOk);
  EXPECT_NE((*node_).store().get("redis-2", "k"), std::nullopt);
  EXPECT_EQ(say("SELECT 16\r\nSELECT x", 3),
            error("ERR DB index is out of range") + error("ERR value is not an integer or out of range"));
}

TEST_F(RedisServer, WhatIsUnknownIsNamed) {
  EXPECT_EQ(say("PUSH list a"), error("ERR unknown command 'PUSH', with args beginning with: 'list' 'a' "));
  EXPECT_EQ(say("GEOPOS a"),
            error("ERR unknown command 'GEOPOS': Patronus doesn't support geospatial commands"));
  EXPECT_EQ(say("GET"), error("ERR wrong number of arguments for 'get' command"));
  EXPECT_EQ(say("CLIENT PAUSE x"), error("ERR unknown subcommand 'PAUSE'. Try CLIENT HELP."));
  EXPECT_TRUE(say("SET \"\" a").starts_with("-ERR this key can't be stored: "));
  EXPECT_TRUE(say("INFO").find("loading:0\r\n") != std::string::npos);
  EXPECT_TRUE(say("COMMAND INFO get none").starts_with("*2\r\n*10\r\n$3\r\nget\r\n:2\r\n"));
  EXPECT_EQ((metrics_.redis_commands[{"unknown", true}]), 2U);
}

TEST_F(RedisServer, FailuresSayWhatHappened) {
  EXPECT_EQ(say("GET k"), kNil);
  failure_ = WriteResult{};
  failure_->outcome = Outcome::kMaybeApplied;
  failure_->maybe_applied = true;
  EXPECT_TRUE(say("INCR k").starts_with("-UNCERTAIN "));
  *failure_ = WriteResult{};
  failure_->outcome = Outcome::kNoLeader;
  EXPECT_TRUE(say("INCR k").starts_with("-CLUSTERDOWN "));
  EXPECT_TRUE(say("GET k").starts_with("-CLUSTERDOWN "));
}

// Clients such as go-redis repeat the whole pipeline if its first command is refused with such an error.
TEST_F(RedisServer, APipelineIsRefusedToItsEnd) {
  EXPECT_EQ(say("GET k"), kNil);
  failure_ = WriteResult{};
  failure_->outcome = Outcome::kNoLeader;
  const size_t before = core_requests_;
  const std::string replies = say("SET a 1\r\nGET b\r\nPING\r\nINCR c");
  EXPECT_EQ(core_requests_ - before, 1U) << replies;
  EXPECT_NE(replies.find("+PONG"), std::string::npos);
  failure_.reset();
  EXPECT_EQ(say("INCR c"), number(1));
}

// A full cache must not keep others from electing their leader.
TEST_F(RedisServer, ClientsLeaveSomeOfTheQuotaToOthers) {
  Ceilings low{};
  low[static_cast<size_t>(Ceiling::kStateBytes)] = (*node_).store().bytes() + 32'000;
  ceilings.set(&low);
  size_t written = 0;
  while (say("SET k" + std::to_string(written) + " 1") == kOk) ++written;
  EXPECT_GT(written, 0U);
  while (say("APPEND k1 x").starts_with(':')) continue;
  EXPECT_GT((*node_).store().room(), 700U);
  EXPECT_TRUE(say("INCRBY k0 9").starts_with("-OOM "));
  EXPECT_EQ(say("INCR k0"), number(2)) << "it takes no more room";
  EXPECT_EQ(say("SET k0 7"), kOk);
  EXPECT_EQ(say("EXPIRE k1 60"), number(1));
  EXPECT_EQ(say("DEL k0 k1 k2 k3 k4 k5"), number(6));
  EXPECT_EQ(say("INCR k0"), number(1));
  ceilings.set(nullptr);
}

TEST_F(RedisServer, KeysAreAnyBytes) {
  EXPECT_EQ(say(R"(SET "\xff\x00\n" v)"), kOk);
  EXPECT_EQ(say("KEYS *"), "*1\r\n" + text(std::string("\xff\0\n", 3)));
}

TEST_F(RedisServer, ATokenCanHaveDatabasesOfItsOwn) {
  connect(2);
  ASSERT_EQ(say("AUTH " + make_token("shop", UserRole::kOperator, {}, "shop"), 2), kOk);
  EXPECT_EQ(say("SET k shared"), kOk);
  EXPECT_EQ(say("GET k\r\nSELECT 15\r\nSET k own", 2), std::string(kNil) + kOk + kOk);
  EXPECT_EQ((*node_).store().get("shop-15", "k").value().value, "own");
}

TEST_F(RedisServer, APrivateDatabaseTellsOthersNothing) {
  EXPECT_EQ(say("SET k v"), kOk);
  const BatchStep step{StepKind::kPut, "redis", Blob(serialized(NamespaceSettings{.is_private = true})), ""};
  (void)node_.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}});
  EXPECT_EQ(say("GET k"), error("NOPERM No permissions to access a key"));
  EXPECT_EQ(say("INFO keyspace"), text("# Keyspace\r\n"));
  // A node that is cut off can't know whether there is a grant by now.
  Now later = node_.now();
  later.mono = later.mono + std::chrono::hours(1);
  const size_t before = core_requests_;
  server_.received(kConn, "GET k\r\nSELECT 1\r\nGET k\r\n", later);
  server_.flush(later);
  EXPECT_EQ(output_[kConn].substr(0, 13), "-CLUSTERDOWN ");
  EXPECT_EQ(core_requests_, before) << "the client repeats the whole pipeline";
}

TEST_F(RedisServer, ConnectionsEndOnceAllIsAnswered) {
  connect(2);
  EXPECT_EQ(say("QUIT", 2), kOk);
  EXPECT_EQ(closed_, std::vector<ConnId>{2});
  connect(3);
  EXPECT_EQ(send("*x\r\n", 3), error("ERR Protocol error: invalid multibulk length"));
  EXPECT_EQ(closed_.back(), 3U);
  server_.received(kConn, "INCR k\r\n", node_.now());
  server_.close_listener();
  server_.flush(node_.now());
  EXPECT_FALSE(server_.may_end()) << "a command is not answered yet";
  EXPECT_EQ(say(""), number(1));
  EXPECT_TRUE(server_.may_end());
  EXPECT_EQ(table_.held_bytes(), 0U);
}

}  // namespace
}  // namespace patronus::redis::redis_server_test
