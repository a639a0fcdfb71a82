// Requests that are staged in pieces, and run in steps.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ceiling.h"
#include "core/state/redis/run.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::long_writes_test {
namespace {

constexpr size_t kMany = 4'000;  // more than one step can change

// `pattern` once for each number, which stands where it has '#'.
std::string repeated(const std::string& pattern, size_t count = kMany) {
  std::string all;
  for (size_t i = 0; i < count; ++i) {
    for (const char c : pattern) all += c == '#' ? std::to_string(i) : std::string(1, c);
  }
  return all;
}

class LongWrites : public Tenants {
 protected:
  // Whatever is more than a step becomes a long write.
  LongWrites() {
    low_[static_cast<size_t>(Ceiling::kLongStepWork)] = limits::kLongStepWork;
    ceilings.set(&low_);
    write(RaiseVersionOp{3});
  }
  void TearDown() override { ceilings.set(nullptr); }

  RedisOp stage(const redis::Unit& unit, const std::string& application = "r") {
    UnitPieces pieces(application, ++requests_, unit);
    while (!pieces.is_done()) EXPECT_EQ(write(pieces.next()).outcome, Outcome::kOk);
    RedisOp op{application};
    pieces.name_in(op);
    return op;
  }
  // No checkpoint begins until finish().
  WriteResult begin(const redis::Unit& unit, const std::string& application = "r", Who who = {}) {
    RedisOp op = stage(unit, application);
    restarts_after_each_entry = false;
    return write(std::move(op), std::move(who));
  }
  std::optional<WriteResult> step() {
    Applied applied = apply(LongStepOp{store.long_writes().at(0).revision});
    return applied.finished ? std::optional(std::move(applied.finished->result)) : std::nullopt;
  }
  std::string finish() {
    std::optional<WriteResult> result;
    while (!result) result = step();
    if (store.long_writes().empty() && GetParam()) restart();
    return result->units.empty() ? "outdated" : plain(result->units.front().reply);
  }
  std::string run_long(const redis::Unit& unit) {
    begin(unit);
    return finish();
  }
  std::string run_long(const std::string& text) { return run_long(unit_of(text)); }
  std::string run(const std::string& text, const std::string& application = "r") {
    const WriteResult result = write(RedisOp{application, false, 2, {unit_of(text)}});
    return result.outcome == Outcome::kHeldBack ? "held" : plain(result.units.at(0).reply);
  }

