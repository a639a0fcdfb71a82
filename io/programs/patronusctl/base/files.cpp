#include "io/programs/patronusctl/base/files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "io/base/limits.h"
#include "io/base/small_file.h"

namespace patronus::ctl {
namespace {

std::string directory_of(const std::string& path) {
  const std::string directory = std::filesystem::path(path).parent_path().string();
  return directory.empty() ? "." : directory;
}

// Returns 0 or errno.
int write_all(int fd, std::string_view content) {
  while (!content.empty()) {
    const ssize_t n = write(fd, content.data(), content.size());
    if (n < 0 && errno != EINTR) return errno;
    if (n > 0) content.remove_prefix(static_cast<size_t>(n));
  }
  return fsync(fd) == 0 ? 0 : errno;
}

int write_new(const std::string& path, std::string_view content, mode_t mode) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
  if (fd < 0) return errno;
  // Set the exact mode, whatever the umask is.
  int error = fchmod(fd, mode) == 0 ? 0 : errno;
  if (error == 0) error = write_all(fd, content);
  close(fd);
  return error;
}

void sync_directory(const std::string& path) {
  const int fd = open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return;
  fsync(fd);
  close(fd);
}

}  // namespace

Result<> write_file(const std::string& path, std::string_view content, mode_t mode, IfThere if_there) {
  const std::string draft = path + ".new-" + std::to_string(getpid());
  int error = write_new(draft, content, mode);
  if (error == 0 && if_there == IfThere::kReplace) {
    if (rename(draft.c_str(), path.c_str()) != 0) error = errno;
  } else if (error == 0) {
    // link() fails if the name exists; rename() would replace the file.
    if (link(draft.c_str(), path.c_str()) != 0) error = errno;
  }
  unlink(draft.c_str());
  if (error == EEXIST) return Error::failed("'" + path + "' already exists; refusing to overwrite it");
  if (error != 0)
    return Error::failed("cannot write '" + path + "': " + std::generic_category().message(error));
  sync_directory(directory_of(path));
  return {};
}

Result<std::string> read_text(const std::string& path) {
  Result<std::string> read = read_text_file(path, limits::kTlsFileBytesMax);
  if (read.failure() == errno_error(EFBIG))
    return Error::invalid("'" + path + "' is too large to be a key or certificate");
  if (read.is(ErrorKind::kInvalid)) return Error::invalid("'" + path + "' is not a regular file");
  return std::move(read).prefixed("cannot read '" + path + "': ");
}

Result<std::string> read_input(const std::string& path, size_t bytes_max) {
  const std::string name = path == "-" ? "standard input" : "'" + path + "'";
  const std::unique_ptr<FILE, int (*)(FILE*)> opened(path == "-" ? nullptr : std::fopen(path.c_str(), "rbe"),
                                                     std::fclose);
  FILE* const in = path == "-" ? stdin : opened.get();
  std::string content;
  std::array<char, 65536> part{};
  while (in != nullptr && std::feof(in) == 0 && std::ferror(in) == 0 && content.size() <= bytes_max)
    content.append(part.data(), std::fread(part.data(), 1, part.size(), in));
  if (in == nullptr || std::ferror(in) != 0) return errno_error(errno).prefixed("cannot read " + name + ": ");
  if (content.size() > bytes_max)
    return Error::invalid(name + " is larger than " + std::to_string(bytes_max) + " bytes");
  return content;
}

Result<> make_directory(const std::string& path, mode_t mode) {
  // Set the exact mode, whatever the umask is.
  if (mkdir(path.c_str(), 0700) == 0 && chmod(path.c_str(), mode) == 0) return {};
  const int error = errno;
  struct stat about{};
  if (error == EEXIST && stat(path.c_str(), &about) == 0 && S_ISDIR(about.st_mode)) return {};
  return Error::failed("cannot create directory '" + path + "': " + std::generic_category().message(error));
}

bool is_there(const std::string& path) {
  struct stat about{};
  return lstat(path.c_str(), &about) == 0;
}

}  // namespace patronus::ctl
