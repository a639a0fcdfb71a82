// The snapshots that a node keeps for operators, and their upload part by part.
#include "io/storage/transfer/snapshot_intake.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "io/storage/checkpoint/snapshot_files.h"
#include "io/storage/snapshot/limits.h"
#include "tests/io/storage/plain_files.h"
#include "tests/io/storage/some_snapshot.h"

namespace patronus::snapshot_intake_test {
namespace {

namespace fs = std::filesystem;

class SnapshotIntakeTest : public ::testing::Test {
 protected:
  SnapshotIntakeTest() {
    std::string pattern = (fs::temp_directory_path() / "patronus-intake-XXXXXX").string();
    directory_ = ::mkdtemp(pattern.data());
  }
  ~SnapshotIntakeTest() override { fs::remove_all(directory_); }

  SnapshotAnswer take(SnapshotIntake& intake, const std::string& id, uint64_t offset, std::string bytes) {
    SnapshotQuery query;
    query.task = SnapshotTask::kKeep;
    query.id = id;
    query.offset = offset;
    query.bytes = std::move(bytes);
    SnapshotAnswer answer;
    intake.take(directory_, query, answer);
    return answer;
  }
  size_t files() const {
    size_t count = 0;
    for ([[maybe_unused]] const auto& one : fs::directory_iterator(snapshots_place(directory_))) ++count;
    return count;
  }

