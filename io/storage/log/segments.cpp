#include "io/storage/log/segments.h"

#include <fcntl.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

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

}  // namespace

PreparedSegment::PreparedSegment(std::string directory)
    : directory_(std::move(directory)), temporary_(directory_ + "/next.tmp"), bytes_(segment_bytes()) {}

Error PreparedSegment::give_up(const Error& error) {
  if (error.kind == ErrorKind::kNoRoom) {
    file_.close();
    (void)::unlink(temporary_.c_str());
    zeroed_ = 0;
  }
  return error;
}

Result<> PreparedSegment::begin() {
  if (!directory_file_.is_open()) directory_file_ = TRY(File::open(directory_, O_RDONLY | O_DIRECTORY));
  file_ = TRY(File::open(temporary_, O_RDWR | O_CREAT | O_TRUNC));
  return {};
}

Result<> PreparedSegment::work(uint64_t spare) {
  if (zeroed_ready_) return {};
  if (zeroed_ == 0) {
    struct statvfs disk{};
    const bool known = ::statvfs(directory_.c_str(), &disk) == 0;
    const uint64_t free = uint64_t{disk.f_bavail} * disk.f_frsize;
    if (known && free < bytes_ + spare) {
      return Error::no_room("only " + std::to_string(free / limits::kMiB) + " MiB free in " + directory_ +
                            ", but the next log segment needs " +
                            std::to_string((bytes_ + spare) / limits::kMiB) + " MiB");
    }
    TRY(begin());
  }
  static const std::string kZeros(kPieceBytes, '\0');
  const uint64_t piece = std::min(kPieceBytes, bytes_ - zeroed_);
  if (const auto error = file_.write_at(zeroed_, std::string_view(kZeros).substr(0, piece)).failure())
    return give_up(*error);
  zeroed_ += piece;
  // To sync each piece would delay the log's next batch each time. But a sync that has much to write would
  // delay it much longer.
  if (zeroed_ < bytes_ && zeroed_ % limits::kZeroedBetweenSyncs != 0) {
    file_.begin_to_write_back(zeroed_ - piece, piece);
    return {};
  }
  if (const auto error = file_.sync_data().failure()) {
    zeroed_ = 0;  // the kernel may have dropped any piece, so all are written again
    return give_up(*error);
  }
  zeroed_ready_ = zeroed_ == bytes_;
  return {};
}

Result<File> PreparedSegment::take(Incarnation incarnation, const wal::Position& start) {
  PATRONUS_ASSERT(zeroed_ready_, "only a prepared segment is taken");
  TRY(file_.write_at(0, wal::segment_header(incarnation, start)));
  TRY(file_.sync_data());
  const std::string path = segment_path(directory_, start.segment);
  if (std::rename(temporary_.c_str(), path.c_str()) != 0) return file_error("create", path);
  zeroed_ = 0;
  zeroed_ready_ = false;
  // Here a full disk is as bad as any other error: the content of the directory is unknown now.
  if (::fsync(directory_file_.fd()) != 0) return Error::failed(file_error("sync", directory_).message);
  return File(file_.release(), path);
}

Result<> create_segment(const std::string& directory, Incarnation incarnation, const wal::Position& start) {
  PreparedSegment prepared(directory);
  while (!prepared.ready()) TRY(prepared.work());
  TRY(prepared.take(incarnation, start));
  return {};
}

}  // namespace patronus
