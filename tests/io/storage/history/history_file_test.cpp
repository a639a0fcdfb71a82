// A node's history in its file, and the thread that keeps it: thinning, damage, a full disk, and clocks that
// jump.
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "io/storage/history/history_file.h"
#include "io/storage/history/history_worker.h"

namespace patronus::history_file_test {
namespace {

using namespace std::chrono_literals;
using history::Point;
using history::Record;
using history::Summary;

constexpr int64_t kStart = 1'700'000'100;  // begins a minute and a quarter of an hour

class HistoryTest : public ::testing::Test {
 protected:
  HistoryTest() {
    std::string name = std::filesystem::temp_directory_path() / "patronus-history-XXXXXX";
    directory_ = ::mkdtemp(name.data());
    path_ = directory_ + "/history.db";
  }
  ~HistoryTest() override { std::filesystem::remove_all(directory_); }

  HistoryFile open() {
    auto opened = HistoryFile::open(path_);
    if (!opened.ok()) throw std::runtime_error(opened.message());
    return std::move(*opened);
  }
  static Record seconds(int64_t from, int64_t count, const std::string& track = "node") {
    Record record{track, {}};
    for (int64_t i = 0; i < count; ++i)
      record.points.push_back({from + i, {Summary::of(static_cast<double>((from + i) % 60))}});
    return record;
  }
  static std::vector<Point> points(HistoryFile& file, int64_t from, int64_t to,
                                   const std::string& track = "node") {
    auto read = file.read(track, from, to);
    return history::summarise(*read, 1);
  }
  static void live(HistoryFile& file, const history::Retention& retention, int64_t from, int64_t to) {
    for (int64_t now = from; now < to; now += 600)
      ASSERT_EQ(file.write({seconds(now, 600)}, &retention, now + 600).message(), "");
  }
  void damage() {
    std::fstream file(path_, std::ios::in | std::ios::out | std::ios::binary);
    file << std::string(8'192, 'x');
  }

  std::string directory_;
  std::string path_;
};

TEST_F(HistoryTest, PointsOutliveTheProcess) {
  {
    HistoryFile file = open();
    ASSERT_EQ(file.write({seconds(kStart, 60), seconds(kStart, 10, "peer/b")}, nullptr, kStart).message(),
              "");
  }
  HistoryFile file = open();
  EXPECT_EQ(points(file, kStart, kStart + 60).size(), 60U);
  EXPECT_EQ(points(file, kStart + 10, kStart + 20).size(), 10U);
  EXPECT_TRUE(points(file, kStart, kStart + 60, "peer/c").empty());
  EXPECT_EQ(file.tracks("peer/"), std::vector<std::string>{"peer/b"});
}

TEST_F(HistoryTest, OldPointsHaveLessDetail) {
  HistoryFile file = open();
  const history::Retention retention;
  const int64_t end = kStart + 3 * 86'400;
  live(file, retention, kStart, end);
  EXPECT_EQ(points(file, end - 3'600, end).size(), 3'600U);
  EXPECT_EQ(points(file, end - 86'400, end - 86'400 + 3'600).size(), 60U);
  const std::vector<Point> oldest = points(file, kStart, kStart + 3'600);
  ASSERT_EQ(oldest.size(), 4U);
  EXPECT_EQ(oldest[1].values[0].seconds, 900U);
  EXPECT_EQ(oldest[1].values[0].min, 0);
  EXPECT_EQ(oldest[1].values[0].max, 59);
  EXPECT_NEAR(oldest[1].values[0].mean, 29.5, 0.01);
  EXPECT_LT(file.bytes(), 512U * 1'024);
  // After a month without it the track is gone.
  for (int i = 0; i < 20; ++i)
    ASSERT_EQ(
        file.write({seconds(end + 40 * 86'400 + i, 1, "peer/b")}, &retention, end + 40 * 86'400).message(),
        "");
  EXPECT_TRUE(file.tracks("node").empty());
}

TEST_F(HistoryTest, AClockThatIsSetBackLosesNothing) {
  HistoryFile file = open();
  ASSERT_EQ(file.write({seconds(kStart, 60)}, nullptr, kStart).message(), "");
  Record again = seconds(kStart + 30, 30);
  const Record first = seconds(kStart, 10);
  again.points.insert(again.points.end(), first.points.begin(), first.points.end());
  ASSERT_EQ(file.write({again}, nullptr, kStart).message(), "");
  const std::vector<Point> found = points(file, kStart, kStart + 60);
  ASSERT_EQ(found.size(), 60U);
  EXPECT_EQ(found[0].values[0].seconds, 2U);
  EXPECT_EQ(found[20].values[0].seconds, 1U);
}

TEST_F(HistoryTest, OnlyADamagedRowIsLost) {
  constexpr int64_t kHour = 3'600;
  {
    HistoryFile file = open();
    for (int64_t hour = 0; hour < 3; ++hour)
      ASSERT_EQ(file.write({seconds(kStart + hour * kHour, 60)}, nullptr, kStart).message(), "");
  }
  {
    sqlite3* opened = nullptr;
    ASSERT_EQ(sqlite3_open(path_.c_str(), &opened), SQLITE_OK);
    const sqlite::Connection connection(opened);
    ASSERT_EQ(sqlite::run(opened, "UPDATE blocks SET points = x'ff' WHERE id = (SELECT min(id) FROM blocks)"),
              SQLITE_OK);
  }
  HistoryFile file = open();
  EXPECT_EQ(points(file, kStart, kStart + 3 * kHour).size(), 120U);
  EXPECT_EQ(points(file, kStart, kStart + kHour).size(), 0U);
  ASSERT_EQ(file.write({seconds(kStart, 60)}, nullptr, kStart).message(), "");
  EXPECT_EQ(points(file, kStart, kStart + 3 * kHour).size(), 180U);
}

TEST_F(HistoryTest, DamageIsFound) {
  {
    ASSERT_EQ(open().write({seconds(kStart, 60)}, nullptr, kStart).message(), "");
  }
  damage();
  const auto opened = HistoryFile::open(path_);
  EXPECT_TRUE(opened.is(ErrorKind::kCorrupt)) << opened.message();
}

// Uses the worker as a node does.
class HistoryWorkerTest : public HistoryTest {
 protected:
  void begin(uint64_t spare_bytes = 0) {
    worker_.reset();
    worker_ = std::make_unique<HistoryWorker>(path_, [] {}, 20ms, spare_bytes);
  }
  size_t found(int64_t from, int64_t to, std::vector<Point> recent = {}) {
    EXPECT_TRUE(worker_->ask({7, {"node", "peer/"}, from, to, 1, std::move(recent)}));
    while (true) {
      if (const auto answer = worker_->take_answer()) {
        EXPECT_EQ(answer->query.ticket, 7U);
        const auto at = answer->tracks.find("node");
        return at == answer->tracks.end() ? 0 : at->second.size();
      }
      std::this_thread::sleep_for(1ms);
    }
  }
  std::string notice() {
    while (true) {
      if (const auto text = worker_->take_notice()) return *text;
      std::this_thread::sleep_for(1ms);
    }
  }
  void record(int64_t from, int64_t count) {
    worker_->record({seconds(from, count)}, WallTime{from * 1'000});
  }

  std::unique_ptr<HistoryWorker> worker_;
};

TEST_F(HistoryWorkerTest, AnswersWithWhatWasRecordedAMomentAgo) {
  begin();
  record(kStart, 30);
  EXPECT_EQ(found(kStart, kStart + 60), 30U);
  EXPECT_EQ(found(kStart, kStart + 60, seconds(kStart + 20, 20).points), 40U) << "each second counts once";
  begin();
  EXPECT_EQ(found(kStart, kStart + 60), 30U) << "it is in the file now";
}

TEST_F(HistoryWorkerTest, ADamagedFileIsReplaced) {
  begin();
  record(kStart, 30);
  worker_.reset();
  damage();
  begin();
  record(kStart + 30, 30);
  EXPECT_NE(notice().find("was corrupt"), std::string::npos);
  EXPECT_EQ(found(kStart, kStart + 60), 30U);
  begin();
  EXPECT_EQ(found(kStart, kStart + 60), 30U);
}

TEST_F(HistoryWorkerTest, LeavesTheSpaceOfAFullDiskToTheLog) {
  begin(uint64_t{1} << 62);
  record(kStart, 30);
  EXPECT_NE(notice().find("disk space is low"), std::string::npos);
  EXPECT_EQ(found(kStart, kStart + 60), 0U);
  record(kStart, 30);
  while (found(kStart, kStart + 60) != 0) {  // until the worker has dropped them
  }
  EXPECT_FALSE(worker_->take_notice()) << "once is enough";
  begin();
  record(kStart, 30);
  EXPECT_EQ(found(kStart, kStart + 60), 30U);
}

TEST_F(HistoryWorkerTest, AClockThatJumpsAheadDeletesNothing) {
  begin();
  record(kStart, 30);
  const int64_t years_later = kStart + 100'000'000;
  for (int i = 0; i < 5; ++i) {
    record(years_later + i, 1);
    // So that they are written one by one. If the machine is too slow for that, the test still holds.
    std::this_thread::sleep_for(30ms);
  }
  record(kStart + 30, 30);
  EXPECT_EQ(found(kStart, kStart + 60), 60U);
}

}  // namespace
}  // namespace patronus::history_file_test
