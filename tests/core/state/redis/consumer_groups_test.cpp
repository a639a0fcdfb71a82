// Consumer groups as a part of the state. tests/e2e/redis/test_redis_differential.py checks their replies.
#include <gtest/gtest.h>

#include <string>

#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/quota.h"
#include "core/state/redis/overlay.h"
#include "core/state/redis/run.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::consumer_groups_test {
namespace {

class ConsumerGroups : public Tenants {
 protected:
  void upgrade() { write(RaiseVersionOp{protocol::kConsumerGroups}); }
  std::string reply_to(const redis::Unit& unit) {
    return write(RedisOp{"r", false, 2, {unit}}).units.at(0).reply;
  }
  std::string run(const std::string& commands) { return plain(reply_to(unit_of(commands))); }
  // The ids are 1-0 and so on.
  void add_entries(size_t count) {
    std::string commands = "XGROUP CREATE s g 0 MKSTREAM";
    for (size_t id = 1; id <= count; ++id) commands += ";XADD s " + std::to_string(id) + " f v";
    run(commands);
  }
  std::string restore(const std::string& key, const std::string& dumped) {
    std::string packed;
    redis::pack(packed, {"RESTORE", key, "0", dumped});
    return plain(reply_to({0, Blob(packed)}));
  }
  uint64_t rows_changed_by(const std::string& command) {
    const uint64_t before = store.kv().elements().changed();
    run(command);
    return store.kv().elements().changed() - before;
  }
  [[nodiscard]] CollectionHead head_of(const std::string& key) const {
    return CollectionHead::of(store.kv().get("r", key).value().head);
  }
};
INSTANTIATE_TEST_SUITE_P(, ConsumerGroups, testing::Bool());

constexpr const char* kWrongDump = "-ERR DUMP payload version or checksum are wrong";
constexpr const char* kTwoPending = "*4 :2 1-0 2-0 *1 *2 c 2";

TEST_P(ConsumerGroups, VersionTwoRepliesAsItsReleaseDoes) {
  run("XADD s 1 f v");
  EXPECT_EQ(run("XGROUP CREATE s g 0"),
            "-ERR unknown command 'XGROUP': Patronus doesn't support consumer groups");
  EXPECT_EQ(run("XINFO CONSUMERS s g"), "-ERR unknown subcommand 'CONSUMERS'. Try XINFO HELP.");
  EXPECT_TRUE(run("XINFO HELP").starts_with("*3 +groups: Says that there are no consumer groups +help"));
  EXPECT_TRUE(run("XINFO STREAM s").starts_with("*16 length :1 last-generated-id"));
}

TEST_P(ConsumerGroups, GoWhereverTheirKeyGoes) {
  upgrade();
  add_entries(3);
  run("XREADGROUP GROUP g c COUNT 2 STREAMS s >");
  const std::string reply = reply_to(unit_of("DUMP s"));
  const size_t begin = reply.find('\n') + 1;
  EXPECT_EQ(restore("restored", reply.substr(begin, reply.size() - begin - 2)), "+OK");
  run("COPY s copied; RENAME s renamed; EXPIRE renamed 100");
  for (const std::string key : {"restored", "copied", "renamed"}) {
    EXPECT_EQ(run("XPENDING " + key + " g"), kTwoPending) << key;
    EXPECT_EQ(head_of(key).size, 3U) << key;
    EXPECT_EQ(run("XACK " + key + " g 1 2"), ":2") << "each has its own rows";
  }
  run("DEL restored copied renamed");
  EXPECT_EQ(store.kv().elements().count(), 0U);
}

TEST_P(ConsumerGroups, OutliveTheEntriesAndAreNotCountedWithThem) {
  upgrade();
  add_entries(40);
  run("XREADGROUP GROUP g c COUNT 2 STREAMS s >");
  EXPECT_EQ(run("XTRIM s MAXLEN 1; XLEN s; XREVRANGE s + -; XREAD STREAMS s 40"),
            "*4 :39 :1 *1 *2 40-0 *2 f v *-1");
  EXPECT_EQ(run("XPENDING s g"), kTwoPending);
  EXPECT_EQ(run("XGROUP DESTROY s g"), ":1");
  EXPECT_EQ(store.kv().elements().count(), 1U);
}

TEST_P(ConsumerGroups, AFullQuotaLetsConsumersEmptyTheStream) {
  upgrade();
  add_entries(300);
  const size_t used = store.kv().space("r").used_bytes();
  put("r", "filler", 50'000);
  set("r", {.quota_bytes = store.kv().space("r").used_bytes()});
  EXPECT_TRUE(run("XADD s * f v").starts_with("-OOM"));
  EXPECT_TRUE(run("XREADGROUP GROUP g idle STREAMS s 0").starts_with("-OOM")) << "it only adds a consumer";
  EXPECT_EQ(run("XREADGROUP GROUP g c COUNT 1 STREAMS s >"), "*1 *2 s *1 *2 1-0 *2 f v");
  EXPECT_TRUE(run("XREADGROUP GROUP g c STREAMS s >").starts_with("-OOM")) << "the reserve has a limit too";
  EXPECT_EQ(run("XACK s g 1; XDEL s 1 2 3; DEL filler"), "*3 :1 :3 :1");
  EXPECT_LT(store.kv().space("r").used_bytes(), used);
}

TEST(Deliveries, LeaveTheReserveOfTheClusterAlone) {
  const Room room = Room::of(1'000'000, 1'000'000, protocol::kConsumerGroups);
  EXPECT_GT(room.left_for(Share::kLeased), 0U);
  EXPECT_EQ(room.left_for(Share::kDeliveries), 0U);
}

TEST_P(ConsumerGroups, RestoreTakesOnlyWholeEntriesFromVersionThree) {
  run("XADD s 1 f v");
  const auto restore_with = [&](const std::string& key, const std::string& entry) {
    redis::Value stream = redis::Overlay(&store.kv()).find("r", "s");
    const std::string name(stream.elements.rows.at(0).key);
    stream.elements.rows.put(name, entry);
    const std::string bytes = redis::dump_value(stream);
    return restore(key, bytes + row_name(hash64(bytes)));
  };
  std::string endless;
  Writer(endless).varint(uint64_t{1} << 40U);
  endless.append(100, '\0');
  EXPECT_EQ(restore_with("old", endless), "+OK");
  upgrade();
  EXPECT_EQ(run("XRANGE old - +"), "*1 *2 1-0 *0");
  std::string whole;
  redis::pack(whole, {"f", "v"});
  for (const std::string& entry : {endless, whole + "x", whole.substr(0, whole.size() - 1)})
    EXPECT_EQ(restore_with("new", entry), kWrongDump);
  EXPECT_EQ(restore_with("new", whole), "+OK");
}

// They are too large to load after each entry.
class LargeConsumerGroups : public ConsumerGroups {};
INSTANTIATE_TEST_SUITE_P(, LargeConsumerGroups, testing::Values(false));

TEST_P(LargeConsumerGroups, ALongPendingListCostsADeliveryNothing) {
  upgrade();
  add_entries(0);
  std::string many = "PING";
  for (int i = 0; i < 10'001; ++i) many += ";XADD s * f v";
  for (int i = 0; i < 5; ++i) {
    run(many);
    EXPECT_TRUE(run("XREADGROUP GROUP g c STREAMS s >").starts_with("*1 *2 s *10000 "));
  }
  // With the position of the group and the time of the consumer.
  EXPECT_EQ(rows_changed_by("XREADGROUP GROUP g d COUNT 1 STREAMS s >"), 4U);
  const std::string refusal = run("XGROUP DESTROY s g");
  EXPECT_TRUE(refusal.starts_with("-ERR the group has 50001 pending entries")) << refusal;
  const std::string first = run("XPENDING s g - + 1").substr(6);
  EXPECT_EQ(rows_changed_by("XACK s g " + first.substr(0, first.find(' '))), 2U);
  EXPECT_EQ(run("XGROUP DESTROY s g"), ":1");
}

TEST_P(LargeConsumerGroups, StreamsShareTheLimitOfARead) {
  upgrade();
  add_entries(6'000);
  run("COPY s t");
  const std::string reply = run("XREADGROUP GROUP g c STREAMS s t > >");
  EXPECT_TRUE(reply.starts_with("*2 *2 s *6000 "));
  EXPECT_NE(reply.find(" *2 t *4000 "), std::string::npos);
  EXPECT_TRUE(run("XREADGROUP GROUP g c STREAMS s t > >").starts_with("*1 *2 t *2000 "));
}

TEST_P(LargeConsumerGroups, ALargeEntryIsDeliveredAlone) {
  upgrade();
  redis::Overlay keys(&store.kv());
  redis::Context context;
  context.application = "r";
  context.version = protocol::kConsumerGroups;
  const auto reply = [&](const redis::Unit& unit) {
    return redis::run_unit(keys, context, unit).result.reply;
  };
  const auto begins = [&](const std::string& command, const std::string& beginning) {
    EXPECT_EQ(plain(reply(unit_of(command))).substr(0, beginning.size()), beginning) << command;
  };
  std::string large;
  redis::pack(large, {"XADD", "s", "2", "f", std::string(17 * limits::kMiB, 'v')});
  begins("XGROUP CREATE s g 0 MKSTREAM; XADD s 1 f v", "*2 +OK 1-0");
  ASSERT_EQ(plain(reply({0, Blob(large)})), "2-0");
  begins("XADD s 3 f v", "3-0");
  for (const std::string id : {"1-0", "2-0", "3-0"})
    begins("XREADGROUP GROUP g c STREAMS s >", "*1 *2 s *1 *2 " + id);
  begins("XREADGROUP GROUP g c STREAMS s s 0 1", "*1 *2 s *1 *2 1-0");
  begins("XAUTOCLAIM s g d 0 0", "*3 2-0 *1 *2 1-0");
  begins("XAUTOCLAIM s g d 0 2", "*3 3-0 *1 *2 2-0");
  begins("XCLAIM s g e 0 1 2 3", "*1 *2 1-0");
  begins("XCLAIM s g e 0 1 2 3 JUSTID", "*3 1-0 2-0 3-0");
}

TEST_P(ConsumerGroups, NamesHaveALimit) {
  upgrade();
  const std::string longest(384, 'n');
  run("XADD s 18446744073709551615-18446744073709551614 f v; XGROUP CREATE s " + longest + " 0");
  EXPECT_TRUE(run("XREADGROUP GROUP " + longest + " " + longest + " STREAMS s >").starts_with("*1 "));
  for (const std::string& command :
       {"XGROUP CREATE s n" + longest + " 0", "XGROUP CREATECONSUMER s " + longest + " n" + longest,
        "XAUTOCLAIM s " + longest + " n" + longest + " 0 0"})
    EXPECT_EQ(run(command), "-ERR the name of a group or consumer has at most 384 bytes");
}

TEST_P(ConsumerGroups, RestoredRowsThatContradictEachOtherDoNoHarm) {
  upgrade();
  add_entries(2);
  run("XREADGROUP GROUP g c STREAMS s >");
  const redis::Value whole = redis::Overlay(&store.kv()).find("r", "s");
  for (size_t change = 0; change < 2 * whole.elements.size(); ++change) {
    redis::Value damaged = whole;
    const std::string name(whole.elements.rows.at(change / 2).key);
    change % 2 == 0 ? void(damaged.elements.rows.erase(name))
                    : damaged.elements.rows.put(name, std::string(500, '\xff'));
    const std::string bytes = redis::dump_value(damaged);
    const bool damages_entry = change == 1 || change == 3;
    EXPECT_EQ(restore("t", bytes + row_name(hash64(bytes))), damages_entry ? kWrongDump : "+OK");
    if (damages_entry) continue;
    EXPECT_TRUE(
        run("XINFO STREAM t FULL; XPENDING t g; XREADGROUP GROUP g c STREAMS t t 0 >; XAUTOCLAIM t g d 0 0;"
            "XACK t g 1; XGROUP CREATE t h 0; XGROUP DELCONSUMER t g c; XGROUP DESTROY t g; DEL t")
            .ends_with(" :1"));
  }
}

}  // namespace
}  // namespace patronus::test::consumer_groups_test
