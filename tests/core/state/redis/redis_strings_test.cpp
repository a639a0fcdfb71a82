// Strings that are stored in parts, and HyperLogLogs. The comparison with Redis checks what the commands
// mean; these tests have the sizes, costs and versions that it can't see.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/base/random.h"
#include "core/state/kv/collections/long_string.h"
#include "core/state/redis/hyperloglog.h"
#include "core/state/redis/run.h"
#include "core/state/redis/stored_string.h"
#include "core/state/restore/staged_rows.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::redis_strings_test {
namespace {

redis::Unit unit_with(const std::vector<std::string>& args) {
  std::string packed;
  redis::pack(packed, args);
  return {0, Blob(std::move(packed))};
}

// The bytes of a reply that is one text.
std::string bytes_of(const std::string& reply) {
  const size_t first = reply.find('\n') + 1;
  return reply.substr(first, reply.size() - first - 2);
}

class RedisStrings : public Tenants {
 protected:
  void upgrade() { write(RaiseVersionOp{protocol::kLongStrings}); }
  std::string run(const redis::Unit& unit) { return write(RedisOp{"r", false, 2, {unit}}).units.at(0).reply; }
  std::string run(const std::string& text) { return plain(run(unit_of(text))); }
  [[nodiscard]] ValueType type_of(const std::string& key) const { return store.get("r", key)->type; }
};
INSTANTIATE_TEST_SUITE_P(, RedisStrings, testing::Bool());

TEST_P(RedisStrings, ABitChangesOnePartAndKeepsNoBytesInTheHistory) {
  upgrade();
  run(unit_with({"SET", "k", std::string(100'000, 'x')}));
  run("SETBIT k 0 1");
  const uint64_t rows = store.kv().elements().count();
  const Index before = store.applied();
  const redis::UnitResult changed = write(RedisOp{"r", false, 2, {unit_of("SETBIT k 400000 1")}}).units.at(0);
  EXPECT_LT(changed.work.value, 1'500U);
  EXPECT_EQ(rows, 100'000 / kStringPartBytes);
  EXPECT_EQ(store.change_log().of("r").after(before)->before.view().value, "");
  EXPECT_EQ(run("GETRANGE k 49999 50001; STRLEN k; TYPE k"), "*3 x\xf8x :100000 +string");
}

TEST_P(RedisStrings, ZerosTakeNoSpace) {
  upgrade();
  EXPECT_EQ(run("SETBIT k 4294967295 1; STRLEN k; BITPOS k 1; BITOP OR d k k; BITCOUNT d"),
            "*5 :0 :536870912 :4294967295 :536870912 :1");
  EXPECT_LT(store.kv().space("r").bytes, 2 * (kStringPartBytes + 300));
  EXPECT_TRUE(run("GET k").starts_with("-ERR this is too much"));
  EXPECT_TRUE(run("BITOP NOT d k").starts_with("-ERR this is too much"));
  EXPECT_TRUE(run("APPEND k x").starts_with("-ERR string exceeds"));
  EXPECT_EQ(run("SETBIT k 4294967295 0; DEL d"), "*2 :1 :1");
  tidy();
  EXPECT_EQ(store.kv().elements().count(), 0U);
  EXPECT_EQ(run(unit_with({"RESTORE", "d", "0", bytes_of(run(unit_of("DUMP k")))})), "+OK\r\n");
  EXPECT_EQ(run("STRLEN d; BITPOS d 1; INCR d"),
            "*3 :536870912 :-1 -ERR value is not an integer or out of range");
}

TEST_P(RedisStrings, WritesOfBytesKeepAPlainValueAsLongAsItFits) {
  upgrade();
  const std::string last = std::to_string(limits::kWideValueBytesMax - 1);
  run("SETRANGE k " + last + " x; PEXPIRE k 5000; SETBIT k 0 0");
  EXPECT_EQ(type_of("k"), ValueType::kBytes);
  run("APPEND k y");
  EXPECT_EQ(type_of("k"), ValueType::kLongString);
  EXPECT_EQ(run("PTTL k; GETRANGE k -2 -1"), "*2 :5000 xy");
  run("GETEX k PERSIST; COPY k c; SETRANGE k " + last + " z; RENAME c d");
  EXPECT_EQ(run("GETRANGE k -2 -1; GETRANGE d -2 -1"), "*2 zy xy");
  run("SET k v");
  EXPECT_EQ(type_of("k"), ValueType::kBytes);
}

TEST_P(RedisStrings, OtherCommandsReadALongString) {
  upgrade();
  run("SETBIT w1 40000 0; SETRANGE w1 0 9; SET w2 5; SET w3 a9; RPUSH l 1 2");
  EXPECT_EQ(run("SORT l BY w*; LCS w1 w3"), "*2 *2 2 1 9");
  EXPECT_TRUE(run("LLEN w1").starts_with("-WRONGTYPE"));
}

TEST_P(RedisStrings, VersionTwoHasNone) {
  redis::Overlay later(&store.kv());
  redis::Context context;
  context.application = "r";
  context.version = protocol::kLongStrings;
  redis::run_unit(later, context, unit_of("SETBIT k 99999 1"));
  const std::string dump = bytes_of(redis::run_unit(later, context, unit_of("DUMP k")).result.reply);
  const redis::Unit restore = unit_with({"RESTORE", "k", "0", dump});
  std::string staged;
  const std::string head = CollectionHead{1, 0, 0, 9'999}.encoded();
  put_staged(staged, {"r", "k", "", head, 0, {}, ValueType::kLongString});

  EXPECT_EQ(plain(run(restore)), "-ERR DUMP payload version or checksum are wrong");
  redis::Overlay refusing(&store.kv());
  context.version = protocol::kCollections;
  redis::run_unit(refusing, context, restore);
  EXPECT_EQ(refusing.new_collection_id(), redis::Overlay(&store.kv()).new_collection_id() + 1)
      << "release 0.2.0 uses up an id";
  EXPECT_EQ(run("SETRANGE k 1572864 x"), "-ERR string exceeds maximum allowed size (1572864 bytes)");
  EXPECT_TRUE(run("SETBIT k 0 1").starts_with("-ERR unknown command"));
  EXPECT_FALSE(StagedSum().add(staged, 2));
  upgrade();
  EXPECT_EQ(run(restore), "+OK\r\n");
  EXPECT_TRUE(StagedSum().add(staged, protocol::kLongStrings));
}

TEST_P(RedisStrings, OnlyShortTextsAreNumbers) {
  run("HSET h least -9223372036854775808 endless -infinity long " + std::string(6'000, '1'));
  EXPECT_EQ(run("HINCRBY h least 1"), ":-9223372036854775807");
  EXPECT_EQ(run("HINCRBY h long 1"), "-ERR hash value is not an integer");
  EXPECT_EQ(run("HINCRBYFLOAT h long 1"), "-ERR hash value is not a float");
  EXPECT_EQ(run("HINCRBYFLOAT h endless 1"), "-ERR increment would produce NaN or Infinity");
}

TEST(LargestString, IsWithinTheWorkOfOneCommand) {
  const RestartedState state;
  redis::Overlay keys(&state.store.kv());
  redis::Context context;
  context.application = "r";
  context.version = protocol::kLongStrings;
  const auto run = [&](const std::vector<std::string>& args) {
    return redis::run_unit(keys, context, unit_with(args)).result.reply;
  };
  const std::string value(limits::kRedisValueBytesMax, '\x01');
  ASSERT_EQ(run({"SET", "k", value}), "+OK\r\n");
  EXPECT_TRUE(bytes_of(run({"GET", "k"})) == value);
  EXPECT_EQ(run({"RESTORE", "r", "0", bytes_of(run({"DUMP", "k"}))}), "+OK\r\n");
  EXPECT_EQ(run({"BITOP", "AND", "d", "k", "r"}), ":33554432\r\n");
  EXPECT_EQ(run({"BITCOUNT", "d"}), ":33554432\r\n");
  EXPECT_TRUE(run({"APPEND", "k", "x"}).starts_with("-ERR string exceeds maximum allowed size (33554432 "));
}

TEST(EditedString, IsStoredInPartsOnceItIsLarge) {
  const RestartedState state;
  for (const protocol::Version version : {protocol::kPrevious, protocol::kEditedStrings}) {
    redis::Overlay keys(&state.store.kv());
    redis::Context context;
    context.application = "r";
    context.version = version;
    const auto work_of = [&](const std::vector<std::string>& args) {
      return redis::run_unit(keys, context, unit_with(args)).work;
    };
    work_of({"SETRANGE", "small", "32767", "x"});
    work_of({"SET", "large", std::string(limits::kMiB, 'v')});
    EXPECT_FALSE(keys.find("r", "small").item.view().is_collection());
    EXPECT_FALSE(keys.find("r", "large").item.view().is_collection());
    work_of({"APPEND", "large", "x"});
    EXPECT_EQ(work_of({"APPEND", "large", "y"}) < 1'000, version == protocol::kEditedStrings);
    EXPECT_EQ(redis::run_unit(keys, context, unit_of("GETRANGE large -3 -1")).result.reply, "$3\r\nvxy\r\n");
  }
}

TEST(HyperLogLog, GroupsOfRegistersAreTreatedLikeSingleOnes) {
  using Hll = redis::HyperLogLog;
  Random random(1);
  Hll::Registers own{};
  Hll::Registers merged{};
  Hll::Registers greater{};
  Hll one_by_one;
  for (size_t i = 0; i < Hll::kRegisters; ++i) {
    own[i] = static_cast<uint8_t>(random.next() % 64);
    merged[i] = static_cast<uint8_t>(random.next() % 64);
    greater[i] = std::max(own[i], merged[i]);
    if (own[i] > 0) (void)one_by_one.raise({i, own[i]});
  }
  Hll at_once;
  at_once.assign(own);
  EXPECT_TRUE(at_once.bytes() == one_by_one.bytes());
  EXPECT_TRUE(at_once.merge_into(merged));
  EXPECT_TRUE(merged == greater);
}

TEST(HyperLogLog, ForgedRegistersGiveTheSameCountOnAllProcessors) {
  redis::HyperLogLog::Registers registers{};
  for (const uint8_t value : {uint8_t{50}, uint8_t{51}, uint8_t{63}}) {
    registers.fill(value);
    EXPECT_EQ(redis::HyperLogLog::estimate(registers), INT64_MIN);
  }
}

TEST_P(RedisStrings, ACorruptHyperLogLogIsRefusedAndStaysAsItIs) {
  upgrade();
  const std::string header = redis::HyperLogLog().bytes().substr(0, 15) + "\x80";
  for (const char* runs : {"", "\x7f", "\x7f\xfe", "\x7f\xff\x80", "\x7f\xff\x7f\xff"}) {
    run(unit_with({"SET", "h", header + runs}));
    for (const char* command : {"PFCOUNT h", "PFCOUNT h other", "PFMERGE other h", "PFDEBUG TODENSE h"})
      EXPECT_EQ(run(command), "-INVALIDOBJ Corrupted HLL object detected") << command;
    EXPECT_EQ(store.get("r", "h")->value, header + runs);
  }
  EXPECT_EQ(run("PFSELFTEST"), "+OK");
}

}  // namespace
}  // namespace patronus::test::redis_strings_test
