// The log in real files: what was reported as written can be read back, only one process can open a
// directory, an interrupted write is truncated, and damage is refused.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/wal/format.h"
#include "io/storage/log/log_directory.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/log_files.h"
#include "tests/no_descriptors.h"

namespace patronus::log_directory_test {
namespace {

using namespace log_files;
using namespace std::chrono_literals;

TEST_F(LogDirectoryTest, ANewDirectoryIsCreatedWithAnIncarnation) {
  path_ += "/deep/er";
  {
    const LogDirectory directory = open();
    EXPECT_EQ(directory.recovered.verdict, wal::Verdict::kEmpty);
    EXPECT_EQ(directory.recovered.incarnation, kFresh);
    EXPECT_EQ(directory.recovered.position, wal::first_position(kFresh));
    EXPECT_EQ(std::filesystem::file_size(segment_path(path_, 1)), limits::kWalSegmentBytes);
  }
  // A data directory keeps its first incarnation.
  auto again = open_log_directory(path_, Incarnation{88});
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(again->recovered.incarnation, kFresh);
}

TEST_F(LogDirectoryTest, WritesAreReadBackFromSeveralSegments) {
  wal::Position end;
  {
    const LogDirectory directory = open();
    // Each batch is almost as large as allowed, so two fit into a segment.
    std::vector<Persist> persists;
    for (int i = 0; i < 6; ++i) persists.push_back(persist(4, 7 * limits::kMiB / 4));
    end = write(directory, persists);
  }
  EXPECT_GE(end.segment, 3U);
  const LogDirectory directory = open();
  EXPECT_EQ(directory.recovered.verdict, wal::Verdict::kWhole);
  EXPECT_EQ(directory.recovered.hard.boot, 6U);
  EXPECT_TRUE(directory.recovered.entries == entries_) << directory.recovered.entries.size() << " entries";
  EXPECT_EQ(directory.recovered.position, end);
}

// After a restart, the log continues in the middle of a segment.
TEST_F(LogDirectoryTest, ALogIsContinued) {
  write(open(), {persist(1, 100), persist(2, 1000)});
  write(open(), {persist(1, 100)});
  const LogDirectory directory = open();
  EXPECT_EQ(directory.recovered.verdict, wal::Verdict::kWhole);
  EXPECT_TRUE(directory.recovered.entries == entries_);
}

// Two processes that write the same log would corrupt it.
TEST_F(LogDirectoryTest, ASecondProcessIsRefused) {
  {
    const LogDirectory directory = open();
    EXPECT_EQ(refusal(), "PATRONUS_DATA_DIR='" + path_ +
                             "' is in use by another process; give each node its own directory");
  }
  EXPECT_EQ(refusal(), "") << "the first is gone";
}

TEST_F(LogDirectoryTest, AnUnwritableDirectoryIsReported) {
  std::ofstream(path_ + "/file") << "x";
  path_ += "/file/log";
  EXPECT_NE(refusal().find("PATRONUS_DATA_DIR"), std::string::npos);
}

TEST_F(LogDirectoryTest, ATornTailIsTruncatedAndZeroed) {
  const wal::Position end = write(open(), {persist(1, 100)});
  // The end of this batch did not reach the disk.
  wal::Encoder encoder(kFresh, end, limits::kWalSegmentBytes, HardState{});
  std::vector<Entry> before = entries_;
  const Persist lost = persist(3, 2000);
  const wal::Write torn = encoder.encode({&lost, 1});
  change(torn.segment, torn.offset, torn.bytes.substr(0, torn.bytes.size() - 700));
  {
    const LogDirectory directory = open();
    EXPECT_EQ(directory.recovered.verdict, wal::Verdict::kTorn);
    EXPECT_TRUE(directory.recovered.entries == before);
    EXPECT_EQ(directory.recovered.position, end);
    const std::string bytes = content(end.segment);
    EXPECT_EQ(bytes.size(), limits::kWalSegmentBytes);
    EXPECT_TRUE(std::all_of(bytes.begin() + static_cast<std::ptrdiff_t>(end.offset), bytes.end(),
                            [](char c) { return c == '\0'; }));
  }
  EXPECT_EQ(open().recovered.verdict, wal::Verdict::kWhole) << "the tear is gone for good";
}

// The interrupted batch was the first of a new segment, so the segment is removed and created again when
// needed.
TEST_F(LogDirectoryTest, ANewSegmentWithATornFirstBatchIsDeleted) {
  const wal::Position end = write(open(), {persist(1, 100)});
  std::string segment = wal::segment_header(kFresh, wal::Position{2, 512, 1, 0}) + std::string(100, 'x');
  segment.resize(limits::kWalSegmentBytes, '\0');
  std::ofstream(segment_path(path_, 2), std::ios::binary) << segment;
  {
    const LogDirectory directory = open();
    EXPECT_EQ(directory.recovered.verdict, wal::Verdict::kTorn);
    EXPECT_EQ(directory.recovered.position, end);
    EXPECT_FALSE(std::filesystem::exists(segment_path(path_, 2)));
    write(directory, {persist(4, 2'000'000), persist(4, 2'000'000), persist(4, 2'000'000)});
  }
  EXPECT_TRUE(open().recovered.entries == entries_);
}

// A synced batch is damaged: the error says where, and no file is changed.
TEST_F(LogDirectoryTest, DamageIsRefusedWithItsPlace) {
  write(open(), {persist(1, 100), persist(1, 100)});
  change(1, limits::kWalSegmentHeaderBytes + 60, "damage");
  const std::string before = content(1);
  const std::string line = refusal();
  EXPECT_NE(line.find(path_ + " is corrupt"), std::string::npos) << line;
  EXPECT_NE(line.find("segment 1, byte 512"), std::string::npos) << line;
  EXPECT_EQ(line.find('\n'), std::string::npos);
  EXPECT_TRUE(content(1) == before);
  EXPECT_NE(refusal(), "") << "and not mended by looking";
}

TEST_F(LogDirectoryTest, OtherFilesAreNotTouched) {
  write(open(), {persist(1, 100)});
  for (const char* name :
       {"/notes", "/wal-000000000000000g.seg", "/wal-0000000000000002.seg.old", "/next.tmp"})
    std::ofstream(path_ + name) << "mine";
  EXPECT_EQ(open().recovered.verdict, wal::Verdict::kWhole);
  for (const char* name : {"/notes", "/wal-000000000000000g.seg", "/wal-0000000000000002.seg.old"})
    EXPECT_EQ(test::content_of(path_ + name), "mine");
}

// The numbers of segments are hexadecimal: these get a letter, or another digit.
TEST_F(LogDirectoryTest, ALogContinuesAfterAnySegmentNumberAndACrashsRemains) {
  const test::SegmentSize small(4'096);
  for (const uint64_t number : {0x9U, 0x9fU, 0xffffU}) {
    path_ = root_ + "/" + std::to_string(number);
    std::filesystem::create_directory(path_);
    entries_.clear();
    wal::Encoder encoder(kFresh, {number - 1, segment_bytes(), 5, 6}, segment_bytes(), HardState{});
    const Persist p = persist(1, 2'000);
    const wal::Write first = encoder.encode({&p, 1});
    test::put_file(segment_path(path_, number),
                   wal::segment_header(kFresh, *first.new_segment) + first.bytes);
    wal::Position unused = encoder.position();
    ++unused.segment;
    test::put_file(segment_path(path_, unused.segment), wal::segment_header(kFresh, unused));
    test::put_file(path_ + "/next.tmp", "half a segment");
    const wal::Position end = write(open(), {persist(1, 2'000), persist(1, 2'000)});
    EXPECT_EQ(end.segment, number + 2);
    const wal::Recovered found = open().recovered;
    EXPECT_TRUE(found.entries == entries_ && found.position == end) << number << found.reason;
    for (uint64_t one = number; one <= end.segment; ++one) EXPECT_EQ(content(one).size(), segment_bytes());
  }
}

TEST_F(LogDirectoryTest, ASegmentIsPreparedInStepsAndTakesNoSpaceOnAFullDisk) {
  const test::SegmentSize three_steps(300 * limits::kKiB);
  const std::string unnamed = path_ + "/next.tmp";
  PreparedSegment prepared(path_);
  EXPECT_TRUE(prepared.work(uint64_t{1} << 60).is(ErrorKind::kNoRoom)) << "others need the space";
  EXPECT_FALSE(std::filesystem::exists(unnamed));
  for (uint64_t number = 1; number <= 2; ++number) {
    for (uint64_t step = 0; step < number; ++step) ASSERT_EQ(prepared.work().message(), "");
    for (int attempt = 0; attempt < 2; ++attempt) {
      const FullDisk full(unnamed);
      EXPECT_TRUE(prepared.work().is(ErrorKind::kNoRoom));
      EXPECT_FALSE(std::filesystem::exists(unnamed));
    }
    for (int step = 0; step < 3; ++step) ASSERT_TRUE(!prepared.ready() && prepared.work().ok());
    ASSERT_TRUE(prepared.ready() && prepared.work().ok());
    const wal::Position start{number, limits::kWalSegmentHeaderBytes, 5, 6};
    EXPECT_EQ(prepared.take(kFresh, start)->path(), segment_path(path_, number));
    std::string expected = wal::segment_header(kFresh, start);
    expected.resize(segment_bytes(), '\0');
    EXPECT_TRUE(content(number) == expected);
    EXPECT_FALSE(prepared.ready() || std::filesystem::exists(unnamed));
  }
}

}  // namespace
}  // namespace patronus::log_directory_test
