// WATCH, blocking commands and subscriptions, against a node that leads alone.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>

#include "tests/io/services/redis/redis_fixture.h"

namespace patronus::redis::redis_waits_test {
namespace {

using namespace fixture;
using namespace std::chrono_literals;

const std::string kNilArray = "*-1\r\n";

class RedisWaits : public RedisFixture {
 protected:
  RedisWaits() {
    log_in(2);
    log_in(3);
  }
  std::string exec(const std::string& command) {
    EXPECT_EQ(say("MULTI\r\n" + command), kOk + "+QUEUED\r\n");
    return say("EXEC");
  }
  // A client of another node waits for the list.
  void wait_elsewhere(const std::string& key) {
    std::string packed;
    pack(packed, {"BLPOP", key, "0"});
    (void)node_.write(RedisHolderOp{77, true});
    const Unit unit{.commands = Blob(packed), .waiter = Waiter{77, 1}};
    EXPECT_TRUE(node_.write(RedisOp{"redis", false, 2, {unit}}).value().units.at(0).wait);
  }
  bool is_closed(ConnId conn) const { return std::ranges::count(closed_, conn) == 1; }
};

std::string popped(const std::string& key, const std::string& element) {
  return array({text(key), text(element)});
}

TEST_F(RedisWaits, ATransactionDependsOnItsWatchedKeys) {
  EXPECT_EQ(say("SET k 1\r\nWATCH k none"), kOk + kOk);
  EXPECT_EQ(exec("INCR k"), array({number(2)}));
  for (const char* change : {"SET k 2", "DEL k", "SET k 1\r\nDEL k", "HSET k f v", "HSET k g v", "FLUSHDB"}) {
    EXPECT_EQ(say("WATCH k"), kOk);
    (void)say(change, 2);
    EXPECT_EQ(exec("SET done 1"), kNilArray) << change;
  }
  EXPECT_EQ(say("WATCH k\r\nSET k 1\r\nUNWATCH\r\nGET done"), kOk + kOk + kOk + kNil);
  EXPECT_EQ(exec("SET done 1"), array({kOk}));
}

class SmallApplication : public RedisWaits {
 protected:
  void set_quota(size_t bytes) {
    const BatchStep step{StepKind::kPut, "redis", Blob(serialized(NamespaceSettings{.quota_bytes = bytes})),
                         ""};
    EXPECT_TRUE(node_.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}}));
  }
  static std::string with_names(std::string command, int first) {
    for (int i = first; i < first + 100; ++i) command += " name" + std::to_string(i);
    return command;
  }
  size_t held_bytes() { return (*node_).store().kv().held_bytes("redis"); }
};

TEST_F(SmallApplication, ItsKeysGetATtlAlthoughItIsFull) {
  EXPECT_EQ(say("SET a 1\r\nRPUSH b 1\r\nSET c 1"), kOk + number(1) + kOk);
  set_quota(100);
  EXPECT_EQ(say("EXPIRE a 100\r\nEXPIRE b 100"), number(1) + number(1));
  EXPECT_TRUE(say("SET c longer EX 100").starts_with("-OOM"));
  EXPECT_TRUE(say("SET d 1 EX 100").starts_with("-OOM"));
}

TEST_F(SmallApplication, ItsWaitsTakeNoMoreThanItsQuota) {
  set_quota(limits::kMiB);
  std::string reply;
  ConnId conn = 10;
  for (; reply.empty() && conn < 100; ++conn) {
    log_in(conn);
    reply = say(with_names("BRPOP", 0) + " 0", conn);
  }
  EXPECT_TRUE(reply.starts_with("-OOM")) << reply;
  EXPECT_LE(held_bytes(), limits::kMiB);
  EXPECT_GT(held_bytes(), limits::kMiB / 2);
  EXPECT_EQ(say("LPUSH name0 job"), number(1)) << "they leave the keys their room";
  EXPECT_EQ(heard(10), popped("name0", "job"));
  for (; conn > 10; --conn) server_.ended(conn - 1);
  pass(1s);
  EXPECT_EQ(held_bytes(), 0U);
}

