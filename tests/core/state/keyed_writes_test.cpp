// Stored responses for idempotency keys: the same request gets the same response, a different one is refused,
// and every response expires.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/state/idempotency/keyed_writes.h"
#include "tests/mutant_guard.h"

namespace patronus::keyed_writes_test {
namespace {

constexpr int64_t kKeptMs =
    std::chrono::duration_cast<std::chrono::milliseconds>(limits::kKeyedWriteKept).count();

WriteResult answer(uint64_t revision) {
  WriteResult result;
  result.revision = Index{revision};
  return result;
}

Stamp lease(int64_t ms) { return {ms, 0}; }

std::optional<Outcome> outcome(const KeyedWrites& kept, const IdempotencyKey& key) {
  const std::optional<WriteResult> found = kept.answer(key);
  return found ? std::optional(found->outcome) : std::nullopt;
}

TEST(KeyedWrites, ANewKeyHasNoAnswer) {
  const KeyedWrites kept;
  EXPECT_EQ(kept.answer({"u", "k", 1}), std::nullopt);
  EXPECT_EQ(kept.bytes(), 0U);
}

TEST(KeyedWrites, TheSameRequestGetsTheSameAnswer) {
  KeyedWrites kept;
  kept.keep({"u", "k", 1}, answer(7), lease(0));
  EXPECT_EQ(kept.answer({"u", "k", 1}), answer(7));
}

// If a different request got the first one's response, the client would believe that it was written.
TEST(KeyedWrites, AnotherRequestUnderTheKeyIsRefused) {
  KeyedWrites kept;
  kept.keep({"u", "k", 1}, answer(7), lease(0));
  EXPECT_EQ(outcome(kept, {"u", "k", 2}), Outcome::kKeyReused);
}

// User and key are compared separately, not as one joined text.
TEST(KeyedWrites, KeysAreEachUsersOwn) {
  KeyedWrites kept;
  kept.keep({"u", "k", 1}, answer(7), lease(0));
  EXPECT_EQ(kept.answer({"v", "k", 2}), std::nullopt);
  EXPECT_EQ(kept.answer({"", "uk", 2}), std::nullopt);
  EXPECT_EQ(kept.answer({"uk", "", 2}), std::nullopt);
}

// Responses expire by lease time, so time without a leader doesn't count.
TEST(KeyedWrites, AreKeptForADayOfLeaseTime) {
  KeyedWrites kept;
  kept.keep({"u", "k", 1}, answer(7), lease(1000));
  kept.expire(Stamp{1000 + kKeptMs - 1, 99 * kKeptMs});
  EXPECT_TRUE(kept.answer({"u", "k", 1}));
  kept.expire(lease(1000 + kKeptMs));
  EXPECT_EQ(kept.answer({"u", "k", 1}), std::nullopt);
  EXPECT_EQ(kept.bytes(), 0U);
  EXPECT_EQ(kept.hash(), KeyedWrites().hash());
}

TEST(KeyedWrites, ExpireABoundedNumberAtATime) {
  KeyedWrites kept;
  const size_t count = limits::kKeyedExpiredPerApplyMax + 10;
  for (size_t i = 0; i < count; ++i) kept.keep({"u", std::to_string(i), 1}, answer(i), lease(0));
  const size_t each = kept.bytes();
  kept.expire(lease(kKeptMs));
  EXPECT_EQ(kept.answer({"u", "0", 1}), std::nullopt);
  EXPECT_EQ(kept.answer({"u", std::to_string(limits::kKeyedExpiredPerApplyMax - 1), 1}), std::nullopt);
  EXPECT_TRUE(kept.answer({"u", std::to_string(limits::kKeyedExpiredPerApplyMax), 1}));
  EXPECT_LT(kept.bytes(), each);
  kept.expire(lease(kKeptMs));
  EXPECT_EQ(kept.bytes(), 0U);
}

// ---- The budget.

constexpr int64_t kMinute = 60'000;

// A program that writes at a steady pace, each time with a new idempotency key. It counts refused writes.
class Program {
 public:
  explicit Program(std::string user) : user_(std::move(user)) {}

  bool write(KeyedWrites& kept, int64_t at_ms) {
    if (kept.make_room(user_, lease(at_ms))) {
      ++refused;
      return false;
    }
    kept.keep({user_, std::to_string(++written), 1}, answer(++revision), lease(at_ms));
    return true;
  }
  std::optional<WriteResult> first_answer(const KeyedWrites& kept) const {
    return kept.answer({user_, "1", 1});
  }

  size_t written = 0;
  size_t refused = 0;
  static inline uint64_t revision = 0;

