// What works although the cluster's quota and its reserve are used up.
#include <gtest/gtest.h>

#include <string>

#include "core/state/kv/access_keys.h"
#include "core/state/kv/limits.h"
#include "io/storage/snapshot/restore_source.h"
#include "tests/core/state/store_copies.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::full_quota_test {
namespace {

constexpr size_t kQuota = 100'000;

class UsedUpQuota : public Tenants {
 protected:
  UsedUpQuota() { write(RaiseVersionOp{3}); }
  void upgrade() { write(RaiseVersionOp{protocol::kReservedQuota}); }
  void set_quota(size_t bytes) {
    put_system(kConfigNamespace, std::string(kClusterSettingsKey),
               serialized(ClusterSettings{{{std::string(kQuotaSetting), std::to_string(bytes)}}, {}}));
  }
  void exceed_quota() {
    put("n", "large", 2 * kQuota);
    set_quota(kQuota);
  }
  Outcome restore(const std::string& snapshot) {
    RestoreSource source(true, 100, {.version = store.version(), .quota = store.quota()});
    if (!source.feed(snapshot).ok() || !source.finish().ok()) return Outcome::kTooLarge;
    const SnapshotContent content = source.content();
    const std::string id = std::to_string(store.applied().value);
    write(RestoreOp{BeginRestoreOp{id, store.applied(), 2, {{1, 2}}, content.rows}});
    uint64_t number = 0;
    while (auto piece = source.take())
      write(RestoreOp{StageRowsOp{id, ++number, Blob(std::move(piece->rows))}});
    const uint64_t quota = store.version() >= protocol::kOwnQuotaRestores ? content.quota : 0;
    const Outcome outcome =
        write(RestoreOp{FinishRestoreOp{id, content.rows, content.rows_hash, false, quota}}).outcome;
    write(RestoreOp{DropStagedOp{id, false}});
    return outcome;
  }
};
INSTANTIATE_TEST_SUITE_P(, UsedUpQuota, testing::Bool());

TEST_P(UsedUpQuota, AuditRecordsUseNoneOfIt) {
  const auto growth_by_audit = [&] {
    const size_t before = store.bytes();
    write(AccountOp{UpdateUserOp{"admin", {}, {}, UserRole::kAdmin, {}, {}, {}}});
    return store.bytes() - before;
  };
  user("admin", UserRole::kAdmin);
  EXPECT_GT(growth_by_audit(), 0U);
  upgrade();
  EXPECT_EQ(growth_by_audit(), 0U);
}

TEST_P(UsedUpQuota, CertificatesAndTokensCanBeRevoked) {
  const ApiToken token{"shop", UserRole::kOperator, {}, 0, 0, "", "shop"};
  write(ApplicationOp{PutApplicationOp{"shop", {true}, Index{}, NamedToken{"old", token}}});
  exceed_quota();
  const BatchOp deny{std::string(kJoinNamespace), {}, {{StepKind::kPut, "denied/1", Blob("x"), ""}}, {}};
  const ApplicationOp rotate{RotateApplicationOp{"shop", {"new", token}, {"old"}, 1'000}};
  EXPECT_EQ(write(deny).outcome, Outcome::kQuotaExceeded);
  EXPECT_EQ(write(rotate).outcome, Outcome::kQuotaExceeded);
  upgrade();
  EXPECT_EQ(write(deny).outcome, Outcome::kOk);
  EXPECT_EQ(write(rotate).outcome, Outcome::kOk);
}

TEST_P(UsedUpQuota, ASnapshotAboveItsQuotaIsRestoredUnderThatQuota) {
  exceed_quota();
  const std::string snapshot = snapshot_of(store);
  write(DeleteOp{"n", "large", {}});
  EXPECT_EQ(restore(snapshot), Outcome::kQuotaExceeded);
  upgrade();
  set_quota(kQuota - 1);
  EXPECT_EQ(restore(snapshot), Outcome::kQuotaExceeded);
  set_quota(kQuota);
  EXPECT_EQ(restore(snapshot), Outcome::kOk);
  EXPECT_EQ(keys_in("n"), Texts{"large"});
}

TEST_P(UsedUpQuota, ANamespaceCountsWhileItHasKeys) {
  const auto growth_by = [&](const std::string& ns, const std::string& key) {
    const size_t before = store.bytes();
    put(ns, key);
    return store.bytes() - before;
  };
  upgrade();
  const size_t key_bytes = growth_by("old", "k");
  write(RaiseVersionOp{protocol::kCountedMemory});
  const size_t before = store.bytes();
  EXPECT_EQ(growth_by("new", "k"), key_bytes + limits::kNamespaceBytes);
  write(DeleteOp{"new", "k", {}});
  EXPECT_EQ(store.bytes(), before);
  EXPECT_EQ(growth_by("old", "l"), key_bytes);
}

TEST_P(UsedUpQuota, TheVotersMemoryRefusesGrowthAndDeletesNothing) {
  write(RaiseVersionOp{protocol::kCountedMemory});
  set("cache", {.eviction = Eviction::kOldest});
  for (int i = 0; i < 8; ++i) put("cache", std::to_string(i), kQuota / 10);
  put_system(kCapacityNamespace, std::string(kCapacityKey), std::to_string(kQuota));
  tidy();
  EXPECT_EQ(store.quota(), kQuota);
  EXPECT_EQ(keys_in("cache").size(), 8U);
  EXPECT_EQ(put("n", "large", kQuota / 2), Outcome::kQuotaExceeded);
  EXPECT_EQ(put("cache", "8", kQuota / 10), Outcome::kOk);
  EXPECT_EQ(keys_in("cache").size(), 8U);
}

}  // namespace
}  // namespace patronus::test::full_quota_test
