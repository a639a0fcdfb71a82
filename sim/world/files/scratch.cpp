#include "sim/world/files/scratch.h"

#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "core/base/limits.h"
#include "sim/world/violation.h"

namespace patronus::sim {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kScratchPrefix = "patronus-sim-";
// Far more than a world writes: production must not find the disk full by itself.
constexpr uint64_t kScratchRoom = 256 * limits::kMiB;

bool is_usable(const fs::path& place) {
  std::error_code error;
  const fs::space_info space = fs::space(place, error);
  return !error && space.available >= kScratchRoom && ::access(place.c_str(), W_OK) == 0;
}

// A simulator that was killed leaves its directory behind. The name has the process's number.
void remove_leftovers(const fs::path& place) {
  std::error_code error;
  for (fs::directory_iterator at(place, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename().string();
    if (!name.starts_with(kScratchPrefix)) continue;
    const int process = std::atoi(name.c_str() + kScratchPrefix.size());
    std::error_code ignored;
    if (process > 0 && ::kill(process, 0) != 0 && errno == ESRCH) fs::remove_all(at->path(), ignored);
  }
}

}  // namespace

Scratch::Scratch() {
  std::error_code error;
  fs::path place = "/dev/shm";
  if (!is_usable(place)) place = fs::temp_directory_path(error);
  if (error || !is_usable(place))
    throw Violation("files", "there is no room for real files, neither in /dev/shm nor in " + place.string());
  remove_leftovers(place);
  path_ = (place / (std::string(kScratchPrefix) + std::to_string(::getpid()) + "-XXXXXX")).string();
  if (::mkdtemp(path_.data()) == nullptr) throw Violation("files", "there can't be a directory " + path_);
}

Scratch::~Scratch() {
  std::error_code ignored;
  fs::remove_all(path_, ignored);
}

}  // namespace patronus::sim
