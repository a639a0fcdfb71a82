// What apply() does differently from version 2 of the cluster on: quota, restores, and the database's rows.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ceiling.h"
#include "core/state/kv/access_keys.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/feeder.h"
#include "tests/core/state/store_copies.h"
#include "tests/mutant_guard.h"

namespace patronus::version_two_test {
namespace {

using feeder::Feeder;
using feeder::step;

Feeder at_version(protocol::Version version) {
  Feeder feeder;
  if (version > protocol::kOldest) feeder.write(RaiseVersionOp{version});
  return feeder;
}

BatchOp batch(std::vector<BatchStep> steps, std::string ns = "n") {
  return {std::move(ns), {}, std::move(steps), {}};
}

BatchStep leased_put(const std::string& key, uint64_t lease, size_t bytes = 1) {
  BatchStep put = step(StepKind::kPut, key, std::string(bytes, 'v'));
  put.lease = LeaseId{lease};
  return put;
}

// A state that fills its quota to the byte, at the version of the parameter.
class FullQuota : public testing::TestWithParam<protocol::Version> {
 protected:
  void SetUp() override {
    ASSERT_EQ(state.put("large", std::string(1'000'000, 'v')), Outcome::kOk);
    ASSERT_EQ(state.put("key", "value"), Outcome::kOk);
    ASSERT_EQ(edit({EditKind::kSet, "count", Blob("18")}), EditOutcome::kDone);
    low[static_cast<size_t>(Ceiling::kStateBytes)] = state.store.bytes();
    ceilings.set(&low);
  }
  void TearDown() override { ceilings.set(nullptr); }
  EditOutcome edit(Edit change) { return state.write(EditOp{"n", {std::move(change)}}).edits.at(0).outcome; }
  // Of what only version 2 accepts.
  static Outcome expected() { return GetParam() == 1 ? Outcome::kQuotaExceeded : Outcome::kOk; }

