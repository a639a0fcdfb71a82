// A restore whose keys are prepared while it is staged does what one in a single entry does.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <array>
#include <map>
#include <string>
#include <vector>

#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/restarted_state.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::prepared_restore_test {
namespace {

using RowTexts = std::map<std::string, std::string>;

RedisOp command(const std::string& text) {
  RedisOp op{"r"};
  op.units.push_back(unit_of(text));
  return op;
}

std::vector<RestoreOp> restore_of(const Store& store, size_t piece_rows) {
  RestoreSource source(true, piece_rows, {.version = store.version()});
  require(source.feed(snapshot_of(store)).ok() && source.finish().ok(), "the snapshot is read");
  const std::string id = std::to_string(store.applied().value);
  std::vector<RestoreOp> ops{BeginRestoreOp{id, store.applied(), 2, {{1, 2}}, source.content().rows}};
  while (auto piece = source.take())
    ops.emplace_back(StageRowsOp{id, ops.size(), Blob(std::move(piece->rows))});
  ops.emplace_back(FinishRestoreOp{id, source.content().rows, source.content().rows_hash, false});
  return ops;
}

// All that clients can see of the keys.
RowTexts content_of(const Store& store) {
  RowTexts all;
  for (const auto& [ns, space] : store.kv().spaces()) {
    for (const Item& item : space.items) {
      KeyView view = item.view();
      // The versions mark leases differently.
      const std::string lease = serialized(StoredLease::of(view.value).lease);
      if (ns == kLeaseNamespace) view.share_value_of({.key = {}, .value = lease});
      const Tree& elements =
          store.kv().elements().of(CollectionHead::of(std::exchange(view.head, {})).id).rows;
      std::string& text = all[ns + "/" + std::string(view.key)] = encode_key_row(view).text();
      for (size_t i = 0; i < elements.size(); ++i)
        text.append(elements.at(i).key).append(elements.at(i).value);
    }
  }
  return all;
}

WriteOp some_write(Dice& dice) {
  const std::string key = std::string(dice.percent(10) ? 600 : 1, 'k') + std::to_string(dice.below(4));
  const std::string value(dice.percent(10) ? 600 : 1, dice.percent(50) ? 'a' : 'b');
  const LeaseId lease{1 + dice.below(2)};
  const BatchOp leased{"r", {}, {{StepKind::kPut, key, Blob(value), "", 0, lease}}, {}};
  const std::vector<WriteOp> all{command("SET " + key + " " + value),
                                 command("ZADD " + key + " 1 " + value),
                                 command("SADD " + key + " " + value),
                                 command("XADD " + key + " MAXLEN 0 7-7 f v"),
                                 command("DEL " + key),
                                 command("RENAME " + key + " k0"),
                                 command("EXPIRE " + key + " 5"),
                                 command(dice.percent(30) ? "FLUSHDB" : "SPOP " + key + " 9"),
                                 leased,
                                 LeaseOp{GrantLeaseOp{lease, 4'000}}};
  return all[dice.below(all.size())];
}

// The first state has the version before. The third restarts and does chores at random.
RC_GTEST_PROP(PreparedRestore, HasTheResultOfOneInASingleEntry, (uint64_t seed)) {
  Dice dice(seed);
  std::array<RestartedState, 3> states;
  for (RestartedState& restarted : states)
    restarted.write(
        RaiseVersionOp{&restarted == states.data() ? protocol::kCollections : protocol::kPreparedRestores});
  const auto write = [&](const WriteOp& op, int64_t late_ms = 0) {
    const int64_t pause_ms = dice.percent(20) ? 1'000 : 0;
    for (RestartedState& restarted : states) {
      restarted.pass(pause_ms + late_ms);
      restarted.write(op);
      restarted.pass(8 - late_ms);
    }
    require(states[1].store.hash() == states[2].store.hash(), "nodes agree");
    if (dice.percent(10)) states[2].restart();
    if (dice.percent(30) && states[2].store.has_chores()) states[2].store.do_chore();
  };
  for (int round = 0; round < 3; ++round) {
    for (uint64_t i = dice.below(30); i > 0; --i) write(some_write(dice));
    for (const RestoreOp& op : restore_of(states[1].store, 1 + dice.below(3))) {
      for (uint64_t i = dice.below(4); i > 0; --i) write(some_write(dice));
      // A single entry leaves a key alone whose new expiry is its present one to the millisecond, which can't
      // be known beforehand. Each restore comes late by its own time, so that no two expiries meet.
      write(op, 1 << round);
    }
    const Restoration done = states[1].store.staging().last().value();
    RC_ASSERT(done.stage == RestoreStage::kDone);
    RC_ASSERT(content_of(states[1].store) == content_of(states[0].store));
    RC_ASSERT(done.counts == states[0].store.staging().last()->counts);
    const size_t marks = states[1].store.kv().count(kLeaseNamespace);
    RC_ASSERT(states[1].store.bytes() == states[0].store.bytes() + marks);
    write(RestoreOp{DropStagedOp{done.begun.id, false}});
  }
  states[1].restart();
}

class LargeRestore : public testing::Test, public RestartedState {
 protected:
  std::vector<RestoreOp> fill(protocol::Version version) {
    write(RaiseVersionOp{version});
    std::string pairs;
    for (int i = 0; i < 20'000; ++i) pairs += " " + std::to_string(i) + " " + std::to_string(i);
    write(command("MSET" + pairs + "; ZADD z" + pairs));
    return restore_of(store, 500);
  }
  Work work_of(const auto& step) {
    const Work before = store.meter().done();
    step();
    return store.meter().done() - before;
  }
};

TEST_F(LargeRestore, HasNoLargeStepAndLetsACheckpointFinish) {
  const std::vector<RestoreOp> ops = fill(protocol::kPreparedRestores);
  write(command("DEL z 7"));
  RowTexts expected;
  store.for_each_row(
      [&](std::string_view key, const RowValue& value) { expected.emplace(key, value.text()); });
  store.begin_copy(CopyTo::kCheckpoint, true);
  for (const RestoreOp& op : ops) EXPECT_LT(work_of([&] { write(op); }), limits::kTurnWork);
  EXPECT_EQ(store.staging().last()->counts, (RestoreCounts{2, 0, 19'999}));
  EXPECT_FALSE(store.has_chores());
  std::vector<Row> rows;
  while (store.take_rows(CopyTo::kCheckpoint, {100, 100'000}, rows)) continue;
  RowTexts copied;
  for (const Row& row : rows) copied.emplace(row.key, row.value.value().text());
  EXPECT_TRUE(copied == expected);
  int chores = 0;
  for (; store.has_chores(); ++chores) store.do_chore();
  EXPECT_GT(chores, 10);
}

// The last entry changes the expiries of keys that are in the index already.
TEST_F(LargeRestore, LeavesAnIndexOfExpiriesThatFindsItsKeys) {
  write(RaiseVersionOp{protocol::kPreparedRestores});
  for (int i = 0; i < 300; ++i)
    write(command("SET " + std::to_string(i) + " v EX " + std::to_string(900 + i)));
  pass(5'000);
  for (const RestoreOp& op : restore_of(store, 100)) write(op);
  ASSERT_EQ(store.staging().last()->counts.put, 300U);
  ASSERT_EQ(store.kv().space("r").expiring.size(), 300U);
  for (int i = 0; i < 300; ++i) write(command("PERSIST " + std::to_string(i)));
  EXPECT_EQ(store.kv().space("r").expiring.size(), 0U);
}

TEST_F(LargeRestore, IsPreparedAgainInStepsAfterARestart) {
  const std::vector<RestoreOp> ops = fill(protocol::kPreparedRestores);
  for (size_t i = 0; i + 1 < ops.size(); ++i) write(ops[i]);
  restart();
  const Entry last{{},
                   {},
                   EntryKind::kCommand,
                   now,
                   Blob(encode_command({{kWriter.incarnation, 1, 1}, {}, ops.back(), {}}))};
  while (!store.is_prepared_for(last)) EXPECT_LT(work_of([&] { store.do_chore(); }), limits::kTurnWork);
  EXPECT_LT(work_of([&] { write(ops.back()); }), limits::kTurnWork);
  EXPECT_EQ(store.staging().last()->counts.unchanged, 20'001U);
}

TEST_F(LargeRestore, InASingleEntryShowsProgressToTheWatchdogs) {
  const std::vector<RestoreOp> ops = fill(protocol::kCollections);
  write(command("FLUSHDB"));
  for (size_t i = 0; i + 1 < ops.size(); ++i) write(ops[i]);
  int reports = 0;
  store.meter().report_progress_to([&] { ++reports; });
  EXPECT_EQ(write(ops.back()).outcome, Outcome::kOk);
  EXPECT_GE(reports, 4);
}

using RestoredSettings = Tenants;
INSTANTIATE_TEST_SUITE_P(Restarts, RestoredSettings, testing::Bool());

TEST_P(RestoredSettings, GoOnlyToNamespacesThatHaveNone) {
  write(RaiseVersionOp{3});
  for (const char* ns : {"1-removed", "changed"}) {
    set(ns, {.is_private = true});
    put(ns, "k");
  }
  const std::vector<RestoreOp> ops = restore_of(store, 1);
  write(ClearOp{"1-removed", true});
  set("changed", {.quota_bytes = 9'000});
  for (const RestoreOp& op : ops) EXPECT_EQ(write(op).outcome, Outcome::kOk);
  EXPECT_EQ(keys_in("1-removed"), Texts{"k"});
  EXPECT_TRUE(store.registry().settings("1-removed").is_private);
  EXPECT_EQ(store.registry().settings("changed"), NamespaceSettings{.quota_bytes = 9'000});
}

}  // namespace
}  // namespace patronus::test::prepared_restore_test
