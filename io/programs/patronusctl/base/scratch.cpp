#include "io/programs/patronusctl/base/scratch.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string_view>
#include <system_error>
#include <utility>

#include "io/programs/patronusctl/base/stop.h"

namespace patronus::ctl {
namespace {

constexpr std::string_view kBegin = "patronus-scratch-";
constexpr std::string_view kRandom = "XXXXXX";  // mkdtemp() replaces it

int open_directory(const std::string& path) {
  return ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

void delete_leftovers(const std::string& where) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(where, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (!name.starts_with(kBegin) || name.size() != kBegin.size() + kRandom.size()) continue;
    const int directory = open_directory(at->path().string());
    if (directory < 0) continue;
    struct stat about{};
    std::error_code kept;
    if (::fstat(directory, &about) == 0 && about.st_uid == ::geteuid() &&
        ::flock(directory, LOCK_EX | LOCK_NB) == 0)
      std::filesystem::remove_all(at->path(), kept);
    ::close(directory);
  }
}

}  // namespace

Scratch::Scratch(const std::string& where) {
  const char* usual = std::getenv("TMPDIR");
  const std::string place = !where.empty() ? where : usual != nullptr && *usual != '\0' ? usual : "/tmp";
  delete_leftovers(place);
  const std::string pattern = place + "/" + std::string(kBegin) + std::string(kRandom);
  while (path_.empty()) {
    std::string path = pattern;
    if (mkdtemp(path.data()) == nullptr)
      throw Stop{kError, "cannot create temporary directory " + pattern + ": " + std::strerror(errno) +
                             "; set TMPDIR to a directory with free space"};
    lock_ = open_directory(path);
    while (lock_ >= 0 && ::flock(lock_, LOCK_EX) != 0 && errno == EINTR) {
    }
    // Before it was locked, another process may have deleted it as a leftover.
    if (::access(path.c_str(), F_OK) == 0)
      path_ = path;
    else if (lock_ >= 0)
      ::close(std::exchange(lock_, -1));
  }
}

Scratch::Scratch(const Exactly& place) {
  std::error_code error;
  std::filesystem::remove_all(place.path, error);
  std::filesystem::create_directories(std::filesystem::path(place.path).parent_path(), error);
  if (mkdir(place.path.c_str(), 0700) != 0)
    throw Stop{kError, "cannot create directory " + place.path + ": " + std::strerror(errno)};
  path_ = place.path;
}

Scratch Scratch::beside(const std::string& path, const std::string& name) {
  const std::filesystem::path whole = std::filesystem::absolute(path).lexically_normal();
  const std::filesystem::path of = whole.has_filename() ? whole : whole.parent_path();
  return Scratch(Exactly{(of.parent_path() / (of.filename().string() + "-" + name)).string()});
}

Scratch::~Scratch() {
  std::error_code error;
  if (!path_.empty()) std::filesystem::remove_all(path_, error);
  if (lock_ >= 0) ::close(lock_);
}

}  // namespace patronus::ctl