TEST_F(SmallApplication, NorDoItsSubscriptions) {
  set_quota(limits::kMiB);
  std::string reply;
  for (int first = 0; !reply.starts_with('-') && first < 5'000; first += 100)
    reply = say(with_names("SUBSCRIBE", first));
  EXPECT_TRUE(reply.starts_with("-OOM"));
  EXPECT_LE(held_bytes(), limits::kMiB);
}

// A cache has no history.
class WatchInACache : public RedisWaits {
 protected:
  WatchInACache() {
    const NamespaceSettings cache{.quota_bytes = 8'000, .history_bytes = 0, .eviction = Eviction::kOldest};
    const BatchStep step{StepKind::kPut, "redis", Blob(serialized(cache)), ""};
    EXPECT_TRUE(node_.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}}));
  }
  void fill() {
    for (int i = 0; i < 100; ++i) ASSERT_EQ(say("SET page" + std::to_string(i) + " text", 2), kOk);
  }
};

TEST_F(WatchInACache, AKeyThatIsCreatedAndRemovedAbortsTheTransaction) {
  for (const char* command : {"SET done 1", "GET done", "EVAL \"return 1\" 0"}) {
    for (const char* change :
         {"SET k 1\r\nDEL k", "MULTI\r\nSET k 1\r\nDEL k\r\nEXEC", "SET k 1\r\nFLUSHDB"}) {
      EXPECT_EQ(say("WATCH k"), kOk);
      (void)say(change, 2);
      EXPECT_EQ(exec(command), kNilArray) << command << " after " << change;
    }
  }
  EXPECT_EQ(say("WATCH k\r\nSET k 1"), kOk + kOk);
  fill();
  EXPECT_EQ(say("GET k"), kNil) << "it was evicted";
  EXPECT_EQ(exec("SET done 1"), kNilArray);
}

TEST_F(WatchInACache, OtherChangesAbortNothing) {
  EXPECT_EQ(say("WATCH k", 3), kOk);
  (void)say("SET k 1\r\nDEL k", 2);
  EXPECT_EQ(say("WATCH k k"), kOk);
  fill();
  (void)say("DEL k\r\nFLUSHDB\r\nSELECT 1\r\nSET k 1", 2);
  EXPECT_EQ(exec("SET done 1"), array({kOk}));
  EXPECT_EQ(say("MULTI\r\nEXEC", 3), kOk + kNilArray);
  EXPECT_FALSE(gateway_.store().change_log().feed().follows("redis"));
}

TEST_F(WatchInACache, ANodeCatchesUpBeforeItChecksAMissingKey) {
  EXPECT_EQ(say("WATCH k\r\nMULTI\r\nSET done 1"), kOk + kOk + "+QUEUED\r\n");
  server_.received(kConn, "EXEC\r\n", node_.now());
  // Another node has acknowledged these before the EXEC.
  EXPECT_TRUE(node_.write(PutOp{"redis", "k", Blob("1"), "", {}}));
  EXPECT_TRUE(node_.write(DeleteOp{"redis", "k", {}}));
  EXPECT_EQ(heard(kConn), kNilArray);
  EXPECT_EQ(consistency_, Consistency::kLinearizable);
}

TEST_F(RedisWaits, ElementsGoToThoseThatHaveWaitedLongest) {
  EXPECT_EQ(say("BLPOP other q 0", 3), "");
  EXPECT_EQ(say("BLPOP q 0\r\nPING", 2), "");
  EXPECT_NE(say("INFO clients").find("blocked_clients:2\r\n"), std::string::npos);
  EXPECT_EQ(say("RPUSH q a"), number(1));
  EXPECT_EQ(heard(3), popped("q", "a"));
  EXPECT_EQ(heard(2), "");
  EXPECT_EQ(say("RPUSH q b c"), number(2));
  EXPECT_EQ(heard(2), popped("q", "b") + "+PONG\r\n");
  pass(7s);
  EXPECT_EQ(say("LRANGE q 0 -1"), array({text("c")})) << "what was delivered doesn't return";
  EXPECT_EQ((*node_).store().system_keys(), system_keys_at_start_);
}

