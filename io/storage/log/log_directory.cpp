#include "io/storage/log/log_directory.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <iterator>
#include <utility>
#include <vector>

#include "core/wal/judgement.h"
#include "io/storage/log/segments.h"

namespace patronus {
namespace {

namespace fs = std::filesystem;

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

std::optional<std::string> read_place(const std::string& directory, const wal::Place& place,
                                      std::string& bytes) {
  std::variant<File, std::string> opened = File::open(segment_path(directory, place.segment), O_RDONLY);
  if (auto* error = std::get_if<std::string>(&opened)) return std::move(*error);
  return std::get<File>(opened).read_at(place.begin, place.end - place.begin, bytes);
}

// Has one segment in memory at a time, since the log may be larger than the memory.
class SegmentFiles {
 public:
  explicit SegmentFiles(std::string directory) : directory_(std::move(directory)) {}

  [[nodiscard]] std::optional<std::string> recover(wal::Recovered& recovered) {
    if (auto error = list_segments(directory_, numbers_)) return error;
    std::vector<std::string> headers(numbers_.size());
    std::vector<wal::SegmentBytes> views;
    for (size_t i = 0; i < numbers_.size(); ++i) {
      if (auto error = read_place(directory_, {numbers_[i], 0, limits::kWalSegmentHeaderBytes}, headers[i]))
        return error;
      views.push_back({numbers_[i], headers[i]});
    }
    recovered = wal::recover(views, [this](uint64_t segment) { return std::string_view(whole(segment)); });
    return error_;
  }
  [[nodiscard]] std::optional<std::string> settle(const wal::Position& position);

 private:
  std::string& whole(uint64_t segment) {
    if (std::exchange(loaded_, segment) != segment && !error_)
      error_ = read_place(directory_, {segment, 0, segment_bytes()}, bytes_);
    if (error_) bytes_.clear();
    return bytes_;
  }

  std::string directory_;
  std::vector<uint64_t> numbers_;
  std::optional<uint64_t> loaded_;
  std::string bytes_;
  std::optional<std::string> error_;  // the first one
};

// Makes the recovered log durable: writes the last segment again and syncs it. If the process was killed
// before a sync, the last batch may be only in the kernel's memory. After a failed sync the kernel may count
// such pages as clean, so a sync alone wouldn't write them. The rest of the segment is filled with zeros, so
// that parts of a torn batch can never look like a later one.
std::optional<std::string> SegmentFiles::settle(const wal::Position& position) {
  std::string& content = whole(position.segment);
  if (error_) return error_;
  for (uint64_t segment = numbers_.back(); segment > position.segment; --segment) {
    if (::unlink(segment_path(directory_, segment).c_str()) != 0 && errno != ENOENT) {
      return error_text("remove", segment_path(directory_, segment));
    }
  }
  std::variant<File, std::string> opened = File::open(segment_path(directory_, position.segment), O_RDWR);
  if (auto* error = std::get_if<std::string>(&opened)) return *error;
  auto& file = std::get<File>(opened);
  content.resize(position.offset);
  content.resize(segment_bytes(), '\0');
  if (auto error = file.write_at(0, content)) return error;
  if (auto error = file.sync_data()) return error;
  return sync_directory(directory_);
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
  SegmentFiles files(directory.path);
  if (auto failed = files.recover(directory.recovered)) return failed;
  switch (directory.recovered.verdict) {
    case wal::Verdict::kCorrupt:
      return std::nullopt;
    case wal::Verdict::kEmpty:
      directory.recovered.incarnation = fresh;
      directory.recovered.position = wal::first_position(fresh);
      return create_segment(directory.path, fresh, directory.recovered.position);
    case wal::Verdict::kTorn:
    case wal::Verdict::kWhole:
      return files.settle(directory.recovered.position);
  }
  return std::nullopt;
}

std::variant<std::vector<Entry>, std::string> read_entries(const std::string& directory,
                                                           Incarnation incarnation,
                                                           const wal::Extent& extent) {
  std::string bytes;
  if (auto error = read_place(directory, extent.place, bytes)) return std::move(*error);
  std::optional<std::vector<Entry>> entries = wal::read_extent(extent, bytes, incarnation);
  if (!entries) return segment_path(directory, extent.place.segment) + " is damaged";
  return std::move(*entries);
}

std::optional<std::string> load_entries(LogDirectory& directory, Index checkpointed) {
  wal::Recovered& log = directory.recovered;
  log.stored = log.extents.stored_before(checkpointed, limits::kLogTailBytes);
  log.entries.clear();
  for (const wal::Extent& extent : log.extents.all()) {
    if (!log.stored.empty() && extent.last <= log.stored.last()) continue;
    auto read = read_entries(directory.path, log.incarnation, extent);
    if (auto* error = std::get_if<std::string>(&read)) return std::move(*error);
    std::ranges::move(std::get<std::vector<Entry>>(read), std::back_inserter(log.entries));
  }
  return std::nullopt;
}

std::variant<LogDirectory, std::string> open_log_directory(const std::string& path, Incarnation fresh) {
  std::variant<LogDirectory, std::string> locked = lock_directory(path);
  if (auto* directory = std::get_if<LogDirectory>(&locked)) {
    if (auto failed = read_log(*directory, fresh)) return std::move(*failed);
    if (directory->recovered.verdict == wal::Verdict::kCorrupt)
      return "the log in " + path + " is damaged (" + directory->recovered.reason + ")";
    if (auto failed = load_entries(*directory, Index{})) return std::move(*failed);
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
  if (auto failed = SegmentFiles(directory.path).recover(directory.recovered)) return failed;
  if (directory.recovered.verdict == wal::Verdict::kWhole) return std::nullopt;
  return "the log in " + directory.path + " could not be replaced: " + directory.recovered.reason;
}

}  // namespace patronus
