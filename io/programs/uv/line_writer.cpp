#include "io/programs/uv/line_writer.h"

#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <string_view>
#include <utility>

namespace patronus::uv {

struct LineWriter::Shared {
  Shared(int descriptor, size_t limit, TellDropped&& tell)
      : fd(descriptor), bytes_max(limit), tell_dropped(std::move(tell)) {}

  const int fd;
  const size_t bytes_max;
  const TellDropped tell_dropped;
  std::mutex mutex;
  std::condition_variable changed;
  std::condition_variable idle;
  std::deque<std::string> lines;
  size_t bytes = 0;         // of queued lines and the one that is being written
  uint64_t overflowed = 0;  // lines dropped after the last one in the queue
  uint64_t dropped = 0;     // since the start
  bool writing = false;
  bool stopping = false;

  bool is_idle() const { return lines.empty() && !writing && overflowed == 0; }
};

namespace {

enum class Outcome { kWritten, kFailed, kTorn };

// kTorn: a part of the text was written, without its line end.
Outcome write_all(int fd, std::string_view text) {
  bool begun = false;
  while (!text.empty()) {
    const ssize_t n = ::write(fd, text.data(), text.size());
    if (n > 0) {
      text.remove_prefix(static_cast<size_t>(n));
      begun = true;
    } else if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
      // Another process that shares the open file has made it non-blocking.
      pollfd writable{fd, POLLOUT, 0};
      (void)::poll(&writable, 1, -1);
    } else if (n == 0 || errno != EINTR) {
      return begun ? Outcome::kTorn : Outcome::kFailed;
    }
  }
  return Outcome::kWritten;
}

}  // namespace

LineWriter::LineWriter(int fd, size_t bytes_max, TellDropped tell_dropped)
    : shared_(std::make_shared<Shared>(fd, bytes_max, std::move(tell_dropped))),
      thread_([shared = shared_] { run(*shared); }) {}

LineWriter::~LineWriter() {
  bool may_block = false;
  {
    const std::lock_guard lock(shared_->mutex);
    shared_->stopping = true;
    may_block = shared_->writing;
  }
  shared_->changed.notify_one();
  if (may_block) {
    thread_.detach();
  } else {
    thread_.join();
  }
}

void LineWriter::write(std::string line) {
  line += '\n';
  {
    const std::lock_guard lock(shared_->mutex);
    if (shared_->overflowed > 0 || shared_->bytes + line.size() > shared_->bytes_max) {
      ++shared_->overflowed;
      ++shared_->dropped;
    } else {
      shared_->bytes += line.size();
      shared_->lines.push_back(std::move(line));
    }
  }
  shared_->changed.notify_one();
}

bool LineWriter::flush(std::chrono::milliseconds patience) {
  std::unique_lock lock(shared_->mutex);
  return shared_->idle.wait_for(lock, patience, [this] { return shared_->is_idle(); });
}

uint64_t LineWriter::dropped() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->dropped;
}

void LineWriter::run(Shared& shared) {
  uint64_t missing = 0;  // not reported yet
  bool torn = false;
  std::unique_lock lock(shared.mutex);
  while (true) {
    shared.changed.wait(lock,
                        [&] { return shared.stopping || !shared.lines.empty() || shared.overflowed > 0; });
    if (shared.stopping) return;
    std::string line;
    if (shared.lines.empty()) {
      missing += std::exchange(shared.overflowed, 0);
    } else {
      line = std::move(shared.lines.front());
      shared.lines.pop_front();
    }
    shared.writing = true;
    lock.unlock();
    const size_t size = line.size();
    if (missing > 0) line.insert(0, shared.tell_dropped(missing) + "\n");
    if (torn) line.insert(0, "\n");
    const Outcome outcome = write_all(shared.fd, line);
    // Free the memory before the writer counts as idle. If the process then forks, the heap isn't locked.
    std::string().swap(line);
    lock.lock();
    shared.writing = false;
    shared.bytes -= size;
    torn = outcome == Outcome::kTorn || (torn && outcome == Outcome::kFailed);
    if (outcome == Outcome::kWritten) {
      missing = 0;
    } else if (size > 0) {
      ++missing;
      ++shared.dropped;
    }
    if (shared.is_idle()) shared.idle.notify_all();
  }
}

}  // namespace patronus::uv
