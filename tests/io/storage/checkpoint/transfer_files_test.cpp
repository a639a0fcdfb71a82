// State transfer with files: a snapshot is made from one node's checkpoint store, fetched part by part, and
// becomes the checkpoint store of another node, whose log continues after it. An unusable snapshot changes
// nothing.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "core/base/limits.h"
#include "core/base/result.h"
#include "core/state/command.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/checkpoint/transfer_files.h"
#include "io/storage/directory/data_directory.h"
#include "io/storage/limits.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/transfer/snapshot_worker.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/plain_files.h"
#include "tests/io/storage/reading_process.h"
#include "tests/io/storage/stored_states.h"
#include "tests/mutant_guard.h"

namespace patronus::transfer_files_test {
namespace {

using namespace stored_states;
namespace fs = std::filesystem;

class TransferFiles : public ::testing::Test {
 protected:
  TransferFiles() {
    std::string pattern = ::testing::TempDir() + "patronus-artefact-XXXXXX";
    root_ = ::mkdtemp(pattern.data());
    fs::create_directory(giver());
    fs::create_directory(taker());
  }
  ~TransferFiles() override { fs::remove_all(root_); }

  std::string giver() const { return root_ + "/giver"; }
  std::string taker() const { return root_ + "/taker"; }
  TransferPaths taken() const { return transfer_paths(taker()); }
  // How a node that has peers opens the taker's data directory.
  OpenData opening() const {
    OpenData how;
    how.path = taker();
    how.map_bytes = kMapBytes;
    how.has_peers = true;
    how.incarnation = [] { return Incarnation{4711}; };
    how.progress = [](uint64_t, uint64_t) {};
    how.say = [](const std::string&) {};
    return how;
  }

  // The giver's state as a snapshot that has arrived at the taker.
  Snapshot give(uint64_t entries) {
    fs::remove(checkpoint_path(giver()));
    write_checkpoint(checkpoint_path(giver()), kGiver, state_of(entries));
    Result<CheckpointStore> opened = CheckpointStore::open(checkpoint_path(giver()), kMapBytes);
    const auto made = write_transfer_copy(*opened, taken().arrived, [] { return false; });
    EXPECT_TRUE(made.ok());
    return *made;
  }
  std::optional<std::string> install(ClusterId cluster = kCluster, bool must = false) {
    complaints_.clear();
    const Result<bool> arrival = install_arrived(
        taker(), kTaker, cluster, must, kMapBytes, [](uint64_t, uint64_t) {},
        [this](const std::string& line) { complaints_.push_back(line); });
    refused_ = arrival.ok() && *arrival;
    return arrival.ok() ? std::nullopt : std::optional(arrival.message());
  }
  // The taker's log, with some entries of its own.
  LogDirectory log_with(uint64_t entries, const std::string& record = "") {
    auto opened = open_log_directory(taker(), kTaker);
    auto directory = std::move(*opened);
    wal::Encoder encoder(kTaker, directory.recovered.position, limits::kWalSegmentBytes,
                         directory.recovered.hard);
    Persist persist{PersistId{1}, HardState{Term{1}, "a", kCluster, 3, Blob(record)}, {}};
    persist.entries.push_back(
        {Index{1}, Term{1}, EntryKind::kConfiguration, {}, Blob(encode_configuration(configuration()))});
    for (uint64_t i = 2; i <= entries; ++i)
      persist.entries.push_back({Index{i}, Term{1}, EntryKind::kCommand, {}, Blob("x")});
    const wal::Write write = encoder.encode({&persist, 1});
    auto file = File::open(segment_path(taker(), write.segment), O_RDWR);
    EXPECT_EQ(file->write_at(write.offset, write.bytes).message(), "");
    directory.lock.close();
    return *open_log_directory(taker(), kTaker);
  }

