// The thread that writes checkpoints.
#include <gtest/gtest.h>

#include <signal.h>

#include <condition_variable>
#include <fstream>
#include <functional>
#include <map>
#include <mutex>
#include <stdexcept>
#include <string>

#include "core/base/limits.h"
#include "io/storage/checkpoint/checkpoint_store.h"
#include "io/storage/checkpoint/checkpoint_writer.h"
#include "io/storage/checkpoint/load_state.h"
#include "io/storage/checkpoint/snapshot_files.h"
#include "sim/hooks/hooks.h"
#include "tests/core/state/store_copies.h"
#include "tests/io/storage/checkpoint_rows.h"
#include "tests/io/storage/plain_files.h"
#include "tests/io/storage/stored_states.h"
#include "tests/no_descriptors.h"

namespace patronus::checkpoint_writer_test {
namespace {

using namespace checkpoint_rows;
using namespace std::chrono_literals;
constexpr auto kPatience = 120s;

// Stands in for the event loop: the writer's thread wakes it, and it takes the result.
class Waker {
 public:
  void notify() {
    const std::lock_guard lock(mutex_);
    ++notified_;
    wakeup_.notify_all();
  }
  bool wait(const std::function<bool()>& until) {
    std::unique_lock lock(mutex_);
    return wakeup_.wait_for(lock, kPatience, until);
  }

