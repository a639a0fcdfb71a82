// A snapshot is read twice for a restore, in pieces, from a disk that may fail.
#include "io/storage/snapshot/snapshot_reading.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/state/restore/staged_rows.h"
#include "io/storage/snapshot/format.h"
#include "tests/core/state/feeder.h"

namespace patronus::snapshot_reading_test {
namespace {

constexpr size_t kPieceRows = 7;
constexpr SnapshotTask kCheck = SnapshotTask::kCheck;
constexpr SnapshotTask kRows = SnapshotTask::kRows;

class SnapshotReadingTest : public testing::Test {
 protected:
  // Besides these keys, the snapshot has one of the system, one that expires, and one that has just expired.
  void save(size_t keys) {
    feeder::Feeder state;
    saved.clear();
    for (size_t i = 0; i < keys; ++i) {
      const std::string key = "key" + std::to_string(100 + i);
      state.put(key, std::string(i, 'v'));
      saved.push_back("n " + key + " t " + std::string(i, 'v'));
    }
    state.write(PutOp{"_system", "key", Blob("v"), "", {}});
    state.write(PutOp{"n", "expired", Blob("v"), "", {}, 4'000}, {}, 1'000);
    CheckpointEnd end = state.store.checkpoint_end();
    end.base.stamp = {5'000, 1'234};
    bytes.clear();
    snapshot::Encoder encoder(end, bytes);
    state.store.for_each_row(
        [&](std::string_view key, const RowValue& value) { encoder.add(key, value.text(), bytes); });
    encoder.finish(bytes);
    expected = {
        .snapshot = encoder.snapshot(), .cluster = {{1, 2}}, .keys = keys, .rows = keys, .wall_ms = 1'234};
  }
  // The disk returns fewer bytes than were asked for.
  SnapshotAnswer ask(SnapshotTask task, bool from_start, const std::string& id = "") {
    const auto read = [&](uint64_t offset, size_t bytes_max) -> Result<std::string> {
      if (disk_fails) return Error::failed("the disk fails");
      return bytes.substr(std::min<size_t>(offset, bytes.size()), std::min<size_t>(bytes_max, 99));
    };
    SnapshotQuery query;
    query.task = task;
    query.id = id.empty() ? snapshot_id(expected.snapshot) : id;
    query.from_start = from_start;
    SnapshotAnswer answer;
    reading.answer(query, read, answer);
    return answer;
  }

  SnapshotReading reading{kPieceRows};
  std::string bytes;
  std::vector<std::string> saved;
  SnapshotContent expected;
  bool disk_fails = false;
};

TEST_F(SnapshotReadingTest, GivesASummaryAndThenTheKeysInFullPieces) {
  for (const size_t keys : {0U, 1U, 14U, 30U}) {
    save(keys);
    const SnapshotAnswer checked = ask(kCheck, true);
    ASSERT_TRUE(checked.at_end && checked.content && checked.bytes.empty()) << checked.damage;
    std::vector<std::string> found;
    StagedSum sum;
    SnapshotAnswer piece;
    while (!piece.at_end) {
      piece = ask(kRows, found.empty());
      ASSERT_EQ(piece.failure + piece.damage, "");
      ASSERT_EQ(piece.rows, std::min(kPieceRows, keys - found.size()));
      expected.staged_bytes += piece.bytes.size();
      StagedReader in(piece.bytes);
      while (const auto row = in.next()) {
        found.push_back(std::string(row->ns) + " " + std::string(row->key) + " " +
                        std::string(row->content_type) + " " + std::string(row->value));
      }
      EXPECT_TRUE(keys == 0 || sum.add(piece.bytes));
      ASSERT_EQ(piece.at_end, found.size() == keys);
      EXPECT_EQ(piece.content, piece.at_end ? checked.content : std::nullopt);
    }
    EXPECT_EQ(found, saved);
    expected.rows_hash = sum.hash;
    expected.cost = sum.cost;
    expected.quota = limits::kStateBytesMax;
    EXPECT_EQ(checked.content, expected) << checked.content->left_out.text();
  }
}

TEST_F(SnapshotReadingTest, ContinuesOnlyTheReadingThatIsUnderWay) {
  save(30);
  const std::string other = "1-0123456789abcdef";
  EXPECT_NE(ask(kCheck, false).failure, "") << "nothing has begun";
  ASSERT_TRUE(ask(kCheck, true).at_end);
  EXPECT_NE(ask(kCheck, false).failure, "") << "it has ended";
  EXPECT_EQ(ask(kCheck, true, other).damage, "its contents do not match its ID");
  EXPECT_NE(ask(kCheck, false, other).failure, "");
  disk_fails = true;
  const SnapshotAnswer failed = ask(kRows, true);
  EXPECT_EQ(failed.failure, "the disk fails");
  EXPECT_TRUE(failed.damage.empty() && !failed.at_end && !failed.content);
  disk_fails = false;
  EXPECT_NE(ask(kRows, false).failure, "") << "it has failed";
  ASSERT_EQ(ask(kRows, true).rows, kPieceRows);
  EXPECT_NE(ask(kCheck, false).failure, "") << "another task";
  EXPECT_NE(ask(kRows, false, other).failure, "") << "another snapshot";
}

}  // namespace
}  // namespace patronus::snapshot_reading_test
