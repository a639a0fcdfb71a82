// Elements that take several rows. Most tests lower the size of a row.
#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/ceiling.h"
#include "core/state/kv/collections/element_parts.h"
#include "core/state/kv/collections/elements.h"
#include "core/state/redis/run.h"
#include "core/state/redis/writes.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::large_elements_test {
namespace {

using RowMap = std::map<std::string, std::string>;
constexpr size_t kRowBytes = 10;

class SmallRows {
 public:
  SmallRows() {
    low_[static_cast<size_t>(Ceiling::kElementRowBytes)] = kRowBytes;
    ceilings.set(&low_);
  }
  SmallRows(const SmallRows&) = delete;
  SmallRows& operator=(const SmallRows&) = delete;
  ~SmallRows() { ceilings.set(nullptr); }

 private:
  Ceilings low_{};
};

RowMap rows_of(const Elements& elements) {
  RowMap rows;
  for_each_row_of(elements, [&](std::string_view key, const RowValue& value) {
    EXPECT_TRUE(rows.empty() || rows.rbegin()->first < key) << "rows are in order";
    EXPECT_TRUE(key.size() <= limits::kRowKeyBytesMax && value.size() <= element_row_bytes());
    rows.emplace(key, value.text());
  });
  return rows;
}

std::optional<Elements> loaded(const RowMap& rows, bool keeps_rows = true) {
  Elements elements;
  for (const auto& [key, value] : rows) {
    if (elements.load_row(key, value, {Index{}, keeps_rows})) return std::nullopt;
  }
  return elements.fault() ? std::nullopt : std::optional(std::move(elements));
}

// Many names differ only by zeros at their ends, as the names of parts do.
void change_some(Elements& elements, Dice& dice) {
  const uint64_t id = 1 + dice.below(2);
  Collection after = elements.of(id);
  for (uint64_t left = 1 + dice.below(3); left > 0; --left) {
    std::string name(dice.percent(20) ? kElementNameBytesMax - 2 : 1, static_cast<char>(dice.below(2)));
    for (uint64_t more = dice.below(3); more > 0; --more) name += dice.percent(70) ? '\0' : '\1';
    std::string value(dice.below(4 * kRowBytes), '\0');
    for (char& byte : value) byte = static_cast<char>(dice.below(256));
    dice.percent(25) ? void(after.rows.erase(name)) : after.rows.put(name, value);
  }
  WorkMeter meter;
  elements.exchange(id, std::move(after), meter);
}

TEST(ElementParts, RowsAndMemoryGiveEachOther) {
  const SmallRows small;
  Dice dice(1);
  Elements elements;
  for (int round = 0; round < 200; ++round) {
    change_some(elements, dice);
    const RowMap rows = rows_of(elements);
    const std::optional<Elements> again = loaded(rows);
    ASSERT_TRUE(again && again->hash() == elements.hash() && again->count() == elements.count());
    ASSERT_EQ(loaded(rows, false).value().hash(), elements.hash());
    for (const uint64_t id : {1U, 2U})
      Tree::diff(elements.of(id).rows, again->of(id).rows, [](auto&&...) { FAIL() << "an element differs"; });
  }
}

TEST(ElementParts, ACheckpointHasTheRowsOfItsMoment) {
  const SmallRows small;
  Dice dice(2);
  Elements elements;
  RowFeed& feed = elements.changes().feed(CopyTo::kCheckpoint);
  RowMap stored;
  for (int round = 0; round < 60; ++round) {
    change_some(elements, dice);
    const RowMap expected = rows_of(elements);
    if (round % 3 == 0) stored.clear();
    std::vector<Row> rows;
    for (feed.begin(round % 3 == 0); feed.taking();) {
      RowBudget budget{1 + dice.below(6), SIZE_MAX};
      feed.take(elements, budget, rows);
      if (dice.percent(30)) change_some(elements, dice);
    }
    for (const Row& row : rows)
      row.value ? void(stored[row.key] = row.value->text()) : void(stored.erase(row.key));
    ASSERT_TRUE(stored == expected) << round;
  }
}

// Whatever is accepted must be what that state would write, or the next checkpoint would leave rows behind.
TEST(ElementParts, DamagedRowsAreRefusedOrAnotherState) {
  const SmallRows small;
  Dice dice(3);
  Elements elements;
  size_t refused = 0;
  for (int round = 0; round < 400; ++round) {
    change_some(elements, dice);
    RowMap rows = rows_of(elements);
    if (rows.empty()) continue;
    const auto at = std::next(rows.begin(), static_cast<std::ptrdiff_t>(dice.below(rows.size())));
    auto [key, value] = std::pair<std::string, std::string>(*at);
    if (dice.percent(70)) rows.erase(at);
    const uint64_t way = dice.below(5);
    if (way == 0)
      key[key.size() - 1 - dice.below(std::min<size_t>(12, key.size()))] = static_cast<char>(dice.below(41));
    if (way == 1) value.resize(dice.below(2 * kRowBytes));
    if (way == 2) key.resize(std::min(key.size(), 10 + dice.below(2)));
    if (way == 3) key += '\0';
    if (way < 4) rows[key] = value;
    const std::optional<Elements> damaged = loaded(rows);
    ASSERT_TRUE(!damaged || rows_of(*damaged) == rows) << round;
    refused += damaged ? 0U : 1U;
  }
  EXPECT_GT(refused, 100U);
}

TEST(ElementParts, GarbageIsRemovedByAFewLargeElementsAtATime) {
  Collection large;
  for (const char* name : {"a", "b", "c"})
    large.rows.put(name, std::string(limits::kRedisValueBytesMax, 'v'));
  Elements elements;
  WorkMeter meter;
  elements.exchange(1, large, meter);
  elements.reap(100, meter);
  EXPECT_EQ(elements.count(), 1U);
}

class ElementsInParts : private SmallRows, public Tenants {
 protected:
  ElementsInParts() { write(RaiseVersionOp{protocol::kLargeElements}); }
  std::string run(const std::string& text, std::optional<redis::Waiter> waiter = {}) {
    redis::Unit unit = unit_of(text);
    unit.waiter = waiter;
    return plain(write(RedisOp{"r", false, 2, {unit}}).units.at(0).reply);
  }
  void make_one_of_each() {
    run("HSET h f " + kLong + "; SADD s " + kLongName + "; RPUSH l a " + kLong + " b; ZADD z 1 " + kLongName +
        "; XADD t 5-1 f " + kLong);
  }
  std::string read_each(const std::string& database = "0") {
    return run("SELECT " + database + "; HGETALL h; SMEMBERS s; LRANGE l 0 -1; ZRANGE z 0 -1; XRANGE t - +");
  }
  // `lost`: so many of the last rows are left out.
  Outcome restore(const std::string& snapshot, const RestoreSelection& selection = {}, size_t lost = 0) {
    RestoreSource source(true, 1, {.version = store.version(), .selection = selection});
    EXPECT_EQ(source.feed(snapshot).message(), "");
    EXPECT_EQ(source.finish().message(), "");
    std::vector<std::string> pieces;
    while (const std::optional<RestoreSource::Piece> piece = source.take()) pieces.push_back(piece->rows);
    pieces.resize(pieces.size() - lost);
    StagedSum sum;
    for (const std::string& piece : pieces) (void)sum.add(piece);
    const std::string id = "r" + std::to_string(store.applied().value);
    write(RestoreOp{BeginRestoreOp{id, Index{1}, 2, {{1, 2}}, sum.rows, selection}});
    for (size_t i = 0; i < pieces.size(); ++i) write(RestoreOp{StageRowsOp{id, i + 1, Blob(pieces[i])}});
    const Outcome outcome = write(RestoreOp{FinishRestoreOp{id, sum.rows, sum.hash, false}}).outcome;
    while (write(RestoreOp{DropStagedOp{id, false}}).number > 0) continue;
    tidy();
    return outcome;
  }