 private:
  std::mutex mutex_;
  std::condition_variable wakeup_;
  int notified_ = 0;
};

TEST(CheckpointWriter, WritesPiecesAsOneCheckpoint) {
  const TemporaryDirectory directory;
  Waker waker;
  {
    CheckpointWriter writer(directory.checkpoint_store(), kMapBytes, open(directory.checkpoint_store()),
                            kDirectory, 1ms, [&] { waker.notify(); });
    for (uint64_t i = 1; i <= 3; ++i) {
      for (const bool last : {false, true}) {
        writer.submit({{{"row " + std::to_string(2 * i + (last ? 1 : 0)), RowValue{"v", {}}}},
                       last ? std::optional(end_at(i)) : std::nullopt});
        std::optional<CheckpointWriter::Done> done;
        ASSERT_TRUE(waker.wait([&] { return (done = writer.take_done()).has_value(); }))
            << "the writer hangs";
        EXPECT_EQ(done->error, "");
      }
    }
    // This checkpoint is never finished.
    writer.submit({{{"row 9", RowValue{"v", {}}}}, std::nullopt});
  }
  CheckpointStore checkpoint_store = open(directory.checkpoint_store());
  EXPECT_EQ(about(checkpoint_store)->end, end_at(3));
  EXPECT_EQ(rows_of(checkpoint_store).size(), 6U);
}

TEST(CheckpointWriter, APieceWaitsForItsDelayUnlessTheWriterStops) {
  const TemporaryDirectory directory;
  Waker waker;
  {
    CheckpointWriter writer(directory.checkpoint_store(), kMapBytes, open(directory.checkpoint_store()),
                            kDirectory, 1ms, [&] { waker.notify(); });
    const auto submitted = std::chrono::steady_clock::now();
    writer.submit({{{"row 1", RowValue{"v", {}}}}, end_at(1)}, 200ms);
    ASSERT_TRUE(waker.wait([&] { return writer.take_done().has_value(); })) << "the writer hangs";
    EXPECT_GE(std::chrono::steady_clock::now() - submitted, 200ms);
    writer.submit({{{"row 2", RowValue{"v", {}}}}, end_at(2)}, 24h);
  }
  CheckpointStore checkpoint_store = open(directory.checkpoint_store());
  EXPECT_EQ(about(checkpoint_store)->end, end_at(1));
}

TEST(CheckpointWriter, RebuildsADamagedStore) {
  const TemporaryDirectory directory;
  Waker waker;
  std::optional<CheckpointWriter> writer;
  writer.emplace(directory.checkpoint_store(), kMapBytes, open(directory.checkpoint_store()), kDirectory, 1ms,
                 [&] { waker.notify(); });
  const auto submit = [&](Checkpoint piece) {
    writer->submit(std::move(piece));
    std::optional<CheckpointWriter::Done> done;
    ASSERT_TRUE(waker.wait([&] { return (done = writer->take_done()).has_value(); })) << "the writer hangs";
    EXPECT_EQ(done->error, "");
  };
  submit({{{"old", RowValue{"v", {}}}, {"older", RowValue{"v", {}}}}, end_at(1)});
  // The old pages may contain anything: none of it is used. They are overwritten while no writer runs, since
  // a writer goes on folding after a checkpoint.
  writer.reset();
  CheckpointStore damaged = open(directory.checkpoint_store());
  {
    std::fstream file(directory.checkpoint_store(), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(2 * 4096);
    file << std::string(3 * 4096, '\x5a');
  }
  writer.emplace(directory.checkpoint_store(), kMapBytes, std::move(damaged), kDirectory, 1ms,
                 [&] { waker.notify(); });
  submit({{{"new", RowValue{"v", {}}}}, std::nullopt, true});
  submit({{{"newer", RowValue{"v", {}}}}, end_at(2)});
  // Later checkpoints work as usual.
  submit({{{"newest", RowValue{"v", {}}}}, end_at(3)});
  writer.reset();
  CheckpointStore checkpoint_store = open(directory.checkpoint_store());
  EXPECT_EQ(about(checkpoint_store)->end, end_at(3));
  EXPECT_EQ(rows_of(checkpoint_store),
            (std::map<std::string, std::string>{{"new", "v"}, {"newer", "v"}, {"newest", "v"}}));
}

// If the disk is full, the writer reports it, waits, and answers once there is space.
TEST(CheckpointWriter, WaitsForSpace) {
  const TemporaryDirectory directory;
  Waker waker;
  constexpr size_t kSmall = limits::kMiB;
  CheckpointWriter writer(directory.checkpoint_store(), kSmall, open(directory.checkpoint_store(), kSmall),
                          kDirectory, 1ms, [&] { waker.notify(); });
  writer.submit({{{"large", RowValue{"", Blob(std::string(2 * kSmall, 'x'))}}}, end_at(1)});
  std::optional<std::string> complaint;
  ASSERT_TRUE(waker.wait([&] { return (complaint = writer.take_complaint()).has_value(); }));
  EXPECT_NE(complaint->find("will be retried"), std::string::npos) << *complaint;
  EXPECT_FALSE(writer.take_done().has_value());
}

// It keeps no rows of a checkpoint of all rows, so the node must send that again.
TEST(CheckpointWriter, SurvivesALackOfFileDescriptors) {
  const TemporaryDirectory directory;
  Waker waker;
  std::optional<CheckpointWriter> writer;
  writer.emplace(directory.checkpoint_store(), kMapBytes, open(directory.checkpoint_store()), kDirectory, 1ms,
                 [&] { waker.notify(); });
  std::optional<NoDescriptors> none(std::in_place);
  writer->submit({{{"new", RowValue{"v", {}}}}, end_at(1), true});
  std::optional<std::string> complaint;
  ASSERT_TRUE(waker.wait([&] { return (complaint = writer->take_complaint()).has_value(); }));
  EXPECT_NE(complaint->find("Too many open files"), std::string::npos) << *complaint;
  std::optional<CheckpointWriter::Done> done;
  ASSERT_TRUE(waker.wait([&] { return (done = writer->take_done()).has_value(); }));
  EXPECT_TRUE(done->error.empty() && done->is_lost);
  none.reset();
  writer->submit({{{"new", RowValue{"v", {}}}}, end_at(1), true});
  ASSERT_TRUE(waker.wait([&] { return (done = writer->take_done()).has_value(); }));
  EXPECT_TRUE(done->error.empty() && !done->is_lost);
  writer.reset();
  CheckpointStore checkpoint_store = open(directory.checkpoint_store());
  EXPECT_EQ(rows_of(checkpoint_store), (std::map<std::string, std::string>{{"new", "v"}}));
}

// A writer with a real state, of which copies are made for other nodes and for operators.
class CheckpointCopies : public testing::Test {
 protected:
  CheckpointWriter::Done done() {
    return *test::eventually([&] { return writer.take_done(); });
  }
  // Submits all rows of the state in two pieces, and doesn't wait for the second.
  void submit(const Store& state, bool all) {
    Checkpoint first{{}, std::nullopt, all};
    state.for_each_row([&](std::string_view key, const RowValue& value) {
      first.rows.push_back({std::string(key), value});
    });
    Checkpoint second{{first.rows.back()}, state.checkpoint_end()};
    first.rows.pop_back();
    writer.submit(std::move(first));
    EXPECT_EQ(done().error, "");
    writer.submit(std::move(second));
  }
  void expect_copies(const Store& state) {
    writer.make_transfer_copy(copy);
    const Snapshot made = test::eventually([&] { return writer.take_transfer_copy(); })->snapshot.value();
    writer.make_snapshot(directory.path(), 7);
    const SnapshotAnswer saved = *test::eventually([&] { return writer.take_snapshot(); });
    EXPECT_TRUE(saved.ticket == 7 && saved.found == std::vector{list_snapshots(directory.path()).at(0)});
    for (const std::string& path : {copy, snapshot_path(directory.path(), snapshot_id(made))})
      EXPECT_TRUE(test::content_of(path) == test::snapshot_of(state)) << path;
    EXPECT_FALSE(writer.take_damage());
    std::filesystem::remove_all(snapshots_place(directory.path()));
  }
  void expect_no_copies(bool is_damaged) {
    writer.make_transfer_copy(copy);
    const SnapshotMade made = *test::eventually([&] { return writer.take_transfer_copy(); });
    EXPECT_TRUE(!made.snapshot && !made.failure.empty());
    EXPECT_EQ(writer.take_damage().has_value(), is_damaged);
    writer.make_snapshot(directory.path(), 8);
    const SnapshotAnswer saved = *test::eventually([&] { return writer.take_snapshot(); });
    EXPECT_TRUE(saved.ticket == 8 && saved.found.empty() && !saved.failure.empty());
    EXPECT_EQ(writer.take_damage().has_value(), is_damaged);
    EXPECT_FALSE(std::filesystem::exists(copy + ".new") || std::filesystem::exists(unfinished));
  }

  const TemporaryDirectory directory;
  const std::string copy = directory.path() + "/copy";
  const std::string unfinished = snapshots_place(directory.path()) + "/unfinished.new";
  CheckpointWriter writer{
      directory.checkpoint_store(), kMapBytes, open(directory.checkpoint_store()), kDirectory, 1ms, [] {}};
};

// The pages of the file that this process has in memory, in kB.
size_t resident_kb(const std::string& path) {
  std::ifstream maps("/proc/self/smaps");
  std::string line;
  while (std::getline(maps, line) && !line.ends_with(path)) continue;
  while (std::getline(maps, line) && !line.starts_with("Rss:")) continue;
  return std::stoul(line.substr(4));
}

TEST_F(CheckpointCopies, LeaveNoRowsInMemory) {
  Checkpoint rows{{}, end_at(1)};
  for (int i = 0; i < 8'000; ++i)
    rows.rows.push_back({std::to_string(i), RowValue{std::string(1'000, 'v'), {}}});
  // The second one reads the pages of the first.
  for (int i = 0; i < 2; ++i) {
    writer.submit(Checkpoint(rows));
    EXPECT_EQ(done().error, "");
  }
  EXPECT_LT(resident_kb(directory.checkpoint_store()), 4'000U);
}

TEST_F(CheckpointCopies, FailAtOnceWhileACheckpointWaitsForSpace) {
  const Store state = stored_states::state_of(9);
  {
    const FullDisk full(directory.checkpoint_store());
    submit(state, false);
    test::eventually([&] { return writer.take_complaint(); });
    expect_no_copies(false);
  }
  EXPECT_EQ(done().error, "");
  expect_copies(state);
}

TEST_F(CheckpointCopies, AreOfTheLastCheckpointIfOneOfAllRowsIsLost) {
  const Store earlier = stored_states::state_of(9);
  const Store later = stored_states::state_of(5);
  submit(earlier, false);
  EXPECT_EQ(done().error, "");
  {
    const FullDisk full(directory.path() + "/image.new");
    submit(later, true);
    EXPECT_TRUE(done().is_lost);
  }
  expect_copies(earlier);
  submit(later, true);
  EXPECT_FALSE(done().is_lost);
  expect_copies(later);
}

TEST_F(CheckpointCopies, TellAFullDiskFromADamagedStore) {
  const Store state = stored_states::state_of(9);
  submit(state, false);
  EXPECT_EQ(done().error, "");
  std::filesystem::create_directory(snapshots_place(directory.path()));
  {
    const FullDisk for_nodes(copy + ".new");
    const FullDisk for_operators(unfinished);
    expect_no_copies(false);
  }
  // The rows of the earlier state stay, so they don't match the hash.
  submit(stored_states::state_of(5), false);
  EXPECT_EQ(done().error, "");
  expect_no_copies(true);
  submit(state, true);
  EXPECT_EQ(done().error, "");
  expect_copies(state);
}

}  // namespace
}  // namespace patronus::checkpoint_writer_test
