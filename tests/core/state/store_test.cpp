// The replicated state: namespaces, batches, expiry, quota, idempotency keys and the history of leaders.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/raft/leader_record.h"
#include "core/state/store.h"
#include "sim/hooks/hooks.h"
#include "tests/core/state/feeder.h"

namespace patronus::store_test {
namespace {

using namespace feeder;

constexpr int64_t kKeptMs =
    std::chrono::duration_cast<std::chrono::milliseconds>(limits::kKeyedWriteKept).count();

TEST(Store, APageIsCutAtItsBytesButHoldsAnItem) {
  Feeder feeder;
  for (const char* key : {"a", "b", "c"}) feeder.put(key, std::string(limits::kValueBytesMax, 'v'));
  const ListPage page = feeder.store.list({"n", "", "", 100, false});
  EXPECT_EQ(page.items.size(), 1U);
  EXPECT_TRUE(page.more);
  EXPECT_EQ(feeder.store.list({"n", "", "", 100, true}).items.size(), 3U) << "keys alone are small";
  EXPECT_EQ(feeder.store.list({"n", "", "b", 100, false}).items[0].key, "c");
}

TEST(Store, NamespacesAreApart) {
  Feeder feeder;
  feeder.write(PutOp{"one", "k", Blob("1"), "", {}});
  feeder.write(PutOp{"two", "k", Blob("2"), "", {}});
  EXPECT_EQ(feeder.store.get("one", "k")->value, "1");
  EXPECT_EQ(feeder.store.get("two", "k")->value, "2");
  EXPECT_EQ(feeder.store.get("onet", "k"), std::nullopt);
  EXPECT_EQ(feeder.store.kv().spaces().size(), 2U);
  feeder.write(BatchOp{"one", {}, {step(StepKind::kDeletePrefix, "")}, {}});
  EXPECT_EQ(feeder.store.get("one", "k"), std::nullopt);
  EXPECT_NE(feeder.store.get("two", "k"), std::nullopt);
  EXPECT_FALSE(feeder.store.kv().spaces().contains("one")) << "one has no keys left";
}

// ---- Atomic batches.

TEST(Store, ABatchWithOneStepRefusedDoesNothing) {
  Feeder feeder;
  feeder.put("a", "1");
  const WriteResult result = feeder.write(
      BatchOp{"n", {}, {step(StepKind::kDelete, "a"), step(StepKind::kPut, "bad\nkey", "x")}, {}});
  EXPECT_EQ(result.outcome, Outcome::kRefused);
  EXPECT_TRUE(result.steps.empty());
  EXPECT_EQ(feeder.store.get("n", "a")->value, "1");
}

TEST(Store, ABatchThatWouldReturnTooMuchDoesNothing) {
  Feeder feeder;
  feeder.put("big", std::string(limits::kValueBytesMax, 'v'));
  const std::vector<BatchStep> steps{step(StepKind::kPut, "new", "x"), step(StepKind::kGet, "big"),
                                     step(StepKind::kGet, "big")};
  EXPECT_EQ(feeder.write(BatchOp{"n", {}, steps, {}}).outcome, Outcome::kTooLarge);
  EXPECT_EQ(feeder.store.get("n", "new"), std::nullopt);
}

// After a deletion of the same batch, a get with a limit returns other keys than before it.
TEST(Store, WhatFollowsDeletedKeysCountsAsReturned) {
  Feeder feeder;
  for (const char* key : {"a1", "a2", "a3"}) feeder.put(key, "small");
  for (const char* key : {"b1", "b2", "b3"}) feeder.put(key, std::string(limits::kValueBytesMax, 'v'));
  BatchStep clear = step(StepKind::kDelete, "a");
  clear.end = "b";
  BatchStep read = step(StepKind::kGet, "a");
  read.end = "c";
  read.number = 3;
  EXPECT_EQ(feeder.write(BatchOp{"n", {}, {read}, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(feeder.write(BatchOp{"n", {}, {clear, read}, {}}).outcome, Outcome::kTooLarge);
  EXPECT_NE(feeder.store.get("n", "a1"), std::nullopt);
}

// A get sees what an earlier step of its batch has put, so that counts towards the size of the response too.
TEST(Store, WhatABatchPutsAndGetsCountsAsReturned) {
  Feeder feeder;
  const BatchStep put = step(StepKind::kPut, "k", std::string(9 * limits::kKiB, 'v'));
  const std::vector<BatchStep> steps{put, step(StepKind::kGet, "k"), step(StepKind::kGet, "k")};
  EXPECT_EQ(feeder.write(BatchOp{"n", {}, steps, {}}, IdempotencyKey{"", "i", 1}).outcome,
            Outcome::kTooLarge);
  EXPECT_EQ(feeder.store.get("n", "k"), std::nullopt);
}

TEST(Store, DeletePrefixIsBounded) {
  Feeder feeder;
  for (size_t i = 0; i <= limits::kDeletePrefixKeysMax; ++i) feeder.put("p" + std::to_string(i), "");
  const BatchOp all{"n", {}, {step(StepKind::kDeletePrefix, "p")}, {}};
  EXPECT_EQ(feeder.write(all).outcome, Outcome::kTooLarge);
  EXPECT_EQ(feeder.store.keys(), limits::kDeletePrefixKeysMax + 1);
  feeder.write(DeleteOp{"n", "p0", {}});
  const WriteResult result = feeder.write(all);
  EXPECT_EQ(result.outcome, Outcome::kOk);
  EXPECT_EQ(result.steps[0].deleted, limits::kDeletePrefixKeysMax);
  EXPECT_EQ(feeder.store.keys(), 0U);
}

// All nodes apply a batch, so one that looks at many expired keys would stop the whole cluster for a while.
TEST(Store, ExpiredKeysCountWhenABatchLooksAtThem) {
  Feeder feeder;
  constexpr size_t kExpired = 2 * limits::kDeletePrefixKeysMax / 3;
  for (size_t i = 0; i < kExpired; ++i) {
    PutOp put{"n", "p" + std::to_string(i), {}, "", {}};
    put.ttl_ms = 1000;
    ASSERT_EQ(feeder.write(put).outcome, Outcome::kOk);
  }
  Compare none;
  none.key = "p";
  none.end = "q";
  none.target = CompareTarget::kExists;
  BatchStep read = step(StepKind::kGet, "p");
  read.end = "q";
  EXPECT_EQ(feeder.write(BatchOp{"n", {none}, {read}, {}}, {}, 2000).outcome, Outcome::kOk);
  EXPECT_EQ(feeder.write(BatchOp{"n", {none, none}, {}, {}}, {}, 2000).outcome, Outcome::kTooLarge);
  EXPECT_EQ(feeder.write(BatchOp{"n", {}, {read, read}, {}}, {}, 2000).outcome, Outcome::kTooLarge);
}

TEST(Store, NobodyWatchesFromBeforeSkippedRevisions) {
  Feeder feeder;
  feeder.put("k", "1");
  const Index before = feeder.store.applied();
  feeder.store.skip_revisions(1000);
  EXPECT_EQ(feeder.store.applied().value, before.value + 1000);
  EXPECT_EQ(feeder.store.change_log().of("n").compacted(), feeder.store.applied());
  feeder.put("k", "2");
  EXPECT_EQ(feeder.store.get("n", "k")->mod_revision.value, before.value + 1001);
  EXPECT_EQ(feeder.store.get("n", "k")->create_revision, before);
}

TEST(Store, RefusesNamesThatMayNotBeWritten) {
  Feeder feeder;
  EXPECT_EQ(feeder.write(PutOp{"_sys", "k", {}, "", {}}).outcome, Outcome::kRefused);
  EXPECT_EQ(feeder.write(PutOp{"n", "", {}, "", {}}).outcome, Outcome::kRefused);
  EXPECT_EQ(feeder.write(BatchOp{"", {}, {step(StepKind::kPut, "k")}, {}}).outcome, Outcome::kRefused);
  EXPECT_EQ(feeder.store.keys(), 0U);
}

// Only the system writes there, and only in batches.
TEST(Store, KeepsSystemKeys) {
  Feeder feeder;
  EXPECT_EQ(feeder.store.system_keys(), 0U);
  EXPECT_EQ(feeder.write(BatchOp{"_sys", {}, {step(StepKind::kPut, "k", "v")}, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(feeder.store.system_keys(), 1U);
  EXPECT_EQ(feeder.store.keys(), 0U) << "clients have none";
  EXPECT_EQ(feeder.write(BatchOp{"_sys", {}, {step(StepKind::kDelete, "k")}, {}}).outcome, Outcome::kOk);
  EXPECT_EQ(feeder.store.system_keys(), 0U);
}

// Every replica skips a command that it can't decode, and the log continues.
TEST(Store, SkipsUndecodableCommands) {
  Feeder feeder;
  const Applied applied = feeder.apply(EntryKind::kCommand, "nonsense");
  EXPECT_FALSE(applied.origin);
  EXPECT_EQ(feeder.store.applied(), Index{2});
  EXPECT_EQ(feeder.put("a", "1"), Outcome::kOk);
}

// ---- The quota.

// ---- Keys that expire. Time is the lease time of entries.

class StoreExpiry : public ::testing::Test {
 protected:
  WriteResult put(const std::string& key, int64_t lease_ms, int64_t ttl_ms) {
    return feeder.write(PutOp{"n", key, Blob(std::string("v")), "t", {}, ttl_ms}, {}, lease_ms);
  }
  bool is_there(const std::string& key) const { return feeder.store.get("n", key).has_value(); }
  void pass_until(int64_t lease_ms) {
    feeder.apply(EntryKind::kLeader, serialized(LeaderRecord{"a", LeaderCause::kTimeout}), {lease_ms, 0});
  }
  Feeder feeder;
};

TEST_F(StoreExpiry, AKeyIsGoneFromItsTimeOn) {
  const size_t empty = feeder.store.bytes();
  EXPECT_TRUE(put("short", 1'000, 500).created);
  EXPECT_TRUE(put("long", 1'000, 5'000).created);
  EXPECT_EQ(feeder.store.next_expiry()->lease_ms, 1'500);
  pass_until(1'499);
  EXPECT_TRUE(is_there("short"));
  pass_until(1'500);
  EXPECT_FALSE(is_there("short"));
  EXPECT_TRUE(is_there("long"));
  EXPECT_FALSE(std::prev(feeder.store.change_log().of("n").end())->after) << "watches get a deletion";
  const WriteResult again = put("short", 1'600, 0);
  EXPECT_TRUE(again.created);
  EXPECT_EQ(again.record.version, 1U);
  pass_until(1'000'000);
  EXPECT_TRUE(is_there("short")) << "it was written without a time";
  EXPECT_FALSE(is_there("long"));
  EXPECT_FALSE(feeder.store.next_expiry());
  EXPECT_EQ(feeder.write(DeleteOp{"n", "short", {}}).outcome, Outcome::kOk);
  EXPECT_EQ(feeder.store.bytes(), empty);
}

TEST_F(StoreExpiry, WritingItAgainGivesItMoreTime) {
  put("key", 1'000, 500);
  EXPECT_EQ(put("key", 1'400, 500).record.version, 2U);
  pass_until(1'600);
  EXPECT_TRUE(is_there("key"));
  pass_until(1'900);
  EXPECT_FALSE(is_there("key"));
}

// More keys than one entry may remove. None of them may be seen, and each can be written as a new one.
TEST_F(StoreExpiry, ManyAtOnceAreGoneTogether) {
  constexpr size_t kCount = 3 * limits::kKeysExpiredPerApplyMax;
  for (size_t i = 0; i < kCount; ++i) put("key" + std::to_string(i), 1'000, 500);
  put("other", 2'000, 0);
  EXPECT_EQ(feeder.store.list({"n", "", "", 10'000, true}).items.size(), 1U);
  EXPECT_EQ(feeder.store.keys(), 1 + 2 * limits::kKeysExpiredPerApplyMax);
  const std::string last = "key99";
  EXPECT_FALSE(is_there(last));
  EXPECT_EQ(feeder.write(DeleteOp{"n", last, {}}, {}, 2'000).outcome, Outcome::kNotFound);
  EXPECT_TRUE(put(last, 2'000, 0).created);
  EXPECT_EQ(feeder.store.get("n", last)->version, 1U);
  pass_until(2'000);
  EXPECT_EQ(feeder.store.keys(), 2U);
}

TEST_F(StoreExpiry, IsPartOfCheckpoints) {
  put("key", 1'000, 500);
  feeder.write(BatchOp{"n", {}, {{StepKind::kPut, "other", Blob(std::string("v")), "t", 700}}, {}}, {},
               1'000);
  StoreLoader loader(feeder.store.base());
  feeder.store.for_each_row([&](std::string_view key, const RowValue& value) {
    EXPECT_EQ(loader.add(key, value.text()).message(), "");
  });
  Result<Store> loaded = std::move(loader).finish(feeder.store.hash());
  ASSERT_TRUE(loaded.ok()) << loaded.message();
  auto& copy = *loaded;
  EXPECT_EQ(copy.next_expiry(), feeder.store.next_expiry());
  EXPECT_EQ(copy.get("n", "other")->expires_lease_ms, 1'700);
}

class StoreQuota : public ::testing::Test {
 protected:
  // Fills the state until less than one value of maximum size fits into the quota.
  StoreQuota() {
    low_[static_cast<size_t>(Ceiling::kStateBytes)] = kQuota;
    ceilings.set(&low_);
    fill(feeder);
  }
  ~StoreQuota() override { ceilings.set(nullptr); }
  static void fill(Feeder& feeder) {
    const std::string value(limits::kValueBytesMax, 'v');
    for (size_t i = 0; feeder.put("full" + std::to_string(i), value) == Outcome::kOk; ++i) continue;
  }

  static constexpr size_t kQuota = 16 * limits::kMiB;  // to fill production's takes seconds
  Feeder feeder;

 private:
  Ceilings low_{};
};

TEST_F(StoreQuota, ARefusalLeavesStateAndHashAsTheyWere) {
  // Only the number of refused commands may influence the state, not their content. So two stores are
  // compared: one refuses the command, in the other its condition fails.
  const size_t bytes = feeder.store.bytes();
  const size_t keys = feeder.store.keys();
  EXPECT_LE(bytes, kQuota);
  Feeder other;
  fill(other);
  Store& refused = feeder.store;
  Store& failed = other.store;
  const auto apply = [](Store& store, Expected expected) {
    const Command command{
        {kOrigin, 100'000, 100'000},
        {},
        PutOp{"n", "one more", Blob(std::string(limits::kValueBytesMax, 'v')), "", expected}};
    return store
        .apply({store.applied().next(), Term{1}, EntryKind::kCommand, {}, Blob(encode_command(command))})
        .result.outcome;
  };
  EXPECT_EQ(apply(refused, {}), Outcome::kQuotaExceeded);
  EXPECT_EQ(apply(failed, Index{77}), Outcome::kPreconditionFailed);
  EXPECT_EQ(refused.bytes(), bytes);
  EXPECT_EQ(refused.keys(), keys);
  EXPECT_EQ(refused.get("n", "one more"), std::nullopt);
  EXPECT_EQ(refused.hash(), failed.hash());
}

TEST_F(StoreQuota, ABatchThatDoesNotFitDoesNothing) {
  const size_t keys = feeder.store.keys();
  const BatchOp batch{
      "n",
      {},
      {step(StepKind::kDelete, "full0"), step(StepKind::kPut, "x", std::string(limits::kValueBytesMax, 'v'))},
      {}};
  EXPECT_EQ(feeder.write(batch).outcome, Outcome::kQuotaExceeded);
  EXPECT_EQ(feeder.store.keys(), keys);
  EXPECT_NE(feeder.store.get("n", "full0"), std::nullopt);
}

// Deletions must work in a full store.
TEST_F(StoreQuota, DeletingMakesRoom) {
  EXPECT_EQ(feeder.write(DeleteOp{"n", "full0", {}}).outcome, Outcome::kOk);
  EXPECT_EQ(feeder.put("again", std::string(limits::kValueBytesMax, 'v')), Outcome::kOk);
}

// The refusal says nothing about the request, so the same idempotency key may be used again once there is
// space.
TEST_F(StoreQuota, ARefusalIsNotStoredUnderItsIdempotencyKey) {
  const PutOp big{"n", "k", Blob(std::string(limits::kValueBytesMax, 'v')), "", {}};
  EXPECT_EQ(feeder.write(big, IdempotencyKey{"", "i", 1}).outcome, Outcome::kQuotaExceeded);
  feeder.write(DeleteOp{"n", "full0", {}});
  EXPECT_EQ(feeder.write(big, IdempotencyKey{"", "i", 1}).outcome, Outcome::kOk);
}

// The quota covers keys, values and stored responses. A batch of gets adds no key, but its response is
// stored, so it must respect the quota too.
TEST_F(StoreQuota, StoredResponsesDoNotExceedIt) {
  feeder.put("fill", std::string(kQuota - feeder.store.bytes() - 20 * limits::kKiB, 'v'));
  feeder.write(DeleteOp{"n", "full0", {}});
  feeder.put("answer", std::string(15 * limits::kKiB, 'v'));
  for (int i = 0; i < 200; ++i) {
    (void)feeder.write(BatchOp{"n", {}, {step(StepKind::kGet, "answer")}, {}},
                       IdempotencyKey{"", std::to_string(i), 1});
  }
  EXPECT_LE(feeder.store.bytes(), kQuota);
}

TEST(StoreKeyed, ARepeatedRequestIsAnsweredAndNotDone) {
  Feeder feeder;
  const PutOp put{"n", "k", Blob("1"), "", {}};
  const WriteResult first = feeder.write(put, key("i"));
  EXPECT_TRUE(first.created);
  feeder.put("k", "2");
  EXPECT_EQ(feeder.write(put, key("i")), first) << "with the revision it had";
  EXPECT_EQ(feeder.store.get("n", "k")->value, "2");
}

TEST(StoreKeyed, FailuresAreStoredToo) {
  Feeder feeder;
  const PutOp put{"n", "k", Blob("1"), "", Index{99}};
  const WriteResult first = feeder.write(put, key("i"));
  EXPECT_EQ(first.outcome, Outcome::kPreconditionFailed);
  EXPECT_EQ(feeder.write(put, key("i")), first);
}

TEST(StoreKeyed, AnotherRequestUnderTheKeyIsRefusedAndNotDone) {
  Feeder feeder;
  feeder.write(PutOp{"n", "k", Blob("1"), "", {}}, key("i", 1));
  EXPECT_EQ(feeder.write(PutOp{"n", "k", Blob("2"), "", {}}, key("i", 2)).outcome, Outcome::kKeyReused);
  EXPECT_EQ(feeder.store.get("n", "k")->value, "1");
}

TEST(StoreKeyed, ARefusedRequestIsNotKept) {
  Feeder feeder;
  EXPECT_EQ(feeder.write(PutOp{"_n", "k", {}, "", {}}, key("i", 1)).outcome, Outcome::kRefused);
  EXPECT_EQ(feeder.write(PutOp{"n", "k", {}, "", {}}, key("i", 2)).outcome, Outcome::kOk);
}

// Only lease time counts, whatever the entry's wall clock says.
TEST(StoreKeyed, ResponsesExpireByLeaseTime) {
  Feeder feeder;
  const PutOp put{"n", "k", Blob("1"), "", {}};
  const WriteResult first = feeder.write(put, key("i"), 1000);
  EXPECT_EQ(feeder.write(put, key("i"), 1000 + kKeptMs - 1), first);
  const WriteResult again = feeder.write(put, key("i"), 1000 + kKeptMs);
  EXPECT_FALSE(again.created);
  EXPECT_EQ(again.record.version, 2U);
}

TEST(StoreKeyed, ResponsesHaveABudgetOfTheirOwn) {
  Feeder feeder;
  feeder.store.set_response_limits({2'000, 600'000});
  const size_t before = feeder.store.bytes();
  feeder.write(DeleteOp{"n", "absent", {}}, key("first"));
  EXPECT_EQ(feeder.store.bytes(), before);
  Outcome last = Outcome::kNotFound;
  for (int i = 0; last == Outcome::kNotFound; ++i)
    last = feeder.write(DeleteOp{"n", "absent", {}}, key(std::to_string(i))).outcome;
  EXPECT_EQ(last, Outcome::kKeyCapReached);
  EXPECT_EQ(feeder.write(DeleteOp{"n", "absent", {}}, key("first")).outcome, Outcome::kNotFound)
      << "what is stored is still answered";
  EXPECT_EQ(feeder.write(PutOp{"n", "k", Blob("1"), "", {}}, key("new")).outcome, Outcome::kKeyCapReached);
  EXPECT_EQ(feeder.store.get("n", "k"), std::nullopt);
  EXPECT_EQ(feeder.store.response_wait_ms(), 600'000);
  EXPECT_EQ(feeder.write(PutOp{"n", "k", Blob("1"), "", {}}, key("new"), 600'000).outcome, Outcome::kOk);
}

TEST(StoreKeyed, AKeyedBatchWithALargeAnswerIsRefused) {
  Feeder feeder;
  feeder.put("big", std::string(limits::kKeyedAnswerBytesMax, 'v'));
  const BatchOp get{"n", {}, {step(StepKind::kGet, "big")}, {}};
  EXPECT_EQ(feeder.write(get, key("i")).outcome, Outcome::kTooLarge);
  EXPECT_EQ(feeder.write(get).outcome, Outcome::kOk) << "it is only too large to be kept";
}

// The limit covers the whole response, including what describes the values.
TEST(StoreKeyed, AStoredResponseHasAMaximumSize) {
  Feeder feeder;
  std::vector<BatchStep> gets;
  for (size_t i = 0; i < limits::kBatchOpsMax; ++i) {
    const std::string name = "k" + std::to_string(i);
    feeder.write(
        PutOp{"n", name, Blob(std::string(50, 'v')), std::string(limits::kContentTypeBytesMax, 't'), {}});
    gets.push_back(step(StepKind::kGet, name));
  }
  const WriteResult result = feeder.write(BatchOp{"n", {}, gets, {}}, key("i"));
  EXPECT_TRUE(result.outcome == Outcome::kTooLarge ||
              encode_result(result).size() <= limits::kKeyedAnswerBytesMax)
      << encode_result(result).size() << " bytes";
}

// ---- Writes that are in the log twice.

class StoreTwice : public ::testing::Test {
 protected:
#ifdef PATRONUS_MUTANTS
  // The active mutant is global, so every test resets it.
  void TearDown() override { set_mutant(""); }
#endif
  // Applies the same command twice. Returns how often the key was written.
  static uint64_t version_after_two_copies() {
    Feeder feeder;
    const std::string command = encode_command({{kOrigin, 50, 1}, {}, PutOp{"n", "k", Blob("1"), "", {}}});
    const Applied first = feeder.apply(EntryKind::kCommand, command);
    const Applied second = feeder.apply(EntryKind::kCommand, command);
    EXPECT_EQ(first.origin, second.origin);
    return feeder.store.get("n", "k")->version;
  }
};

TEST_F(StoreTwice, TheSecondCopyIsNotDone) { EXPECT_EQ(version_after_two_copies(), 1U); }

#ifdef PATRONUS_MUTANTS
TEST_F(StoreTwice, TheMutantDoesItTwice) {
  set_mutant("kNoDeduplication");
  EXPECT_EQ(version_after_two_copies(), 2U);
}
#endif

TEST(Store, AWriteOfAnUnknownDataDirectoryIsRefused) {
  Feeder feeder;
  const Command command{{Incarnation{99}, 1, 1}, {}, PutOp{"n", "k", Blob("1"), "", {}}};
  EXPECT_EQ(feeder.apply(EntryKind::kCommand, encode_command(command)).result.outcome, Outcome::kRefused);
  EXPECT_EQ(feeder.store.get("n", "k"), std::nullopt);
}

// ---- The history of leaders.

std::string leader(const NodeId& id, LeaderCause cause = LeaderCause::kTimeout) {
  return serialized(LeaderRecord{id, cause});
}

TEST(StoreHistory, TheLatestLeaderComesFirst) {
  Feeder feeder;
  feeder.apply(EntryKind::kLeader, leader("a", LeaderCause::kStart), {5, 6});
  feeder.apply(EntryKind::kLeader, leader("b", LeaderCause::kCrash), {7, 8});
  const History history = feeder.store.history();
  ASSERT_EQ(history.changes.size(), 2U);
  EXPECT_EQ(history.changes[0], (LeaderChange{Index{3}, Term{1}, "b", LeaderCause::kCrash, {7, 8}}));
  EXPECT_EQ(history.changes[1], (LeaderChange{Index{2}, Term{1}, "a", LeaderCause::kStart, {5, 6}}));
  EXPECT_EQ(history.total, 2U);
}

TEST(StoreHistory, KeepsABoundedNumberAndCountsAll) {
  Feeder feeder;
  const size_t count = limits::kHistoryLeadersMax + 7;
  for (size_t i = 0; i < count; ++i) feeder.apply(EntryKind::kLeader, leader("n" + std::to_string(i)));
  const History history = feeder.store.history();
  EXPECT_EQ(history.changes.size(), limits::kHistoryLeadersMax);
  EXPECT_EQ(history.changes.front().leader, "n" + std::to_string(count - 1));
  EXPECT_EQ(history.changes.back().leader, "n7");
  EXPECT_EQ(history.total, count);
  EXPECT_EQ(feeder.store.leader_changes(), count);
}

// Every node shows the leader history, so each of its parts must influence the hash.
TEST(StoreHistory, IsPartOfTheHash) {
  const auto hash = [](const NodeId& id, LeaderCause cause, uint64_t term, Stamp stamp) {
    Feeder feeder;
    (void)feeder.store.apply(
        {feeder.store.applied().next(), Term{term}, EntryKind::kLeader, stamp, Blob(leader(id, cause))});
    return feeder.store.hash();
  };
  const uint64_t one = hash("a", LeaderCause::kStart, 1, {1, 1});
  EXPECT_EQ(one, hash("a", LeaderCause::kStart, 1, {1, 1}));
  EXPECT_NE(one, hash("b", LeaderCause::kStart, 1, {1, 1}));
  EXPECT_NE(one, hash("a", LeaderCause::kCrash, 1, {1, 1}));
  EXPECT_NE(one, hash("a", LeaderCause::kStart, 2, {1, 1})) << "the term is shown";
  EXPECT_NE(one, hash("a", LeaderCause::kStart, 1, {1, 2})) << "the time is shown";
}

}  // namespace
}  // namespace patronus::store_test