  Feeder state = at_version(GetParam());
  Ceilings low{};
};
INSTANTIATE_TEST_SUITE_P(Versions, FullQuota, testing::Values(1, 2));

TEST_P(FullQuota, AcceptsWhatDoesNotGrow) {
  EXPECT_EQ(state.put("key", "VALUE"), expected());
  EXPECT_EQ(state.write(batch({step(StepKind::kPut, "key", "value.")})).outcome, expected());
  EXPECT_EQ(
      state.write(batch({step(StepKind::kDelete, "key"), step(StepKind::kPut, "yek", "value.")})).outcome,
      expected());
  const EditOutcome edited = GetParam() == 1 ? EditOutcome::kQuotaFull : EditOutcome::kDone;
  EXPECT_EQ(edit({EditKind::kSet, "count", Blob("97")}), edited);
  EXPECT_EQ(edit({EditKind::kAdd, "count", {}, 2}), edited);
  EXPECT_EQ(state.store.bytes(), state.store.quota());
}

TEST_P(FullQuota, RefusesEachByteMore) {
  EXPECT_EQ(state.put("key", "value."), Outcome::kQuotaExceeded);
  EXPECT_EQ(state.put("new", ""), Outcome::kQuotaExceeded);
  EXPECT_EQ(
      state.write(batch({step(StepKind::kPut, "key", ""), step(StepKind::kPut, "key", "value..")})).outcome,
      Outcome::kQuotaExceeded);
  EXPECT_EQ(state
                .write(batch({step(StepKind::kDelete, "key"), step(StepKind::kDelete, "key"),
                              step(StepKind::kPut, "a"), step(StepKind::kPut, "b")}))
                .outcome,
            Outcome::kQuotaExceeded);
  EXPECT_EQ(edit({EditKind::kAdd, "count", {}, 82}), EditOutcome::kQuotaFull);
  EXPECT_EQ(edit({EditKind::kAppend, "count", Blob("0")}), EditOutcome::kQuotaFull);
  EXPECT_EQ(state.store.bytes(), state.store.quota());
}

TEST_P(FullQuota, GivesNoRoomForAnExpiryThatComesBack) {
  ceilings.set(nullptr);
  const Edit expire{EditKind::kKeep, "count", {}, 0, EditIf::kAlways, EditLife::kLimited, 1'000};
  ASSERT_EQ(edit(expire), EditOutcome::kDone);
  ceilings.set(&low);
  const size_t before = state.store.bytes();
  state.write(EditOp{"n", {{EditKind::kSet, "count", Blob(std::string(60, '1'))}, expire}});
  EXPECT_EQ(state.store.bytes(), before);
}

TEST_P(FullQuota, HasAReserveForLeasesAndLocks) {
  EXPECT_EQ(state.write(LeaseOp{GrantLeaseOp{LeaseId{1}, 1'000}}).outcome, expected());
  if (GetParam() == 1) return;
  const BatchStep plain = step(StepKind::kPut, "plain", "v");
  for (const BatchOp& mixed : {batch({plain, leased_put("k", 1)}), batch({leased_put("k", 1), plain})})
    EXPECT_EQ(state.write(mixed).outcome, Outcome::kQuotaExceeded) << "only if all keys have a lease";
  size_t leased = 0;
  while (state.write(batch({leased_put("k" + std::to_string(leased), 1, 500)})).outcome == Outcome::kOk)
    ++leased;
  EXPECT_GT(leased, 0U);
  EXPECT_EQ(state.write(LeaseOp{AcquireLockOp{"n/lock", LeaseId{2}, 1'000}}).outcome, Outcome::kOk)
      << "keys with a lease leave room for more leases";
  for (uint64_t id = 3; state.write(LeaseOp{GrantLeaseOp{LeaseId{id}, 1'000}}).outcome == Outcome::kOk;) ++id;
  EXPECT_LE(state.store.bytes(), state.store.quota() + state.store.quota() / limits::kStateReserveShare);
  EXPECT_EQ(state.put("key", "VALUE"), Outcome::kOk);
  RestoreSource source(true, 1'000, {2, nullptr});
  ASSERT_EQ(source.feed(test::snapshot_of(state.store)).message(), "");
  ASSERT_EQ(source.finish().message(), "");
  const SnapshotContent content = source.content();
  state.write(RestoreOp{BeginRestoreOp{"r", content.snapshot.index, 0, content.cluster, content.rows}});
  for (uint64_t number = 1; const auto piece = source.take(); ++number)
    state.write(RestoreOp{StageRowsOp{"r", number, Blob(piece->rows)}});
  EXPECT_EQ(state.write(RestoreOp{FinishRestoreOp{"r", content.rows, content.rows_hash}}).outcome,
            Outcome::kOk)
      << "it can restore its own snapshot";
}

// A snapshot at 10 s, with keys that end in several ways. The restore follows at 100 s.
class RestoreOfLifetimes : public testing::Test {
 protected:
  void take_snapshot(protocol::Version version) {
    state = at_version(version);
    for (const uint64_t id : {1U, 2U}) {
      state.write(LeaseOp{GrantLeaseOp{LeaseId{id}, 500'000}}, {}, 1'000);
      state.write(batch({leased_put("lease" + std::to_string(id), id)}), {}, 1'000);
    }
    state.write(PutOp{"n", "session", Blob("x"), "", {}, 60'000}, {}, 1'000);
    state.write(PutOp{"n", "plain", Blob("x"), "", {}}, {}, 10'000);
    snapshot = test::snapshot_of(state.store);
    write(batch({step(StepKind::kDeletePrefix, "l")}));
  }
  WriteResult write(WriteOp op) { return state.write(std::move(op), {}, 100'000); }
  // Returns the outcome of the one piece. `meanwhile` comes before the last entry.
  Outcome restore(const RestoreTarget& target, const std::vector<WriteOp>& meanwhile = {}) {
    RestoreSource source(true, 100, target);
    EXPECT_EQ(source.feed(snapshot).message(), "");
    EXPECT_EQ(source.finish().message(), "");
    content = source.content();
    write(RestoreOp{
        BeginRestoreOp{"r", content.snapshot.index, content.snapshot.hash, content.cluster, content.rows}});
    const Outcome outcome = write(RestoreOp{StageRowsOp{"r", 1, Blob(source.take().value().rows)}}).outcome;
    state.store = test::copy_of(state.store);
    for (const WriteOp& op : meanwhile) write(op);
    write(RestoreOp{FinishRestoreOp{"r", content.rows, content.rows_hash, false}});
    return outcome;
  }
  [[nodiscard]] RestoreTarget cluster() const {
    return {state.store.version(), std::make_shared<const std::vector<LeaseId>>(state.store.leases().all())};
  }

  Feeder state;
  std::string snapshot;
  SnapshotContent content;
};

TEST_F(RestoreOfLifetimes, KeysGetTheTimeThatTheyHadLeft) {
  take_snapshot(2);
  ASSERT_EQ(state.store.get("n", "session"), std::nullopt);
  ASSERT_EQ(restore(cluster()), Outcome::kOk);
  ASSERT_NE(state.store.get("n", "session"), std::nullopt);
  EXPECT_EQ(state.store.get("n", "session")->expires_lease_ms, 100'000 + 51'000);
  EXPECT_EQ(content.left_out.all(), 0U);
}

TEST_F(RestoreOfLifetimes, KeysReturnOnlyIfTheirLeaseLives) {
  take_snapshot(2);
  write(LeaseOp{EndLeaseOp{LeaseId{2}}});
  const FencingToken token{write(LeaseOp{AcquireLockOp{"n/lock", LeaseId{1}}}).number};
  ASSERT_EQ(restore(cluster()), Outcome::kOk);
  EXPECT_EQ(content.left_out.text(),
            "not restored, and deleted from the cluster: 1 key with an expired or revoked lease (1 in n)");
  EXPECT_EQ(state.store.leases().keys_of(LeaseId{1}, "n", 9), std::vector<std::string>{"lease1"});
  EXPECT_EQ(state.store.leases().all(), std::vector{LeaseId{1}});
  EXPECT_EQ(state.store.leases().holder("n/lock"), token);
  EXPECT_EQ(state.store.keys(), 3U);
}

TEST_F(RestoreOfLifetimes, ALeaseMayEndDuringTheRestore) {
  for (const std::string_view mutant : {"", "kRestoreWithoutLease"}) {
    const test::MutantGuard guard(mutant);
    take_snapshot(2);
    ASSERT_EQ(restore(cluster(), {LeaseOp{EndLeaseOp{LeaseId{2}}}}), Outcome::kOk);
    EXPECT_EQ(state.store.keys(), mutant.empty() ? 3U : 4U) << "nothing would ever remove that key";
  }
}

TEST_F(RestoreOfLifetimes, VersionOneRefusesThem) {
  take_snapshot(1);
  EXPECT_EQ(restore({2, nullptr}), Outcome::kRefused);
}

TEST(AccessKeys, AreCopiedToTheDatabaseFromVersionTwoOn) {
  Feeder state;
  std::map<std::string, bool> has;
  const auto copy = [&](bool all) {
    state.store.track_for_database(true);
    state.store.begin_copy(CopyTo::kDatabase, all);
    std::vector<Row> rows;
    while (state.store.take_rows(CopyTo::kDatabase, {1, 1}, rows)) {
    }
    for (const Row& row : rows) {
      if (row.key.front() == static_cast<char>(RowKind::kKey))
        has[std::string(key_name(row.key).key)] = row.value.has_value();
    }
    EXPECT_FALSE(state.store.has_changes_for_database());
  };
  for (const std::string ns : {"_a", "_join", "_k", "_tokens", "_z", "n"})
    state.write(batch({step(StepKind::kPut, ns)}, ns));
  copy(true);
  EXPECT_TRUE(has.empty());
  state.write(RaiseVersionOp{2});
  copy(false);
  EXPECT_EQ(has, (std::map<std::string, bool>{{"_join", true}, {"_tokens", true}}));
  state.write(batch({step(StepKind::kPut, "_join", "used")}, "_join"));
  EXPECT_TRUE(state.store.has_changes_for_database());
  state.write(batch({step(StepKind::kDelete, "_tokens")}, "_tokens"));
  state.put("other", "");
  copy(false);
  EXPECT_EQ(has, (std::map<std::string, bool>{{"_join", true}, {"_tokens", false}}));
}

}  // namespace
}  // namespace patronus::version_two_test