  std::string root_;
  std::vector<std::string> complaints_;
  bool refused_ = false;
};

TEST_F(TransferFiles, AnInstalledSnapshotIsTheNewState) {
  LogDirectory log = log_with(20);
  const Snapshot snapshot = give(500);
  EXPECT_EQ(snapshot.index, Index{500});
  EXPECT_EQ(snapshot.bytes, fs::file_size(taken().arrived));
  ASSERT_FALSE(install());
  EXPECT_TRUE(complaints_.empty());
  EXPECT_FALSE(fs::exists(taken().arrived));
  auto loaded = load_state(log, kMapBytes, [](uint64_t, uint64_t) {});
  ASSERT_TRUE(loaded.ok()) << loaded.error().reason;
  const Store& store = loaded->store;
  EXPECT_EQ(store.applied(), Index{500});
  EXPECT_EQ(store.hash(), state_of(500).hash());
  EXPECT_TRUE(log.recovered.entries.empty()) << "the log was left behind";
  EXPECT_EQ(log.recovered.hard, (HardState{Term{1}, "a", kCluster, 3})) << "its promises stay";
  // After that, a checkpoint store that doesn't match the log counts as damage again.
  auto about = loaded->checkpoint_store.about();
  EXPECT_FALSE((*about)->installed);
}

TEST_F(TransferFiles, ASnapshotOfManyStepsIsInstalledWhole) {
  constexpr uint64_t kEntries = 4 * limits::kWrittenBetweenSyncs / 1'000;
  LogDirectory log = log_with(20);
  (void)give(kEntries);
  ASSERT_FALSE(install());
  auto loaded = load_state(log, kMapBytes, [](uint64_t, uint64_t) {});
  ASSERT_TRUE(loaded.ok()) << loaded.error().reason;
  EXPECT_EQ(loaded->store.hash(), state_of(kEntries).hash());
}

// LMDB keeps the number of the last transaction in a lock file, which it shares with the reader. In the new
// file, the transaction with that number may be an empty one.
TEST_F(TransferFiles, ASnapshotIsInstalledWhileAnotherProcessReads) {
  for (const bool is_odd : {false, true}) {
    LogDirectory log = log_with(20);
    fs::remove(checkpoint_path(taker()));
    write_checkpoint(checkpoint_path(taker()), kTaker, state_of(10));
    if (is_odd) write_checkpoint(checkpoint_path(taker()), kTaker, state_of(15));
    const test::ReadingProcess reader(checkpoint_path(taker()), kMapBytes);
    (void)give(500);
    ASSERT_FALSE(install());
    auto loaded = load_state(log, kMapBytes, [](uint64_t, uint64_t) {});
    ASSERT_TRUE(loaded.ok()) << loaded.error().reason;
    EXPECT_EQ(loaded->store.applied(), Index{500});
  }
}

TEST_F(TransferFiles, ALogThatContinuesIsKept) {
  LogDirectory log = log_with(20);
  (void)give(15);
  ASSERT_FALSE(install());
  auto loaded = load_state(log, kMapBytes, [](uint64_t, uint64_t) {});
  ASSERT_TRUE(loaded.ok()) << loaded.error().reason;
  EXPECT_EQ(log.recovered.entries.size(), 20U);
}

TEST_F(TransferFiles, AnUnusableSnapshotChangesNothing) {
  write_checkpoint(checkpoint_path(taker()), kTaker, state_of(100));
  const auto checkpoint_index = [&] {
    Result<CheckpointStore> opened = CheckpointStore::open(checkpoint_path(taker()), kMapBytes);
    return (*opened->about())->end.base.index;
  };
  const auto refused = [&](const std::string& why) {
    ASSERT_EQ(complaints_.size(), 1U);
    EXPECT_NE(complaints_[0].find(why), std::string::npos) << complaints_[0];
    EXPECT_FALSE(fs::exists(taken().arrived));
    EXPECT_EQ(checkpoint_index(), Index{100});
  };
  (void)give(100);
  ASSERT_FALSE(install());
  refused("not newer than the local checkpoint");
  EXPECT_FALSE(refused_) << "a crash before it was removed";
  (void)give(500);
  ASSERT_FALSE(install({{8, 8}}));
  refused("a different cluster");
  // If the node has nothing else to start from, the snapshot is kept until there is space, or a better one.
  (void)give(500);
  EXPECT_TRUE(install({{8, 8}}, true));
  EXPECT_TRUE(fs::exists(taken().arrived));
  EXPECT_FALSE(fs::exists(taker() + "/image.new"));
  fs::resize_file(taken().arrived, fs::file_size(taken().arrived) / 2);
  ASSERT_FALSE(install());
  refused("truncated");
  EXPECT_TRUE(refused_);
  (void)give(500);
  {
    std::fstream file(taken().arrived, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(fs::file_size(taken().arrived) / 2));
    file.write("damage", 6);
  }
  ASSERT_FALSE(install());
  refused("is corrupt");
  (void)give(500);
  ASSERT_FALSE(install());
  EXPECT_TRUE(complaints_.empty());
  EXPECT_EQ(checkpoint_index(), Index{500});
}

// A later version may have written it. Without it, the node could not tell that its disk was rolled back.
TEST_F(TransferFiles, ADiskWithAnUnknownRecordOfEpochsIsNotUsed) {
  {
    const LogDirectory log = log_with(3, "of a later version");
  }
  const OpenData how = opening();
  const Result<OpenedData> opened = open_data(how);
  ASSERT_TRUE(!opened.ok());
  EXPECT_NE(opened.message().find("start the version that wrote it"), std::string::npos) << opened.message();
  EXPECT_FALSE(fs::exists(taker() + "/aside-1"));
}

TEST_F(TransferFiles, FilesOfAnEarlierProcessAreDeleted) {
  const std::string leftovers[] = {taken().made, taken().made + ".new", taken().incoming,
                                   taker() + "/image.new", taker() + "/image.new-lock"};
  for (const std::string& path : leftovers) std::ofstream(path) << "x";
  ASSERT_FALSE(install());
  for (const std::string& path : leftovers) EXPECT_FALSE(fs::exists(path));
}

TEST_F(TransferFiles, AnEmptyCheckpointStoreGivesNoSnapshot) {
  Result<CheckpointStore> opened = CheckpointStore::open(checkpoint_path(giver()), kMapBytes);
  const auto made = write_transfer_copy(*opened, taken().made, [] { return false; });
  EXPECT_TRUE(!made.ok());
  EXPECT_FALSE(fs::exists(taken().made));
}

// The receiver of a snapshot has nothing to compare it with, so the sender checks it.
TEST_F(TransferFiles, ADamagedCheckpointStoreGivesNoSnapshot) {
  const Store state = state_of(50);
  write_checkpoint(checkpoint_path(giver()), kGiver, state);
  Result<CheckpointStore> opened = CheckpointStore::open(checkpoint_path(giver()), kMapBytes);
  auto& checkpoint_store = *opened;
  std::vector<Row> rows;
  state.for_each_row(
      [&](std::string_view key, const RowValue& value) { rows.push_back({std::string(key), value}); });
  for (const bool is_lost : {true, false}) {
    Row row = rows[rows.size() / 2];
    if (is_lost) {
      row.value.reset();
    } else {
      row.value->tail = Blob(std::string(999, 'v') + 'w');
    }
    ASSERT_TRUE(checkpoint_store.begin().ok() && checkpoint_store.write(std::vector<Row>{row}).ok() &&
                checkpoint_store.commit(kGiver, {state.base(), state.hash()}).ok());
    const auto made = write_transfer_copy(checkpoint_store, taken().made, [] { return false; });
    EXPECT_TRUE(made.is(ErrorKind::kCorrupt)) << made.message();
    EXPECT_FALSE(fs::exists(taken().made));
    EXPECT_FALSE(fs::exists(taken().made + ".new"));
    const test::MutantGuard guard("kGiveUnchecked");
    EXPECT_TRUE(write_transfer_copy(checkpoint_store, taken().arrived, [] { return false; }).ok());
  }
  ASSERT_TRUE(checkpoint_store.begin().ok() && checkpoint_store.write(rows).ok() &&
              checkpoint_store.commit(kGiver, {state.base(), state.hash()}).ok());
  EXPECT_TRUE(write_transfer_copy(checkpoint_store, taken().made, [] { return false; }).ok());
}

// The worker reads parts at the sender, and keeps them at the receiver until all have arrived.
TEST_F(TransferFiles, TheWorkerReadsAndWritesParts) {
  const Snapshot snapshot = give(2'000);
  fs::rename(taken().arrived, taken().made);
  SnapshotWorker worker(taken(), [] {});
  const auto next = [&] { return *test::eventually([&] { return worker.take_done(); }); };
  worker.read({"b", snapshot, 0});
  EXPECT_TRUE(std::get<SnapshotWorker::Read>(next()).bytes.empty()) << "nobody has said what it is";
  worker.made(snapshot);
  for (uint64_t offset = 0; offset < snapshot.bytes; offset += limits::kTransferPartBytes) {
    worker.read({"b", snapshot, offset});
    const auto read = std::get<SnapshotWorker::Read>(next());
    ASSERT_EQ(read.bytes.size(), std::min<uint64_t>(limits::kTransferPartBytes, snapshot.bytes - offset));
    worker.keep({snapshot, offset, Blob(read.bytes)});
    EXPECT_EQ(std::get<PartWritten>(next()).failure, "");
  }
  worker.arrive(snapshot);
  EXPECT_EQ(std::get<SnapshotWorker::Arrived>(next()).failure, "");
  ASSERT_FALSE(install());
  EXPECT_TRUE(complaints_.empty());
  EXPECT_EQ(fs::exists(checkpoint_path(taker())), true);
  const Snapshot later = give(10);
  fs::rename(taken().arrived, taken().made);
  worker.made(later);
  worker.read({"b", snapshot, 0});
  EXPECT_TRUE(std::get<SnapshotWorker::Read>(next()).bytes.empty()) << "only the latest one is offered";
  worker.read({"b", later, 7});
  EXPECT_EQ(std::get<SnapshotWorker::Read>(next()).bytes, test::content_of(taken().made).substr(7));
}

TEST_F(TransferFiles, PartsComeInAnyOrderAndAreDeletedOnAFullDisk) {
  const Snapshot snapshot{Index{9}, 1, 6};
  SnapshotWorker worker(taken(), [] {});
  const auto next = [&] { return *test::eventually([&] { return worker.take_done(); }); };
  const auto keeps = [&](const Snapshot& of, uint64_t offset, const std::string& bytes) {
    worker.keep({of, offset, Blob(bytes)});
    const auto written = std::get<PartWritten>(next());
    EXPECT_EQ(written.offset, offset);
    return written.failure.empty();
  };
  EXPECT_TRUE(keeps(snapshot, 0, "ab"));
  {
    const FullDisk full(taken().incoming);
    EXPECT_FALSE(keeps(snapshot, 2, "cdef"));
  }
  worker.arrive(snapshot);
  EXPECT_NE(std::get<SnapshotWorker::Arrived>(next()).failure, "");
  EXPECT_FALSE(fs::exists(taken().incoming) || fs::exists(taken().arrived));
  EXPECT_TRUE(keeps({Index{9}, 2, 100}, 6, "of another snapshot"));
  EXPECT_TRUE(keeps(snapshot, 4, "ef") && keeps(snapshot, 0, "ab") && keeps(snapshot, 2, "cd"));
  worker.arrive(snapshot);
  EXPECT_EQ(std::get<SnapshotWorker::Arrived>(next()).failure, "");
  EXPECT_EQ(test::content_of(taken().arrived), "abcdef");
}

}  // namespace
}  // namespace patronus::transfer_files_test
