#include "io/storage/file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>

#include "io/storage/limits.h"

namespace patronus {

bool has_less_room(const std::string& path, uint64_t bytes) {
  struct statvfs disk{};
  const std::string directory = path.substr(0, path.find_last_of('/') + 1);
  if (::statvfs(directory.empty() ? "." : directory.c_str(), &disk) != 0) return false;
  return uint64_t{disk.f_bavail} * disk.f_frsize < bytes;
}

bool is_over_quota(const std::string& path) {
  constexpr off_t kProbeBytes = 1 << 20;
  const std::string directory = path.substr(0, path.find_last_of('/') + 1);
  const int fd = ::open(directory.empty() ? "." : directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  const int error = fd < 0 ? errno : ::posix_fallocate(fd, 0, kProbeBytes);
  if (fd >= 0) ::close(fd);
  return error == EDQUOT || error == ENOSPC;
}

bool is_want_of_descriptors() { return errno == EMFILE || errno == ENFILE; }

bool has_descriptors() {
  // SQLite opens the database, its WAL and its shared memory; plus one spare.
  std::array<int, 4> opened{};
  for (int& fd : opened) fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  const bool all = std::all_of(opened.begin(), opened.end(), [](int fd) { return fd >= 0; });
  for (const int fd : opened) {
    if (fd >= 0) ::close(fd);
  }
  return all;
}

Error file_error(std::string_view what, const std::string& path) {
  const int code = errno;
  Error error = Error::failed("can't " + std::string(what) + " " + path + ": " + std::strerror(code));
  if (code == ENOSPC || code == EDQUOT || code == EMFILE || code == ENFILE) error.kind = ErrorKind::kNoRoom;
  if (code == ENOENT) error.kind = ErrorKind::kNotFound;
  if (code == EACCES || code == EPERM || code == EROFS) error.kind = ErrorKind::kDenied;
  errno = code;
  return error;
}

Result<File> File::open(const std::string& path, int flags) {
  const int fd = ::open(path.c_str(), flags | O_CLOEXEC, 0600);
  if (fd < 0) return file_error("open", path);
  return File(fd, path);
}

void File::close() {
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
}

Result<> File::write_at(uint64_t offset, std::string_view bytes) {
  if (is_declared_full(path_)) {
    errno = ENOSPC;
    return file_error("write", path_);
  }
  while (!bytes.empty()) {
    const ssize_t n = ::pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return file_error("write", path_);
    bytes.remove_prefix(static_cast<size_t>(n));
    offset += static_cast<uint64_t>(n);
  }
  return {};
}

Result<> File::sync_data() {
  if (::fdatasync(fd_) != 0) return file_error("sync", path_);
  return {};
}

void File::begin_to_write_back(uint64_t offset, uint64_t bytes) {
  (void)::sync_file_range(fd_, static_cast<off_t>(offset), static_cast<off_t>(bytes), SYNC_FILE_RANGE_WRITE);
}

// An error only ends the steps, since closing frees the rest.
void File::close_in_steps() {
  constexpr auto kStep = static_cast<off_t>(limits::kFreedBetweenSyncs);
  struct stat info{};
  if (::fstat(fd_, &info) == 0 && info.st_nlink == 0) {
    off_t size = info.st_size - kStep;
    while (size > 0 && ::ftruncate(fd_, size) == 0 && ::fdatasync(fd_) == 0) size -= kStep;
  }
  close();
}

Result<> File::read_all(std::string& into, size_t size_max) {
  into.clear();
  struct stat info{};
  if (::fstat(fd_, &info) != 0) return file_error("stat", path_);
  return read_at(0, std::min(size_max, static_cast<size_t>(info.st_size)), into);
}

Result<> File::read_at(uint64_t offset, size_t count, std::string& into) const {
  into.resize(count);
  size_t got = 0;
  while (got < count) {
    const ssize_t n = ::pread(fd_, into.data() + got, count - got, static_cast<off_t>(offset + got));
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return file_error("read", path_);
    if (n == 0) break;
    got += static_cast<size_t>(n);
  }
  into.resize(got);
  return {};
}

bool File::try_lock() { return ::flock(fd_, LOCK_EX | LOCK_NB) == 0; }

Result<> replace_file(const std::string& directory, const std::string& name, std::string_view bytes) {
  const std::string path = directory + "/" + name;
  {
    File file = TRY(File::open(path + ".new", O_WRONLY | O_CREAT | O_TRUNC));
    TRY(file.write_at(0, bytes));
    TRY(file.sync_data());
  }
  if (std::rename((path + ".new").c_str(), path.c_str()) != 0) return file_error("create", path);
  return sync_directory(directory);
}

Result<std::optional<std::string>> read_if_there(const std::string& path, size_t bytes_max) {
  if (::access(path.c_str(), F_OK) != 0) {
    if (errno != ENOENT) return file_error("access", path);
    return std::optional<std::string>();
  }
  File opened = TRY(File::open(path, O_RDONLY));
  std::string bytes;
  TRY(opened.read_all(bytes, bytes_max));
  return std::optional<std::string>(std::move(bytes));
}

Result<> remove_file(const std::string& path) {
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return file_error("remove", path);
}

Result<> rename_file(const std::string& from, const std::string& to) {
  return std::rename(from.c_str(), to.c_str()) == 0 ? Result<>() : file_error("create", to);
}

Result<> sync_directory(const std::string& path) {
  File opened = TRY(File::open(path, O_RDONLY | O_DIRECTORY));
  if (::fsync(opened.fd()) != 0) return file_error("sync", path);
  return {};
}

}  // namespace patronus
