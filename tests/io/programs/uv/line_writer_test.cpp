// Log lines for a reader that doesn't read, reads late, or is gone.
#include <gtest/gtest.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <string>
#include <thread>
#include <utility>

#include "io/programs/uv/line_writer.h"

namespace patronus::uv {
namespace {

using namespace std::chrono_literals;

constexpr size_t kQueueBytes = 10'000;

class LineWriterTest : public ::testing::Test {
 protected:
  LineWriterTest() {
    std::signal(SIGPIPE, SIG_IGN);
    EXPECT_EQ(::pipe2(ends_.data(), O_CLOEXEC), 0);
    EXPECT_GE(::fcntl(ends_[1], F_SETPIPE_SZ, 4096), 0);
  }
  ~LineWriterTest() override {
    // If a write still blocks, closing the reader ends it, and with it the writer's thread.
    close_reader();
    ::close(ends_[1]);
  }

  void close_reader() {
    if (ends_[0] >= 0) ::close(std::exchange(ends_[0], -1));
  }
  // Reads until the text has arrived, or nothing more arrives.
  std::string read_until(const std::string& text) {
    std::string all;
    std::array<char, 4096> bytes{};
    pollfd readable{ends_[0], POLLIN, 0};
    while (all.find(text) == std::string::npos && ::poll(&readable, 1, 10'000) == 1) {
      const ssize_t n = ::read(ends_[0], bytes.data(), bytes.size());
      if (n <= 0) break;
      all.append(bytes.data(), static_cast<size_t>(n));
    }
    return all;
  }
  static std::string tell(uint64_t lines) { return std::to_string(lines) + " missing"; }

  std::array<int, 2> ends_{-1, -1};
};

TEST_F(LineWriterTest, WritesInOrder) {
  LineWriter writer(ends_[1], kQueueBytes, tell);
  writer.write("one");
  writer.write("two");
  EXPECT_TRUE(writer.flush(10s));
  EXPECT_EQ(read_until("two\n"), "one\ntwo\n");
  EXPECT_EQ(writer.dropped(), 0U);
}

TEST_F(LineWriterTest, DropsWhatNobodyReadsAndSaysSoWhereItIsMissing) {
  LineWriter writer(ends_[1], kQueueBytes, tell);
  const std::string line(99, 'x');
  for (int i = 0; i < 1000; ++i) writer.write(line);  // the pipe has space for 40 of them, the queue for 100
  const uint64_t dropped = writer.dropped();
  EXPECT_GE(dropped, 1000U - 141U);
  EXPECT_LT(dropped, 1000U);
  EXPECT_FALSE(writer.flush(1ms)) << "it waits no longer than it was told";
  const std::string note = tell(dropped) + "\n";
  const std::string all = read_until(note);
  ASSERT_TRUE(all.ends_with(note)) << all.substr(all.size() - 200);
  EXPECT_EQ(all.size() - note.size(), (1000 - dropped) * 100) << "every other line is there";
  writer.write("after");
  EXPECT_EQ(read_until("after\n"), "after\n");
}

TEST_F(LineWriterTest, GoesAwayWhileAWriteBlocks) {
  {
    LineWriter writer(ends_[1], kQueueBytes, tell);
    for (int i = 0; i < 1000; ++i) writer.write(std::string(99, 'x'));
    int waiting = 0;  // bytes in the pipe, which has no space for another line
    while (::ioctl(ends_[0], FIONREAD, &waiting) == 0 && waiting < 4000) std::this_thread::yield();
    EXPECT_FALSE(writer.flush(1ms));
  }
  EXPECT_FALSE(read_until("x\n").empty());
}

TEST_F(LineWriterTest, WaitsWhereTheOpenFileIsNonBlocking) {
  ASSERT_EQ(::fcntl(ends_[1], F_SETFL, O_NONBLOCK), 0);
  LineWriter writer(ends_[1], kQueueBytes, tell);
  for (int i = 0; i < 90; ++i) writer.write(std::string(99, 'x'));
  writer.write("last");
  EXPECT_EQ(read_until("last\n").size(), 9005U);
  EXPECT_EQ(writer.dropped(), 0U);
}

TEST_F(LineWriterTest, CountsWhatCanNotBeWritten) {
  LineWriter writer(ends_[1], kQueueBytes, tell);
  close_reader();
  writer.write("to nobody");
  EXPECT_TRUE(writer.flush(10s)) << "nothing is left to be written";
  writer.write("to nobody either");
  EXPECT_TRUE(writer.flush(10s));
  EXPECT_EQ(writer.dropped(), 2U);
}

}  // namespace
}  // namespace patronus::uv
