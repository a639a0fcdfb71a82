#include "io/storage/log/segments.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <variant>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/wal/format.h"
#include "io/storage/file.h"
#include "io/storage/limits.h"
#include "io/storage/log/log_directory.h"

namespace patronus {
namespace {

constexpr uint64_t kPieceBytes = 128 * limits::kKiB;
static_assert(limits::kZeroedBetweenSyncs % kPieceBytes == 0);

SegmentError failure(std::string text) {
  const bool no_room = is_want_of_room();
  return {std::move(text), no_room};
}

}  // namespace

bool is_want_of_room() { return errno == ENOSPC || errno == EDQUOT || is_want_of_descriptors(); }

PreparedSegment::PreparedSegment(std::string directory)
    : directory_(std::move(directory)), temporary_(directory_ + "/next.tmp"), bytes_(segment_bytes()) {}

SegmentError PreparedSegment::give_up(std::string text) {
  SegmentError error = failure(std::move(text));
  if (error.no_room) {
    file_.close();
    (void)::unlink(temporary_.c_str());
    zeroed_ = 0;
  }
  return error;
}

std::optional<SegmentError> PreparedSegment::begin() {
  if (!directory_file_.is_open()) {
    std::variant<File, std::string> opened = File::open(directory_, O_RDONLY | O_DIRECTORY);
    if (auto* error = std::get_if<std::string>(&opened)) return failure(std::move(*error));
    directory_file_ = std::move(std::get<File>(opened));
  }
  std::variant<File, std::string> opened = File::open(temporary_, O_RDWR | O_CREAT | O_TRUNC);
  if (auto* error = std::get_if<std::string>(&opened)) return failure(std::move(*error));
  file_ = std::move(std::get<File>(opened));
  return std::nullopt;
}

std::optional<SegmentError> PreparedSegment::work(uint64_t spare) {
  if (zeroed_ready_) return std::nullopt;
  if (zeroed_ == 0) {
    struct statvfs disk{};
    const bool known = ::statvfs(directory_.c_str(), &disk) == 0;
    const uint64_t free = uint64_t{disk.f_bavail} * disk.f_frsize;
    if (known && free < bytes_ + spare) {
      return SegmentError{"there are " + std::to_string(free / limits::kMiB) + " MiB free in " + directory_ +
                              ", and the log's next segment needs " +
                              std::to_string((bytes_ + spare) / limits::kMiB),
                          true};
    }
    if (auto error = begin()) return error;
  }
  static const std::string kZeros(kPieceBytes, '\0');
  const uint64_t piece = std::min(kPieceBytes, bytes_ - zeroed_);
  if (auto error = file_.write_at(zeroed_, std::string_view(kZeros).substr(0, piece)))
    return give_up(std::move(*error));
  zeroed_ += piece;
  // To sync each piece would delay the log's next batch each time. But a sync that has much to write would
  // delay it much longer.
  if (zeroed_ < bytes_ && zeroed_ % limits::kZeroedBetweenSyncs != 0) {
    file_.begin_to_write_back(zeroed_ - piece, piece);
    return std::nullopt;
  }
  if (auto error = file_.sync_data()) {
    zeroed_ = 0;  // the kernel may have dropped any piece, so all are written again
    return give_up(std::move(*error));
  }
  zeroed_ready_ = zeroed_ == bytes_;
  return std::nullopt;
}

std::variant<File, SegmentError> PreparedSegment::take(Incarnation incarnation, const wal::Position& start) {
  PATRONUS_ASSERT(zeroed_ready_, "only a prepared segment is taken");
  if (auto error = file_.write_at(0, wal::segment_header(incarnation, start)))
    return failure(std::move(*error));
  if (auto error = file_.sync_data()) return failure(std::move(*error));
  const std::string path = segment_path(directory_, start.segment);
  if (std::rename(temporary_.c_str(), path.c_str()) != 0) return failure(error_text("create", path));
  zeroed_ = 0;
  zeroed_ready_ = false;
  // Here a full disk is as bad as any other error: the content of the directory is unknown now.
  if (::fsync(directory_file_.fd()) != 0) return SegmentError{error_text("sync", directory_), false};
  return File(file_.release(), path);
}

std::optional<std::string> create_segment(const std::string& directory, Incarnation incarnation,
                                          const wal::Position& start) {
  PreparedSegment prepared(directory);
  while (!prepared.ready()) {
    if (auto error = prepared.work()) return std::move(error->text);
  }
  std::variant<File, SegmentError> taken = prepared.take(incarnation, start);
  if (auto* error = std::get_if<SegmentError>(&taken)) return std::move(error->text);
  return std::nullopt;
}

}  // namespace patronus
