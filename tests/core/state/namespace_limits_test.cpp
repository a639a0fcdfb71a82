// Quotas, eviction, histories and the clearing of namespaces, and that one namespace costs another nothing.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "core/base/ceiling.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::namespace_limits_test {
namespace {

// With a name of one byte, such a value makes a key count 1,000 bytes; one that expires, 1,064.
constexpr size_t kValue = 1'000 - kKeyOverheadBytes - 1;

class NamespaceLimits : public test::Tenants {
 protected:
  void TearDown() override { ceilings.set(nullptr); }
  void share_history(size_t bytes) {
    low_[static_cast<size_t>(Ceiling::kChangeLogBytes)] = bytes;
    ceilings.set(&low_);
  }
  [[nodiscard]] size_t used(const std::string& ns) const { return store.kv().space(ns).used_bytes(); }
  void restore(const std::string& snapshot) {
    RestoreSource source(true, 2, {2, nullptr});
    ASSERT_EQ(source.feed(snapshot).message(), "");
    ASSERT_EQ(source.finish().message(), "");
    const SnapshotContent content = source.content();
    write(RestoreOp{BeginRestoreOp{"r", content.snapshot.index, 0, content.cluster, content.rows}});
    for (uint64_t number = 1; const auto piece = source.take(); ++number)
      write(RestoreOp{StageRowsOp{"r", number, Blob(piece->rows)}});
    ASSERT_EQ(write(RestoreOp{FinishRestoreOp{"r", content.rows, content.rows_hash}}).outcome, Outcome::kOk);
  }

