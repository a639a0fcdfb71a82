// Deletions and ends of leases that have more keys than one entry removes.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/state/kv/limits.h"
#include "core/state/kv/long_deletion.h"
#include "tests/core/state/restarted_state.h"

namespace patronus::long_deletions_test {
namespace {

constexpr size_t kMany = limits::kDeletePrefixKeysMax + 1;

class LongDeletions : public testing::Test, public test::RestartedState {
 protected:
  LongDeletions() { write(RaiseVersionOp{2}); }
  void upgrade() { write(RaiseVersionOp{protocol::kLargeBatches}); }

  static BatchStep put_of(const std::string& key, LeaseId lease = {}, size_t bytes = 1) {
    return {StepKind::kPut, key, Blob(std::string(bytes, 'v')), "", 0, lease};
  }
  static BatchStep range_of(StepKind kind, const std::string& first, const std::string& end,
                            bool returns_old = false) {
    return {kind, first, {}, "", 0, {}, end, 0, returns_old};
  }
  static BatchOp batch(std::vector<BatchStep> steps, const std::string& ns = "n") {
    return {ns, {}, std::move(steps), {}};
  }
  // With the keys k0 and so on.
  void fill(size_t count, LeaseId lease = {}, const std::string& ns = "n", size_t bytes = 1) {
    std::vector<BatchStep> steps;
    for (size_t i = 0; i < count; ++i) {
      steps.push_back(put_of("k" + std::to_string(i), lease, bytes));
      if (steps.size() < limits::kBatchOpsMax && i + 1 < count && bytes == 1) continue;
      ASSERT_EQ(write(batch(std::exchange(steps, {}), ns)).outcome, Outcome::kOk);
    }
  }
  void grant(uint64_t id, int64_t ttl_ms = 1'000) {
    ASSERT_EQ(write(LeaseOp{GrantLeaseOp{LeaseId{id}, ttl_ms}}).outcome, Outcome::kOk);
  }
  [[nodiscard]] size_t visible(const std::string& ns = "n", Index revision = {}) const {
    size_t count = 0;
    store.keys_at(ns, {"", kNoEnd}, revision).value().for_each(SIZE_MAX, [&](const KeyView&) {
      return ++count > 0;
    });
    return count;
  }
  // Does the steps of the one long write, none of which may be large.
  WriteResult finish() {
    EXPECT_EQ(store.long_writes().size(), 1U);
    while (!store.long_writes().empty()) {
      const Work before = store.meter().done();
      Applied applied = apply(LongStepOp{store.long_writes().front().revision});
      EXPECT_LT(store.meter().done() - before, 2 * limits::kLongStepWork);
      if (applied.finished) return std::move(applied.finished->result);
    }
    return refused(Outcome::kNotFound);
  }
  // The revisions of the changes after this one.
  [[nodiscard]] std::multiset<Index> revisions_after(Index seen, const std::string& ns = "n") const {
    std::multiset<Index> all;
    const ChangeList changes = store.change_log().to_watch(ns, seen);
    for (auto at = changes.after(seen); changes.compacted() <= seen && at != changes.end(); ++at)
      all.insert(at->revision);
    return all;
  }
};

TEST_F(LongDeletions, NeedVersionThreeLikeBatchesOfMoreSteps) {
  const Command wide{{}, {}, batch(std::vector(limits::kBatchOpsMax + 1, put_of("a")))};
  EXPECT_EQ(protocol_of_command(encode_command(wide)), protocol::kLargeBatches);
  fill(kMany);
  EXPECT_EQ(write(batch({range_of(StepKind::kDelete, "k", "l")})).outcome, Outcome::kTooLarge);
  EXPECT_EQ(visible(), kMany);
}

TEST_F(LongDeletions, AllStepsOfTheBatchHaveOneRevisionAndTheirOrder) {
  upgrade();
  fill(kMany);
  write(batch({put_of("z")}));
  const Index revision = store.applied().next();
  write(batch({{StepKind::kGet, "k7", {}, ""},
               range_of(StepKind::kDelete, "k1", "k2"),
               put_of("a"),
               range_of(StepKind::kDelete, "k", "l", true),
               range_of(StepKind::kGet, "a", std::string(kNoEnd))}));
  EXPECT_EQ(write(batch({put_of("k1")})).outcome, Outcome::kHeldBack);
  EXPECT_EQ(write(batch({put_of("k1")}, "other")).outcome, Outcome::kOk);
  const WriteResult result = finish();
  ASSERT_EQ(result.steps.size(), 5U);
  EXPECT_EQ(result.revision, revision);
  EXPECT_TRUE(result.steps[0].record);
  EXPECT_EQ(result.steps[1].deleted, 1'112U);
  EXPECT_EQ(result.steps[3].deleted, kMany - 1'112);
  EXPECT_EQ(result.steps[3].deleted_items->size(), kMany - 1'112);
  EXPECT_EQ(result.steps[4].count, 2U);
  EXPECT_EQ(revisions_after(revision.prev()).count(revision), kMany + 1);
  restart();
  EXPECT_EQ(visible("n", revision.prev()), kMany + 1);
  EXPECT_EQ(visible("n", revision), 2U);
}

TEST_F(LongDeletions, OneThatIsRefusedChangesNothing) {
  upgrade();
  fill(kMany);
  const BatchStep all = range_of(StepKind::kDelete, "k", "l");
  EXPECT_EQ(write(batch({all, put_of("k1")})).outcome, Outcome::kTooLarge) << "the put can't come first";
  EXPECT_EQ(write(batch({put_of("a"), range_of(StepKind::kGet, "k", "l"), all})).outcome, Outcome::kTooLarge);
  EXPECT_EQ(write(batch({all, put_of("a", LeaseId{9})})).outcome, Outcome::kNoSuchLease);
  EXPECT_EQ(visible(), kMany);
  fill(33, {}, "large", limits::kMiB);
  EXPECT_EQ(write(batch({put_of("a"), range_of(StepKind::kDelete, "k", "l", true)}, "large")).outcome,
            Outcome::kTooLarge);
  EXPECT_EQ(visible("large"), 33U);
  EXPECT_EQ(write(batch({range_of(StepKind::kDelete, "k1", "l", true)}, "large")).outcome,
            Outcome::kTooLarge);
  EXPECT_EQ(write(batch({range_of(StepKind::kDelete, "k2", "l", true)}, "large")).steps.at(0).deleted, 21U);
}

TEST_F(LongDeletions, WatchesGetMoreChangesThanTheHistoryHoldsForAWhile) {
  upgrade();
  NamespaceSettings settings;
  settings.history_bytes = 64 * limits::kKiB;
  write(batch({{StepKind::kPut, "n", Blob(serialized(settings)), ""}}, std::string(kSettingsNamespace)));
  fill(kMany);
  const Index seen = store.applied();
  write(batch({put_of("a")}));
  write(batch({range_of(StepKind::kDelete, "k", "l")}));
  const Index revision = finish().revision;
  EXPECT_EQ(store.change_log().of("n").compacted(), revision);
  EXPECT_EQ(revisions_after(seen).size(), kMany + 1);
  pass(60'000);
  write(batch({put_of("a")}, "other"));
  EXPECT_TRUE(revisions_after(seen).empty());
  while (store.has_chores()) store.do_chore();
}

// A watch that is within a large revision looks for that revision in each turn, and relies on finding it.
TEST_F(LongDeletions, ARefusedDeletionHidesNoLaterOneFromWatches) {
  upgrade();
  fill(kMany);
  NamespaceSettings settings;
  settings.history_bytes = 64 * limits::kKiB;
  settings.quota_bytes = limits::kMiB;
  write(batch({{StepKind::kPut, "n", Blob(serialized(settings)), ""}}, std::string(kSettingsNamespace)));
  const Index seen = store.applied();
  const BatchStep all = range_of(StepKind::kDelete, "k", "l");
  ASSERT_EQ(write(batch({all, put_of("a", {}, limits::kMiB)})).outcome, Outcome::kQuotaExceeded);
  write(batch({all}));
  const Index revision = finish().revision;
  EXPECT_EQ(revisions_after(seen).count(revision), kMany);
}

TEST_F(LongDeletions, ARevokedLeaseEndsAtOneRevisionInAllNamespaces) {
  upgrade();
  grant(1);
  fill(2 * deleted_per_step(), LeaseId{1});
  fill(3, LeaseId{1}, "other");
  write(LeaseOp{EndLeaseOp{LeaseId{1}}});
  const Index revision = store.applied();
  EXPECT_TRUE(store.kv().is_held("other"));
  EXPECT_EQ(write(LeaseOp{GrantLeaseOp{LeaseId{1}, 1'000}}).outcome, Outcome::kHeldBack);
  EXPECT_EQ(finish().revision, revision);
  EXPECT_EQ(visible("n", revision) + visible("other", revision), 0U);
  EXPECT_EQ(revisions_after(revision.prev(), "other").count(revision), 3U);
  grant(1);
}

TEST_F(LongDeletions, ALargeLeaseLivesUntilItsLongWriteAndDelaysNoOther) {
  upgrade();
  grant(1);
  grant(2);
  fill(2 * deleted_per_step(), LeaseId{1});
  fill(3, LeaseId{2}, "other");
  pass(1'000);
  write(batch({put_of("a")}, "third"));
  EXPECT_EQ(visible(), 2 * deleted_per_step());
  EXPECT_EQ(visible("other"), 0U);
  write(AccountOp{ExpireSessionsOp{}});
  const Index revision = store.applied();
  finish();
  EXPECT_EQ(visible("n", revision.prev()), 2 * deleted_per_step());
  EXPECT_EQ(visible("n", revision), 0U);
}

TEST_F(LongDeletions, ALeaseWaitsForANamespaceThatIsHeld) {
  upgrade();
  grant(1);
  fill(kMany);
  write(batch({put_of("a", LeaseId{1})}));
  fill(1, LeaseId{1}, "other");
  write(batch({range_of(StepKind::kDelete, "k", "l")}));
  pass(1'000);
  EXPECT_EQ(write(LeaseOp{EndLeaseOp{LeaseId{1}}}).outcome, Outcome::kHeldBack);
  EXPECT_EQ(visible("other"), 1U);
  finish();
  EXPECT_EQ(visible() + visible("other"), 0U);
}

TEST_F(LongDeletions, TheNextOneCannotKeepALargeLeaseAlive) {
  upgrade();
  grant(1);
  fill(kMany);
  fill(2 * deleted_per_step(), LeaseId{1}, "other");
  write(batch({put_of("a", LeaseId{1})}));
  write(batch({range_of(StepKind::kDelete, "k", "l")}));
  const Index revision = store.applied();
  pass(10'000);
  for (bool is_done = false; !is_done;) {
    ASSERT_EQ(store.long_writes().size(), 1U);
    const Applied applied = apply(LongStepOp{revision});
    EXPECT_FALSE(applied.is_long) << "the leader's step has its result";
    is_done = applied.finished.has_value();
  }
  EXPECT_FALSE(store.leases().lives(LeaseId{1}));
  EXPECT_EQ(write(batch({put_of("b")})).outcome, Outcome::kHeldBack);
  finish();
  EXPECT_EQ(visible() + visible("other"), 0U);
  restart();
}

TEST_F(LongDeletions, WhileManyLeasesExpireEachListIsThatOfItsRevision) {
  upgrade();
  constexpr size_t kLeases = 1'000;
  for (uint64_t id = 1; id <= kLeases; ++id) {
    grant(id);
    const std::string name = std::to_string(id);
    write(batch(
        {put_of(name + "a", LeaseId{id}), put_of(name + "b", LeaseId{id}), put_of(name + "c", LeaseId{id})}));
  }
  pass(1'000);
  write(batch({put_of("a")}, "other"));
  EXPECT_GT(visible(), 0U);
  restart();
  for (int entries = 0; entries < 10 && store.next_expiry(); ++entries) {
    EXPECT_EQ(visible(), visible("n", store.applied()));
    EXPECT_EQ(visible(), 3 * store.leases().all().size());
    write(AccountOp{ExpireSessionsOp{}});
  }
  EXPECT_EQ(visible(), 0U);
}

TEST_F(LongDeletions, TheUpgradeBringsNoLeaseBack) {
  grant(1, 60'000);
  fill(2'000, LeaseId{1});
  write(LeaseOp{EndLeaseOp{LeaseId{1}}});
  upgrade();
  EXPECT_GT(store.kv().count("n"), 0U);
  EXPECT_EQ(visible(), 0U);
  write(AccountOp{ExpireSessionsOp{}});
  EXPECT_EQ(store.kv().count("n"), 0U);
}

}  // namespace
}  // namespace patronus::long_deletions_test
