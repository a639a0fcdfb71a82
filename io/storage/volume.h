// Remembers the file system of a directory. Once that is unmounted, the same path leads to another disk, on
// which nothing may be rebuilt.
#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

namespace patronus {

[[nodiscard]] inline bool is_missing(const std::string& path) {
  return ::access(path.c_str(), F_OK) != 0 && errno == ENOENT;
}

class Volume {
 public:
  explicit Volume(std::string directory) : directory_(std::move(directory)), device_(device()) {}
  [[nodiscard]] static Volume of_file(const std::string& path) {
    return Volume(std::filesystem::path(path).replace_filename("."));
  }

  [[nodiscard]] bool is_mounted() const { return device() == device_; }
  [[nodiscard]] bool is_writable() const { return ::access(nearest().c_str(), W_OK) == 0; }

 private:
  // The directory, or its nearest ancestor that exists.
  [[nodiscard]] std::string nearest() const {
    std::error_code error;
    std::filesystem::path path = std::filesystem::absolute(directory_, error);
    while (path.has_relative_path() && is_missing(path)) path = path.parent_path();
    return path;
  }
  [[nodiscard]] dev_t device() const {
    struct stat about{};
    return ::stat(nearest().c_str(), &about) == 0 ? about.st_dev : 0;
  }

  std::string directory_;
  dev_t device_;
};

}  // namespace patronus