  const std::string kLong = "0123456789abcdefghijklmnopqrstuvwxyz";
  const std::string kLongName = std::string(400, 'n') + kLong;
};
INSTANTIATE_TEST_SUITE_P(, ElementsInParts, testing::Bool());

TEST_P(ElementsInParts, ARestoreBringsThemBackOrCopiesThem) {
  make_one_of_each();
  const std::string expected = read_each();
  const Index unchanged = store.get("r", "s")->mod_revision;
  const std::string snapshot = snapshot_of(store);
  run("HSET h f short; LSET l 0 " + kLong + "; DEL z t");
  ASSERT_EQ(restore(snapshot), Outcome::kOk);
  EXPECT_EQ(read_each(), expected);
  EXPECT_EQ(store.get("r", "s")->mod_revision, unchanged);
  ASSERT_EQ(restore(snapshot, {{"r", "r-1"}}), Outcome::kOk);
  EXPECT_EQ(read_each("1"), expected);
  EXPECT_EQ(read_each(), expected);
}

TEST_P(ElementsInParts, ARestoreNeedsAllParts) {
  run("RPUSH l a " + kLong);
  const std::string snapshot = snapshot_of(store);
  run("DEL l");
  EXPECT_EQ(restore(snapshot, {}, 1), Outcome::kMismatch);
  EXPECT_EQ(run("EXISTS l"), ":0");
}

TEST_P(ElementsInParts, WhatWasNotDeliveredReturnsFromItsPieces) {
  write(RedisHolderOp{1, true});
  run("RPUSH q " + kLong + "1 " + kLong + "2 " + kLong + "3; ZADD z 1.5 " + kLongName);
  for (const uint64_t ticket : {1U, 2U, 3U}) run("BLPOP q 0", redis::Waiter{1, ticket});
  run("BZPOPMIN z 0", redis::Waiter{1, 4});
  write(RedisHolderOp{.holder = 1, .delivered = {1}, .left = {3}});
  EXPECT_EQ(run("LRANGE q 0 -1; EXISTS z"), "*2 *1 " + kLong + "3 :0");
  pass(limits::kRedisHolderMs);
  tidy();
  EXPECT_EQ(run("LRANGE q 0 -1; ZSCORE z " + kLongName), "*2 *2 " + kLong + "2 " + kLong + "3 1.5");
  EXPECT_EQ(store.kv().system_count(), 0U);
}

// Without a log, whose entries are too small for these commands.
class LargestElements : public testing::Test {
 protected:
  std::string run(const std::vector<std::string_view>& args, std::optional<redis::Waiter> waiter = {}) {
    std::string packed;
    redis::pack(packed, args);
    const Work before = keys.meter().done();
    const redis::Unit unit{.commands = Blob(std::move(packed)), .waiter = waiter};
    std::string reply = std::move(write(RedisOp{"r", false, 2, {unit}}).units.at(0).reply);
    work = keys.meter().done() - before;
    return reply;
  }
  WriteResult write(const auto& op) {
    at = at.next();
    Transaction transaction(keys, log, {at, version});
    return patronus::run(op, transaction);
  }
  [[nodiscard]] bool has_largest(const std::string& reply) const { return reply.ends_with(largest + "\r\n"); }

