// A write that is in the log twice takes effect once, and the memory that this needs is bounded.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <set>
#include <vector>

#include "core/base/limits.h"
#include "core/state/idempotency/deduplication.h"
#include "sim/hooks/hooks.h"

namespace patronus::deduplication_test {
namespace {

using Verdict = Deduplication::Verdict;
constexpr Incarnation kA{11};
constexpr Incarnation kB{22};

class DeduplicationTest : public ::testing::Test {
 protected:
  DeduplicationTest() { deduplication_.set_origins({kA, kB}); }
#ifdef PATRONUS_MUTANTS
  // The active mutant is global, so every test resets it.
  void TearDown() override { set_mutant(""); }
#endif

  Verdict note(Incarnation who, uint64_t sequence, uint64_t resolved_below = 1) {
    return deduplication_.note({who, sequence, resolved_below}, protocol::kOldest);
  }

  Deduplication deduplication_;
};

// Scenario 36: the leader received the write and was lost, so the write was sent to the next leader too.
TEST_F(DeduplicationTest, ARepeatedWriteIsRecognized) {
  EXPECT_EQ(note(kA, 1), Verdict::kFirst);
  EXPECT_EQ(note(kA, 1), Verdict::kRepeated);
  EXPECT_EQ(note(kA, 2), Verdict::kFirst);
  EXPECT_EQ(note(kA, 1), Verdict::kRepeated);
}

TEST_F(DeduplicationTest, NodesNumberTheirWritesEachForItself) {
  EXPECT_EQ(note(kA, 1), Verdict::kFirst);
  EXPECT_EQ(note(kB, 1), Verdict::kFirst);
}

// Writes are sent in parallel and may be in the log in any order.
TEST_F(DeduplicationTest, OrderDoesNotMatter) {
  EXPECT_EQ(note(kA, 5), Verdict::kFirst);
  EXPECT_EQ(note(kA, 3), Verdict::kFirst);
  EXPECT_EQ(note(kA, 5), Verdict::kRepeated);
  EXPECT_EQ(note(kA, 4), Verdict::kFirst);
}

// Below the floor, single writes aren't remembered, and every write is refused: its origin has the result or
// has given up.
TEST_F(DeduplicationTest, AResolvedWriteIsNotAppliedAgain) {
  EXPECT_EQ(note(kA, 1), Verdict::kFirst);
  EXPECT_EQ(note(kA, 4, 4), Verdict::kFirst);
  EXPECT_EQ(note(kA, 1), Verdict::kRepeated);
  EXPECT_EQ(note(kA, 2), Verdict::kRepeated) << "it never came, but nobody waits for it";
  EXPECT_EQ(note(kA, 4), Verdict::kRepeated);
}

TEST_F(DeduplicationTest, AFloorNeverGoesBack) {
  EXPECT_EQ(note(kA, 9, 9), Verdict::kFirst);
  EXPECT_EQ(note(kA, 10, 2), Verdict::kFirst);
  EXPECT_EQ(note(kA, 5, 2), Verdict::kRepeated);
}

TEST_F(DeduplicationTest, WritesOutsideTheWindowAreRefused) {
  EXPECT_EQ(note(kA, limits::kWritesInFlightMax), Verdict::kFirst);
  EXPECT_EQ(note(kA, limits::kWritesInFlightMax + 1), Verdict::kRefused);
  EXPECT_EQ(note(kA, limits::kWritesInFlightMax + 1, 2), Verdict::kFirst)
      << "the window moved with the floor";
  EXPECT_EQ(note(kA, ~uint64_t{0}, 2), Verdict::kRefused);
}

// After a restart, sequence numbers continue far above the old ones. The first write of the new boot raises
// the floor.
TEST_F(DeduplicationTest, ANewBootMovesTheWindow) {
  const uint64_t boot = uint64_t{2} << limits::kSequenceBitsPerBoot;
  EXPECT_EQ(note(kA, 7), Verdict::kFirst);
  EXPECT_EQ(note(kA, boot + 1, boot + 1), Verdict::kFirst);
  EXPECT_EQ(note(kA, 7), Verdict::kRepeated);
}

TEST_F(DeduplicationTest, OnlyMembersMayWrite) {
  EXPECT_EQ(note(Incarnation{33}, 1), Verdict::kRefused);
  deduplication_.set_origins({kA, Incarnation{33}});
  EXPECT_EQ(note(Incarnation{33}, 1), Verdict::kFirst);
  EXPECT_EQ(note(kB, 1), Verdict::kRefused);
}

TEST_F(DeduplicationTest, ARemainingMemberKeepsItsWindow) {
  EXPECT_EQ(note(kA, 1), Verdict::kFirst);
  deduplication_.set_origins({kA, Incarnation{33}});
  EXPECT_EQ(note(kA, 1), Verdict::kRepeated);
}

// A refused write must not make a later valid one look repeated.
TEST_F(DeduplicationTest, ARefusedWriteIsNotRemembered) {
  const uint64_t before = deduplication_.hash();
  EXPECT_EQ(note(kA, limits::kWritesInFlightMax + 1), Verdict::kRefused);
  EXPECT_EQ(note(Incarnation{33}, 1), Verdict::kRefused);
  EXPECT_EQ(deduplication_.hash(), before);
}

#ifdef PATRONUS_MUTANTS
// Without the protection, the second copy counts as the first. ARepeatedWriteIsKnown detects that.
TEST_F(DeduplicationTest, TheMutantTakesEverythingTwice) {
  set_mutant("kNoDeduplication");
  EXPECT_EQ(note(kA, 1), Verdict::kFirst);
  EXPECT_EQ(note(kA, 1), Verdict::kFirst);
}
#endif

Verdict expected_verdict(const std::set<uint64_t>& noted, uint64_t floor, uint64_t sequence) {
  if (sequence < floor || noted.contains(sequence)) return Verdict::kRepeated;
  return sequence - floor < limits::kWritesInFlightMax ? Verdict::kFirst : Verdict::kRefused;
}

// Compared with a model that forgets nothing.
RC_GTEST_PROP(DeduplicationModel, AgreesWithOneThatForgetsNothing, ()) {
  Deduplication deduplication;
  deduplication.set_origins({kA});
  std::set<uint64_t> noted;
  uint64_t floor = 1;
  const int steps = *rc::gen::inRange(1, 80);
  for (int i = 0; i < steps; ++i) {
    const auto sequence = *rc::gen::inRange<uint64_t>(1, 40) + (*rc::gen::inRange(0, 20) == 0 ? 5000 : 0);
    const auto resolved_below = *rc::gen::inRange<uint64_t>(0, sequence + 1);
    // A repeated write doesn't raise the floor; its first copy did.
    const bool repeated = sequence < floor || noted.contains(sequence);
    if (!repeated) floor = std::max(floor, resolved_below);
    const Verdict expected = expected_verdict(noted, floor, sequence);
    RC_ASSERT(deduplication.note({kA, sequence, resolved_below}, protocol::kOldest) == expected);
    if (expected == Verdict::kFirst) noted.insert(sequence);
  }
}

// The hash depends only on what is remembered: not on the order of the writes, but on each of them.
RC_GTEST_PROP(DeduplicationModel, TheHashIsOfWhatIsRemembered, ()) {
  const auto sequences = *rc::gen::unique<std::vector<uint64_t>>(rc::gen::inRange<uint64_t>(1, 1000));
  Deduplication forwards;
  Deduplication backwards;
  for (Deduplication* one : {&forwards, &backwards}) one->set_origins({kA});
  for (auto at = sequences.begin(); at != sequences.end(); ++at)
    (void)forwards.note({kA, *at, 1}, protocol::kOldest);
  for (auto at = sequences.rbegin(); at != sequences.rend(); ++at)
    (void)backwards.note({kA, *at, 1}, protocol::kOldest);
  RC_ASSERT(forwards.hash() == backwards.hash());
  (void)forwards.note({kA, 2000, 1}, protocol::kOldest);
  RC_ASSERT(forwards.hash() != backwards.hash());
}

// Once all members have left, nothing is remembered, and the hash is that of the empty state.
TEST(DeduplicationModel, TheHashForgetsRemovedWindows) {
  Deduplication deduplication;
  const uint64_t nothing = deduplication.hash();
  deduplication.set_origins({kA, kB});
  for (uint64_t i = 1; i < 50; ++i)
    (void)deduplication.note({i % 2 == 0 ? kA : kB, i, i / 2}, protocol::kOldest);
  deduplication.set_origins({});
  EXPECT_EQ(deduplication.hash(), nothing);
}

TEST_F(DeduplicationTest, AWideWindowKeepsEachNumberInItsRow) {
  constexpr protocol::Version kWide = protocol::kWideWindows;
  const std::set<uint64_t> applied{2, 4'096, 4'097, 4'105, limits::kWideWindowWrites};
  for (const uint64_t sequence : applied)
    EXPECT_EQ(deduplication_.note({kA, sequence, 1}, kWide), Verdict::kFirst);
  EXPECT_EQ(deduplication_.note({kA, limits::kWideWindowWrites + 1, 1}, kWide), Verdict::kRefused);
  Deduplication loaded;
  for_each_row_of(deduplication_, [&](std::string_view key, const RowValue& value) {
    EXPECT_EQ(loaded.load_row(key, value.text(), {}), std::nullopt);
    EXPECT_NE(Deduplication().load_row(key, value.text() + '\0', {}), std::nullopt);
  });
  EXPECT_EQ(loaded.hash(), deduplication_.hash());
  for (uint64_t sequence = 1; sequence < 4'200; ++sequence)
    EXPECT_EQ(loaded.note({kA, sequence, 1}, kWide) == Verdict::kRepeated, applied.contains(sequence))
        << sequence;
}

}  // namespace
}  // namespace patronus::deduplication_test
