// Leases end with their keys, and a lock has one holder at a time. Time is the lease time of entries.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/raft/configuration.h"
#include "core/raft/leader_record.h"
#include "core/state/store.h"

namespace patronus::leases_test {
namespace {

constexpr Incarnation kOrigin{11};
constexpr LeaseId kA{1};
constexpr LeaseId kB{2};
constexpr LeaseId kC{3};
const std::string kLock = "jobs/nightly/backup";

class Leases : public ::testing::Test {
 protected:
  Leases() {
    const Configuration configuration{{{1, 2}}, {{"a", kOrigin, "a:1", "a:2", MemberState::kVoter}}};
    apply(EntryKind::kConfiguration, encode_configuration(configuration));
  }

  Applied apply(EntryKind kind, std::string payload) {
    return store.apply({store.applied().next(), Term{1}, kind, {now_ms, wall_ms}, Blob(std::move(payload))});
  }
  WriteResult write(WriteOp op) {
    ++sequence_;
    return apply(EntryKind::kCommand, encode_command({{kOrigin, sequence_, sequence_}, {}, std::move(op)}))
        .result;
  }
  void pass(int64_t ms) {
    now_ms += ms;
    apply(EntryKind::kLeader, serialized(LeaderRecord{"a", LeaderCause::kTimeout}));
  }
  Outcome grant(LeaseId id, int64_t ttl_ms) { return write(LeaseOp{GrantLeaseOp{id, ttl_ms}}).outcome; }
  Outcome put(const std::string& key, LeaseId lease) {
    return write(BatchOp{"n", {}, {{StepKind::kPut, key, Blob(std::string("v")), "t", 0, lease}}, {}})
        .outcome;
  }
  bool is_there(const std::string& key) const { return store.get("n", key).has_value(); }
  WriteResult acquire(LeaseId lease, bool waits = false, int64_t ttl_ms = 0) {
    return write(LeaseOp{AcquireLockOp{kLock, lease, ttl_ms, waits}});
  }
  Outcome release(uint64_t token, bool only_place = false) {
    return write(LeaseOp{ReleaseLockOp{kLock, FencingToken{token}, {}, only_place}}).outcome;
  }
  // A write that names the lock.
  Outcome put_with_lock(uint64_t token) {
    return write(BatchOp{"n",
                         {{kLock, CompareTarget::kLock, CompareRelation::kEqual, token, Blob()}},
                         {{StepKind::kPut, "fenced", Blob(std::string("v")), "t"}},
                         {}})
        .outcome;
  }
  // Only the last fencing token remains, if there was one.
  void expect_empty(bool had_lock = false) {
    pass(1);
    EXPECT_EQ(store.kv().count(), had_lock ? 1U : 0U);
    EXPECT_EQ(store.next_expiry(), std::nullopt);
  }

  Store store;
  int64_t now_ms = 1'000;
  int64_t wall_ms = 0;