 private:
  Ceilings low_{};
};
INSTANTIATE_TEST_SUITE_P(Restarts, NamespaceLimits, testing::Bool());

TEST_P(NamespaceLimits, ACompactionKeepsItsRevisionAndFreesTheEarlierOnes) {
  set("n", {.history_bytes = 20'000});  // only whole rows are freed, and these are small
  put("other", "a");
  const Index begin = store.applied();
  for (int i = 0; i < 40; ++i) put("n", "a", 2'000);
  put("n", "b");
  const Index oldest = store.applied();
  put("n", "c");
  const size_t before = store.change_log().bytes("n");
  EXPECT_EQ(write(CompactOp{"n", Index{store.applied().value + 1}}).outcome, Outcome::kOutOfOrder);
  EXPECT_EQ(write(CompactOp{"n", oldest}).outcome, Outcome::kOk);
  EXPECT_LT(store.change_log().bytes("n"), before / 4);
  EXPECT_EQ(keys_in("n", oldest), (Texts{"a", "b"}));
  EXPECT_FALSE(store.keys_at("n", {"", kNoEnd}, oldest.prev()));
  EXPECT_EQ(changes_in("n", oldest.prev()), (Texts{"b", "c"}));
  EXPECT_EQ(changes_in("n", oldest.prev().prev()), Texts{"compacted"});
  EXPECT_EQ(changes_in("other", begin.prev()), Texts{"a"});
  for (const Index again : {oldest, oldest.prev()})
    EXPECT_EQ(write(CompactOp{"n", again}).outcome, Outcome::kNotFound);
}

TEST_P(NamespaceLimits, AQuotaRefusesOnlyGrowthThere) {
  set("n", {.quota_bytes = 2'000});
  EXPECT_EQ(put("n", "a", kValue), Outcome::kOk);
  EXPECT_EQ(put("n", "b", kValue), Outcome::kOk);
  const Index before = store.applied();
  const WriteResult refusal = write(PutOp{"n", "a", Blob(std::string(kValue + 1, 'x')), "", {}});
  EXPECT_EQ(std::tuple(refusal.outcome, refusal.id, refusal.number),
            std::tuple(Outcome::kQuotaExceeded, "n", 2'000U));
  EXPECT_EQ(write(EditOp{"n", {{.key = "c"}}}).edits.at(0).outcome, EditOutcome::kQuotaFull);
  const BatchStep erase{StepKind::kDelete, "b", {}, ""};
  const BatchStep large{StepKind::kPut, "c", Blob(std::string(kValue + 1, 'x')), ""};
  EXPECT_EQ(write(BatchOp{"n", {}, {erase, large}, {}}).outcome, Outcome::kQuotaExceeded);
  EXPECT_EQ(keys_in("n"), (Texts{"a", "b"}));
  EXPECT_EQ(store.get("n", "a")->version, 1U);
  EXPECT_EQ(changes_in("n", before), Texts{});
  EXPECT_EQ(put("other", "a", 100'000), Outcome::kOk);
  set("n", {.quota_bytes = 10});
  EXPECT_EQ(put("n", "a", kValue), Outcome::kOk);
}

TEST_P(NamespaceLimits, LocksAndLeasesCountInTheQuota) {
  set("n", {.quota_bytes = 2'000});
  const Authority program = token("t", UserRole::kOperator, {"n"});
  uint64_t id = 1;
  while (id < 20 && write(LeaseOp{GrantLeaseOp{LeaseId{id}, 1'000}}, program).outcome == Outcome::kOk) ++id;
  EXPECT_LT(id, 10U);
  EXPECT_EQ(write(LeaseOp{AcquireLockOp{"n/lock", LeaseId{50}, 1'000}}).outcome, Outcome::kQuotaExceeded);
  EXPECT_EQ(write(LeaseOp{RenewLeaseOp{LeaseId{1}}}, program).outcome, Outcome::kOk);
  pass(1'000);
  tidy();
  EXPECT_EQ(used("n"), 0U);
}

TEST_P(NamespaceLimits, SoDoTheLeasesOfWhoHasOnlyAGrant) {
  set("n", {.quota_bytes = 2'000, .grants = {{Grantee::kUser, "m", Action::kWrite}}});
  const Authority member = user("m", UserRole::kMember);
  uint64_t id = 1;
  while (id < 20 && write(LeaseOp{GrantLeaseOp{LeaseId{id}, 1'000}}, member).outcome == Outcome::kOk) ++id;
  EXPECT_GT(id, 2U);
  EXPECT_LT(id, 10U);
}

TEST_P(NamespaceLimits, ALargeLeaseDelaysNoOtherOne) {
  for (const uint64_t id : {1U, 2U}) write(LeaseOp{GrantLeaseOp{LeaseId{id}, 1'000}});
  const auto attach = [&](const std::string& ns, uint64_t id, size_t first, size_t count) {
    BatchOp op{ns, {}, {}, {}};
    for (size_t i = 0; i < count; ++i)
      op.then.push_back({StepKind::kPut, std::to_string(first + i), {}, "", 0, LeaseId{id}});
    write(op);
  };
  for (size_t first = 0; first < 300; first += 100) attach("noisy", 1, first, 100);
  attach("quiet", 2, 0, 1);
  const Index before = store.applied();
  pass(1'000);
  put("other", "k");
  EXPECT_EQ(changes_in("quiet", before), Texts{"-0"});
}

TEST_P(NamespaceLimits, TheClustersQuotaIsASetting) {
  put_system(kConfigNamespace, std::string(kClusterSettingsKey),
             serialized(ClusterSettings{{{"quota_bytes", "10000"}}, {}}));
  EXPECT_EQ(put("n", "a", 10'000), Outcome::kQuotaExceeded);
  put_system(kConfigNamespace, std::string(kClusterSettingsKey),
             serialized(ClusterSettings{{{"quota_bytes", "20000"}}, {}}));
  EXPECT_EQ(put("n", "a", 10'000), Outcome::kOk);
}

TEST_P(NamespaceLimits, EvictionTakesTheNearestExpiry) {
  set("n", {.quota_bytes = 4'200, .eviction = Eviction::kExpiring});
  put("n", "p", kValue);
  put("n", "c", kValue, 7'000);
  put("n", "b", kValue, 7'000);
  put("n", "a", kValue, 9'000);
  put("other", "soon", 1, 5'000);
  const Index before = store.applied();
  EXPECT_EQ(put("n", "d", kValue, 1'000), Outcome::kOk);
  EXPECT_EQ(changes_in("n", before), (Texts{"d", "-b"})) << "not what the write has stored itself";
  EXPECT_EQ(put("n", "e", 3'300), Outcome::kQuotaExceeded);
  EXPECT_EQ(keys_in("n"), (Texts{"a", "c", "d", "p"})) << "nothing is evicted in vain";
  EXPECT_EQ(put("n", "e", 1'800), Outcome::kOk);
  EXPECT_EQ(keys_in("n"), (Texts{"a", "e", "p"}));
  EXPECT_EQ(keys_in("other"), Texts{"soon"});
}

TEST_P(NamespaceLimits, ALowerQuotaEvictsInSteps) {
  fill("n", 3'000, 60'000);
  set("n", {.quota_bytes = 10'000, .eviction = Eviction::kExpiring});
  EXPECT_EQ(tidy(), 2U);
  EXPECT_LE(used("n"), 10'000U);
  EXPECT_GT(used("n"), 9'700U);
}

TEST_P(NamespaceLimits, EvictionWithoutAQuotaLeavesHalfToOthers) {
  put_system(kConfigNamespace, std::string(kClusterSettingsKey),
             serialized(ClusterSettings{{{"quota_bytes", "10000"}}, {}}));
  set("n", {.eviction = Eviction::kExpiring});
  for (char key = 'a'; key <= 'z'; ++key) ASSERT_EQ(put("n", {key}, kValue, 5'000), Outcome::kOk);
  EXPECT_EQ(used("n"), 4 * 1'064U);
}

TEST_P(NamespaceLimits, ManyExpiriesDelayNoOtherNamespace) {
  fill("noisy", 1'000, 1'000);
  put("quiet", "k", 1, 1'500);
  const Index before = store.applied();
  pass(2'000);
  put("other", "k");
  EXPECT_EQ(changes_in("quiet", before), Texts{"-k"});
}

TEST_P(NamespaceLimits, ABusyNamespaceShortensOnlyItsOwnHistory) {
  share_history(64'000);
  set("own", {.history_bytes = 4'000});
  const Index start = store.applied();
  for (const std::string ns : {"quiet", "own"}) put(ns, "k");
  for (size_t i = 0; i < 40; ++i) put("noisy", "k", 5'000 + i);
  EXPECT_EQ(changes_in("noisy", start), Texts{"compacted"});
  EXPECT_LE(store.change_log().bytes("noisy"), 64'000U);
  for (const std::string ns : {"quiet", "own"}) EXPECT_EQ(changes_in(ns, start), Texts{"k"}) << ns;
  EXPECT_EQ(changes_in("unused", start), Texts{});
  for (size_t i = 0; i < 40; ++i) put("own", "k");
  EXPECT_FALSE(store.keys_at("own", {"k"}, start));
  EXPECT_LE(store.change_log().bytes("own"), 4'000U);
  EXPECT_GT(store.change_log().bytes("own"), 3'000U);
}

TEST_P(NamespaceLimits, ABudgetOfItsOwnOutlastsSkippedRevisions) {
  share_history(32'000);
  set("own", {.history_bytes = 4'000});
  store.skip_revisions(1'000);
  const Index start = store.applied();
  for (int i = 0; i < 60; ++i) put("n" + std::to_string(i), "k");
  ASSERT_EQ(changes_in("unused", start), Texts{"compacted"});
  EXPECT_EQ(changes_in("own", start), Texts{});
}

TEST_P(NamespaceLimits, IdleHistoriesGiveWayToABusyOne) {
  share_history(32'000);
  const Index start = store.applied();
  for (int i = 0; i < 60; ++i) put("n" + std::to_string(i), "k");
  EXPECT_EQ(changes_in("n0", start), Texts{"compacted"});
  const Index before = store.applied();
  for (int i = 0; i < 8; ++i) put("busy", "k");
  EXPECT_EQ(changes_in("busy", before).size(), 8U);
}

TEST_P(NamespaceLimits, ANewExpiryDoesNotStoreTheValueAgain) {
  put("n", "k", 100'000);
  const Index written = store.applied();
  for (int64_t i = 1; i <= 20; ++i)
    write(EditOp{"n", {{EditKind::kKeep, "k", {}, 0, EditIf::kAlways, EditLife::kLimited, i * 1'000}}});
  EXPECT_LT(store.change_log().bytes("n"), 5'000U);
  put("n", "k");
  store.keys_at("n", {"k"}, written.next()).value().for_each(1, [&](const KeyView& view) {
    EXPECT_EQ(view.value.size(), 100'000U);
    EXPECT_EQ(view.expires_lease_ms, now.lease_ms + 1'000);
    return true;
  });
  EXPECT_EQ(keys_in("n", written.next()), Texts{"k"});
}

// Else each of them would keep a page of the allocator in use.
TEST_P(NamespaceLimits, DeletedKeysLieTogetherInTheHistory) {
  set("n", {.history_bytes = 0});
  fill("n", 200);
  put("n", "large", 1'000);
  set("n", {});
  const Index start = store.applied();
  EditOp op{"n", {{EditKind::kDelete, "large"}}};
  for (size_t i = 0; i < 200; ++i) op.edits.push_back({EditKind::kDelete, std::to_string(i * 37 % 200)});
  write(op);
  size_t bytes = 0;
  store.keys_at("n", {"", kNoEnd}, start).value().for_each(SIZE_MAX, [&](const KeyView& view) {
    bytes += static_cast<size_t>(std::ranges::count(view.value, 'v'));
    return true;
  });
  EXPECT_EQ(bytes, 1'200U);
  if (GetParam()) return;  // loading puts them together by itself
  const auto first = store.change_log().of("n").begin();
  const auto address = [&](int number) { return reinterpret_cast<uintptr_t>(first[number].key().data()); };
  EXPECT_LT(address(50) - address(1), 50 * 48U);
}

TEST_P(NamespaceLimits, WithoutAHistoryOnlyThePresentIsKnown) {
  put("n", "a");
  set("n", {.history_bytes = 0});
  put("n", "b");
  EXPECT_EQ(store.change_log().bytes("n"), 0U);
  EXPECT_FALSE(store.keys_at("n", {"a"}, store.applied().prev()));
  EXPECT_EQ(keys_in("n", store.applied()), (Texts{"a", "b"}));
}

TEST_P(NamespaceLimits, WatchesSeeADeletionOfMoreThanTheBudget) {
  set("n", {.history_bytes = 0});
  for (char key = 'a'; key <= 'j'; ++key) put("n", {key}, 5'000);
  set("n", {.history_bytes = 20'000});
  const Index before = store.applied();
  write(BatchOp{"n", {}, {{StepKind::kDeletePrefix, "", {}, ""}}, {}});
  EXPECT_EQ(changes_in("n", before).size(), 10U);
  EXPECT_EQ(keys_in("n", store.applied()), Texts{});
  EXPECT_FALSE(store.keys_at("n", {"j"}, before)) << "its value is lost, and nobody is told that it had none";
}

TEST_P(NamespaceLimits, ClearingIsAtOnceAndFreesInSteps) {
  put("other", "k");
  const size_t bytes = store.kv().quota_bytes();
  fill("n", 5'000);
  EXPECT_EQ(write(ClearOp{"n"}).number, 5'000U);
  const Index cleared = store.applied();
  EXPECT_EQ(std::tuple(store.kv().count("n"), used("n"), store.get("n", "7").has_value()),
            std::tuple(0U, 0U, false));
  EXPECT_EQ(changes_in("n", cleared.prev()), Texts{"compacted"});
  put("n", "999");
  EXPECT_EQ(store.get("n", "999")->version, 1U);
  EXPECT_EQ(keys_in("n", cleared), Texts{});
  EXPECT_EQ(tidy(), 3U);
  EXPECT_EQ(changes_in("n", cleared), Texts{"999"});
  write(DeleteOp{"n", "999", {}});
  EXPECT_EQ(store.kv().quota_bytes(), bytes);
  EXPECT_EQ(keys_in("other"), Texts{"k"});
}

TEST_P(NamespaceLimits, ARestoreHasNoClearedKeysAndBringsThemBack) {
  put("kept", "k");
  put("gone", "k");
  write(ClearOp{"gone"});
  const std::string snapshot = test::snapshot_of(store);
  write(ClearOp{"kept"});
  restore(snapshot);
  EXPECT_EQ(keys_in("gone"), Texts{});
  EXPECT_EQ(keys_in("kept"), Texts{"k"});
  tidy();
  EXPECT_EQ(keys_in("kept"), Texts{"k"});
}

TEST_P(NamespaceLimits, KeysAreAnyBytesAndLong) {
  const std::string stem(limits::kWideKeyBytesMax - 1, 'k');
  const Texts keys{std::string("\0", 1), "\n",       "k",        stem.substr(0, 441),
                   stem + "a",           stem + "b", stem + "c", "\xff"};
  for (const std::string& key : keys) ASSERT_EQ(put("n", key), Outcome::kOk);
  ASSERT_EQ(put("z", "large", limits::kWideValueBytesMax), Outcome::kOk);
  EXPECT_EQ(keys_in("n"), keys);
  const std::string snapshot = test::snapshot_of(store);
  write(DeleteOp{"n", stem + "b", {}});
  put("n", stem + "d");
  const Index kept = store.get("n", stem + "a")->mod_revision;
  restore(snapshot);
  EXPECT_EQ(keys_in("n"), keys);
  EXPECT_EQ(store.get("n", stem + "a")->mod_revision, kept);
  EXPECT_EQ(store.get("z", "large")->value.size(), limits::kWideValueBytesMax);
}

// A node that restarts knows less of what the changes of version 1 have replaced.
TEST(Histories, AreTheSameOnAllNodesAfterTheUpgrade) {
  Ceilings low{};
  low[static_cast<size_t>(Ceiling::kChangeLogBytes)] = 1'000;
  ceilings.set(&low);
  std::array<test::RestartedState, 2> nodes;
  for (test::RestartedState& node : nodes) {
    for (int i = 0; i < 12; ++i) node.write(PutOp{"n", std::to_string(i % 3), Blob("v"), "", {}});
  }
  nodes[1].restart();
  for (test::RestartedState& node : nodes) node.write(RaiseVersionOp{2});
  EXPECT_EQ(nodes[0].store.hash(), nodes[1].store.hash());
  nodes[0].restart();
  const ChangeList changes = nodes[0].store.change_log().of("n");
  EXPECT_EQ(changes.end() - changes.begin(), 5);
  EXPECT_FALSE(changes.begin()->is_known());
  EXPECT_TRUE(std::prev(changes.end())->is_known());
  ceilings.set(nullptr);
}

TEST_P(NamespaceLimits, EvictionOfTheOldestSparesAFreshLockAndKeysWithALease) {
  write(RaiseVersionOp{protocol::kEvictionByAge});
  write(LeaseOp{GrantLeaseOp{LeaseId{1}, 9'000}});
  write(BatchOp{"n", {}, {{StepKind::kPut, "leased", {}, "", 0, LeaseId{1}}}, {}});
  for (const char* key : {"a", "c", "b", "a"}) put("n", key, kValue);
  set("n", {.quota_bytes = 3'600, .eviction = Eviction::kOldest});
  put("n", "lock", 1, 3'000);
  EXPECT_EQ(put("n", "page", kValue, 3'600'000), Outcome::kOk);
  EXPECT_EQ(keys_in("n"), (Texts{"a", "b", "leased", "lock", "page"}));
  set("n", {.quota_bytes = 1, .eviction = Eviction::kOldest});
  EXPECT_EQ(tidy(), 1U);
  EXPECT_EQ(keys_in("n"), Texts{"leased"});
}

TEST_P(NamespaceLimits, EvictionTakesKeysWithAShortTtlLast) {
  const auto keys_after_pages = [&](const std::string& ns, Eviction eviction) {
    set(ns, {.quota_bytes = 3'000, .eviction = eviction});
    put(ns, "lock", 1, kShortTtlMs);
    put(ns, "longer", 1, kShortTtlMs + 10'000);
    for (const char* key : {"a", "b", "c", "d"}) EXPECT_EQ(put(ns, key, kValue, 3'600'000), Outcome::kOk);
    return keys_in(ns);
  };
  write(RaiseVersionOp{protocol::kShortTtlsLast - 1});
  EXPECT_EQ(keys_after_pages("oldest-4", Eviction::kOldest), (Texts{"c", "d"}));
  EXPECT_EQ(keys_after_pages("expiring-4", Eviction::kExpiring), (Texts{"c", "d"}));
  write(RaiseVersionOp{protocol::kShortTtlsLast});
  EXPECT_EQ(keys_after_pages("oldest", Eviction::kOldest), (Texts{"c", "d", "lock"}));
  EXPECT_EQ(keys_after_pages("expiring", Eviction::kExpiring), (Texts{"c", "d", "lock"}));
  // If nothing else is left, they go in the policy's order.
  for (const char* ns : {"oldest", "expiring"}) {
    put(ns, "x", kValue, 30'000);
    put(ns, "y", kValue, 20'000);
    EXPECT_EQ(keys_in(ns), (Texts{"lock", "x", "y"}));
    put(ns, "z", kValue, 10'000);
  }
  EXPECT_EQ(keys_in("oldest"), (Texts{"y", "z"}));
  EXPECT_EQ(keys_in("expiring"), (Texts{"lock", "x", "z"}));
}

TEST_P(NamespaceLimits, ARefusedWriteDoesNotChangeTheOrderOfEviction) {
  write(RaiseVersionOp{protocol::kShortTtlsLast});
  set("n", {.quota_bytes = 3'000, .eviction = Eviction::kOldest});
  put("n", "a", kValue);
  put("n", "lock", 1, 30'000);
  put("n", "b", kValue);
  EXPECT_EQ(put("n", "a", 5'000), Outcome::kQuotaExceeded);
  put("n", "c", kValue);
  EXPECT_EQ(keys_in("n"), (Texts{"b", "c", "lock"}));
}

TEST_P(NamespaceLimits, EvictionPassesAKeyWithAShortTtlOnlyOnce) {
  restarts_after_each_entry = false;  // a restart resets the meter
  write(RaiseVersionOp{protocol::kShortTtlsLast});
  fill("n", 4'000, 30'000);
  set("n", {.quota_bytes = used("n") + 1'000, .eviction = Eviction::kOldest});
  for (const char* key : {"a", "b"}) put("n", key, kValue);
  const Work before = store.meter().done();
  put("n", "c", kValue);
  EXPECT_LT(store.meter().done() - before, 1'000 * limits::kLookedKeyWork);
  EXPECT_EQ(store.kv().count("n"), 4'001U);
}

TEST_P(NamespaceLimits, AChangeOfTheClustersSettingsCountsWorkForEachNamespace) {
  restarts_after_each_entry = false;  // a restart resets the meter
  constexpr size_t kNamespaces = 500;
  for (size_t i = 0; i < kNamespaces; ++i) set("n" + std::to_string(i), {.eviction = Eviction::kExpiring});
  const Work before = store.meter().done();
  put_system(kConfigNamespace, std::string(kClusterSettingsKey), serialized(ClusterSettings{}));
  EXPECT_GE(store.meter().done() - before, kNamespaces * limits::kRedisFindWork);
}

TEST_P(NamespaceLimits, TheOrderOfAgeIsBuiltAndDroppedInSteps) {
  write(RaiseVersionOp{protocol::kEvictionByAge});
  fill("n", 4'000);
  for (const Eviction eviction : {Eviction::kOldest, Eviction::kNone, Eviction::kOldest}) {
    set("n", {.eviction = eviction});
    while (store.has_chores()) {
      const Work before = store.meter().done();
      store.do_chore();
      EXPECT_LT(store.meter().done() - before, 4'000 * limits::kChangedKeyWork);
      put("n", "999");
    }
    EXPECT_EQ(store.kv().space("n").by_age.size(), eviction == Eviction::kOldest ? 4'000U : 0U);
  }
}

}  // namespace
}  // namespace patronus::namespace_limits_test
