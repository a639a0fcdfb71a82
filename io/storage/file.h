// A file descriptor that closes itself, and a few file operations. Errors name the path and the cause.
// Short reads and writes are continued.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"
#include "core/base/test_hook.h"

namespace patronus {

class File {
 public:
  File() = default;
  File(int fd, std::string path) : fd_(fd), path_(std::move(path)) {}
  File(File&& other) noexcept : fd_(std::exchange(other.fd_, -1)), path_(std::move(other.path_)) {}
  File& operator=(File&& other) noexcept {
    close();
    fd_ = std::exchange(other.fd_, -1);
    path_ = std::move(other.path_);
    return *this;
  }
  File(const File&) = delete;
  File& operator=(const File&) = delete;
  ~File() { close(); }

  // Flags as for open(2).
  static Result<File> open(const std::string& path, int flags);

  // After an error of these, errno is valid until the next call.
  Result<> write_at(uint64_t offset, std::string_view bytes);
  Result<> sync_data();
  // Tells the kernel to write this part to the disk soon, without waiting for it. Nothing is durable until
  // sync_data(), which also reports errors.
  void begin_to_write_back(uint64_t offset, uint64_t bytes);
  // Closes the file. If it has no name any more and is open for writing, first frees its space in steps: a
  // disk that discards freed blocks would else be busy for a tenth of a second or more. Nobody else may be
  // reading it.
  void close_in_steps();
  // Reads the whole file, at most size_max bytes.
  Result<> read_all(std::string& into, size_t size_max);
  // Reads `count` bytes, or fewer if the file ends before.
  Result<> read_at(uint64_t offset, size_t count, std::string& into) const;
  // False if another process holds it.
  [[nodiscard]] bool try_lock();

  int fd() const { return fd_; }
  bool is_open() const { return fd_ >= 0; }
  const std::string& path() const { return path_; }
  void close();
  // The caller must close the descriptor.
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }

 private:
  int fd_ = -1;
  std::string path_;
};

// Replaces a small file atomically and durably.
Result<> replace_file(const std::string& directory, const std::string& name, std::string_view bytes);
// Reads a small file, at most bytes_max bytes. Empty if there is no such file.
Result<std::optional<std::string>> read_if_there(const std::string& path, size_t bytes_max);
// Succeeds if there is no such file.
Result<> remove_file(const std::string& path);
// Replaces `to` atomically if it exists.
Result<> rename_file(const std::string& from, const std::string& to);
// Makes the entries of a directory durable.
Result<> sync_directory(const std::string& path);
// Whether the file's disk has less than `bytes` of free space; false if unknown.
[[nodiscard]] bool has_less_room(const std::string& path, uint64_t bytes);
// Whether a little more space beside the file is refused. The free space of a disk doesn't show a user's
// quota, and SQLite and LMDB report it as an I/O error.
[[nodiscard]] bool is_over_quota(const std::string& path);
#ifdef PATRONUS_MUTANTS
inline constinit TestHook<bool (*)(const std::string& path)> full_disk_check;
// Whether a test lets writes to this file fail as on a full disk.
[[nodiscard]] inline bool is_declared_full(const std::string& path) {
  return full_disk_check.get() != nullptr && full_disk_check.get()(path);
}
#else
constexpr bool is_declared_full(const std::string&) { return false; }
#endif
// Whether errno says that the process or the machine has too many open files. That is temporary.
[[nodiscard]] bool is_want_of_descriptors();
// Whether files can be opened now, for libraries that don't report why an open failed.
[[nodiscard]] bool has_descriptors();
// "can't <what> <path>: <errno as text>", with the kind that errno means. It keeps errno.
[[nodiscard]] Error file_error(std::string_view what, const std::string& path);

}  // namespace patronus