TEST_F(RedisWaits, AClientOfAnotherNodeComesFirstUnlessItsNodeIsSilent) {
  wait_elsewhere("q");
  EXPECT_EQ(say("RPUSH q a\r\nBLPOP q 0"), number(1));
  pass(limits::kRedisOvertaking);
  EXPECT_EQ(heard(kConn), popped("q", "a"));
}

TEST_F(RedisWaits, AWaitEndsAfterItsTime) {
  EXPECT_EQ(say("BZPOPMIN z 0.1\r\nBLMOVE a b LEFT LEFT 0.1"), "");
  EXPECT_EQ(say("RPUSH z of-another-type", 2), number(1));
  pass(100ms);
  EXPECT_EQ(heard(kConn), kNilArray);
  pass(100ms);
  EXPECT_EQ(heard(kConn), kNilArray);
  EXPECT_EQ(say("RPUSH a x\r\nBLPOP a 0", 2), number(1) + popped("a", "x")) << "it has left the queue";
}

TEST_F(RedisWaits, WhatIsPoppedForAClientThatHasLeftReturns) {
  EXPECT_EQ(say("RPUSH q a b"), number(2));
  server_.received(2, "BLMPOP 0 1 q LEFT COUNT 2\r\n", node_.now());
  server_.ended(2);
  settle();
  EXPECT_EQ(say("LRANGE q 0 -1"), array({text("a"), text("b")}));
}

