#include "io/storage/log_directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <utility>
#include <vector>

#include "core/wal/judgement.h"
#include "io/storage/segments.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

struct LoadedSegment {
  uint64_t segment = 0;
  std::string bytes;
};

// Lists the numbers of all segments in ascending order.
std::optional<std::string> list_segments(const std::string& directory, std::vector<uint64_t>& numbers) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (!name.starts_with("wal-") || !name.ends_with(".seg") || name.size() != 24) continue;
    uint64_t number = 0;
    const char* begin = name.data() + 4;
    if (std::from_chars(begin, begin + 16, number, 16).ptr == begin + 16) numbers.push_back(number);
  }
  if (error) return "can't list " + directory + ": " + error.message();
  std::sort(numbers.begin(), numbers.end());
  return std::nullopt;
}

std::optional<std::string> load_segments(const std::string& directory, std::vector<LoadedSegment>& segments) {
  std::vector<uint64_t> numbers;
  if (auto error = list_segments(directory, numbers)) return error;
  for (const uint64_t number : numbers) {
    std::variant<File, std::string> opened = File::open(segment_path(directory, number), O_RDONLY);
    if (auto* error = std::get_if<std::string>(&opened)) return *error;
    segments.push_back({number, {}});
    if (auto error = std::get<File>(opened).read_all(segments.back().bytes, segment_bytes())) return error;
  }
  return std::nullopt;
}

// Makes the recovered log durable: writes the last segment again and syncs it. If the process was killed
// before a sync, the last batch may be only in the kernel's memory. After a failed sync the kernel may count
// such pages as clean, so a sync alone wouldn't write them. The rest of the segment is filled with zeros, so
// that parts of a torn batch can never look like a later one.
std::optional<std::string> settle(const std::string& directory, const wal::Position& position,
                                  std::vector<LoadedSegment>&& loaded) {
  const uint64_t last = loaded.back().segment;
  for (uint64_t segment = last; segment > position.segment; --segment) {
    if (::unlink(segment_path(directory, segment).c_str()) != 0 && errno != ENOENT) {
      return error_text("remove", segment_path(directory, segment));
    }
  }
  std::variant<File, std::string> opened = File::open(segment_path(directory, position.segment), O_RDWR);
  if (auto* error = std::get_if<std::string>(&opened)) return *error;
  auto& file = std::get<File>(opened);
  std::string& content = loaded[position.segment - loaded.front().segment].bytes;
  content.resize(position.offset);
  content.resize(segment_bytes(), '\0');
  if (auto error = file.write_at(0, content)) return error;
  if (auto error = file.sync_data()) return error;
  return sync_directory(directory);
}

}  // namespace

std::string segment_path(const std::string& directory, uint64_t segment) {
  return directory + "/wal-" + to_hex(segment) + ".seg";
}

std::variant<LogDirectory, std::string> lock_directory(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (error)
    return "can't create " + path + ": " + error.message() + "; set PATRONUS_DATA_DIR to a writable place";
  LogDirectory directory{path, {}, {}};
  std::variant<File, std::string> lock = File::open(path + "/LOCK", O_RDWR | O_CREAT);
  if (auto* failed = std::get_if<std::string>(&lock)) return *failed;
  directory.lock = std::move(std::get<File>(lock));
  if (!directory.lock.try_lock()) {
    return "PATRONUS_DATA_DIR='" + path +
           "' is in use by another process; give each node a directory of its own";
  }
  return directory;
}

std::optional<std::string> empty_directory(const std::string& path) {
  std::variant<LogDirectory, std::string> locked = lock_directory(path);
  if (auto* failed = std::get_if<std::string>(&locked)) return std::move(*failed);
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end;) {
    if (at->path().filename() != "LOCK") fs::remove_all(at->path(), error);
    if (!error) at.increment(error);
  }
  if (!error) return std::nullopt;
  return "a replica begins empty, but " + path + " can't be emptied: " + error.message();
}

std::optional<std::string> read_log(LogDirectory& directory, Incarnation fresh) {
  std::vector<LoadedSegment> loaded;
  if (auto failed = load_segments(directory.path, loaded)) return failed;
  std::vector<wal::SegmentBytes> views;
  for (const LoadedSegment& segment : loaded) views.push_back({segment.segment, segment.bytes});
  directory.recovered = wal::recover(views);
  switch (directory.recovered.verdict) {
    case wal::Verdict::kCorrupt:
      return std::nullopt;
    case wal::Verdict::kEmpty:
      directory.recovered.incarnation = fresh;
      directory.recovered.position = wal::first_position(fresh);
      return create_segment(directory.path, fresh, directory.recovered.position);
    case wal::Verdict::kTorn:
    case wal::Verdict::kWhole:
      return settle(directory.path, directory.recovered.position, std::move(loaded));
  }
  return std::nullopt;
}

std::variant<LogDirectory, std::string> open_log_directory(const std::string& path, Incarnation fresh) {
  std::variant<LogDirectory, std::string> locked = lock_directory(path);
  if (auto* directory = std::get_if<LogDirectory>(&locked)) {
    if (auto failed = read_log(*directory, fresh)) return std::move(*failed);
    if (directory->recovered.verdict == wal::Verdict::kCorrupt)
      return "the log in " + path + " is damaged (" + directory->recovered.reason + ")";
  }
  return locked;
}

std::optional<std::string> restart_log(LogDirectory& directory, const Base& checkpoint_store) {
  const wal::Write first = restart_log(directory.recovered, checkpoint_store, segment_bytes());
  if (auto failed = create_segment(directory.path, directory.recovered.incarnation, *first.new_segment))
    return failed;
  {
    std::variant<File, std::string> opened = File::open(segment_path(directory.path, first.segment), O_RDWR);
    if (auto* error = std::get_if<std::string>(&opened)) return std::move(*error);
    auto& file = std::get<File>(opened);
    if (auto failed = file.write_at(first.offset, first.bytes)) return failed;
    if (auto failed = file.sync_data()) return failed;
  }
  std::vector<uint64_t> numbers;
  if (auto failed = list_segments(directory.path, numbers)) return failed;
  for (const uint64_t number : numbers) {
    if (number >= first.segment) break;
    const std::string path = segment_path(directory.path, number);
    if (::unlink(path.c_str()) != 0) return error_text("remove", path);
    // Make each removal durable before the next, so that a power failure never leaves a gap.
    if (auto failed = sync_directory(directory.path)) return failed;
  }
  std::vector<LoadedSegment> loaded;
  if (auto failed = load_segments(directory.path, loaded)) return failed;
  std::vector<wal::SegmentBytes> views;
  for (const LoadedSegment& segment : loaded) views.push_back({segment.segment, segment.bytes});
  directory.recovered = wal::recover(views);
  if (directory.recovered.verdict == wal::Verdict::kWhole) return std::nullopt;
  return "the log in " + directory.path + " could not be replaced: " + directory.recovered.reason;
}

}  // namespace patronus