 private:
  Ceilings low_{};
  uint64_t requests_ = 0;
};
INSTANTIATE_TEST_SUITE_P(, LongWrites, testing::Bool());

TEST_P(LongWrites, PiecesBecomeOneUnit) {
  const std::string value(limits::kRequestPieceBytes + 7, 'v');
  const RedisOp op = stage(unit_of("SET k " + value));
  EXPECT_EQ(store.kv().count("r"), 0U);
  EXPECT_EQ(plain(write(op).units.at(0).reply), "+OK");
  EXPECT_EQ(store.get("r", "k").value().value, value);
  EXPECT_EQ(store.staged_requests().count(), 0U);
  EXPECT_TRUE(write(op).units.empty()) << "its node must begin again";
}

TEST_P(LongWrites, OnlyACompleteRequestOfTheApplicationRuns) {
  UnitPieces pieces("r", 7, unit_of("SET k " + std::string(limits::kRequestPieceBytes, 'v')));
  const StagePieceOp first = pieces.next();
  const StagePieceOp second = pieces.next();
  RedisOp op{"r"};
  pieces.name_in(op);
  EXPECT_EQ(write(second).outcome, Outcome::kNotFound);
  write(first);
  EXPECT_TRUE(write(op).units.empty());
  write(second);
  op.application = "other";
  EXPECT_TRUE(write(op).units.empty());
  pass(limits::kStagedRequestIdleMs);
  tidy();
  EXPECT_EQ(store.staged_requests().count(), 0U) << "it is abandoned";
}

TEST_P(LongWrites, AnApplicationLeavesRoomForTheRequestsOfOthers) {
  const auto first_piece = [&](const std::string& application, uint64_t request) {
    return write(StagePieceOp{application, request, 32 * limits::kMiB, 0, Blob("x")}).outcome;
  };
  for (const uint64_t request : {1U, 2U, 3U, 4U}) EXPECT_EQ(first_piece("r", request), Outcome::kOk);
  EXPECT_EQ(first_piece("r", 5), Outcome::kHeldBack);
  EXPECT_EQ(first_piece("other", 6), Outcome::kOk);
}

TEST_P(LongWrites, AllChangesHaveTheRevisionOfTheFirstEntry) {
  const Index revision = begin(unit_of(repeated("INCR k#;") + "INCR k0")).revision;
  EXPECT_EQ(run("SET k0 7"), "held");
  EXPECT_EQ(put("r-15", "k"), Outcome::kHeldBack);
  EXPECT_EQ(run("SET k0 7", "r-1"), "held") << "its first database is the second of the other";
  size_t steps = 1;
  for (; store.kv().count("r") < kMany; ++steps) {
    ASSERT_FALSE(step());
    EXPECT_EQ(run("INCR n", "other"), ":" + std::to_string(steps));
  }
  EXPECT_GT(steps, 4U);
  EXPECT_EQ(finish(), "*4001" + repeated(" :1") + " :2");
  EXPECT_EQ(changes_in("r", revision.prev()).size(), kMany + 1);
  EXPECT_TRUE(changes_in("r", revision).empty());
  EXPECT_EQ(run("GET k0"), "2");
}

TEST_P(LongWrites, TheAuditRecordNamesEachFlushedNamespace) {
  write(RaiseVersionOp{protocol::kExactAudit});
  for (const char* key : {"a", "b"}) put("r", key);
  put("r-3", "a");
  run_long("FLUSHALL;" + repeated("INCR k#;") + "INCR k0");
  EXPECT_EQ(store.audit().rbegin()->second.detail, "keys: 2 in r, 1 in r-3");
}

TEST_P(LongWrites, TimeStandsStillInItsNamespaces) {
  run("SET k v PX 10");
  write(LeaseOp{GrantLeaseOp{LeaseId{1}, 9'000}});
  for (const char* ns : {"r", "z"})
    write(BatchOp{ns, {}, {{StepKind::kPut, "leased", Blob("v"), "", 0, LeaseId{1}}}, {}});
  begin(unit_of(repeated("INCR n;") + "EXISTS k leased"));
  EXPECT_EQ(write(LeaseOp{EndLeaseOp{LeaseId{1}}}).outcome, Outcome::kHeldBack);
  pass(9'000);
  EXPECT_TRUE(finish().ends_with(":4000 :2"));
  EXPECT_EQ(keys_in("r"), Texts{"n"});
  EXPECT_EQ(store.kv().space("r").items.size(), 1U);
  EXPECT_FALSE(store.kv().find("z", "leased"));
}

TEST_P(LongWrites, ItKeepsTheRightsWithWhichItHasBegun) {
  const Authority program = token("t", UserRole::kOperator, {}, "r");
  begin(unit_of(repeated("SET k# v;")), "r", program);
  token("t", UserRole::kViewer, {}, "r");
  EXPECT_EQ(finish(), "*4000" + repeated(" +OK"));
  EXPECT_TRUE(begin(unit_of(repeated("GET k#;")), "r", program).units.at(0).reply.starts_with("*4000"));
  EXPECT_TRUE(store.long_writes().empty()) << "a reader holds nothing";
}

TEST_P(LongWrites, WhatDoesNotFitDoesNothing) {
  set("r", {.quota_bytes = 100'000});
  EXPECT_TRUE(run_long(repeated("SET k# v;")).starts_with("-OOM"));
  EXPECT_EQ(store.kv().count("r"), 0U);
  EXPECT_EQ(run_long(repeated("SET k# v; DEL k#;")).substr(0, 5), "*8000") << "only the growth counts";
}

TEST_P(LongWrites, FromVersionFourTheyReserveTheQuotaThatTheyNeed) {
  constexpr size_t kQuota = 1'200'000;
  put_system(kConfigNamespace, std::string(kClusterSettingsKey),
             serialized(ClusterSettings{{{std::string(kQuotaSetting), std::to_string(kQuota)}}, {}}));
  const auto two_at_once = [&] {
    for (const char* application : {"a", "b"}) begin(unit_of("MSET" + repeated(" k# v")), application);
    for (size_t turn = 0; !store.long_writes().empty(); ++turn)
      apply(LongStepOp{store.long_writes()[turn % store.long_writes().size()].revision});
    const size_t keys = store.kv().count("a") + store.kv().count("b");
    for (const char* ns : {"a", "b"}) write(ClearOp{ns});
    tidy();
    return keys;
  };
  EXPECT_EQ(two_at_once(), 2 * kMany) << "old entries replay as they did";
  write(RaiseVersionOp{protocol::kReservedQuota});
  EXPECT_EQ(two_at_once(), kMany);
}

TEST_P(LongWrites, ACacheEvictsAfterwards) {
  constexpr size_t kQuota = 900'000;
  set("r", {.quota_bytes = kQuota, .eviction = Eviction::kOldest});
  for (const std::string name : {"a", "b", "c"}) {
    EXPECT_EQ(run_long("MSET" + repeated(" " + name + "# v")), "+OK");
    EXPECT_LE(store.kv().space("r").used_bytes(), kQuota);
    EXPECT_TRUE(store.get("r", name + "0"));
  }
  EXPECT_FALSE(store.get("r", "a0"));
}

TEST_P(LongWrites, AScriptTakesEffectOnlyIfItsCallsGetTheSameReplies) {
  redis::Unit unit = unit_of(repeated("SET k# v;") + "GET last");
  unit.is_transaction = false;
  uint64_t hash = 0;
  for (size_t i = 0; i < kMany; ++i) hash = redis::with_reply(hash, "+OK\r\n");
  unit.ran = {now, 0, redis::with_reply(hash, "$1\r\n1\r\n"), Blob(":7\r\n")};
  EXPECT_EQ(run_long(unit), "outdated");
  EXPECT_EQ(store.kv().count("r"), 0U);
  run("SET last 1");
  EXPECT_EQ(run_long(unit), ":7");
  EXPECT_EQ(store.kv().count("r"), kMany + 1);
}

TEST_P(LongWrites, AScriptKeepsSeeingTheKeysThatItHasWritten) {
  redis::Unit unit = unit_of("SET c 1 PX 500;" + repeated("SET k# v;") + "PERSIST c");
  unit.is_transaction = false;
  uint64_t hash = 0;
  for (size_t i = 0; i <= kMany; ++i) hash = redis::with_reply(hash, "+OK\r\n");
  unit.ran = {now, 0, redis::with_reply(hash, ":1\r\n"), Blob(":7\r\n")};
  pass(1'000);
  EXPECT_EQ(run_long(unit), ":7");
  EXPECT_EQ(run("GET c"), "1");
}

TEST_P(LongWrites, ItEvictsOnlyFromItsOwnNamespaces) {
  write(ApplicationOp{PutApplicationOp{"r", {true, "r.etcd", 900'000, {}, Eviction::kOldest}, Index{}, {}}});
  put("r.etcd", "oldest");
  run_long("MSET" + repeated(" a# v"));
  begin(unit_of("MSET" + repeated(" b# v")));
  put("r.etcd", "later");
  const Index before = store.applied();
  EXPECT_EQ(finish(), "+OK");
  EXPECT_FALSE(store.get("r", "a0"));
  EXPECT_EQ(changes_in("r.etcd", before.prev()), Texts{"later"});
  EXPECT_TRUE(store.get("r.etcd", "oldest"));
}

TEST_P(LongWrites, AWatchedKeyStopsIt) {
  redis::Unit unit = unit_of(repeated("SET k# v;"));
  unit.watched = {{0, "w", {}}};
  run("SET w 1");
  EXPECT_EQ(plain(begin(unit).units.at(0).reply), "*-1");
}

TEST_P(LongWrites, SlicesHaveTheReplyOfTheWholeCommand) {
  EXPECT_EQ(run_long("RPUSH l" + repeated(" #", 3 * kMany)), ":12000");
  EXPECT_EQ(run("LINDEX l -1"), "11999");
  EXPECT_EQ(run_long("ZADD z NX CH" + repeated(" # m# 1 m0", kMany * 2)), ":8000");
  EXPECT_EQ(
      run_long("SADD l" + repeated(" #") + "; HSET h" + repeated(" # v", 3 * kMany) + "; HSET h a; DEL l z"),
      "*4 -WRONGTYPE Operation against a key holding the wrong kind of value :12000 -ERR wrong number of "
      "arguments for 'hset' command :2");
  const std::string wrong = "MSET" + repeated(" k# v") + " .. v";
  EXPECT_TRUE(run_long(wrong).starts_with("-ERR this key can't be stored"));
  EXPECT_TRUE(run_long("SET k v;" + wrong).starts_with("-EXECABORT "));
  EXPECT_EQ(keys_in("r"), Texts{"h"});
}

TEST_P(LongWrites, ZaddWithIncrRepliesWithTheScore) {
  EXPECT_EQ(run_long(repeated("SET k# v;") + "ZADD z INCR GT 100 m; ZADD z INCR NX 1 m"),
            "*4002" + repeated(" +OK") + " 100 $-1");
  EXPECT_EQ(run("ZSCORE z m"), "100");
}

TEST_P(LongWrites, WhatOneEntryCanDoIsNoLongWrite) {
  ceilings.set(nullptr);
  EXPECT_TRUE(begin(unit_of(repeated("SET k# v;") + "FLUSHDB")).units.at(0).reply.starts_with("*4001"));
}

TEST_P(LongWrites, ADatabaseIsClearedOnlyBeforeItsWrites) {
  run("SET k0 old; SET gone old");
  EXPECT_TRUE(run_long(repeated("SET k# v;") + "FLUSHDB").starts_with("-ERR in such a large"));
  EXPECT_EQ(keys_in("r"), (Texts{"gone", "k0"}));
  EXPECT_EQ(run_long("SELECT 1; SET k v; SELECT 0; FLUSHDB;" + repeated("SETNX k# v;")),
            "*4004 +OK +OK +OK +OK" + repeated(" :1"));
  tidy();
  EXPECT_EQ(store.kv().space("r").items.size(), kMany);
}

TEST_P(LongWrites, WhatWasPoppedReturnsAfterwards) {
  write(RedisHolderOp{1, true});
  run("RPUSH q a");
  redis::Unit pop = unit_of("BLPOP q 0");
  pop.waiter = {1, 1};
  write(RedisOp{"r", false, 2, {pop}});
  begin(unit_of(repeated("INCR n;") + "LLEN q"));
  EXPECT_EQ(write(RedisHolderOp{.holder = 1, .left = {1}}).number, 0U);
  pass(limits::kRedisHolderMs);
  EXPECT_TRUE(finish().ends_with(":0"));
  EXPECT_EQ(run("LLEN q"), ":1");
}

TEST_P(LongWrites, APauseComesFromTimeToTime) {
  const redis::Unit unit = unit_of(repeated("INCR n;"));
  begin(unit, "a");
  EXPECT_EQ(begin(unit, "b").outcome, Outcome::kOk);
  pass(limits::kLongWritesJoinMs);
  EXPECT_EQ(begin(unit, "c").outcome, Outcome::kHeldBack);
  EXPECT_EQ(store.finish_long_writes().size(), 2U);
  EXPECT_EQ(run("GET n", "b"), "4000");
}

}  // namespace
}  // namespace patronus::test::long_writes_test
