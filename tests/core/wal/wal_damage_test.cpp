// Damage in the log: a torn last batch is truncated, everything else is reported as corruption.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/epoch_store.h"
#include "core/wal/format.h"
#include "core/wal/recovery.h"
#include "sim/hooks/hooks.h"
#include "tests/core/wal/wal_history.h"

namespace patronus::wal::wal_damage_test {
namespace {

using namespace wal_history;

// The segment after the one that the encoder writes now.
Position next_segment(const Encoder& encoder) {
  Position next = encoder.position();
  ++next.segment;
  next.offset = limits::kWalSegmentHeaderBytes;
  return next;
}

// The next segment may exist before its first batch is written.
TEST(WalDamage, AnEmptyNextSegmentIsNoDamage) {
  for (const bool with_header : {true, false}) {
    Disk disk;
    disk.create(1);
    Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
    disk.write(encoder.encode(std::vector<Persist>{{PersistId{1}, HardState{Term{1}, "", {}, 1}, {}}}));
    disk.create(next_segment(encoder));
    if (!with_header) disk.at(2).assign(kSmallSegment, '\0');
    const Recovered recovered = disk.recovered();
    EXPECT_EQ(recovered.verdict, Verdict::kWhole);
    EXPECT_EQ(recovered.position, encoder.position());
  }
}

// A node stops before it uses the new segment, and goes on in the one before after its next start.
TEST(WalDamage, ABatchMayBeNewerThanTheSegmentAfterIt) {
  Disk disk;
  disk.create(1);
  Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
  const auto write = [&](uint64_t term) {
    disk.write(encoder.encode(std::vector<Persist>{{PersistId{term}, HardState{Term{term}, "", {}, 1}, {}}}));
  };
  write(1);
  disk.create(next_segment(encoder));
  write(2);
  const Recovered recovered = disk.recovered();
  EXPECT_EQ(recovered.verdict, Verdict::kWhole);
  EXPECT_EQ(recovered.position, encoder.position());
}

// Everything before a segment is synced when it is created. So the last batch before it can't be torn.
TEST(WalDamage, ABatchBeforeANewSegmentIsNotTorn) {
  for (const bool is_lost : {true, false}) {
    Disk disk;
    disk.create(1);
    Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
    Write last;
    for (uint64_t i = 1; i <= 2; ++i) {
      last = encoder.encode(std::vector<Persist>{{PersistId{i}, HardState{Term{i}, "", {}, 1}, {}}});
      disk.write(last);
    }
    disk.create(next_segment(encoder));
    EXPECT_EQ(disk.recovered().verdict, Verdict::kWhole);
    std::string& bytes = disk.at(1);
    if (is_lost) {
      bytes.replace(last.offset, last.bytes.size(), last.bytes.size(), '\0');
    } else {
      bytes[last.offset + kBatchHeaderBytes] ^= 1;
    }
    EXPECT_EQ(disk.recovered().verdict, Verdict::kCorrupt);
  }
}

// The active mutant is global, so every test resets it.
struct Restore {
#ifdef PATRONUS_MUTANTS
  ~Restore() { set_mutant(""); }
#endif
};

// Damages a batch that isn't the last one, and was therefore synced.
void damage_an_earlier_batch(History& history) {
  history.write_some(*rc::gen::inRange<size_t>(2, 20));
  const Write& victim = history.writes[*rc::gen::inRange<size_t>(0, history.writes.size() - 1)];
  std::string& bytes = history.disk.at(victim.segment);
  const size_t size = meant_bytes(victim);
  const auto begin = *rc::gen::inRange<size_t>(0, size);
  if (*rc::gen::arbitrary<bool>()) {
    bytes[victim.offset + begin] =
        static_cast<char>(bytes[victim.offset + begin] ^ (1 << *rc::gen::inRange(0, 8)));
    return;
  }
  // At least one byte of the range must not be zero. Otherwise nothing is damaged.
  const auto length = *rc::gen::inRange<size_t>(1, size - begin + 1);
  const std::string range = bytes.substr(victim.offset + begin, length);
  RC_PRE(std::any_of(range.begin(), range.end(), [](char c) { return c != '\0'; }));
  bytes.replace(victim.offset + begin, length, std::string(length, '\0'));
}

// Scenario 20: if synced data is damaged, the node must stop, not shorten its log.
RC_GTEST_PROP(WalDamage, DamageBeforeTheLastBatchIsCorruption, ()) {
  [[maybe_unused]] const Restore restore;
  History history;
  damage_an_earlier_batch(history);
  const Recovered recovered = history.disk.recovered();
  RC_ASSERT(recovered.verdict == Verdict::kCorrupt);
  RC_ASSERT(!recovered.reason.empty());
  RC_ASSERT(!recovered.newer_format);
#ifdef PATRONUS_MUTANTS
  // Without the protection, the node would continue with the part before the damage and forget the rest. The
  // assertions above detect that.
  set_mutant("kCutCorruption");
  const Recovered cut = history.disk.recovered();
  RC_ASSERT(cut.verdict == Verdict::kTorn);
  RC_ASSERT(cut.position.sequence < history.encoder.position().sequence);
#endif
}

#ifdef PATRONUS_MUTANTS
// A simple example: three entries were acknowledged, and the mutant starts with one.
TEST(WalDamage, TheMutantShortensTheLog) {
  [[maybe_unused]] const Restore restore;
  Disk disk;
  disk.create(1);
  Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
  std::vector<Write> writes;
  for (uint64_t i = 1; i <= 3; ++i) {
    const Entry entry{Index{i}, Term{1}, EntryKind::kCommand, {}, Blob("v")};
    writes.push_back(
        encoder.encode(std::vector<Persist>{{PersistId{i}, HardState{Term{1}, "", {}, 1}, {entry}}}));
    disk.write(writes.back());
  }
  disk.at(1)[writes[1].offset + kBatchHeaderBytes] ^= 1;
  EXPECT_EQ(disk.recovered().verdict, Verdict::kCorrupt);
  for (const std::string_view mutant : {"kCutCorruption", "kSkipLaterBatches"}) {
    set_mutant(mutant);
    const Recovered cut = disk.recovered();
    EXPECT_EQ(cut.verdict, Verdict::kTorn);
    EXPECT_EQ(cut.entries.size(), 1U);
  }
}
#endif

RC_GTEST_PROP(WalDamage, DamageInTheLastBatchIsATear, ()) {
  History history;
  history.write_some(*rc::gen::inRange<size_t>(0, 10));
  const Kept before = history.kept;
  const Write last = history.write(history.batch());
  char& byte = history.disk.at(last.segment)[last.offset + *rc::gen::inRange<size_t>(0, meant_bytes(last))];
  byte = static_cast<char>(byte ^ (1 << *rc::gen::inRange(0, 8)));
  const Recovered recovered = history.disk.recovered();
  RC_ASSERT(recovered.verdict == Verdict::kTorn);
  RC_ASSERT(!recovered.reason.empty());
  RC_ASSERT(before.is(recovered));
}

// Writes batches until the log has at least this number of segments.
void fill_segments(History& history, uint64_t segments) {
  while (history.disk.last() < segments) history.write(history.batch());
}

RC_GTEST_PROP(WalDamage, AMissingSegmentIsCorruption, ()) {
  History history;
  fill_segments(history, 4);
  history.disk.remove(*rc::gen::inRange<uint64_t>(2, 4));
  RC_ASSERT(history.disk.recovered().verdict == Verdict::kCorrupt);
}

RC_GTEST_PROP(WalDamage, ADamagedSegmentHeaderIsCorruption, ()) {
  History history;
  fill_segments(history, 3);
  const auto segment = *rc::gen::inRange<uint64_t>(1, 4);
  const auto at = *rc::gen::inRange<size_t>(0, 48);
  history.disk.at(segment)[at] = static_cast<char>(history.disk.at(segment)[at] ^ 1);
  RC_ASSERT(history.disk.recovered().verdict == Verdict::kCorrupt);
}

TEST(WalDamage, AnotherDirectorysSegmentIsCorruption) {
  Disk disk;
  disk.create(1);
  disk.create(2);
  disk.create(3);
  const std::string other = segment_header(Incarnation{99}, Position{2, 512, 1, 0});
  disk.at(2).replace(0, other.size(), other);
  EXPECT_EQ(disk.recovered().verdict, Verdict::kCorrupt);
}

// If two segments are swapped, all their checksums are valid.
TEST(WalDamage, SegmentsInEachOthersPlaceAreCorruption) {
  Disk disk;
  disk.create(1);
  disk.create(2);
  disk.create(3);
  std::swap(disk.at(2), disk.at(3));
  EXPECT_EQ(disk.recovered().verdict, Verdict::kCorrupt);
}

// Records that no valid history can contain, in a batch with correct checksums.
TEST(WalDamage, ImpossibleRecordsAreCorruption) {
  const auto verdict_of = [](std::vector<Persist> persists) {
    Disk disk;
    disk.create(1);
    Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
    for (const Persist& p : persists) disk.write(encoder.encode({&p, 1}));
    return disk.recovered().verdict;
  };
  const auto entry = [](uint64_t index, uint64_t term) {
    return Entry{Index{index}, Term{term}, EntryKind::kCommand, {}, Blob("v")};
  };
  const HardState second{Term{2}, "", {{7, 8}}, 2};
  EXPECT_EQ(verdict_of({{PersistId{1}, second, {entry(1, 1), entry(2, 2)}}}), Verdict::kWhole);
  EXPECT_EQ(verdict_of({{PersistId{1}, second, {entry(2, 1)}}}), Verdict::kCorrupt) << "a gap";
  EXPECT_EQ(verdict_of({{PersistId{1}, second, {entry(1, 2), entry(2, 1)}}}), Verdict::kCorrupt)
      << "terms fall";
  EXPECT_EQ(verdict_of({{PersistId{1}, second, {entry(1, 3)}}}), Verdict::kCorrupt) << "a term of the future";
  for (const HardState& back : {HardState{Term{1}, "", {{7, 8}}, 2}, HardState{Term{2}, "", {{7, 8}}, 1},
                                HardState{Term{2}, "", {{7, 9}}, 2}}) {
    EXPECT_EQ(verdict_of({{PersistId{1}, second, {}}, {PersistId{2}, back, {}}}), Verdict::kCorrupt);
  }
}

// Scenario 52: a client's value is itself a complete batch with a later sequence number, and the write that
// contains it is interrupted. If recovery took it for a batch, the interrupted write would look like
// corruption, and the node would never start.
RC_GTEST_PROP(WalDamage, AClientsValueIsNoBatch, ()) {
  History history;
  history.write_some(*rc::gen::inRange<size_t>(0, 8));
  const Position honest = history.encoder.position();
  Position forged = honest;
  forged.sequence += *rc::gen::inRange<uint64_t>(0, 10);
  const Incarnation guessed{*rc::gen::suchThat(rc::gen::arbitrary<uint64_t>(),
                                               [](uint64_t v) { return v != 0 && v != kDirectory.value; })};
  Encoder forger(guessed, forged, kSmallSegment, HardState{});
  const Entry inner{Index{1}, Term{1}, EntryKind::kCommand, {}, Blob("forged")};
  const std::string batch =
      forger.encode(std::vector<Persist>{{PersistId{1}, HardState{Term{99}, "", {}, 9}, {inner}}}).bytes;
  // At every alignment, so that one copy is always at a multiple of eight.
  std::string value;
  for (size_t shift = 0; shift < kAlignment; ++shift) value += batch + std::string(1, '\0');

  const Persist p = history.persist(value);
  const Kept before = history.kept;
  const Write write = history.encode({p});
  history.disk.write(write);
  history.disk.at(write.segment)[write.offset] ^= 1;
  const Recovered recovered = history.disk.recovered();
  RC_ASSERT(recovered.verdict == Verdict::kTorn);
  RC_ASSERT(before.is(recovered));
  RC_ASSERT(recovered.position == honest);
}

// Shows that the test above is valid: with this directory's incarnation, the same value would be a batch.
TEST(WalDamage, TheIncarnationIsWhatTellsAForgery) {
  Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
  const std::string batch =
      encoder.encode(std::vector<Persist>{{PersistId{1}, HardState{Term{1}, "", {}, 1}, {}}}).bytes;
  EXPECT_TRUE(read_batch(batch, 0, kDirectory));
  EXPECT_FALSE(read_batch(batch, 0, Incarnation{kDirectory.value + 1}));
  EXPECT_FALSE(read_batch(batch, batch.size() + 1, kDirectory));
  EXPECT_FALSE(read_batch(batch.substr(0, batch.size() - kAlignment), 0, kDirectory));
}

RC_GTEST_PROP(WalDamage, SurvivesAnyBytes, ()) {
  const auto bytes = *rc::gen::arbitrary<std::vector<std::string>>();
  std::vector<std::string> files;
  for (size_t i = 0; i < bytes.size(); ++i) {
    const bool with_header = *rc::gen::arbitrary<bool>();
    files.push_back((with_header ? segment_header(kDirectory, Position{i + 1, 512, 1, 0}) : "") + bytes[i]);
  }
  std::vector<SegmentBytes> views;
  for (size_t i = 0; i < files.size(); ++i) views.push_back({i + 1, files[i]});
  (void)recover(views);
}

// Scenario 44: random garbage anywhere in a valid log. Nothing crashes, and recovery either refuses the log
// or returns a prefix of what was written.
RC_GTEST_PROP(WalDamage, GarbageGivesRefusalOrABeginning, ()) {
  History history;
  std::vector<Kept> states{history.kept};
  const auto batches = *rc::gen::inRange<size_t>(1, 15);
  for (size_t i = 0; i < batches; ++i) {
    history.write(history.batch());
    states.push_back(history.kept);
  }
  std::string& bytes = history.disk.at(*rc::gen::inRange<uint64_t>(1, history.disk.last() + 1));
  const std::string garbage = *rc::gen::arbitrary<std::string>();
  const auto at = *rc::gen::inRange<size_t>(0, bytes.size());
  bytes.replace(at, std::min(garbage.size(), bytes.size() - at), garbage, 0, bytes.size() - at);
  const Recovered recovered = history.disk.recovered();
  if (recovered.verdict == Verdict::kCorrupt) return;
  RC_ASSERT(std::any_of(states.begin(), states.end(), [&](const Kept& kept) { return kept.is(recovered); }));
}

}  // namespace
}  // namespace patronus::wal::wal_damage_test
