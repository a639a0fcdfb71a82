#include "io/base/small_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include "io/base/text.h"

namespace patronus {

Error errno_error(int code) {
  std::string reason = std::generic_category().message(code);
  if (code == ENOENT) return Error::not_found(std::move(reason));
  if (code == EACCES || code == EPERM) return Error::denied(std::move(reason));
  if (code == EFBIG || code == EISDIR || code == EINVAL) return Error::invalid(std::move(reason));
  return Error::failed(std::move(reason));
}

Result<std::string> read_small_file(const std::string& path, size_t bytes_max) {
  // O_NONBLOCK, since opening a pipe would wait for its writer.
  const int fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return errno_error(errno);
  struct stat about{};
  int error = fstat(fd, &about) != 0 ? errno : 0;
  if (error == 0 && !S_ISREG(about.st_mode)) error = S_ISDIR(about.st_mode) ? EISDIR : EINVAL;
  std::string content;
  std::array<char, size_t{16} * 1024> piece{};
  while (error == 0) {
    const ssize_t n = read(fd, piece.data(), piece.size());
    if (n == 0) break;
    if (n < 0) {
      error = errno == EINTR ? 0 : errno;
      continue;
    }
    content.append(piece.data(), static_cast<size_t>(n));
    if (content.size() > bytes_max) error = EFBIG;
  }
  close(fd);
  if (error != 0) return errno_error(error);
  return content;
}

Result<std::string> read_text_file(const std::string& path, size_t bytes_max) {
  return plain_text(TRY(read_small_file(path, bytes_max)));
}

}  // namespace patronus
