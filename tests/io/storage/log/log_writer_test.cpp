// The thread that writes the log: full disks, failed writes, missing file descriptors, and removal of old
// segments.
#include <gtest/gtest.h>

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/base/limits.h"
#include "core/wal/format.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/log/log_writer.h"
#include "sim/hooks/hooks.h"
#include "tests/io/storage/log_files.h"
#include "tests/no_descriptors.h"

namespace patronus::log_writer_test {
namespace {

using namespace log_files;
using namespace std::chrono_literals;

class LogWriterTest : public LogDirectoryTest {};

TEST_F(LogWriterTest, AFailedWriteIsReportedWithItsPath) {
  const LogDirectory directory = open();
  std::filesystem::remove(segment_path(path_, 1));
  wal::Encoder encoder(kFresh, directory.recovered.position, limits::kWalSegmentBytes, HardState{});
  Waker waker;
  LogWriter writer(path_, kFresh, directory.recovered.position, 1, [&] { waker.notify(); });
  const Persist p = persist(1, 10);
  writer.submit(encoder.encode({&p, 1}));
  EXPECT_NE(waker.wait(writer).error.find(segment_path(path_, 1)), std::string::npos);
}

// The destructor finishes a submitted write even if nobody waits for it. Nodes exit this way.
TEST_F(LogWriterTest, TheLastWriteIsFinishedBeforeTheEnd) {
  {
    const LogDirectory directory = open();
    wal::Encoder encoder(kFresh, directory.recovered.position, limits::kWalSegmentBytes, HardState{});
    LogWriter writer(path_, kFresh, directory.recovered.position, 1, [] {});
    const Persist p = persist(2, 1000);
    writer.submit(encoder.encode({&p, 1}));
  }
  EXPECT_TRUE(open().recovered.entries == entries_);
}

// Segments are removed one by one, in ascending order. The rest is a valid log that starts at its first
// segment.
TEST_F(LogWriterTest, CompactedSegmentsAreRemovedAndTheRestIsALog) {
  {
    const LogDirectory directory = open();
    std::vector<Persist> persists;
    for (int i = 0; i < 12; ++i) persists.push_back(persist(3, 2'000'000));
    ASSERT_GE(write(directory, persists).segment, 4U);
  }
  const wal::Recovered whole = open().recovered;
  ASSERT_EQ(whole.verdict, wal::Verdict::kWhole);
  {
    const LogDirectory directory = open();
    LogWriter writer(path_, kFresh, directory.recovered.position, 1, [] {});
    writer.cut(3);
    const auto give_up = std::chrono::steady_clock::now() + kPatience;
    while (std::filesystem::exists(segment_path(path_, 2)) && std::chrono::steady_clock::now() < give_up)
      std::this_thread::sleep_for(1ms);
  }
  EXPECT_FALSE(std::filesystem::exists(segment_path(path_, 1)));
  EXPECT_FALSE(std::filesystem::exists(segment_path(path_, 2)));
  EXPECT_TRUE(std::filesystem::exists(segment_path(path_, 3)));
  const wal::Recovered cut = open().recovered;
  EXPECT_EQ(cut.verdict, wal::Verdict::kWhole);
  EXPECT_EQ(cut.hard, whole.hard);
  EXPECT_EQ(cut.position, whole.position);
  ASSERT_FALSE(cut.entries.empty());
  const auto kept = static_cast<std::ptrdiff_t>(cut.entries.front().index.value - 1);
  EXPECT_GT(kept, 0);
  EXPECT_TRUE(
      std::equal(cut.entries.begin(), cut.entries.end(), whole.entries.begin() + kept, whole.entries.end()));
}

// Scenario 42 on a real full disk: the writer reports it while the last segment still has space. A write that
// needs a new segment waits, and continues once there is space.
TEST_F(LogWriterTest, AFullDiskIsReportedEarlyAndWaitedFor) {
  if (::mount("tmpfs", path_.c_str(), "tmpfs", 0, "size=34m") != 0)
    GTEST_SKIP() << "needs root for a small disk";
  {
    const LogDirectory directory = open();
    const std::string filler = path_ + "/filler";
    std::ofstream(filler, std::ios::binary) << std::string(6 * limits::kMiB, 'f');
    wal::Encoder encoder(kFresh, directory.recovered.position, limits::kWalSegmentBytes, HardState{});
    Waker waker;
    LogWriter writer(path_, kFresh, directory.recovered.position, 1, [&] { waker.notify(); }, 10ms);
    std::optional<LogWriter::Room> room;
    const auto wait_for_room = [&](bool full) {
      waker.wait_for([&] {
        if (auto news = writer.take_room()) room = news;
        return room && room->full == full;
      });
    };
    wait_for_room(true);
    EXPECT_NE(room->reason.find("the next log segment needs 24"), std::string::npos) << room->reason;
    for (int i = 0; i < 2; ++i) {
      const Persist p = persist(4, 7 * limits::kMiB / 4);
      writer.submit(encoder.encode({&p, 1}));
      std::optional<LogWriter::Done> done;
      waker.wait_for([&] { return (done = writer.take_done()).has_value(); });
      EXPECT_EQ(done->error, "");
    }
    const Persist third = persist(4, 7 * limits::kMiB / 4);
    writer.submit(encoder.encode({&third, 1}));
    EXPECT_FALSE(std::filesystem::exists(segment_path(path_, 2)));
    EXPECT_FALSE(writer.take_done());
    std::filesystem::remove(filler);
    std::optional<LogWriter::Done> done;
    waker.wait_for([&] { return (done = writer.take_done()).has_value(); });
    EXPECT_EQ(done->error, "");
  }
  EXPECT_TRUE(open().recovered.entries == entries_);
  EXPECT_EQ(::umount2(path_.c_str(), MNT_DETACH), 0);
}

// The removal of old segments may be what frees the space.
TEST_F(LogWriterTest, SegmentsAreRemovedWhileAWriteWaitsForSpace) {
  const test::SegmentSize small(4'096);
  write(open(), {persist(1, 2'000), persist(1, 2'000)});
  const wal::Recovered log = open().recovered;
  wal::Encoder encoder(kFresh, log.position, segment_bytes(), log.hard);
  std::optional<FullDisk> full(path_ + "/next.tmp");
  LogWriter writer(path_, kFresh, log.position, 1, [] {}, 1ms);
  EXPECT_TRUE(test::eventually([&] { return writer.take_room(); })->full);
  const Persist p = persist(1, 2'000);
  writer.submit(encoder.encode({&p, 1}));
  writer.cut(2);
  test::eventually([&] { return !std::filesystem::exists(segment_path(path_, 1)); });
  EXPECT_FALSE(writer.take_done());
  full.reset();
  EXPECT_EQ(test::eventually([&] { return writer.take_done(); })->error, "");
  EXPECT_FALSE(test::eventually([&] { return writer.take_room(); })->full);
}

TEST_F(LogWriterTest, ASegmentThatCannotBeCreatedIsAnErrorOnceItIsNeeded) {
  const test::SegmentSize small(4'096);
  const LogDirectory directory = open();
  std::filesystem::create_directory(path_ + "/next.tmp");
  wal::Encoder encoder(kFresh, directory.recovered.position, segment_bytes(), HardState{});
  LogWriter writer(path_, kFresh, directory.recovered.position, 1, [] {}, 1ms);
  for (const bool fits : {true, false}) {
    const Persist p = persist(1, 2'000);
    writer.submit(encoder.encode({&p, 1}));
    EXPECT_EQ(test::eventually([&] { return writer.take_done(); })->error.empty(), fits);
  }
  EXPECT_FALSE(writer.take_room()) << "the disk is not full";
}

// A process that can't open more files waits as on a full disk.
TEST_F(LogWriterTest, WithoutFileDescriptorsTheWriterWaits) {
  {
    const LogDirectory directory = open();
    wal::Encoder encoder(kFresh, directory.recovered.position, limits::kWalSegmentBytes, HardState{});
    Waker waker;
    std::optional<NoDescriptors> none(std::in_place);
    LogWriter writer(path_, kFresh, directory.recovered.position, 1, [&] { waker.notify(); }, 10ms);
    const Persist first = persist(1, 100);
    writer.submit(encoder.encode({&first, 1}));
    std::optional<LogWriter::Room> room;
    waker.wait_for([&] { return (room = writer.take_room()).has_value(); });
    EXPECT_TRUE(room->full);
    EXPECT_NE(room->reason.find("Too many open files"), std::string::npos) << room->reason;
    EXPECT_FALSE(writer.take_done());
    none.reset();
    std::optional<LogWriter::Done> done;
    waker.wait_for([&] { return (done = writer.take_done()).has_value(); });
    EXPECT_EQ(done->error, "");
    waker.wait_for([&] { return (room = writer.take_room()) && !room->full; });
    // The next segment is already open, so switching to it needs no descriptor.
    none.emplace();
    for (int i = 0; i < 3; ++i) {
      const Persist large = persist(4, 7 * limits::kMiB / 4);
      writer.submit(encoder.encode({&large, 1}));
      waker.wait_for([&] { return (done = writer.take_done()).has_value(); });
      EXPECT_EQ(done->error, "");
    }
    EXPECT_TRUE(std::filesystem::exists(segment_path(path_, 2)));
    none.reset();
  }
  EXPECT_TRUE(open().recovered.entries == entries_);
}

// From now on every fdatasync of this process fails, as on a failed disk. Even if a later one succeeded,
// earlier writes might be lost, since the kernel forgets which pages it could not write (scenario 19).
bool break_syncs() {
  sock_filter code[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_fdatasync, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EIO),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  const sock_fprog program{std::size(code), code};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &program) == 0;
}

TEST_F(LogWriterTest, AFailedSyncEndsTheProcess) {
  const LogDirectory directory = open();
  const pid_t child = ::fork();
  ASSERT_GE(child, 0);
  if (child == 0) {
    wal::Encoder encoder(kFresh, directory.recovered.position, limits::kWalSegmentBytes, HardState{});
    Waker waker;
    auto writer =
        std::make_unique<LogWriter>(path_, kFresh, directory.recovered.position, 1, [&] { waker.notify(); });
    const Persist first = persist(1, 100);
    writer->submit(encoder.encode({&first, 1}));
    if (!waker.wait(*writer).error.empty()) ::_exit(1);
    if (!break_syncs()) ::_exit(2);
    const Persist second = persist(1, 100);
    writer->submit(encoder.encode({&second, 1}));
    if (waker.wait(*writer).error.find("can't sync") == std::string::npos) ::_exit(3);
    // After the failure nothing more is written or reported. The writer's thread has ended when reset()
    // returns.
    const Persist third = persist(1, 100);
    writer->submit(encoder.encode({&third, 1}));
    writer.reset();
    ::_exit(waker.notified() == 2 ? 0 : 4);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  ASSERT_TRUE(WIFEXITED(status));
  if (WEXITSTATUS(status) == 2) GTEST_SKIP() << "no seccomp filters here";
  EXPECT_EQ(WEXITSTATUS(status), 0);
}

// A process that has to exit does not wait for disk space.
TEST_F(LogWriterTest, AWriterThatWaitsForSpaceCanBeStopped) {
  if (::mount("tmpfs", path_.c_str(), "tmpfs", 0, "size=18m") != 0)
    GTEST_SKIP() << "needs root for a small disk";
  {
    const LogDirectory directory = open();
    wal::Encoder encoder(kFresh, directory.recovered.position, limits::kWalSegmentBytes, HardState{});
    LogWriter writer(path_, kFresh, directory.recovered.position, 1, [] {}, 1h);
    wal::Write beyond;
    for (int i = 0; i < 3; ++i) {
      const Persist p = persist(4, 7 * limits::kMiB / 4);
      beyond = encoder.encode({&p, 1});
    }
    ASSERT_TRUE(beyond.new_segment);
    writer.submit(std::move(beyond));
  }
  EXPECT_EQ(::umount2(path_.c_str(), MNT_DETACH), 0);
}

TEST_F(LogWriterTest, AnUnusedWriterLeavesNoFiles) {
  for (int i = 0; i < 20; ++i) {
    LogWriter writer(path_, kFresh, wal::first_position(kFresh), 1, [] {});
  }
  EXPECT_FALSE(std::filesystem::exists(segment_path(path_, 1)));
}

}  // namespace
}  // namespace patronus::log_writer_test