 private:
  uint64_t sequence_ = 0;
};

TEST_F(Leases, KeysAreDeletedWithTheirLease) {
  EXPECT_EQ(put("early", kA), Outcome::kNoSuchLease);
  EXPECT_EQ(grant(kA, 5'000), Outcome::kOk);
  EXPECT_EQ(grant(kA, 5'000), Outcome::kExists);
  EXPECT_EQ(put("one", kA), Outcome::kOk);
  EXPECT_EQ(put("kept", kA), Outcome::kOk);
  EXPECT_EQ(put("kept", LeaseId{}), Outcome::kOk) << "a write without the lease keeps the key";
  pass(4'000);
  EXPECT_EQ(write(LeaseOp{RenewLeaseOp{kA}}).outcome, Outcome::kOk);
  pass(4'999);
  EXPECT_TRUE(is_there("one"));
  pass(1);
  EXPECT_FALSE(is_there("one"));
  EXPECT_TRUE(is_there("kept"));
  EXPECT_EQ(store.leases().lease(kA), std::nullopt);
  EXPECT_EQ(write(LeaseOp{RenewLeaseOp{kA}}).outcome, Outcome::kNoSuchLease);
  EXPECT_EQ(std::prev(store.change_log().of("n").end())->key(), "one") << "watches get a deletion";
  EXPECT_FALSE(std::prev(store.change_log().of("n").end())->after);
}

// More than one entry may delete. All are gone at once, and no entry deletes more than its share.
TEST_F(Leases, VeryManyKeysGoInSteps) {
  constexpr size_t kCount = 3 * limits::kKeysExpiredPerApplyMax;
  EXPECT_EQ(grant(kA, 60'000), Outcome::kOk);
  for (size_t i = 0; i < kCount; ++i) EXPECT_EQ(put("key" + std::to_string(i), kA), Outcome::kOk);
  EXPECT_EQ(write(LeaseOp{EndLeaseOp{kA}}).outcome, Outcome::kOk);
  EXPECT_TRUE(store.list({"n", "", "", 10, true}).items.empty());
  EXPECT_EQ(store.keys(), kCount - limits::kKeysExpiredPerApplyMax);
  EXPECT_EQ(grant(kA, 60'000), Outcome::kExists) << "its last keys are not deleted yet";
  const std::optional<NextExpiry> before = store.next_expiry();
  pass(20);
  EXPECT_NE(store.next_expiry(), before) << "so the leader proposes the next entry at once";
  pass(20);
  pass(20);
  EXPECT_EQ(store.keys(), 0U);
  expect_empty();
}

TEST_F(Leases, ALockHasOneHolderAndTheOthersWaitInOrder) {
  for (const LeaseId id : {kA, kB, kC}) EXPECT_EQ(grant(id, 60'000), Outcome::kOk);
  const WriteResult first = acquire(kA);
  EXPECT_TRUE(first.outcome == Outcome::kOk && first.succeeded);
  EXPECT_EQ(acquire(kA).number, first.number) << "a repeated request has the same answer";
  EXPECT_EQ(acquire(kB).outcome, Outcome::kLockHeld);
  const WriteResult second = acquire(kB, true);
  const WriteResult third = acquire(kC, true);
  EXPECT_FALSE(second.succeeded || third.succeeded);
  EXPECT_EQ(store.leases().locks("jobs", "", 10).front().waiting, 2U);
  EXPECT_EQ(put_with_lock(first.number), Outcome::kOk);
  EXPECT_EQ(put_with_lock(second.number), Outcome::kLockLost);
  const uint64_t released = store.kv().released();
  EXPECT_EQ(release(first.number), Outcome::kOk);
  EXPECT_NE(store.kv().released(), released);
  EXPECT_EQ(put_with_lock(first.number), Outcome::kLockLost);
  EXPECT_EQ(put_with_lock(second.number), Outcome::kLockLost) << "it has not taken the lock yet";
  EXPECT_TRUE(store.leases().may_take(kLock, FencingToken{second.number}));
  EXPECT_FALSE(acquire(kC, true).succeeded) << "first come, first served";
  EXPECT_TRUE(acquire(kB, true).succeeded);
  EXPECT_EQ(put_with_lock(second.number), Outcome::kOk);
  EXPECT_EQ(release(second.number, true), Outcome::kLockLost) << "it holds the lock, so this leaves no queue";
  EXPECT_GT(second.number, first.number);
  EXPECT_GT(third.number, second.number);
}

// Its node or its client has died.
TEST_F(Leases, AWaiterThatIsGoneHoldsUpNobody) {
  for (const LeaseId id : {kA, kB, kC}) EXPECT_EQ(grant(id, 600'000), Outcome::kOk);
  const uint64_t first = acquire(kA).number;
  acquire(kB, true);
  pass(limits::kLockPlaceMs / 2);
  acquire(kC, true);
  EXPECT_EQ(release(first), Outcome::kOk);
  EXPECT_FALSE(acquire(kC, true).succeeded);
  pass(limits::kLockPlaceMs / 2);
  EXPECT_TRUE(acquire(kC, true).succeeded);
}

TEST_F(Leases, ALockIsReleasedWhenItsLeaseEnds) {
  const WriteResult first = acquire(kA, false, 5'000);
  EXPECT_TRUE(first.succeeded);
  EXPECT_EQ(acquire(kB, false, 5'000).outcome, Outcome::kLockHeld);
  EXPECT_EQ(store.leases().lease(kB), std::nullopt) << "a refused request leaves no lease";
  pass(5'000);
  EXPECT_EQ(put_with_lock(first.number), Outcome::kLockLost);
  const WriteResult second = acquire(kB, false, 5'000);
  EXPECT_TRUE(second.succeeded);
  EXPECT_EQ(release(second.number), Outcome::kOk);
  EXPECT_EQ(store.leases().lease(kB), std::nullopt) << "a lease that was created with the lock ends with it";
  expect_empty(true);
}

// Nothing could end at lease time 0 if that meant that a key never expires.
TEST_F(Leases, EndInTheFirstMillisecondOfACluster) {
  now_ms = 0;
  EXPECT_EQ(grant(kA, 60'000), Outcome::kOk);
  EXPECT_EQ(put("key", kA), Outcome::kOk);
  EXPECT_EQ(write(LeaseOp{EndLeaseOp{kA}}).outcome, Outcome::kOk);
  EXPECT_FALSE(is_there("key"));
  EXPECT_EQ(store.leases().lease(kA), std::nullopt);
  EXPECT_EQ(store.kv().count(), 0U);
}

// What is left of a lost cluster lacks the latest locks, whose tokens may be ahead of all clocks.
TEST_F(Leases, FencingTokensGrowWhenALostClusterIsContinued) {
  wall_ms = 9'000'000;
  const uint64_t known = acquire(kA, false, 5'000).number;
  const Configuration next{{{3, 4}}, {{"a", kOrigin, "a:1", "a:2", MemberState::kVoter}}};
  wall_ms = 1'000'000;
  apply(EntryKind::kConfiguration, encode_configuration(next));
  const uint64_t token = acquire(kB, true, 5'000).number;
  EXPECT_GT(token, known + 3'600'000) << "no cluster gives as many tokens in an hour";
  EXPECT_LT(token, uint64_t{1} << 53) << "JavaScript reads it exactly";
}

// They grow although the cluster's time is set back.
TEST_F(Leases, FencingTokensGrow) {
  uint64_t last = 0;
  for (const int64_t wall : {5'000'000, 5'000'000, 9'000'000, 1'000'000}) {
    wall_ms = wall;
    const WriteResult taken = acquire(kA, false, 5'000);
    EXPECT_TRUE(taken.succeeded);
    EXPECT_GT(taken.number, last);
    EXPECT_GE(taken.number, static_cast<uint64_t>(wall));
    last = taken.number;
    EXPECT_EQ(release(last), Outcome::kOk);
  }
}

// A list must not walk over all of them in one event.
TEST_F(Leases, AListStopsAtVeryManyExpiredKeys) {
  EXPECT_EQ(grant(kA, 60'000), Outcome::kOk);
  const size_t count = limits::kListSkippedMax + 2 * limits::kKeysExpiredPerApplyMax;
  for (size_t i = 0; i < count; ++i) EXPECT_EQ(put("key" + std::to_string(i), kA), Outcome::kOk);
  EXPECT_EQ(put("last", LeaseId{}), Outcome::kOk);
  EXPECT_EQ(write(LeaseOp{EndLeaseOp{kA}}).outcome, Outcome::kOk);
  const ListPage first = store.list({"n", "", "", 10, true});
  EXPECT_TRUE(first.items.empty());
  ASSERT_TRUE(first.more);
  const ListPage second = store.list({"n", "", first.stopped_at, 10, true});
  ASSERT_EQ(second.items.size(), 1U);
  EXPECT_EQ(second.items[0].key, "last");
  EXPECT_FALSE(second.more);
}

TEST_F(Leases, LocksOfOneNameWithSlashesAreApart) {
  for (const char* lock : {"jobs/a", "jobs/a/b", "jobs2/a"})
    EXPECT_TRUE(write(LeaseOp{AcquireLockOp{lock, kA, 5'000, false}}).succeeded) << lock;
  const std::vector<LockView> locks = store.leases().locks("jobs", "", 10);
  ASSERT_EQ(locks.size(), 2U);
  EXPECT_EQ(locks[0].name, "a");
  EXPECT_EQ(locks[1].name, "a/b");
  EXPECT_EQ(store.leases().locks("jobs", "a", 10).size(), 1U);
  for (const char* lock : {"jobs", "jobs/", "/a", "_own/a", "jobs/a\n"})
    EXPECT_TRUE(lock_fault(lock)) << lock;
}

}  // namespace
}  // namespace patronus::leases_test
