// Merging of segments: what it leaves, and what it refuses to remove.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

#include "sim/world/memory_objects.h"
#include "tests/io/storage/archive/archived_history.h"

namespace patronus::archive_merging_test {
namespace {

using namespace archived_history;

constexpr int64_t kHourMs = 3'600'000;

// An entry every second, a base at 5, and segments of five entries up to 40.
class ArchiveMerging : public ::testing::Test {
 protected:
  ArchiveMerging() {
    history_.grow_to(40);
    (void)add_base(archive_, history_.state(5));
    for (uint64_t first = 6; first < 40; first += 5)
      log_.push_back(add_segment(archive_, history_.segment(first, first + 4)));
  }
  void merge_after(int64_t ms) {
    const Result<archive::Merged> done =
        archive::merge(archive_, {{history_.now.lease_ms + ms, history_.now.wall_ms + ms}});
    ASSERT_TRUE(done.ok()) << done.message();
  }
  size_t segments() { return archive_.segments(0)->size(); }
  std::string& merged_object() {
    return std::ranges::find_if(objects_.all,
                                [](const auto& object) { return object.first.contains("merged."); })
        ->second;
  }
  void expect_each_second(archive::Archive& from, uint64_t last = 40) {
    for (uint64_t revision = 5; revision <= last; ++revision) {
      const auto result = replay_to(from, {.at_ms = history_.stamp(revision).wall_ms});
      ASSERT_TRUE(result.ok()) << revision << ": " << result.message();
      EXPECT_EQ(result->state_hash, history_.hash(revision)) << revision;
    }
  }

  ArchivedHistory history_;
  sim::MemoryObjects objects_;
  archive::Archive archive_{objects_, kCluster, {key_named('a')}};
  std::vector<std::string> log_;
};

TEST_F(ArchiveMerging, WaitsAnHourBeforeEachStep) {
  for (const auto& [after_ms, count] :
       {std::pair(kHourMs - 60'000, 7U), {kHourMs, 8U}, {2 * kHourMs - 1, 8U}, {2 * kHourMs, 1U}}) {
    merge_after(after_ms);
    EXPECT_EQ(segments(), count) << after_ms;
    expect_each_second(archive_);
  }
}

TEST_F(ArchiveMerging, ADamagedMergedSegmentIsMadeAgain) {
  merge_after(kHourMs);
  merged_object().back() ^= 1;
  expect_each_second(archive_);
  merge_after(2 * kHourMs);
  EXPECT_EQ(segments(), 7U);
  merge_after(3 * kHourMs);
  merge_after(4 * kHourMs);
  EXPECT_EQ(segments(), 1U);
  expect_each_second(archive_);
}

TEST_F(ArchiveMerging, KeepsASegmentThatReachesBeyondTheMergedOne) {
  merge_after(kHourMs);
  history_.grow_to(45);
  (void)add_segment(archive_, history_.segment(38, 45), "b");
  merge_after(2 * kHourMs);
  EXPECT_EQ(segments(), 2U);
  expect_each_second(archive_, 45);
}

TEST_F(ArchiveMerging, DoesNotBridgeAGap) {
  objects_.all.erase(log_[3]);
  merge_after(kHourMs);
  merge_after(2 * kHourMs);
  EXPECT_EQ(segments(), 2U);
  EXPECT_FALSE(replay_to(archive_).ok());
  EXPECT_EQ(archive::inspect(archive_, kPartBytes)->damages.at(0).index, Index{21});
}

TEST_F(ArchiveMerging, TheEarlierSecretStillRestoresItsTimes) {
  archive::Archive both(objects_, kCluster, {key_named('b'), key_named('a')});
  history_.grow_to(50);
  for (const uint64_t first : {41U, 46U}) (void)add_segment(both, history_.segment(first, first + 4));
  for (const int64_t ms : {2 * kHourMs, 3 * kHourMs})
    ASSERT_TRUE(archive::merge(both, {{history_.now.lease_ms + ms, history_.now.wall_ms + ms}}).ok());
  EXPECT_EQ(segments(), 2U);
  expect_each_second(archive_, 39);
  expect_each_second(both, 50);
}

// Four writes a second. PATRONUS_TEST_HOURS=720 runs all 30 days.
TEST(ArchiveSize, ThirtyDaysHaveFewerThanTenThousandObjects) {
  const char* variable = std::getenv("PATRONUS_TEST_HOURS");  // NOLINT(concurrency-mt-unsafe)
  const int64_t hours = variable != nullptr ? std::stoll(variable) : 3;
  sim::MemoryObjects objects;
  archive::Archive archive(objects, kCluster, {key_named('a')});
  ArchivedHistory history;
  (void)add_base(archive, history.state(1));
  archive::Merge step{history.now};
  Index last = history.last();
  int64_t due_ms = 0;
  size_t most = 0;
  for (int64_t second = 0; second < hours * 3'600; ++second) {
    step.now = {step.now.lease_ms + 1'000, step.now.wall_ms + 1'000};
    archive::Segment segment{{last, Term{1}, {}}, {}, {}};
    for (int i = 0; i < 4; ++i)
      segment.entries.push_back({last = last.next(), Term{1}, EntryKind::kCommand, step.now, Blob("x")});
    (void)add_segment(archive, segment);
    most = std::max(most, objects.all.size());
    if (step.now.lease_ms < due_ms) continue;
    const archive::Merged merged = *archive::merge(archive, step);
    step.first_folder = merged.pending_folder.value_or(step.first_folder);
    due_ms = step.now.lease_ms + in_ms(merged.wait + 2 * step.rules.settled);
  }
  std::cout << "at most " << most << " objects in " << hours << " hours\n";
  // Each further hour adds one merged segment.
  EXPECT_LT(most + static_cast<size_t>(std::max<int64_t>(0, 720 - hours)), 9'000U);
  EXPECT_TRUE(archive::inspect(archive, kPartBytes)->damages.empty());
}

}  // namespace
}  // namespace patronus::archive_merging_test
