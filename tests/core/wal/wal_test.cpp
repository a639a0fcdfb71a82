// Recovery of the log after a crash: nothing acknowledged is lost, and damage is not mistaken for an
// interrupted write.
#include <gtest/gtest.h>

#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/node/belonging/epoch_store.h"
#include "core/wal/format.h"
#include "core/wal/recovery.h"
#include "core/wal/segment_index.h"
#include "tests/core/wal/wal_history.h"

namespace patronus::wal::wal_test {
namespace {

using namespace wal_history;

RC_GTEST_PROP(Wal, WhatWasWrittenIsRecovered, ()) {
  History history;
  history.write_some(*rc::gen::inRange<size_t>(0, 25));
  const Recovered recovered = history.disk.recovered();
  RC_ASSERT(recovered.verdict == Verdict::kWhole);
  RC_ASSERT(recovered.incarnation == kDirectory);
  RC_ASSERT(history.kept.is(recovered));
  RC_ASSERT(recovered.position == history.encoder.position());
  RC_TAG(history.disk.last() > 1 ? "several segments" : "one segment");
}

RC_GTEST_PROP(Wal, AWriteFollowsThePreviousOneUnlessItsSegmentIsFull, ()) {
  History history;
  std::vector<SegmentInfo> segments{{1, Index{}}};
  for (int i = 0; i < 15; ++i) {
    const Position before = history.encoder.position();
    const std::vector<Persist> batch = history.batch();
    const Write write = history.write(batch);
    Index highest;
    for (const Persist& p : batch)
      highest = std::max(highest, p.entries.empty() ? Index{} : p.entries.back().index);
    RC_ASSERT(write.last_entry == highest);
    const bool fits = before.offset + write.bytes.size() <= kSmallSegment;
    RC_ASSERT(write.new_segment.has_value() == !fits);
    RC_ASSERT(write.segment == before.segment + (fits ? 0 : 1));
    RC_ASSERT(write.offset == (fits ? before.offset : limits::kWalSegmentHeaderBytes));
    if (!fits) segments.push_back({write.segment, Index{}});
    segments.back().last_entry = std::max(segments.back().last_entry, highest);
  }
  const bool same = history.disk.recovered().segments == segments;
  RC_ASSERT(same);
}

// Entries 7 to 9 of segment 4 were replaced in segment 5. Segment 6 has no entries.
TEST(SegmentIndex, ReleasesLeadingSegmentsButNeverTheLast) {
  const std::vector<SegmentInfo> all{
      {3, Index{4}}, {4, Index{9}}, {5, Index{7}}, {6, Index{}}, {7, Index{12}}};
  SegmentIndex step_by_step(all);
  for (uint64_t through = 0; through <= 13; ++through) {
    const uint64_t first = through < 4 ? 3 : through < 9 ? 4 : 7;
    EXPECT_EQ(SegmentIndex(all).release(Index{through}), first == 3 ? std::nullopt : std::optional(first));
    (void)step_by_step.release(Index{through});
    EXPECT_EQ(step_by_step.first(), first) << through;
  }
}

TEST(Wal, ABatchSaysThroughWhichPersistItGoes) {
  Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
  const Write write = encoder.encode(std::vector<Persist>{{PersistId{3}, {}, {}}, {PersistId{5}, {}, {}}});
  EXPECT_EQ(write.through, PersistId{5});
  EXPECT_EQ(write.bytes.size() % kAlignment, 0U);
}

RC_GTEST_PROP(Wal, BatchBytesIsWhatAPersistTakes, ()) {
  History history;
  const Persist p = history.persist();
  RC_ASSERT(meant_bytes(history.write({p})) == kBatchHeaderBytes + batch_bytes(p));
}

TEST(Wal, BeginsAnewWhereNothingEverWas) { EXPECT_EQ(recover({}).verdict, Verdict::kEmpty); }

// A segment gets its name only after its header is on disk. So one without a header has been overwritten.
TEST(Wal, ZerosAreNoEmptyLog) {
  const std::string zeros(kSmallSegment, '\0');
  EXPECT_EQ(recover(std::vector<SegmentBytes>{{1, zeros}}).verdict, Verdict::kCorrupt);
  const std::string started = segment_header(kDirectory, first_position(kDirectory)).substr(0, 10);
  EXPECT_EQ(recover(std::vector<SegmentBytes>{{1, started}}).verdict, Verdict::kCorrupt);
}

// A newer format is reported as such, not as damage.
TEST(Wal, ANewerFormatIsSaid) {
  std::string header = segment_header(kDirectory, first_position(kDirectory));
  header[8] = static_cast<char>(kFormat + 1);
  const Recovered found = recover(std::vector<SegmentBytes>{{1, header}});
  EXPECT_EQ(found.verdict, Verdict::kCorrupt);
  EXPECT_TRUE(found.newer_format);
  header[8] = static_cast<char>(kFormat + 101);
  EXPECT_FALSE(recover(std::vector<SegmentBytes>{{1, header}}).newer_format)
      << "that is no number of a format";
}

// Scenario 8: whichever sectors of the last batch reached the disk, everything before it must be recovered.
RC_GTEST_PROP(Wal, ATornLastBatchLosesNothingBeforeIt, ()) {
  History history;
  history.write_some(*rc::gen::inRange<size_t>(0, 15));
  const Kept before = history.kept;
  const Position position_before = history.encoder.position();
  const std::vector<Persist> last = history.batch();
  const Write write = history.encode(last);
  const std::vector<bool> kept =
      *rc::gen::container<std::vector<bool>>(Disk::sectors(write), rc::gen::arbitrary<bool>());
  history.disk.write_sectors(write, kept);
  Kept after = before;
  for (const Persist& p : last) after.take(p);

  const Recovered recovered = history.disk.recovered();
  RC_ASSERT(recovered.verdict == Verdict::kWhole || recovered.verdict == Verdict::kTorn);
  const bool is_before = before.is(recovered) && recovered.position == position_before;
  const bool is_after = after.is(recovered) && recovered.position == history.encoder.position();
  RC_ASSERT(is_before || is_after);
  if (recovered.verdict == Verdict::kTorn) RC_ASSERT(is_before);
  const bool all = std::all_of(kept.begin(), kept.end(), [](bool k) { return k; });
  const bool none = std::none_of(kept.begin(), kept.end(), [](bool k) { return k; });
  if (all) RC_ASSERT(is_after && recovered.verdict == Verdict::kWhole);
  if (none) RC_ASSERT(is_before && recovered.verdict == Verdict::kWhole);
}

// All subsets of a batch with six sectors, so that none depends on chance.
TEST(Wal, EverySubsetOfSectorsIsWholeOrTorn) {
  Disk disk;
  disk.create(1);
  Encoder encoder(kDirectory, first_position(kDirectory), kSmallSegment, HardState{});
  const HardState hard{Term{1}, "a", {{7, 8}}, 1};
  disk.write(encoder.encode(std::vector<Persist>{{PersistId{1}, hard, {}}}));
  const Entry entry{Index{1}, Term{1}, EntryKind::kCommand, {}, Blob(std::string(2700, 'v'))};
  const Write write = encoder.encode(std::vector<Persist>{{PersistId{2}, {}, {entry}}});
  const size_t sectors = Disk::sectors(write);
  ASSERT_GE(sectors, 6U);
  for (size_t subset = 0; subset < (size_t{1} << sectors); ++subset) {
    std::vector<bool> kept(sectors);
    for (size_t i = 0; i < sectors; ++i) kept[i] = ((subset >> i) & 1) != 0;
    Disk crashed = disk;
    crashed.write_sectors(write, kept);
    const Recovered recovered = crashed.recovered();
    ASSERT_EQ(recovered.hard, hard);
    const bool all = subset + 1 == size_t{1} << sectors;
    ASSERT_EQ(recovered.verdict, all || subset == 0 ? Verdict::kWhole : Verdict::kTorn) << subset;
    ASSERT_EQ(recovered.entries.size(), all ? 1U : 0U) << subset;
  }
}

// After an interrupted batch is truncated, the log continues as if the batch had never been written.
RC_GTEST_PROP(Wal, GoesOnAfterATear, ()) {
  History history;
  history.write_some(*rc::gen::inRange<size_t>(1, 12));
  const Position position_before = history.encoder.position();
  const std::vector<Persist> last = history.batch();
  const Write torn = history.encode(last);
  std::vector<bool> kept(Disk::sectors(torn), true);
  kept[*rc::gen::inRange<size_t>(0, kept.size())] = false;
  history.disk.write_sectors(torn, kept);
  const Recovered recovered = history.disk.recovered();
  RC_CLASSIFY(recovered.verdict == Verdict::kTorn, "torn");
  history.disk.cut(recovered.position);
  RC_ASSERT(history.disk.recovered().verdict == Verdict::kWhole);

  // If the lost sector contained only padding, the batch is complete.
  if (recovered.position != position_before) {
    for (const Persist& p : last) history.kept.take(p);
  }
  history.encoder = Encoder(recovered.incarnation, recovered.position, kSmallSegment, recovered.hard);
  history.write_some(*rc::gen::inRange<size_t>(1, 6));
  const Recovered again = history.disk.recovered();
  RC_ASSERT(again.verdict == Verdict::kWhole);
  RC_ASSERT(history.kept.is(again));
}

// A data directory changes its cluster only if an operator forces a new cluster, and with a new term
// (Raft::bootstrap).
TEST(WalCluster, ChangesWithANewTermOnly) {
  for (const bool new_term : {true, false}) {
    wal::Encoder encoder(Incarnation{5}, wal::first_position(Incarnation{5}), limits::kWalSegmentBytes,
                         HardState{});
    std::string segment = wal::segment_header(Incarnation{5}, wal::first_position(Incarnation{5}));
    const Persist before{PersistId{1}, HardState{Term{3}, "a", {{7, 8}}, 1}, {}};
    const Persist after{PersistId{2}, HardState{Term{new_term ? 4U : 3U}, "", {{9, 9}}, 1}, {}};
    segment += encoder.encode({&before, 1}).bytes;
    segment += encoder.encode({&after, 1}).bytes;
    const wal::SegmentBytes bytes{1, segment};
    const wal::Recovered recovered = wal::recover({&bytes, 1});
    EXPECT_EQ(recovered.verdict, new_term ? wal::Verdict::kWhole : wal::Verdict::kCorrupt);
    EXPECT_EQ(recovered.hard.cluster_id == (ClusterId{{9, 9}}), new_term);
  }
}

}  // namespace
}  // namespace patronus::wal::wal_test
