#include "sim/world/files/log.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <optional>
#include <system_error>

#include "io/storage/log/log_directory.h"
#include "sim/hooks/hooks.h"
#include "sim/world/files/content.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

namespace fs = std::filesystem;

// Until a writer looks again whether a full disk has room.
constexpr std::chrono::microseconds kRoomRetry{200};

// What follows a segment's written part is zeros.
bool is_segment(std::string_view content, std::string_view written) {
  return content.starts_with(written) &&
         content.find_first_not_of('\0', written.size()) == std::string_view::npos;
}

}  // namespace

std::vector<uint64_t> LogFiles::segments() const {
  std::vector<uint64_t> numbers;
  for (const fs::directory_entry& one : fs::directory_iterator(directory_)) {
    const std::string name = one.path().filename().string();
    if (name.starts_with("wal-")) numbers.push_back(std::stoull(name.substr(4), nullptr, 16));
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

void LogFiles::follow(const Disk& disk) const {
  const std::vector<wal::SegmentBytes> wanted = disk.segment_views();
  for (const uint64_t there : segments()) {
    const auto is_it = [&](const wal::SegmentBytes& one) { return one.segment == there; };
    if (std::none_of(wanted.begin(), wanted.end(), is_it)) fs::remove(segment_path(directory_, there));
  }
  for (const wal::SegmentBytes& one : wanted) {
    const std::string path = segment_path(directory_, one.segment);
    // Without the zeros after them, recovery reads the same bytes here and there. So it must find the same.
    if (!fs::exists(path) || !is_segment(bytes_in(path), one.bytes)) put_bytes(path, one.bytes);
  }
}

void LogFiles::start(const wal::Recovered& recovered) {
  in_use_ = recovered.position.segment;
  first_ = recovered.segments.empty() ? in_use_ : recovered.segments.front().segment;
  is_writing_ = false;
  writer_ = std::make_unique<LogWriter>(directory_, recovered.incarnation, recovered.position, first_,
                                        bell_.rope(), kRoomRetry);
}

void LogFiles::write(const Disk& disk) {
  finish_write();
  const wal::Write& write = disk.write_under_way();
  std::optional<FullDisk> no_room;
  if (write.new_segment) {
    for (const wal::SegmentBytes& one : disk.segment_views()) {
      if (one.segment == in_use_) compare(one);
    }
    // Now and then the disk has no room for the segment after this one, or not even for this one.
    if (tape_.chance(100)) no_room.emplace(directory_ + "/next.tmp");
  }
  in_use_ = write.segment;
  ++writes_;
  writer_->submit(wal::Write(write));
  is_writing_ = true;
  if (!no_room) return;
  expect_news(true);
  no_room.reset();
  expect_news(false);
}

void LogFiles::expect_news(bool is_full) {
  const LogWriter::Room room =
      bell_.wait_for(is_full ? "the news that the disk is full" : "the news that the disk has room again",
                     [this] { return writer_->take_room(); });
  if (room.full != is_full)
    throw Violation("files", room.full ? "the log's disk is full again: " + room.reason
                                       : "the log's disk has room although it is full");
}

void LogFiles::finish_write() {
  if (!is_writing_) return;
  is_writing_ = false;
  const LogWriter::Done done =
      bell_.wait_for("the end of a write to the log", [this] { return writer_->take_done(); });
  if (!done.error.empty()) throw Violation("files", done.error);
}

void LogFiles::cut(const Disk& disk) {
  first_ = disk.segment_views().front().segment;
  writer_->cut(first_);
}

void LogFiles::stop() {
  finish_write();
  if (first_ > 1) {
    const std::string before = segment_path(directory_, first_ - 1);
    Bell::wait_until("the removal of a segment", [&] { return !fs::exists(before); });
  }
  writer_.reset();
}

void LogFiles::compare(const Disk& disk) const {
  std::vector<uint64_t> wanted;
  for (const wal::SegmentBytes& one : disk.segment_views()) {
    // A new segment appears with its first write, and that isn't done yet.
    if (one.segment > in_use_) continue;
    wanted.push_back(one.segment);
    compare(one);
  }
  if (segments() != wanted) {
    const std::vector<uint64_t> found = segments();
    throw Violation("files", "the log has " + std::to_string(found.size()) + " segments up to " +
                                 std::to_string(found.empty() ? 0 : found.back()) + " instead of " +
                                 std::to_string(wanted.size()) + " up to " + std::to_string(in_use_));
  }
}

void LogFiles::compare(const wal::SegmentBytes& wanted) const {
  const std::string content = bytes_in(segment_path(directory_, wanted.segment));
  const std::string name = "segment " + std::to_string(wanted.segment) + " of the log ";
  if (!is_segment(content, wanted.bytes))
    throw Violation("files", name + "has other bytes than were written");
  // Otherwise a write would have to make the file longer.
  if (wanted.segment == in_use_ && content.size() != segment_bytes_)
    throw Violation("files", name + "has " + std::to_string(content.size()) + " bytes");
}

}  // namespace patronus::sim