TEST_F(RedisWaits, WhatIsPoppedReturnsUnlessItsNodeConfirmsTheDelivery) {
  EXPECT_EQ(say("ZADD z 1.5 a\r\nBLPOP none 0.05"), number(1));
  pass(50ms);
  drops_holder_writes_ = true;
  EXPECT_EQ(say("BZPOPMIN z 0\r\nZCARD z"),
            kNilArray + array({text("z"), text("a"), text("1.5")}) + number(0));
  pass(5'100ms, false);
  EXPECT_EQ(say("ZSCORE z a"), text("1.5"));
}

TEST_F(RedisWaits, AReaderOfAStreamGetsWhatIsAddedAfterItBegan) {
  EXPECT_EQ(say("XADD s 1-1 f old"), text("1-1"));
  EXPECT_EQ(say("XREAD BLOCK 0 STREAMS s $", 2), "");
  EXPECT_EQ(say("XADD s 2-1 f new"), text("2-1"));
  EXPECT_EQ(heard(2),
            array({array({text("s"), array({array({text("2-1"), array({text("f"), text("new")})})})})}));
}

TEST_F(RedisWaits, MessagesReachTheSubscribersOfTheSameApplication) {
  log_in(4, make_token("shop", UserRole::kOperator, {}, "shop"));
  EXPECT_EQ(say("SUBSCRIBE c", 4), array({text("subscribe"), text("c"), number(1)}));
  EXPECT_EQ(say("SUBSCRIBE c", 2), array({text("subscribe"), text("c"), number(1)}));
  (void)say("HELLO 3\r\nPSUBSCRIBE c*", 3);
  (void)node_.write(RedisHolderOp{77, true, {{"redis", ChannelKind::kChannel, "c", 5}}});
  EXPECT_EQ(say("PUBLISH c hi\r\nPUBSUB NUMSUB c"), number(7) + array({text("c"), number(6)}));
  EXPECT_EQ(heard(2), array({text("message"), text("c"), text("hi")}));
  EXPECT_EQ(heard(3), ">4\r\n" + text("pmessage") + text("c*") + text("c") + text("hi"));
  EXPECT_EQ(heard(4), "");
  EXPECT_TRUE(say("GET k", 2).starts_with("-ERR Can't execute 'get'"));
  EXPECT_EQ(say("PING\r\nUNSUBSCRIBE", 2),
            array({text("pong"), text("")}) + array({text("unsubscribe"), text("c"), number(0)}));
  pass(5'100ms);
  EXPECT_EQ(say("PUBLISH c again"), number(1)) << "the other node is silent, and this one has renewed";
}

TEST_F(RedisWaits, ASubscriberWhoseTokenHasEndedHearsNothing) {
  const std::string secret = make_token("gone", UserRole::kViewer);
  log_in(4, secret);
  (void)say("SUBSCRIBE c", 4);
  revoke(secret);
  (void)say("PUBLISH c secret");
  EXPECT_EQ(output_[4], "");
  EXPECT_TRUE(is_closed(4));
}

TEST_F(RedisWaits, ASubscriberThatLosesItsRightIsDisconnected) {
  log_in(4, make_token("outsider", UserRole::kViewer));
  log_in(5, make_token("insider", UserRole::kOperator, {"redis"}));
  (void)say("SUBSCRIBE c", 4);
  const BatchStep step{StepKind::kPut, "redis", Blob(serialized(NamespaceSettings{.is_private = true})), ""};
  (void)node_.write(BatchOp{std::string(kSettingsNamespace), {}, {step}, {}});
  (void)say("PUBLISH c secret", 5);
  EXPECT_EQ(output_[4], "");
  EXPECT_TRUE(is_closed(4));
}

TEST_F(RedisWaits, ANodeThatTheClusterDoesNotHearSendsItsListenersAway) {
  (void)say("SUBSCRIBE c", 2);
  (void)say("BLPOP q 0", 3);
  failure_ = refused(Outcome::kNoLeader);
  pass(7s);
  EXPECT_TRUE(is_closed(2) && is_closed(3));
  EXPECT_FALSE(is_closed(kConn));
}

TEST_F(RedisWaits, ChangesOfKeysAreAnnouncedOnRequest) {
  (void)say("PSUBSCRIBE __key*", 2);
  EXPECT_EQ(say("SET quiet 1\r\nCONFIG SET notify-keyspace-events xE\r\nCONFIG GET notify*"),
            kOk + kOk + array({text("notify-keyspace-events"), text("xE")}));
  EXPECT_EQ(say("SELECT 2\r\nSET k 1 PX 100"), kOk + kOk);
  EXPECT_EQ(heard(2), "");
  pass(200ms);
  EXPECT_EQ(heard(2), array({text("pmessage"), text("__key*"), text("__keyevent@2__:expired"), text("k")}));
}

TEST_F(RedisWaits, OneApplicationsPatternsTakeLimitedMemoryAndTime) {
  const std::string long_name(2'000, 'a');
  size_t count = 0;
  while (say("PSUBSCRIBE *b" + long_name + std::to_string(count), 2).starts_with("*3")) ++count;
  EXPECT_EQ(count, 231U);
  (void)say("SUBSCRIBE __keyevent@0__:set", 3);
  EXPECT_EQ(say("CONFIG SET notify-keyspace-events KEA\r\nSET " + long_name + " v"), kOk + kOk);
  EXPECT_TRUE(is_closed(2));
  EXPECT_TRUE(heard(3).ends_with(text(long_name)));
  EXPECT_TRUE(say("PSUBSCRIBE *b" + long_name, 3).starts_with("*3"));
}

TEST_F(RedisWaits, APopTakesNoMoreThanCanBeHeld) {
  const std::string large = text(std::string(limits::kValueBytesMax, 'x'));
  for (int i = 0; i < 2; ++i) (void)send("*3\r\n" + text("RPUSH") + text("q") + large);
  EXPECT_TRUE(say("BLMPOP 0 1 q LEFT COUNT 2") == array({text("q"), array({large})}));
}

TEST_F(RedisWaits, ASubscriberStaysWhileItReadsTheLargestMessage) {
  (void)say("SUBSCRIBE news", 2);
  stalled_ = 2;
  const auto publish = [&](size_t bytes) {
    server_.announce({{News::Kind::kMessage, "redis", "news", std::string(bytes, 'm')}}, node_.now());
    settle();
  };
  for (const size_t bytes : {limits::kRedisValueBytesMax, size_t{1}, limits::kRedisValueBytesMax})
    publish(bytes);
  EXPECT_FALSE(is_closed(2));
  publish(1);
  EXPECT_TRUE(is_closed(2)) << "it reads nothing";
}

TEST_F(RedisWaits, ClientsOfASentinelNeedNoLogin) {
  connect(4);
  EXPECT_TRUE(say("SENTINEL get-master-addr-by-name any", 4).starts_with("*2\r\n"));
  EXPECT_NE(say("SENTINEL masters", 4).find("mymaster"), std::string::npos);
  EXPECT_TRUE(say("SUBSCRIBE news", 4).starts_with("-NOAUTH "));
  EXPECT_EQ(say("SUBSCRIBE +switch-master", 4),
            array({text("subscribe"), text("+switch-master"), number(1)}));
  EXPECT_EQ(say("PUBLISH +switch-master secret"), number(0));
  EXPECT_EQ(heard(4), "");
}

TEST_F(RedisWaits, ClientsOfASentinelIntroduceThemselvesFirst) {
  connect(4);
  EXPECT_TRUE(say("HELLO 3", 4).starts_with("%7\r\n"));
  EXPECT_EQ(say("CLIENT SETINFO LIB-NAME redis-py\r\nCLIENT SETNAME a", 4), kOk + kOk);
  EXPECT_TRUE(say("CLIENT MAINT_NOTIFICATIONS ON", 4).starts_with("-ERR "));
  EXPECT_TRUE(say("PSUBSCRIBE switch-master [-+]sdown", 4).starts_with(">3\r\n"));
  for (const char* command : {"GET k", "CLIENT LIST", "INFO", "PSUBSCRIBE +*"})
    EXPECT_TRUE(say(command, 4).starts_with("-NOAUTH "));
  EXPECT_TRUE(say("PSUBSCRIBE +s" + std::string(100, '*'), 4).starts_with("-NOAUTH "));
}

TEST_F(RedisWaits, WorkersAndNewConnectionsSeeAnOutageAsWithRedis) {
  EXPECT_EQ(say("GET k"), kNil);
  failure_ = refused(Outcome::kNoLeader);
  EXPECT_TRUE(say("XREAD STREAMS s 0").starts_with("-CLUSTERDOWN "));
  EXPECT_EQ(say("BRPOP jobs 1"), "");
  for (const ConnId conn : {4U, 5U, 6U}) log_in(conn);
  EXPECT_TRUE(say("SADD k v", 4).starts_with("-LOADING "));
  EXPECT_EQ(say("XREAD BLOCK 0 STREAMS s $", 4), "");
  failure_->maybe_applied = true;
  EXPECT_TRUE(say("INCR k", 5).starts_with("-UNCERTAIN "));
  EXPECT_EQ(say("SADD k v", 5), "");
  EXPECT_EQ(closed_, (std::vector<ConnId>{kConn, 4, 5}));
  Now later = node_.now();
  later.mono = later.mono + std::chrono::hours(1);
  server_.received(6, "PING\r\nINFO persistence\r\n", later);
  server_.flush(later);
  EXPECT_TRUE(output_[6].starts_with("-LOADING ") && output_[6].ends_with("loading:1\r\n\r\n")) << output_[6];
}

TEST_F(RedisWaits, TheListOfClientsHasTheFieldsOfRedis) {
  log_in(4);
  EXPECT_EQ(say("CLIENT SETNAME worker\r\nBLPOP jobs 0", 4), kOk);
  pass(std::chrono::seconds(2));
  const std::string id = std::to_string(activity_.client_id(4));
  const std::string line = say("CLIENT LIST ID " + id);
  EXPECT_NE(line.find("\nid=" + id + " addr=192.0.2.7:"), std::string::npos) << line;
  for (const char* part :
       {" name=worker age=2 idle=2 flags=b db=0 sub=0 psub=0 ssub=0 multi=-1 ", " cmd=blpop user=app "})
    EXPECT_NE(line.find(part), std::string::npos) << line;
  EXPECT_EQ(say("CLIENT LIST TYPE pubsub"), text(""));
}

TEST_F(RedisWaits, TheFirstInTheQueueIsWokenAlthoughItsCommandCameLater) {
  EXPECT_EQ(say("BLPOP other 0", 3), "");
  EXPECT_EQ(say("RPUSH other x"), number(1));
  (void)heard(3);
  for (const ConnId conn : {2U, 3U}) server_.received(conn, "BLPOP jobs 0\r\n", node_.now());
  ASSERT_EQ(asked_.size(), 2U);
  std::swap(asked_[0], asked_[1]);
  settle();
  EXPECT_EQ(say("RPUSH jobs a"), number(1));
  EXPECT_EQ(heard(3), popped("jobs", "a"));
}

}  // namespace
}  // namespace patronus::redis::redis_waits_test