 private:
  std::string user_;
};

KeyedWrites with_limits(size_t bytes) {
  KeyedWrites kept;
  kept.set_limits({bytes, 10 * kMinute});
  return kept;
}

TEST(KeyedWritesBudget, TheOldestResponsesAreRemovedWhenTheBudgetIsFull) {
  KeyedWrites kept = with_limits(100'000);
  Program program("u");
  for (int64_t at = 0; at < 24 * 60 * kMinute; at += 5'000) program.write(kept, at);
  EXPECT_EQ(program.refused, 0U);
  EXPECT_LE(kept.bytes(), 101'000U);
  EXPECT_GT(kept.bytes(), 99'000U) << "what there is room for stays";
  EXPECT_EQ(program.first_answer(kept), std::nullopt);
  EXPECT_TRUE(kept.answer({"u", std::to_string(program.written - 119), 1})) << "ten minutes are kept";
}

// While there is space, a response is kept longer than ten minutes.
TEST(KeyedWritesBudget, NothingIsRemovedWhileThereIsSpace) {
  KeyedWrites kept = with_limits(100'000);
  Program program("u");
  for (int64_t at = 0; at < 5 * 60 * kMinute; at += 2 * kMinute) program.write(kept, at);
  EXPECT_TRUE(program.first_answer(kept));
}

TEST(KeyedWritesBudget, AUserAboveTheBudgetIsToldWhenThereWillBeSpace) {
  KeyedWrites kept = with_limits(100'000);
  Program program("u");
  int64_t at = 7;
  while (program.write(kept, at)) at += 100;
  EXPECT_TRUE(program.first_answer(kept)) << "none younger than ten minutes made way";
  EXPECT_EQ(kept.last_refused()->user, "u");
  const int64_t wait = kept.wait_ms();
  EXPECT_EQ(wait, 7 + 10 * kMinute - at) << "until the first one has grown old";
  EXPECT_FALSE(program.write(kept, at + wait - 1));
  EXPECT_EQ(kept.wait_ms(), 1);
  EXPECT_TRUE(program.write(kept, at + wait));
}

TEST(KeyedWritesBudget, TheMutantRemovesRecentResponses) {
  const test::MutantGuard guard("kEvictRecentResponses");
  KeyedWrites kept = with_limits(2'000);
  Program program("u");
  for (int64_t at = 0; at < 100; ++at) program.write(kept, at);
  EXPECT_FALSE(program.first_answer(kept));
}

// If one user fills the budget, others can still write.
TEST(KeyedWritesBudget, OthersCanStillWrite) {
  KeyedWrites kept = with_limits(100'000);
  Program flood("u");
  Program other("v");
  for (int64_t at = 0; at < 60 * kMinute; at += 10) {
    flood.write(kept, at);
    if (at % 20'000 == 0) other.write(kept, at);
  }
  EXPECT_GT(flood.refused, 0U);
  EXPECT_EQ(other.refused, 0U);
  EXPECT_LE(kept.bytes(), 101'000U);
}

// If others have taken the free space, the user with the most responses has to wait longer.
TEST(KeyedWritesBudget, TheWaitCountsAllResponsesThatMustGetOlder) {
  KeyedWrites kept = with_limits(100'000);
  Program first("u");
  Program second("v");
  int64_t at = 0;
  while (first.write(kept, at)) at += 100;
  while (second.write(kept, at)) at += 100;
  EXPECT_FALSE(first.write(kept, at));
  const int64_t wait = kept.wait_ms();
  EXPECT_FALSE(first.write(kept, at + wait - 1));
  EXPECT_TRUE(first.write(kept, at + wait));
  EXPECT_GT(wait, 10 * kMinute - at) << "the oldest one alone is not enough";
}

// The decision depends only on the rows, so a restarted node decides the same.
TEST(KeyedWritesBudget, ALoadedStateRefusesTheSame) {
  KeyedWrites kept = with_limits(100'000);
  Program program("u");
  int64_t at = 0;
  while (program.write(kept, at)) at += 1'000;
  KeyedWrites loaded = with_limits(100'000);
  for_each_row(kept, [&](std::string_view key, const RowValue& value) {
    EXPECT_EQ(loaded.load_row(key, value.text(), {}), std::nullopt);
  });
  EXPECT_EQ(loaded.bytes(), kept.bytes());
  EXPECT_EQ(loaded.hash(), kept.hash());
  for (; at < 30 * kMinute; at += 250)
    ASSERT_EQ(loaded.make_room("u", lease(at)), kept.make_room("u", lease(at))) << at;
  EXPECT_EQ(loaded.hash(), kept.hash());
}

RC_GTEST_PROP(KeyedWrites, TheHashTellsStatesApart, (uint64_t body, uint64_t revision, int64_t at)) {
  KeyedWrites one;
  KeyedWrites same;
  KeyedWrites other;
  one.keep({"u", "k", body}, answer(revision), lease(at));
  same.keep({"u", "k", body}, answer(revision), lease(at));
  RC_ASSERT(one.hash() == same.hash());
  switch (*rc::gen::inRange(0, 4)) {
    case 0:
      other.keep({"u", "k", body + 1}, answer(revision), lease(at));
      break;
    case 1:
      other.keep({"u", "k", body}, answer(revision + 1), lease(at));
      break;
    case 2:
      other.keep({"u", "k", body}, answer(revision), lease(at ^ 1));
      break;
    default:
      other.keep({"u", "l", body}, answer(revision), lease(at));
      break;
  }
  RC_ASSERT(one.hash() != other.hash());
}

}  // namespace
}  // namespace patronus::keyed_writes_test
