// The checkpoint store beside a lock file of another store, with a damaged description, and with what a crash
// has left.
#include <gtest/gtest.h>

#include <lmdb.h>

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/base/result.h"
#include "core/state/rows.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/checkpoint_rows.h"
#include "tests/io/storage/reading_process.h"

namespace patronus::checkpoint_mishaps_test {
namespace {

using namespace checkpoint_rows;
using limits::kMiB;

class CheckpointMishaps : public testing::Test {
 protected:
  Result<> commit(CheckpointStore& store) { return store.commit(kDirectory, end_at(++index)); }
  void publish(CheckpointStore& store, const std::string& key, const std::string& value = "v") {
    ASSERT_TRUE(store.begin().ok() && store.write({{key, RowValue{value, {}}}}).ok() && commit(store).ok());
  }
  // Run 1 is published, and run 2 is not.
  void crash_in_a_checkpoint() {
    CheckpointStore store = open(path);
    publish(store, "kept");
    ASSERT_TRUE(store.begin().ok() &&
                store.write({{"lost", RowValue{std::string(2 * kMiB, 'x'), {}}}}).ok() &&
                store.append_down_to(0).ok());
  }
  // Runs a transaction with LMDB itself.
  void edit(const char* name, const std::function<int(MDB_txn*, MDB_dbi)>& change) const {
    MDB_env* environment = nullptr;
    MDB_txn* transaction = nullptr;
    MDB_dbi table = 0;
    EXPECT_FALSE(mdb_env_create(&environment) || mdb_env_set_maxdbs(environment, 1) ||
                 mdb_env_open(environment, path.c_str(), MDB_NOSUBDIR, 0600) ||
                 mdb_txn_begin(environment, nullptr, 0, &transaction) ||
                 mdb_dbi_open(transaction, name, 0, &table) || change(transaction, table) ||
                 mdb_txn_commit(transaction));
    mdb_env_close(environment);
  }
  void put_garbage(const char* name, std::string_view record) const {
    edit(name, [&](MDB_txn* transaction, MDB_dbi table) {
      MDB_val key = lmdb_value(record);
      MDB_val value = lmdb_value("garbage");
      return mdb_put(transaction, table, &key, &value, 0);
    });
  }
  // Only the file is renamed, as if the node crashed before it deleted the lock.
  void replace_file_alone() {
    {
      auto fresh = *CheckpointStore::open_fresh(path, kMapBytes);
      publish(fresh, "new");
    }
    std::filesystem::rename(directory.path() + "/image.new", path);
  }
  CheckpointStore open_reader() const { return *CheckpointStore::open_to_read(path, kMapBytes); }

  const TemporaryDirectory directory;
  const std::string path = directory.checkpoint_store();
  uint64_t index = 0;
};

// The number of the last transaction is odd in one round, and even in the other.
TEST_F(CheckpointMishaps, TheLockOfAReplacedFileIsNotUsed) {
  for (const int checkpoints : {4, 5}) {
    std::filesystem::remove(path);
    for (int i = 0; i < checkpoints; ++i) {
      CheckpointStore store = open(path);
      publish(store, "old");
    }
    const test::ReadingProcess backup(path, kMapBytes);
    replace_file_alone();
    EXPECT_TRUE(!CheckpointStore::open_to_read(path, kMapBytes).ok());
    CheckpointStore store = open(path);
    publish(store, "newer");
    EXPECT_EQ(rows_of(store), (Rows{{"new", "v"}, {"newer", "v"}})) << checkpoints;
  }
}

TEST_F(CheckpointMishaps, AReaderThatTheWriterDoesNotKnowFails) {
  crash_in_a_checkpoint();
  CheckpointStore reader = open_reader();
  std::filesystem::remove(path + "-lock");
  CheckpointStore store = open(path);
  const auto write_meanwhile = [&](std::string_view, std::string_view) {
    publish(store, "later");
    return Error::cancelled("enough");
  };
  EXPECT_NE(reader.read(write_meanwhile).message().find("lock file"), std::string::npos);
}

TEST_F(CheckpointMishaps, AReplacedFileIsNotCutShort) {
  crash_in_a_checkpoint();
  CheckpointStore reader = open_reader();
  replace_file_alone();
  EXPECT_FALSE(reader.is_short());
  EXPECT_EQ(rows_of(reader), (Rows{{"kept", "v"}}));
}

TEST_F(CheckpointMishaps, ACheckpointMendsTheDescription) {
  CheckpointStore store = open(path);
  publish(store, "a");
  edit("about", [](MDB_txn* transaction, MDB_dbi table) { return mdb_drop(transaction, table, 0); });
  store.release_memory();
  EXPECT_FALSE(store.about().ok()) << "it is no new store";
  publish(store, "b");
  put_garbage("about", "about");
  store.release_memory();
  publish(store, "c");
  EXPECT_EQ(rows_of(store), (Rows{{"a", "v"}, {"b", "v"}, {"c", "v"}}));
}

TEST_F(CheckpointMishaps, LeftoversAreErasedAfterAFullDisk) {
  crash_in_a_checkpoint();
  {
    CheckpointStore store = open(path);
    {
      const FullDisk full(path);
      ASSERT_EQ(store.begin().error().kind, ErrorKind::kNoRoom);
    }
    store.add({{"next", RowValue{"v", {}}}});
    ASSERT_EQ(commit(store).message(), "");
    EXPECT_EQ(rows_of(store), (Rows{{"kept", "v"}, {"next", "v"}}));
  }
  MDB_stat blocks{};
  edit("runs", [&](MDB_txn* transaction, MDB_dbi table) { return mdb_stat(transaction, table, &blocks); });
  EXPECT_EQ(blocks.ms_entries, 2U);
}

TEST_F(CheckpointMishaps, TheCheckFindsLeftoversThatCannotBeErased) {
  crash_in_a_checkpoint();
  const std::string late_block = row_name(uint64_t{2}) + row_name(uint64_t{20});
  put_garbage("runs", late_block);
  EXPECT_EQ(check_readable(path, kMapBytes).message(), "") << "nobody needs its bytes";
  put_garbage("runs", late_block + "x");
  EXPECT_EQ(check_readable(path, kMapBytes).error().kind, ErrorKind::kCorrupt);
}

TEST_F(CheckpointMishaps, FewRunsAreFoldedOnANearlyFullDisk) {
  RunSet set;
  for (const uint64_t bytes : {384 * kMiB, kMiB, kMiB, kMiB, kMiB}) set.runs.push_back({++index, 0, bytes});
  for (int key = 0; key < 384 * 16; ++key) set.live.appended(std::to_string(key), kMiB / 16);
  EXPECT_EQ(set.first_to_fold(false), std::nullopt);
  EXPECT_EQ(set.first_to_fold(true), std::optional<size_t>(1));
}

TEST_F(CheckpointMishaps, ReadingRunsTellsItsProgress) {
  CheckpointStore store = open(path);
  for (const char* key : {"a", "b", "c", "d"}) publish(store, key);
  std::vector<uint64_t> percents;
  ASSERT_EQ(store
                .read([](std::string_view, std::string_view) -> Result<> { return {}; },
                      [&](uint64_t passed, uint64_t all) { percents.push_back(100 * passed / all); })
                .message(),
            "");
  EXPECT_EQ(percents, (std::vector<uint64_t>{0, 25, 50, 75}));
}

}  // namespace
}  // namespace patronus::checkpoint_mishaps_test
