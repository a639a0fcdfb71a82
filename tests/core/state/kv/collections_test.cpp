// Collections as a part of the state: their rows, their quota, and what ends them.
#include <gtest/gtest.h>

#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "core/state/kv/collections/elements.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::collections_test {
namespace {

using RowMap = std::map<std::string, std::string>;

RowMap rows_of(const Store& store) {
  RowMap rows;
  store.for_each_row([&](std::string_view key, const RowValue& value) { rows.emplace(key, value.text()); });
  return rows;
}

std::string numbers(size_t first, size_t end) {
  std::string text;
  for (size_t i = first; i < end; ++i) text += " " + std::to_string(i);
  return text;
}

class Collections : public Tenants {
 protected:
  // In one entry.
  Texts run_all(const Texts& units, Who who = {}) {
    RedisOp op{"r"};
    for (const std::string& unit : units) op.units.push_back(unit_of(unit));
    Texts replies;
    for (const redis::UnitResult& result : write(op, std::move(who)).units)
      replies.push_back(plain(result.reply));
    return replies;
  }
  std::string run(const std::string& unit, Who who = {}) { return run_all({unit}, std::move(who)).at(0); }
  void make_one_of_each() {
    run("HSET h b 1 a 2; SADD s x y; RPUSH l 1 2 3; ZADD z 2 a 1 b; XADD t 5-1 f v; XADD e MAXLEN 0 7-7 f v");
  }
  std::string read_each() {
    return run("HGETALL h; SMEMBERS s; LRANGE l 0 -1; ZRANGE z 0 -1; XRANGE t - +; TYPE e");
  }
  [[nodiscard]] size_t elements() const { return store.kv().elements().count(); }
  [[nodiscard]] size_t used() const { return store.kv().space("r").used_bytes(); }
  // How many rows of elements the command changes.
  size_t rows_changed_by(const std::string& unit) {
    const RowMap before = rows_of(store);
    run(unit);
    RowMap changed = rows_of(store);
    for (const auto& [key, value] : before) {
      if (const auto [at, is_gone] = changed.emplace(key, value); !is_gone && at->second == value)
        changed.erase(at);
    }
    std::erase_if(changed, [](const auto& row) { return ElementName::of(row.first).collection == 0; });
    return changed.size();
  }
  Outcome restore(const std::string& snapshot) {
    RestoreSource source(true, 3, {.version = store.version()});
    EXPECT_EQ(source.feed(snapshot).message(), "");
    EXPECT_EQ(source.finish().message(), "");
    std::vector<std::string> pieces;
    StagedSum sum;
    while (const std::optional<RestoreSource::Piece> piece = source.take()) {
      (void)sum.add(piece->rows);
      pieces.push_back(piece->rows);
    }
    const std::string id = "r" + std::to_string(store.applied().value);
    write(RestoreOp{BeginRestoreOp{id, Index{1}, 2, {{1, 2}}, sum.rows}});
    for (size_t i = 0; i < pieces.size(); ++i) write(RestoreOp{StageRowsOp{id, i + 1, Blob(pieces[i])}});
    const Outcome outcome = write(RestoreOp{FinishRestoreOp{id, sum.rows, sum.hash, false}}).outcome;
    write(RestoreOp{DropStagedOp{id, false}});
    return outcome;
  }
};
INSTANTIATE_TEST_SUITE_P(, Collections, testing::Bool());

constexpr const char* kOneOfEach = "*6 *4 b 1 a 2 *2 x y *3 1 2 3 *2 b a *1 *2 5-1 *2 f v +stream";

TEST_P(Collections, EachTypeIsKeptAndCounted) {
  make_one_of_each();
  EXPECT_EQ(read_each(), kOneOfEach);
  EXPECT_EQ(elements(), 10U);
  EXPECT_TRUE(run("XADD e 7-7 f v").starts_with("-ERR")) << "an empty stream keeps its last id";
  EXPECT_EQ(run("DEL h s l z t e"), ":6");
  EXPECT_EQ(elements(), 0U);
  EXPECT_EQ(used(), 0U);
}

TEST_P(Collections, AChangeOfOneElementChangesOneRow) {
  for (const char* command : {"HSET h", "SADD s", "RPUSH l", "ZADD z"}) run(command + numbers(0, 100));
  run("XADD t 1-1 f v");
  for (const char* command :
       {"HSET h 4 x", "HDEL h 6", "SADD s x", "SREM s 7", "LPUSH l x", "RPOP l", "LINSERT l BEFORE 30 x",
        "LSET l 9 x", "LREM l 1 20", "ZADD z -1 5", "XADD t * f v"})
    EXPECT_EQ(rows_changed_by(command), 1U) << command;
  for (const char* command : {"RENAME h g", "EXPIRE s 100", "MOVE l 1", "SADD s x"})
    EXPECT_EQ(rows_changed_by(command), 0U) << command;
}

TEST_P(Collections, ACheckpointHasTheElementsOfItsMoment) {
  restarts_after_each_entry = false;
  make_one_of_each();
  run("SADD big" + numbers(0, 300));
  const RowMap expected = rows_of(store);
  store.begin_copy(CopyTo::kCheckpoint, true);
  std::vector<Row> rows;
  for (size_t i = 0; store.take_rows(CopyTo::kCheckpoint, {5, 100'000}, rows); ++i) {
    run("SPOP big 3; SADD big n" + std::to_string(i) + "; LPOP l; RPUSH l x; HINCRBY h a 1");
    if (i == 5) run("DEL z t; COPY big z");
  }
  RowMap found;
  for (const Row& row : rows) {
    if (row.value) found[row.key] = row.value->text();
  }
  EXPECT_TRUE(found == expected);
}

TEST_P(Collections, ALargeOneGoesAtOnceAndItsRowsInSteps) {
  run("RPUSH s" + numbers(0, limits::kElementsReapedPerApplyMax + 500));
  EXPECT_EQ(run("DEL s; EXISTS s; SADD s new"), "*3 :1 :0 :1");
  EXPECT_GT(elements(), limits::kElementsReapedPerApplyMax);
  EXPECT_LT(used(), 1'000U);
  EXPECT_EQ(tidy(), 2U);
  EXPECT_EQ(elements(), 1U);
  EXPECT_EQ(run("SMEMBERS s"), "*1 new");
}

TEST_P(Collections, WhateverEndsAKeyEndsItsElements) {
  make_one_of_each();
  run("PEXPIRE h 5; SET s text; RENAME e l");
  EXPECT_EQ(put("r", "z"), Outcome::kOk);
  pass(5);
  tidy();
  EXPECT_EQ(elements(), 1U);
  write(ClearOp{"r"});
  tidy();
  EXPECT_EQ(elements(), 0U);
}

TEST_P(Collections, NamesMayBeLongerThanTheKeyOfARow) {
  const std::string key(limits::kWideKeyBytesMax, 'k');
  for (const size_t size : {399U, 400U, 401U, 70'000U}) {
    const std::string a = std::string(size - 1, 'n') + "a";
    const std::string b = std::string(size - 1, 'n') + "b";
    EXPECT_EQ(run("HSET h " + a + " 1 " + b + " 2; ZADD " + key + " 2 " + a + " 1 " + b), "*2 :2 :2");
    EXPECT_TRUE(run("HDEL h " + a + "; HGETALL h; ZRANK " + key + " " + a) == "*3 :1 *2 " + b + " 2 :1")
        << size;
    for (const auto& [name, value] : rows_of(store)) ASSERT_LE(name.size(), limits::kRowKeyBytesMax);
    run("DEL h " + key);
  }
}

TEST_P(Collections, ARestoreBringsThemBackAndLeavesEqualOnesAlone) {
  make_one_of_each();
  const std::string long_key(600, 'k');
  run("SADD " + long_key + " " + long_key);
  const size_t bytes = used();
  const Index unchanged = store.get("r", "s")->mod_revision;
  const std::string snapshot = snapshot_of(store);
  run("HSET h a 3; DEL l e " + long_key + "; SADD l x; RENAME z other; XADD t 9-9 f v");
  ASSERT_EQ(restore(snapshot), Outcome::kOk);
  EXPECT_EQ(read_each(), kOneOfEach);
  EXPECT_EQ(run("EXISTS other; SISMEMBER " + long_key + " " + long_key), "*2 :0 :1");
  EXPECT_EQ(store.get("r", "s")->mod_revision, unchanged);
  EXPECT_EQ(used(), bytes);
  tidy();
  EXPECT_EQ(elements(), 11U);
}

TEST_P(Collections, ARestoreLeavesOutElementsThatWaitForTheirRemoval) {
  run("SADD s" + numbers(0, 500) + "; SADD kept x");
  run("DEL s");
  const std::string snapshot = snapshot_of(store);
  run("FLUSHDB");
  ASSERT_EQ(restore(snapshot), Outcome::kOk);
  tidy();
  EXPECT_EQ(keys_in("r"), Texts{"kept"});
  EXPECT_EQ(elements(), 1U);
}

TEST_P(Collections, AUnitThatExceedsTheQuotaDoesNothing) {
  set("r", {.quota_bytes = 2'000});
  run("RPUSH l a");
  const std::string large(2'000, 'v');
  const Texts replies = run_all({"RPUSH l b", "LPOP l; SADD s x; RPUSH l " + large, "RPUSH l c"});
  EXPECT_TRUE(replies.at(1).starts_with("-OOM"));
  EXPECT_EQ(run("LRANGE l 0 -1; EXISTS s"), "*2 *3 a b c :0");
  EXPECT_EQ(elements(), 3U);
  set("r", {.quota_bytes = 1});
  EXPECT_EQ(run("LPOP l"), "a") << "what frees room is done in a full namespace";
}

TEST_P(Collections, OneThatExpiresIsEvictedAsAWhole) {
  set("r", {.quota_bytes = 5'000, .eviction = Eviction::kExpiring});
  run("SADD old" + numbers(0, 100) + "; EXPIRE old 100");
  EXPECT_EQ(run("SADD new" + numbers(0, 100)), ":100");
  EXPECT_EQ(keys_in("r"), Texts{"new"});
  EXPECT_TRUE(run("SADD new" + numbers(100, 200)).starts_with("-OOM"));
  tidy();
  EXPECT_EQ(elements(), 100U);
}

TEST_P(Collections, FlushdbKeepsOnlyLaterWritesOfItsEntry) {
  make_one_of_each();
  fill("r", 3'000);
  EXPECT_EQ(run_all({"SADD early x", "SADD s z; FLUSHDB; SADD s new; DBSIZE", "RPUSH l new", "DBSIZE"}),
            (Texts{":1", "*4 :1 +OK :1 :1", ":1", ":2"}));
  EXPECT_EQ(keys_in("r"), (Texts{"l", "s"}));
  const size_t bytes = used();
  tidy();
  EXPECT_EQ(run("SMEMBERS s; LRANGE l 0 -1; DBSIZE"), "*3 *1 new *1 new :2");
  EXPECT_EQ(used(), bytes);
  EXPECT_EQ(elements(), 2U);
}

TEST_P(Collections, AnEntryStopsAfterMuchWorkAndAUnitOfTooMuchDoesNothing) {
  restarts_after_each_entry = false;
  EXPECT_EQ(run_all({"RPUSH l" + numbers(0, 20'000), "SET a 1"}), Texts{":20000"});
  std::string copies = "SET a 1";
  for (int i = 0; i < 10; ++i) copies += "; COPY l c" + std::to_string(i);
  EXPECT_TRUE(run(copies).starts_with("-ERR this is too much"));
  EXPECT_EQ(keys_in("r"), Texts{"l"});
  EXPECT_EQ(elements(), 20'000U);
}

TEST_P(Collections, EachCommandNeedsTheRightToItsDatabase) {
  make_one_of_each();
  EXPECT_EQ(run("LLEN l; LPOP l", token("viewer", UserRole::kViewer)).substr(0, 13), "*2 :3 -NOPERM");
  const Authority limited = token("limited", UserRole::kOperator, {"r"});
  for (const char* command : {"MOVE l 1", "COPY l l DB 1"})
    EXPECT_TRUE(run(command, limited).starts_with("-NOPERM"));
  run("SELECT 1; SADD s x");
  EXPECT_EQ(run("FLUSHALL", limited), "+OK");
  EXPECT_EQ(keys_in("r"), Texts{});
  EXPECT_EQ(keys_in("r-1"), Texts{"s"});
}

// Each restart compares the rows that checkpoints have written with the state.
void change_and_restart(uint64_t seed) {
  RestartedState state;
  state.write(RaiseVersionOp{2});
  Dice dice(seed);
  const std::vector<std::string> shapes{
      "HSET K N N",        "HDEL K N",      "SADD K N N", "SPOP K",     "RPUSH K N N",  "LPOP K",
      "ZADD K N N",        "ZPOPMIN K",     "DEL K",      "RENAME K K", "MOVE K 1",     "COPY K K REPLACE",
      "SET K N",           "PEXPIRE K N",   "FLUSHALL",   "SELECT 1",   "XADD K * f N", "SMOVE K K N",
      "SUNIONSTORE K K K", "RPOPLPUSH K K", "SADD K M"};
  for (int entry = 0; entry < 40; ++entry) {
    RedisOp op{"r"};
    for (uint64_t units = 1 + dice.below(3); units > 0; --units) {
      std::string text;
      for (uint64_t commands = 1 + dice.below(3); commands > 0; --commands) {
        std::istringstream shape(shapes[dice.below(shapes.size())]);
        for (std::string word; shape >> word;) {
          const bool is_drawn = word == "K" || word == "N";
          text += " " + (is_drawn ? std::to_string(dice.below(4)) : word == "M" ? numbers(0, 80) : word);
        }
        if (commands > 1) text += ";";
      }
      op.units.push_back(unit_of(text));
    }
    Store twin = copy_of(state.store);
    state.pass(1);
    const Command command{{RestartedState::kWriter.incarnation, state.store.applied().value, 0}, {}, op};
    const Applied again = twin.apply(
        {twin.applied().next(), Term{1}, EntryKind::kCommand, state.now, Blob(encode_command(command))});
    const Applied applied = state.apply(EntryKind::kCommand, encode_command(command));
    require(!applied.result.units.empty(), "the entry is executed");
    require(again.result.units == applied.result.units && twin.hash() == state.store.hash(),
            "a restarted node does the same");
    if (dice.percent(20)) state.restart();
  }
}

TEST(CollectionRows, FollowRandomCommands) {
  for (uint64_t seed = 0; seed < 8; ++seed) EXPECT_NO_THROW(change_and_restart(seed)) << seed;
  EXPECT_TRUE(fails_with("kForgetErasedElement", change_and_restart));
}

}  // namespace
}  // namespace patronus::test::collections_test