  const std::string largest = std::string(limits::kRedisValueBytesMax - 1, 'v') + "!";
  Keys keys;
  ChangeLog log;
  Index at;
  protocol::Version version = protocol::kLargeElements;
  Work work = 0;
};

TEST_F(LargestElements, EachTypeTakesAndReturnsOne) {
  EXPECT_EQ(run({"HSET", "k", "field", largest}), ":1\r\n");
  EXPECT_TRUE(has_largest(run({"HGET", "k", "field"})));
  const std::string dump = run({"DUMP", "k"});
  const size_t begin = dump.find('\n') + 1;
  EXPECT_EQ(
      run({"RESTORE", "k", "0", std::string_view(dump).substr(begin, dump.size() - begin - 2), "REPLACE"}),
      "+OK\r\n");
  EXPECT_EQ(loaded(rows_of(keys.elements())).value().hash(), keys.elements().hash());
  run({"DEL", "k"});
  EXPECT_EQ(run({"XADD", "x", "1-1", "field", largest}), "$3\r\n1-1\r\n");
  EXPECT_TRUE(has_largest(run({"XRANGE", "x", "-", "+"})));
  EXPECT_EQ(run({"SADD", "s", largest}), ":1\r\n");
  EXPECT_TRUE(has_largest(run({"SPOP", "s"})));
}

TEST_F(LargestElements, APoppedOneReturnsUnlessItIsDelivered) {
  const std::string key(limits::kWideKeyBytesMax, 'k');
  write(RedisHolderOp{1, true});
  EXPECT_EQ(run({"RPUSH", key, largest}), ":1\r\n");
  EXPECT_TRUE(has_largest(run({"BRPOP", key, "0"}, redis::Waiter{1, 1})));
  for_each_row(keys, [](std::string_view, const RowValue& value) {
    EXPECT_LE(value.size(), limits::kRedisCommandBytesMax);
  });
  write(RedisHolderOp{.holder = 1, .left = {1}});
  EXPECT_TRUE(has_largest(run({"LPOP", key})));
  EXPECT_EQ(run({"ZADD", key, "1", largest}), ":1\r\n");
  EXPECT_GT(run({"BZPOPMIN", key, "0"}, redis::Waiter{1, 2}).size(), largest.size());
  write(RedisHolderOp{.holder = 1, .left = {2}});
  EXPECT_EQ(run({"ZSCORE", key, largest}), "$1\r\n1\r\n");
}

TEST_F(LargestElements, ItsNeighboursCostNoMore) {
  run({"RPUSH", "l", "a", "b", "c", largest});
  const auto address = [&] {
    const Tree& rows = keys.elements().of(CollectionHead::of(keys.find("r", "l")->head).id).rows;
    return static_cast<const void*>(rows.at(rows.size() - 1).value.data());
  };
  const void* before = address();
  for (const std::vector<std::string_view>& args : std::vector<std::vector<std::string_view>>{
           {"RPUSH", "l", "d"}, {"RPOP", "l"}, {"LSET", "l", "2", "e"}, {"LTRIM", "l", "-1", "-1"}}) {
    EXPECT_FALSE(run(args).starts_with('-'));
    EXPECT_LT(work, 2'000U) << args[0];
  }
  EXPECT_EQ(address(), before);
}

TEST_F(LargestElements, MoreIsRefused) {
  const std::string larger = largest + "v";
  EXPECT_EQ(run({"RPUSH", "l", larger}), "-ERR string exceeds maximum allowed size (33554432 bytes)\r\n");
  EXPECT_TRUE(run({"PUBLISH", "c", larger}).starts_with("-ERR a message has at most"));
  version = protocol::kCollections;
  EXPECT_EQ(run({"RPUSH", "l", std::string_view(larger).substr(0, limits::kWideValueBytesMax + 1)}),
            "-ERR string exceeds maximum allowed size (1572864 bytes)\r\n");
}

}  // namespace
}  // namespace patronus::test::large_elements_test
