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
Result<> list_segments(const std::string& directory, std::vector<uint64_t>& numbers) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (!name.starts_with("wal-") || !name.ends_with(".seg") || name.size() != 24) continue;
    uint64_t number = 0;
    const char* begin = name.data() + 4;
    if (std::from_chars(begin, begin + 16, number, 16).ptr == begin + 16) numbers.push_back(number);
  }
  if (error) return Error::failed("can't list " + directory + ": " + error.message());
  std::sort(numbers.begin(), numbers.end());
  return {};
}

Result<> read_place(const std::string& directory, const wal::Place& place, std::string& bytes) {
  File opened = TRY(File::open(segment_path(directory, place.segment), O_RDONLY));
  return opened.read_at(place.begin, place.end - place.begin, bytes);
}

// Has one segment in memory at a time, since the log may be larger than the memory.
class SegmentFiles {
 public:
  explicit SegmentFiles(std::string directory) : directory_(std::move(directory)) {}

  Result<> recover(wal::Recovered& recovered) {
    TRY(list_segments(directory_, numbers_));
    std::vector<std::string> headers(numbers_.size());
    std::vector<wal::SegmentBytes> views;
    for (size_t i = 0; i < numbers_.size(); ++i) {
      TRY(read_place(directory_, {numbers_[i], 0, limits::kWalSegmentHeaderBytes}, headers[i]));
      views.push_back({numbers_[i], headers[i]});
    }
    recovered = wal::recover(views, [this](uint64_t segment) { return std::string_view(whole(segment)); });
    return read_;
  }
  Result<> settle(const wal::Position& position);

 private:
  std::string& whole(uint64_t segment) {
    if (std::exchange(loaded_, segment) != segment && read_.ok())
      read_ = read_place(directory_, {segment, 0, segment_bytes()}, bytes_);
    if (!read_.ok()) bytes_.clear();
    return bytes_;
  }

  std::string directory_;
  std::vector<uint64_t> numbers_;
  std::optional<uint64_t> loaded_;
  std::string bytes_;
  Result<> read_;  // keeps the first error
};

// Makes the recovered log durable: writes the last segment again and syncs it. If the process was killed
// before a sync, the last batch may be only in the kernel's memory. After a failed sync the kernel may count
// such pages as clean, so a sync alone wouldn't write them. The rest of the segment is filled with zeros, so
// that parts of a torn batch can never look like a later one.
Result<> SegmentFiles::settle(const wal::Position& position) {
  std::string& content = whole(position.segment);
  TRY(read_);
  for (uint64_t segment = numbers_.back(); segment > position.segment; --segment) {
    if (::unlink(segment_path(directory_, segment).c_str()) != 0 && errno != ENOENT) {
      return file_error("remove", segment_path(directory_, segment));
    }
  }
  File file = TRY(File::open(segment_path(directory_, position.segment), O_RDWR));
  content.resize(position.offset);
  content.resize(segment_bytes(), '\0');
  TRY(file.write_at(0, content));
  TRY(file.sync_data());
  return sync_directory(directory_);
}

}  // namespace

std::string segment_path(const std::string& directory, uint64_t segment) {
  return directory + "/wal-" + to_hex(segment) + ".seg";
}

Result<LogDirectory> lock_directory(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  if (error)
    return Error::failed("can't create " + path + ": " + error.message() +
                         "; set PATRONUS_DATA_DIR to a writable directory");
  LogDirectory directory{path, {}, {}};
  directory.lock = TRY(File::open(path + "/LOCK", O_RDWR | O_CREAT));
  if (!directory.lock.try_lock()) {
    return Error::failed("PATRONUS_DATA_DIR='" + path +
                         "' is in use by another process; give each node its own directory");
  }
  return directory;
}

Result<> empty_directory(const std::string& path) {
  LogDirectory locked = TRY(lock_directory(path));
  std::error_code error;
  for (fs::directory_iterator at(path, error), end; !error && at != end;) {
    if (at->path().filename() != "LOCK") fs::remove_all(at->path(), error);
    if (!error) at.increment(error);
  }
  if (!error) return {};
  return Error::failed("a replica must start with an empty data directory, but " + path +
                       " can't be cleared: " + error.message());
}

Result<> read_log(LogDirectory& directory, Incarnation fresh) {
  SegmentFiles files(directory.path);
  TRY(files.recover(directory.recovered));
  switch (directory.recovered.verdict) {
    case wal::Verdict::kCorrupt:
      return {};
    case wal::Verdict::kEmpty:
      directory.recovered.incarnation = fresh;
      directory.recovered.position = wal::first_position(fresh);
      return create_segment(directory.path, fresh, directory.recovered.position);
    case wal::Verdict::kTorn:
    case wal::Verdict::kWhole:
      return files.settle(directory.recovered.position);
  }
  return {};
}

Result<std::vector<Entry>> read_entries(const std::string& directory, Incarnation incarnation,
                                        const wal::Extent& extent) {
  std::string bytes;
  TRY(read_place(directory, extent.place, bytes));
  std::optional<std::vector<Entry>> entries = wal::read_extent(extent, bytes, incarnation);
  if (!entries) return Error::corrupt(segment_path(directory, extent.place.segment) + " is corrupt");
  return std::move(*entries);
}

Result<> load_entries(LogDirectory& directory, Index checkpointed) {
  wal::Recovered& log = directory.recovered;
  log.stored = log.extents.stored_before(checkpointed, limits::kLogTailBytes);
  log.entries.clear();
  for (const wal::Extent& extent : log.extents.all()) {
    if (!log.stored.empty() && extent.last <= log.stored.last()) continue;
    auto read = TRY(read_entries(directory.path, log.incarnation, extent));
    std::ranges::move(read, std::back_inserter(log.entries));
  }
  return {};
}

Result<LogDirectory> open_log_directory(const std::string& path, Incarnation fresh) {
  LogDirectory directory = TRY(lock_directory(path));
  TRY(read_log(directory, fresh));
  if (directory.recovered.verdict == wal::Verdict::kCorrupt)
    return Error::corrupt("the log in " + path + " is corrupt (" + directory.recovered.reason + ")");
  TRY(load_entries(directory, Index{}));
  return directory;
}

Result<> restart_log(LogDirectory& directory, const Base& checkpoint_store) {
  const wal::Write first = restart_log(directory.recovered, checkpoint_store, segment_bytes());
  TRY(create_segment(directory.path, directory.recovered.incarnation, *first.new_segment));
  {
    File file = TRY(File::open(segment_path(directory.path, first.segment), O_RDWR));
    TRY(file.write_at(first.offset, first.bytes));
    TRY(file.sync_data());
  }
  std::vector<uint64_t> numbers;
  TRY(list_segments(directory.path, numbers));
  for (const uint64_t number : numbers) {
    if (number >= first.segment) break;
    const std::string path = segment_path(directory.path, number);
    if (::unlink(path.c_str()) != 0) return file_error("remove", path);
    // Make each removal durable before the next, so that a power failure never leaves a gap.
    TRY(sync_directory(directory.path));
  }
  TRY(SegmentFiles(directory.path).recover(directory.recovered));
  if (directory.recovered.verdict == wal::Verdict::kWhole) return {};
  return Error::failed("the log in " + directory.path +
                       " could not be replaced: " + directory.recovered.reason);
}

}  // namespace patronus
