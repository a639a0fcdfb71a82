// Fields of hashes that expire: what the comparison with other servers can't see.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/redis/run.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::field_expiry_test {
namespace {

constexpr size_t kManyFields = 20 * limits::kKeysExpiredPerApplyMax;

std::string numbers(size_t count, const std::string& after_each = "") {
  std::string all;
  for (size_t i = 0; i < count; ++i) all += " " + std::to_string(i) + after_each;
  return all;
}

class FieldExpiry : public Tenants {
 protected:
  void SetUp() override {
    write(RaiseVersionOp{3});
    write(RaiseVersionOp{protocol::kFieldExpiry});
  }
  std::string raw(const redis::Unit& unit) {
    const std::vector<redis::UnitResult> results = write(RedisOp{"r", false, 2, {unit}}).units;
    return results.empty() ? "outdated\r\n" : results[0].reply;
  }
  std::string run(const std::string& text) { return plain(raw(unit_of(text))); }
  // The hash "h" has the field "stays", and more that expire after a second than an entry removes.
  void fill_hash() {
    run("HSET h stays v" + numbers(kManyFields, " v"));
    run("HPEXPIRE h 1000 FIELDS " + std::to_string(kManyFields) + numbers(kManyFields));
  }
  Texts news_of_next_entry() {
    Texts events;
    for (const News& notification : apply(AccountOp{ExpireSessionsOp{}}).news)
      events.push_back(notification.group + (" " + notification.text) + " " + notification.name);
    return events;
  }
  std::string dump(const std::string& key) {
    const std::string reply = raw(unit_of("DUMP " + key));
    const size_t begin = reply.find('\n') + 1;
    return reply.substr(begin, reply.size() - begin - 2);
  }
};
INSTANTIATE_TEST_SUITE_P(, FieldExpiry, testing::Bool());

TEST_P(FieldExpiry, AFieldEndsOnTimeAndTheKeyWithItsLastField) {
  run("@events KEA");
  const size_t empty = store.kv().quota_bytes();
  run("HSET h a 1 b 2");
  const size_t plain_bytes = store.kv().quota_bytes();
  EXPECT_EQ(run("HPEXPIRE h 100 FIELDS 2 a x; HPEXPIRE h 200 FIELDS 1 b"), "*2 *2 :1 :-2 *1 :1");
  EXPECT_GT(store.kv().quota_bytes(), plain_bytes);
  pass(99);
  EXPECT_EQ(run("HINCRBY h a 1; HPTTL h FIELDS 2 a b"), "*2 :2 *2 :1 :101");
  pass(1);
  EXPECT_EQ(news_of_next_entry(), Texts{"h hexpired h"});
  EXPECT_EQ(run("HGETALL h"), "*2 b 2");
  pass(100);
  EXPECT_EQ(news_of_next_entry(), (Texts{"h hexpired h", "g del h"}));
  EXPECT_EQ(store.kv().quota_bytes(), empty);
  EXPECT_FALSE(store.next_expiry());
}

TEST_P(FieldExpiry, NoCommandSeesTheFieldsThatWaitForTheirRemoval) {
  fill_hash();
  const std::string last = std::to_string(kManyFields - 1);
  pass(1'000);
  const Work before = store.meter().done();
  write(RedisHolderOp{1, true});
  EXPECT_LT(store.meter().done() - before, limits::kTurnWork);
  EXPECT_EQ(run("HLEN h; HGETALL h; HSCAN h 0 NOVALUES; HRANDFIELD h -2"),
            "*4 :1 *2 stays v *2 0 *1 stays *2 stays stays");
  EXPECT_EQ(run("HGET h " + last + "; HPERSIST h FIELDS 1 " + last + "; HSETNX h " + last + " new"),
            "*3 $-1 *1 :-2 :1");
  EXPECT_GT(store.kv().elements().count(), kManyFields / 2);
  tidy();
  EXPECT_EQ(store.kv().elements().count(), 2U);
  EXPECT_EQ(run("HGETALL h"), "*4 stays v " + last + " new");
}

TEST_P(FieldExpiry, ALargeHashListsOnlyItsLivingFields) {
  fill_hash();
  run("HPERSIST h FIELDS 1000" + numbers(1'000));
  pass(1'000);
  const std::string reply = run("HVALS h");
  std::string expected = "*1001";
  for (int i = 0; i < 1'001; ++i) expected += " v";
  EXPECT_EQ(reply, expected);
}

TEST_P(FieldExpiry, AFlushTakesTheHashThatItsOwnEntryHasShortened) {
  run("HSET h a 1 b 2; HPEXPIRE h 10 FIELDS 1 a; SET k v");
  pass(10);
  EXPECT_EQ(run("FLUSHDB"), "+OK");
  EXPECT_EQ(run("EXISTS h k; DBSIZE"), "*2 :0 :0");
}

TEST_P(FieldExpiry, SoDoesAFlushInALongWrite) {
  run("HSET h a 1 b 2; HPEXPIRE h 10 FIELDS 1 a; SET k v");
  UnitPieces pieces("r", 1, unit_of("FLUSHDB; ECHO " + std::string(limits::kRedisCommandBytesMax, 'x')));
  while (!pieces.is_done()) write(pieces.next());
  RedisOp op{"r"};
  pieces.name_in(op);
  pass(10);
  restarts_after_each_entry = false;
  write(op);
  ASSERT_FALSE(store.long_writes().empty());
  while (!store.long_writes().empty()) write(LongStepOp{store.long_writes().front().revision});
  EXPECT_EQ(run("EXISTS h k; DBSIZE"), "*2 :0 :0");
}

TEST_P(FieldExpiry, AHashThatWasFlushedDoesNotReturnWhenAFieldEnds) {
  run("HSET h a 1 b 2; HPEXPIRE h 10 FIELDS 1 a");
  run("FLUSHDB");
  pass(10);
  EXPECT_EQ(run("EXISTS h; DBSIZE"), "*2 :0 :0");
  tidy();
  EXPECT_EQ(store.kv().quota_bytes(), 0U);
}

TEST_P(FieldExpiry, AScriptCannotKeepAFieldThatHasEndedBeforeItsEntry) {
  fill_hash();
  redis::Unit unit = unit_of("HPERSIST h FIELDS 1 " + std::to_string(kManyFields - 1));
  unit.ran = {now, 0, redis::with_reply(0, "*1\r\n:1\r\n"), Blob(":7\r\n")};
  pass(1'000);
  EXPECT_EQ(plain(raw(unit)), "outdated");
}

TEST_P(FieldExpiry, ADumpKeepsTheWallTime) {
  run("HSET h a 1; HPEXPIRE h 5000 FIELDS 1 a");
  std::string packed;
  redis::pack(packed, {"RESTORE", "copy", "0", dump("h")});
  now.wall_ms += 2'000;  // an outage, in which lease time stands still
  EXPECT_EQ(raw({0, Blob(packed)}), "+OK\r\n");
  EXPECT_EQ(run("HPTTL h FIELDS 1 a; HPTTL copy FIELDS 1 a"), "*2 *1 :5000 *1 :3000");

  RestartedState earlier;
  earlier.write(RaiseVersionOp{2});
  earlier.write(RaiseVersionOp{3});
  EXPECT_TRUE(
      earlier.write(RedisOp{"r", false, 2, {{0, Blob(packed)}}}).units.at(0).reply.starts_with("-ERR DUMP"));
}

TEST_P(FieldExpiry, ARestoreGivesFieldsTheTimeThatTheyHadLeft) {
  run("HSET h a 1 b 2; HPEXPIRE h 5000 FIELDS 1 a");
  pass(1'000);
  run("PING");
  const std::string snapshot = snapshot_of(store);
  const Index revision = store.applied();
  const size_t bytes = store.kv().quota_bytes();
  EXPECT_FALSE(RestoreSource(true, 1, {.version = 3}).feed(snapshot).ok());
  RestoreSource source(true, 1, {.version = store.version()});
  ASSERT_TRUE(source.feed(snapshot).ok() && source.finish().ok());
  pass(60'000);
  write(RestoreOp{BeginRestoreOp{"id", revision, 2, {{1, 2}}, source.content().rows}});
  pass(500);
  for (uint64_t number = 1; auto piece = source.take(); ++number)
    write(RestoreOp{StageRowsOp{"id", number, Blob(std::move(piece->rows))}});
  write(RestoreOp{FinishRestoreOp{"id", source.content().rows, source.content().rows_hash, false}});
  EXPECT_EQ(run("HPTTL h FIELDS 2 a b"), "*2 :3500 :-1");
  EXPECT_EQ(store.kv().quota_bytes(), bytes);
  pass(3'500);
  tidy();
  EXPECT_EQ(store.kv().elements().count(), 1U);
}

}  // namespace
}  // namespace patronus::test::field_expiry_test
