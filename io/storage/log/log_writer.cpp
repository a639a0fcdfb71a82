#include "io/storage/log/log_writer.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "core/base/assert.h"
#include "io/base/short_slice.h"
#include "io/storage/log/log_directory.h"

namespace patronus {

LogWriter::LogWriter(std::string directory, Incarnation incarnation, wal::Position position,
                     uint64_t first_segment, std::function<void()> notify, Duration retry)
    : directory_(std::move(directory)),
      incarnation_(incarnation),
      retry_(retry),
      segment_number_(position.segment),
      first_segment_(first_segment),
      next_(directory_),
      worker_(std::move(notify), [this] { run(); }) {}

void LogWriter::submit(wal::Write&& write) {
  worker_.submit([&](Shared& shared) {
    PATRONUS_ASSERT(!shared.submitted && !shared.done, "one write at a time");
    shared.submitted = std::move(write);
  });
}

void LogWriter::cut(uint64_t first_kept) {
  worker_.submit([&](Shared& shared) {
    shared.first_kept = std::max(shared.first_kept, first_kept);
    shared.cut_failed = false;
  });
}

std::optional<LogWriter::Done> LogWriter::take_done() { return worker_.take(&Shared::done); }

std::optional<LogWriter::Room> LogWriter::take_room() { return worker_.take(&Shared::room_news); }

void LogWriter::run() {
  ask_for_short_slices();
  const auto has_work = [this](const Shared& shared) { return shared.submitted || may_compact(shared); };
  while (true) {
    if (next_.ready() || prepare_failed_) {
      worker_.wait(has_work);
    } else {
      worker_.wait_until(next_step_, has_work);
    }
    // In this order, so that a write that was submitted before the end is still done.
    const bool is_stopping = worker_.is_stopping();
    const std::optional<wal::Write> write = worker_.take(&Shared::submitted);
    if (!write) {
      if (is_stopping) return;
      // Do one step of the less urgent work and check again.
      if (!compact()) prepare();
      continue;
    }
    std::optional<Done> done = execute(*write);
    if (!done) return;
    const bool failed = !done->error.empty();
    worker_.publish([&](Shared& shared) { shared.done = std::move(done); });
    if (failed) return;
  }
}

std::optional<LogWriter::Done> LogWriter::execute(const wal::Write& write) {
  while (true) {
    const auto began = std::chrono::steady_clock::now();
    Result<> done = try_to_write(write);
    if (!done.is(ErrorKind::kNoRoom)) {
      const Duration took = std::chrono::steady_clock::now() - began;
      // On a copy-on-write filesystem the disk may have been full although the next segment exists.
      if (done.ok() && next_.ready()) tell_room(false, "");
      return Done{took, done.message()};
    }
    tell_room(true, done.message());
    if (!wait_for_room()) return std::nullopt;
  }
}

Result<> LogWriter::try_to_write(const wal::Write& write) {
  if (write.new_segment && segment_number_ != write.segment) {
    while (!next_.ready()) TRY(next_.work());
    segment_ = TRY(next_.take(incarnation_, *write.new_segment));
    segment_number_ = write.segment;
    prepare_failed_ = false;
    next_step_ = {};
  }
  PATRONUS_ASSERT(write.segment == segment_number_, "batches go to the segment in use");
  if (!segment_.is_open()) segment_ = TRY(File::open(segment_path(directory_, segment_number_), O_RDWR));
  // On a copy-on-write filesystem even a write into an existing segment can need space. It can be repeated,
  // since nothing was synced yet.
  TRY(segment_.write_at(write.offset, write.bytes));
  if (const auto error = segment_.sync_data().failure()) return Error::failed(error->message);
  return {};
}

bool LogWriter::wait_for_room() {
  const auto can_compact = [this](const Shared& shared) { return may_compact(shared); };
  if (!worker_.wait_until(std::chrono::steady_clock::now() + retry_, can_compact)) return false;
  while (compact()) {
  }
  return true;
}

bool LogWriter::compact() {
  if (!worker_.locked([this](const Shared& shared) { return may_compact(shared); })) return false;
  if (!remove_first()) worker_.locked([](Shared& shared) { shared.cut_failed = true; });
  return true;
}

bool LogWriter::remove_first() {
  const std::string path = segment_path(directory_, first_segment_);
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return false;
  if (!sync_directory(directory_).ok()) return false;
  ++first_segment_;
  next_step_ = {};
  return true;
}

void LogWriter::prepare() {
  Result<> done = next_.work(limits::kLogSpareBytes);
  const bool lacks_room = done.is(ErrorKind::kNoRoom);
  prepare_failed_ = !done.ok() && !lacks_room;
  // Pauses keep the disk free for batches.
  next_step_ = std::chrono::steady_clock::now() + (lacks_room ? retry_ : limits::kSegmentStepPause);
  if (lacks_room) tell_room(true, done.message());
  if (next_.ready()) tell_room(false, "");
}

void LogWriter::tell_room(bool full, std::string reason) {
  if (std::exchange(told_full_, full) == full) return;
  worker_.publish([&](Shared& shared) { shared.room_news = Room{full, std::move(reason)}; });
}

}  // namespace patronus