  std::string directory_;
  std::pair<std::string, std::string> snapshot_ = some_snapshot(200);
  const std::string& bytes_ = snapshot_.first;
  const std::string& id_ = snapshot_.second;
};

TEST_F(SnapshotIntakeTest, KeepsACompleteFileThatMatchesItsName) {
  SnapshotIntake intake;
  for (size_t at = 0; at < bytes_.size();) {
    EXPECT_FALSE(find_snapshot(directory_, id_));
    const SnapshotAnswer answer = take(intake, id_, at, bytes_.substr(at, 10'000));
    ASSERT_EQ(answer.failure + answer.damage, "");
    at = std::min(bytes_.size(), at + 10'000);
    EXPECT_EQ(answer.at_end, at == bytes_.size());
    if (!answer.at_end) {
      EXPECT_EQ(answer.wanted, at);
    }
  }
  ASSERT_TRUE(find_snapshot(directory_, id_));
  EXPECT_EQ(find_snapshot(directory_, id_)->bytes, bytes_.size());
  EXPECT_TRUE(take(intake, id_, 0, "x").at_end) << "it is there already";
  EXPECT_EQ(files(), 1U);
}

TEST_F(SnapshotIntakeTest, ResumesAnUploadAlsoInAnotherProcess) {
  {
    SnapshotIntake first;
    EXPECT_EQ(take(first, id_, 0, bytes_.substr(0, 5'000)).wanted, 5'000U);
    const SnapshotAnswer again = take(first, id_, 0, bytes_.substr(0, 5'000));
    EXPECT_TRUE(again.is_out_of_step);
    EXPECT_EQ(again.wanted, 5'000U);
  }
  SnapshotIntake second;
  const SnapshotAnswer wrong = take(second, id_, 7, bytes_.substr(7, 10));
  EXPECT_TRUE(wrong.is_out_of_step);
  EXPECT_EQ(wrong.wanted, 5'000U);
  EXPECT_TRUE(take(second, id_, 5'000, bytes_.substr(5'000)).at_end);
}

TEST_F(SnapshotIntakeTest, DeletesDamagedAndMisnamedFiles) {
  for (const size_t at : {size_t{3}, bytes_.size() / 2, bytes_.size() - 2}) {
    SnapshotIntake intake;
    std::string damaged = bytes_;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    EXPECT_NE(take(intake, id_, 0, damaged).damage, "") << at;
    EXPECT_EQ(files(), 0U);
  }
  SnapshotIntake intake;
  const auto [others, name] = some_snapshot(3);
  EXPECT_EQ(take(intake, id_, 0, others).damage, "its contents do not match its ID");
  EXPECT_NE(take(intake, id_, 0, bytes_ + "more").damage, "");
  EXPECT_EQ(files(), 0U);
  // A crash may leave any content behind.
  std::ofstream(snapshots_place(directory_) + "/" + id_ + ".incoming")
      << "nonsense, and long enough for a head";
  EXPECT_TRUE(take(intake, id_, 0, bytes_).at_end);
}

TEST_F(SnapshotIntakeTest, AcceptsOneUploadAtATimeUntilItIsAbandoned) {
  SnapshotIntake intake;
  const auto [others, name] = some_snapshot(3);
  EXPECT_EQ(take(intake, id_, 0, bytes_.substr(0, 5'000)).wanted, 5'000U);
  EXPECT_NE(take(intake, name, 0, others).failure, "");
  EXPECT_EQ(take(intake, id_, 5'000, bytes_.substr(5'000, 10)).wanted, 5'010U);
  const std::string path = snapshots_place(directory_) + "/" + id_ + ".incoming";
  fs::last_write_time(path, fs::file_time_type::clock::now() - 2 * limits::kSnapshotUploadPatience);
  EXPECT_TRUE(take(intake, name, 0, others).at_end);
  EXPECT_FALSE(fs::exists(path));
}

TEST_F(SnapshotIntakeTest, ADeletedSnapshotCanBeUploadedAgain) {
  SnapshotIntake intake;
  auto other = some_snapshot(3);
  for (const auto* one : {&other, &other, &snapshot_, &other}) {
    const auto& [bytes, id] = *one;
    fs::remove(snapshot_path(directory_, id));
    EXPECT_EQ(take(intake, id, 0, bytes.substr(0, 100)).wanted, 100U);
    EXPECT_EQ(take(intake, id, 100, bytes.substr(100)).found.size(), 1U);
    EXPECT_TRUE(test::content_of(snapshot_path(directory_, id)) == bytes);
  }
}

TEST_F(SnapshotIntakeTest, TheLatestByTimeAreKeptAndOtherFilesStay) {
  const std::string place = snapshots_place(directory_);
  fs::create_directory(place);
  const auto others = {"/notes.txt", "/x.snapshot", "/7-0123456789abcdef.incoming"};
  for (const char* other : others) test::put_file(place + other, "mine");
  test::put_file(place + "/8-0123456789abcdef.snapshot", "");
  std::vector<SnapshotInfo> kept;
  int64_t made_ms = 1'000'000'000'000;
  for (const uint64_t index : {100U, 9U, 1'000U, 20U, 99U, 3U, 10U}) {
    const SnapshotInfo info{snapshot_id({Index{index}, 5, 1}), Index{index}, index, WallTime{made_ms += 300}};
    test::put_file(place + "/new", std::string(info.bytes, 's'));
    ASSERT_EQ(keep_snapshot(directory_, place + "/new", info.id).message(), "");
    const std::chrono::system_clock::time_point made(std::chrono::milliseconds{made_ms});
    fs::last_write_time(snapshot_path(directory_, info.id), std::chrono::file_clock::from_sys(made));
    kept.insert(kept.begin(), info);
    kept.resize(std::min(kept.size(), limits::kSnapshotsKept));
    EXPECT_EQ(list_snapshots(directory_), kept);
    EXPECT_EQ(find_snapshot(directory_, info.id), info);
  }
  for (const char* other : others) EXPECT_EQ(test::content_of(place + other), "mine");
}

TEST_F(SnapshotIntakeTest, ALongFileIsReadInBoundedParts) {
  constexpr size_t kPart = limits::kSnapshotPartBytes;
  SnapshotQuery query;
  query.task = SnapshotTask::kPart;
  query.id = id_;
  query.ticket = 5;
  EXPECT_TRUE(answer_query(directory_, query).found.empty());
  const std::string bytes = "0123456789" + std::string(kPart - 10, 's') + "abcdefghij";
  fs::create_directory(snapshots_place(directory_));
  test::put_file(snapshot_path(directory_, id_), bytes);
  for (const size_t offset : {size_t{0}, size_t{9}, size_t{11}, kPart + 9, kPart + 10, kPart + 11}) {
    query.offset = offset;
    const SnapshotAnswer answer = answer_query(directory_, query);
    EXPECT_TRUE(answer.ticket == query.ticket && answer.failure.empty());
    EXPECT_TRUE(answer.bytes == bytes.substr(std::min(offset, bytes.size()), kPart)) << offset;
    EXPECT_EQ(answer.found.empty(), offset >= bytes.size());
  }
}

TEST(SnapshotId, IsAnIndexAndAHash) {
  EXPECT_EQ(snapshot_id({Index{12}, 0x0123456789abcdef, 5}), "12-0123456789abcdef");
  EXPECT_EQ(index_in_snapshot_id(snapshot_id({Index{limits::kCounterMax}, 1, 5})),
            Index{limits::kCounterMax});
  EXPECT_EQ(index_in_snapshot_id("12-0123456789abcdef"), Index{12});
  for (const char* bad :
       {"", "-", "12", "0-0123456789abcdef", "012-0123456789abcdef", "12-0123456789abcde",
        "12-0123456789ABCDEF", "12-0123456789abcdefa", "../12-0123456789abcdef", "restore",
        "-0123456789abcdef", "1-0123456789abcdeg", "1.0123456789abcdef", "a-0123456789abcdef",
        "1/-0123456789abcdef", "1-01234567/9abcdef", "99999999999999999999-0123456789abcdef"})
    EXPECT_FALSE(is_snapshot_id(bad)) << bad;
}

}  // namespace
}  // namespace patronus::snapshot_intake_test
