// A log in real files.
#pragma once

#include <gtest/gtest.h>

#include <condition_variable>
#include <cstddef>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "core/wal/format.h"
#include "io/storage/log/log_directory.h"
#include "io/storage/log/log_writer.h"
#include "io/storage/log/segments.h"
#include "tests/io/storage/plain_files.h"

namespace patronus::log_files {

using namespace std::chrono_literals;

inline constexpr Incarnation kFresh{77};
// Only a hang takes this long.
inline constexpr auto kPatience = 120s;

// Stands in for the event loop: the writer's thread wakes it, and it takes the result.
class Waker {
 public:
  void notify() {
    // Notify under the lock, so that the thread that wakes up may destroy this object at once.
    const std::lock_guard lock(mutex_);
    ++notified_;
    wakeup_.notify_all();
  }
  // The result of the write under way.
  LogWriter::Done wait(LogWriter& writer) {
    std::unique_lock lock(mutex_);
    EXPECT_TRUE(wakeup_.wait_for(lock, kPatience, [this] { return notified_ > taken_; }))
        << "the writer hangs";
    ++taken_;
    lock.unlock();
    return writer.take_done().value_or(LogWriter::Done{{}, "notified without a result"});
  }
  int notified() {
    const std::lock_guard lock(mutex_);
    return notified_;
  }
  // Waits until the condition holds; checks it after each notification.
  template <typename Condition>
  void wait_for(Condition condition) {
    const auto give_up = std::chrono::steady_clock::now() + kPatience;
    while (!condition() && std::chrono::steady_clock::now() < give_up) {
      std::unique_lock lock(mutex_);
      wakeup_.wait_for(lock, 10ms);
    }
  }

 private:
  std::mutex mutex_;
  std::condition_variable wakeup_;
  int notified_ = 0;
  int taken_ = 0;
};

class LogDirectoryTest : public ::testing::Test {
 protected:
  LogDirectoryTest() {
    std::string pattern = ::testing::TempDir() + "patronus-log-XXXXXX";
    root_ = ::mkdtemp(pattern.data());
    path_ = root_;
  }
  ~LogDirectoryTest() override { std::filesystem::remove_all(root_); }

  LogDirectory open() const {
    auto opened = open_log_directory(path_, kFresh);
    if (!opened.ok()) {
      ADD_FAILURE() << opened.message();
      return {};
    }
    return std::move(*opened);
  }
  std::string refusal() const {
    auto opened = open_log_directory(path_, kFresh);
    return opened.message();
  }

  // The next write: entries with payloads of this size.
  Persist persist(size_t entries, size_t bytes_each) {
    Persist p;
    p.id = next_id_ = next_id_.next();
    p.hard = HardState{Term{1}, "a", {{7, 8}}, next_id_.value};
    for (size_t i = 0; i < entries; ++i) {
      const std::string value(bytes_each, static_cast<char>('a' + entries_.size() % 26));
      entries_.push_back({Index{entries_.size() + 1}, Term{1}, EntryKind::kCommand, {1, 2}, Blob(value)});
      p.entries.push_back(entries_.back());
    }
    return p;
  }
  // Writes these one after the other. Returns the position after the last.
  wal::Position write(const LogDirectory& directory, const std::vector<Persist>& persists) {
    wal::Encoder encoder(directory.recovered.incarnation, directory.recovered.position, segment_bytes(),
                         directory.recovered.hard);
    Waker waker;
    LogWriter writer(path_, directory.recovered.incarnation, directory.recovered.position, 1,
                     [&] { waker.notify(); });
    for (const Persist& p : persists) {
      EXPECT_FALSE(writer.take_done()) << "nothing was submitted";
      writer.submit(encoder.encode({&p, 1}));
      const LogWriter::Done done = waker.wait(writer);
      EXPECT_EQ(done.error, "");
      EXPECT_GT(done.took, Duration{0});
    }
    return encoder.position();
  }
  void change(uint64_t segment, uint64_t offset, const std::string& bytes) const {
    std::fstream file(segment_path(path_, segment), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset));
    file << bytes;
    ASSERT_TRUE(file.flush());
  }
  std::string content(uint64_t segment) const { return test::content_of(segment_path(path_, segment)); }

  std::string root_;
  std::string path_;
  std::vector<Entry> entries_;
  PersistId next_id_;
};

}  // namespace patronus::log_files
