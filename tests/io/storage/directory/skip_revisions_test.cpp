// A node that continues a lost cluster alone prepares its data once, and a power failure meanwhile does no
// harm.
#include "io/storage/directory/skip_revisions.h"
#include "core/base/result.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/raft/configuration.h"
#include "core/state/command.h"
#include "core/state/restore/staged_rows.h"
#include "io/storage/directory/bootstrap_note.h"
#include "io/storage/directory/data_directory.h"
#include "io/storage/directory/restore.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/log_files.h"

namespace patronus::skip_revisions_test {
namespace {

constexpr ClusterId kLost{{7, 8}};
constexpr ClusterId kNext{{9, 10}};
constexpr uint64_t kPuts = 5;

class SkipRevisionsTest : public log_files::LogDirectoryTest {
 protected:
  // A log without a checkpoint, as of a node that was killed early.
  SkipRevisionsTest() {
    const Configuration alone{kLost, {{"a", log_files::kFresh, "a:1", "a:2", MemberState::kVoter}}};
    Persist all{PersistId{1}, HardState{Term{1}, "a", kLost, 1}, {}};
    const auto add = [&](EntryKind kind, std::string payload) {
      all.entries.push_back({Index{all.entries.size() + 1}, Term{1}, kind, {1, 2}, Blob(std::move(payload))});
    };
    add(EntryKind::kConfiguration, encode_configuration(alone));
    for (uint64_t i = 1; i <= kPuts; ++i) {
      add(EntryKind::kCommand,
          encode_command(
              {{log_files::kFresh, i, i}, {}, PutOp{"n", "k" + std::to_string(i), Blob("v"), "", {}}}));
    }
    (void)write(open(), {all});
  }

  OpenedData open_all() const {
    OpenData how;
    how.path = path_;
    how.map_bytes = 64 * limits::kMiB;
    how.incarnation = [] { return log_files::kFresh; };
    how.progress = [](uint64_t, uint64_t) {};
    how.say = [](const std::string& line) { ADD_FAILURE() << line; };
    Result<OpenedData> opened = open_data(how);
    if (!opened.ok()) ADD_FAILURE() << opened.message();
    return std::move(*opened);
  }
  static void expect_prepared(const OpenedData& data) {
    const Store& store = data.state.store;
    EXPECT_EQ(store.applied().value, 1 + kPuts + kRevisionsSkipped);
    EXPECT_EQ(store.change_log().of("n").compacted(), store.applied());
    EXPECT_EQ(store.keys(), kPuts);
    EXPECT_EQ(store.get("n", "k5")->mod_revision.value, 1 + kPuts);
    EXPECT_TRUE(data.directory.recovered.entries.empty());
    EXPECT_EQ(data.directory.recovered.hard.cluster_id, kLost);
    EXPECT_EQ(data.forces_new_cluster, kNext);
  }
};

TEST_F(SkipRevisionsTest, RevisionsOfTheNewClusterAreFarAboveThoseOfTheLostOne) {
  ASSERT_EQ(write_founding_note(path_, kNext).message(), "");
  {
    OpenedData data = open_all();
    ASSERT_EQ(skip_revisions(data).message(), "");
    expect_prepared(data);
  }
  // The node was killed before it wrote the new cluster's first entry.
  OpenedData data = open_all();
  expect_prepared(data);
  ASSERT_EQ(skip_revisions(data).message(), "");
  expect_prepared(data);
}

// The power fails after the checkpoint was written, and before the log was restarted.
TEST_F(SkipRevisionsTest, AnOldLogBesideThePreparedStateIsRestarted) {
  ASSERT_EQ(write_founding_note(path_, kNext).message(), "");
  const std::string log = content(1);
  {
    OpenedData data = open_all();
    ASSERT_EQ(skip_revisions(data).message(), "");
    const auto about = data.state.checkpoint_store.about();
    const CheckpointInfo& info = **about;
    EXPECT_FALSE(info.installed);
    ASSERT_EQ(data.state.checkpoint_store.begin().message(), "");
    ASSERT_EQ(data.state.checkpoint_store.commit(info.incarnation, info.end, true).message(), "");
  }
  for (uint64_t segment = 2; std::filesystem::remove(segment_path(path_, segment)); ++segment) {
  }
  std::ofstream(segment_path(path_, 1), std::ios::binary) << log;
  OpenedData data = open_all();
  ASSERT_EQ(skip_revisions(data).message(), "");
  expect_prepared(data);
}

TEST_F(SkipRevisionsTest, KeysThatARestoreInTheLogRemovedLeaveTheCheckpoint) {
  ASSERT_EQ(write_founding_note(path_, kNext).message(), "");
  {
    OpenedData data = open_all();
    Store& store = data.state.store;
    CheckpointStore& file = data.state.checkpoint_store;
    std::vector<Entry>& log = data.directory.recovered.entries;
    const auto add = [&](const WriteOp& op) {
      const uint64_t i = log.size() + 1;
      log.push_back({Index{i},
                     Term{1},
                     EntryKind::kCommand,
                     {1, 2},
                     Blob(encode_command({{log_files::kFresh, i, i}, {}, op}))});
    };
    add(RaiseVersionOp{protocol::kPreparedRestores});
    ASSERT_EQ(apply_all(log, store).message(), "");
    store.begin_copy(CopyTo::kCheckpoint);
    std::vector<Row> rows;
    while (store.take_rows(CopyTo::kCheckpoint, {10, 10'000}, rows)) continue;
    ASSERT_TRUE(file.begin().ok() && file.write(rows).ok() &&
                file.commit(data.directory.recovered.incarnation, store.checkpoint_end()).ok());
    std::string piece;
    put_staged(piece, {"n", "restored", "", "v"});
    StagedSum sum;
    ASSERT_TRUE(sum.add(piece));
    add(RestoreOp{BeginRestoreOp{"r", Index{1}, 2, kLost, sum.rows}});
    add(RestoreOp{StageRowsOp{"r", 1, Blob(piece)}});
    add(RestoreOp{FinishRestoreOp{"r", sum.rows, sum.hash, false}});
    ASSERT_EQ(skip_revisions(data).message(), "");
  }
  const OpenedData data = open_all();
  EXPECT_TRUE(data.state.store.get("n", "restored"));
  EXPECT_FALSE(data.state.store.get("n", "k1"));
}

// Otherwise it would create its cluster later, when the operator may have continued from another node.
TEST_F(SkipRevisionsTest, WithoutSpaceTheNodeStaysInItsCluster) {
  ASSERT_EQ(write_founding_note(path_, kNext).message(), "");
  {
    OpenedData data = open_all();
    const FullDisk full(checkpoint_path(path_));
    const Result<> done = skip_revisions(data);
    ASSERT_TRUE(!done.ok());
    EXPECT_NE(done.message().find("remains in the lost cluster"), std::string::npos) << done.message();
  }
  const OpenedData data = open_all();
  EXPECT_FALSE(data.forces_new_cluster);
  EXPECT_FALSE(data.state.store.applied());
  EXPECT_EQ(data.directory.recovered.entries.size(), 1 + kPuts);
}

TEST_F(SkipRevisionsTest, OrdinaryStartsChangeNothing) {
  OpenedData data = open_all();
  ASSERT_EQ(skip_revisions(data).message(), "");
  EXPECT_FALSE(data.state.store.applied());
  EXPECT_EQ(data.directory.recovered.entries.size(), 1 + kPuts);
}

}  // namespace
}  // namespace patronus::skip_revisions_test
