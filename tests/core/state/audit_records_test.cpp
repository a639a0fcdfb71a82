// The audit records of flushes, of locks and leases that are ended by force, and of users and their sessions.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/state/redis/run.h"
#include "tests/core/state/redis_units.h"
#include "tests/core/state/tenants.h"

namespace patronus::test::audit_records_test {
namespace {

class AuditRecords : public Tenants {
 protected:
  void upgrade() { write(RaiseVersionOp{protocol::kExactAudit}); }
  // "user|action|object|detail"; empty if the operation leaves no record.
  std::string record_of(WriteOp op, Who who = {}) {
    const Applied applied = apply(std::move(op), std::move(who));
    EXPECT_EQ(applied.result.outcome, Outcome::kOk);
    if (!applied.audit_record) return {};
    const AuditRecord& record = store.audit().rbegin()->second;
    return record.user + "|" + record.action + "|" + record.object + "|" + record.detail;
  }
  // Runs the units on three keys in database 0 and two in database 3.
  std::string record_of_units(std::vector<redis::Unit> units) {
    for (const char* key : {"a", "b", "c"}) put("shop", key);
    for (const char* key : {"a", "b"}) put("shop-3", key);
    return record_of(RedisOp{"shop", false, 2, std::move(units)});
  }
  LeaseOp release_of_new_lock(const Authority& holder) {
    const WriteResult held = write(LeaseOp{AcquireLockOp{"shop/job", LeaseId{7}, 9'000, false}}, holder);
    fencing_token_ = held.number;
    return ReleaseLockOp{"shop/job", FencingToken{held.number}};
  }

  uint64_t fencing_token_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Restarts, AuditRecords, testing::Bool());

TEST_P(AuditRecords, AFlushNamesEachNamespaceWithItsOwnCount) {
  EXPECT_EQ(record_of_units({unit_of("FLUSHALL")}), "|namespace.clear|shop-3|keys: 5")
      << "earlier logs are replayed";
  upgrade();
  const std::string both = "|namespace.clear|shop, shop-3|keys: 3 in shop, 2 in shop-3";
  EXPECT_EQ(record_of_units({unit_of("FLUSHALL")}), both);
  EXPECT_EQ(record_of_units({unit_of("FLUSHDB; SELECT 3; FLUSHDB; FLUSHDB")}), both);
  redis::Unit in_third = unit_of("FLUSHDB");
  in_third.database = 3;
  EXPECT_EQ(record_of_units({unit_of("FLUSHDB"), in_third}), both);
  redis::Unit script = unit_of("FLUSHALL");
  script.ran.emplace();
  script.ran->now = now;
  script.ran->replies_hash = redis::with_reply(0, "+OK\r\n");
  EXPECT_EQ(record_of_units({script}), both);
  EXPECT_EQ(record_of(RedisOp{"shop", false, 2, {unit_of("FLUSHALL")}}), "") << "it deletes nothing";
}

TEST_P(AuditRecords, AFlushCountsKeysThatItsEntryAlsoWrites) {
  upgrade();
  EXPECT_EQ(record_of_units({unit_of("SET d v"), unit_of("FLUSHDB")}), "|namespace.clear|shop|keys: 4");
  EXPECT_EQ(record_of_units({unit_of("FLUSHDB; SET a v")}), "|namespace.clear|shop|keys: 3");
}

TEST_P(AuditRecords, AFlushNumbersTheDatabasesIfTheirNamesDoNotFit) {
  upgrade();
  const std::string application(50, 'n');
  for (int64_t database = 0; database < limits::kRedisDatabases; ++database)
    put(redis_database(application, database), "k");
  const std::string record = record_of(RedisOp{application, false, 2, {unit_of("FLUSHALL")}});
  for (const char* count : {"1 in database 0", "1 in database 9", "1 in database 15"})
    EXPECT_TRUE(record.contains(count)) << record;
}

TEST_P(AuditRecords, OnlyForcedEndsOfLocksAndLeasesAreRecorded) {
  const Authority root = user("root", UserRole::kAdmin);
  const Authority worker = token("worker", UserRole::kOperator, {"shop"});
  const Authority rotated = token("rotated", UserRole::kOperator, {"shop"});
  EXPECT_EQ(record_of(release_of_new_lock(worker), root), "") << "earlier logs are replayed";
  upgrade();
  EXPECT_EQ(record_of(release_of_new_lock(worker), worker), "");
  EXPECT_EQ(record_of(release_of_new_lock(worker), rotated), "");
  EXPECT_TRUE(record_of(release_of_new_lock(root), root).starts_with("root|lock.release|shop/job|"));
  LeaseOp by_holder = release_of_new_lock(root);
  std::get<ReleaseLockOp>(by_holder).lease = LeaseId{7};
  EXPECT_EQ(record_of(by_holder, root), "");
  const std::string forced = record_of(release_of_new_lock(worker), root);
  EXPECT_EQ(forced,
            "root|lock.release|shop/job|held by worker; fencing token " + std::to_string(fencing_token_));

  const LeaseOp revocation = EndLeaseOp{LeaseId{7}};
  release_of_new_lock(worker);
  EXPECT_EQ(record_of(revocation, worker), "");
  release_of_new_lock(worker);
  EXPECT_EQ(record_of(revocation, root),
            "root|lease.revoke|0000000000000007|held by worker; keys and locks: 1");
  release_of_new_lock(root);
  EXPECT_FALSE(apply(revocation, user("viewer", UserRole::kViewer)).audit_record) << "it is refused";
}

TEST_P(AuditRecords, AnUpdateOfAUserListsOnlyWhatDiffers) {
  upgrade();
  user("ada", UserRole::kViewer);
  UpdateUserOp form{"ada", "ada@example.org", "ada", UserRole::kViewer, false, {}, {}};
  form.username = "ada";
  EXPECT_EQ(record_of(AccountOp{form}), "|user.update|ada|unchanged");
  form.role = UserRole::kOperator;
  EXPECT_EQ(record_of(AccountOp{form}), "|user.update|ada|role operator; previously role viewer");
}

TEST_P(AuditRecords, AnEndedSessionNamesItsUser) {
  upgrade();
  const Authority root = user("root", UserRole::kAdmin);
  for (const char* id : {"ada", "bob", "eve"}) user(id, UserRole::kViewer);
  EXPECT_EQ(record_of(AccountOp{EndSessionsOp{"", "of-ada", ""}}, root),
            "root|session.end|ada|1 ended: session of-ada");
  EXPECT_EQ(record_of(AccountOp{EndSessionsOp{"bob", "", ""}}, root), "root|session.end|bob|1 ended");
  EXPECT_EQ(record_of(AccountOp{EndSessionsOp{"", "of-eve", ""}}), "eve|session.end|of-eve|1 ended")
      << "a logout by cookie";
}

TEST_P(AuditRecords, ARecordKeepsTheNameOfItsUser) {
  upgrade();
  token("deploy", UserRole::kOperator);
  EXPECT_EQ(record_of(RecordActionOp{"deploy", "node.drain", "a"}), "deploy|node.drain|a|");
  EXPECT_EQ(store.audit().rbegin()->second.user_name, "deploy");
}

}  // namespace
}  // namespace patronus::test::audit_records_test
