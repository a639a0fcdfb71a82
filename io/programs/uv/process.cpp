#include "io/programs/uv/process.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <uv.h>

#include <cerrno>
#include <ctime>

#include "io/programs/uv/log.h"
#include "io/programs/uv/memory_limit.h"
#include "io/programs/uv/node_settings.h"
#include "io/programs/uv/process_limits.h"
#include "io/programs/uv/script_child.h"
#include "io/storage/checkpoint/address_space.h"
#include "io/storage/limits.h"

namespace patronus::uv {
namespace {

double start_time() {
  static const double kStart = [] {
    timespec wall{};
    clock_gettime(CLOCK_REALTIME, &wall);
    return static_cast<double>(wall.tv_sec) + static_cast<double>(wall.tv_nsec) / 1e9;
  }();
  return kStart;
}

double count_fds() {
  DIR* directory = opendir("/proc/self/fd");
  // If no descriptor is left, all are in use.
  if (directory == nullptr) return errno == EMFILE ? static_cast<double>(descriptor_limit()) : 0;
  double count = -3;  // don't count ".", ".." and the descriptor of `directory`
  while (readdir(directory) != nullptr) ++count;
  closedir(directory);
  return count;
}

}  // namespace

ProcessFigures process_figures(const std::string& data_dir) {
  ProcessFigures figures;
  figures.start_time_seconds = start_time();
  rusage usage{};
  if (getrusage(RUSAGE_SELF, &usage) == 0) {
    const auto seconds = [](const timeval& t) {
      return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
    };
    figures.cpu_seconds = seconds(usage.ru_utime) + seconds(usage.ru_stime);
  }
  size_t resident = 0;
  if (uv_resident_set_memory(&resident) == 0) figures.resident_bytes = static_cast<double>(resident);
  figures.anonymous_bytes = anonymous_memory(::getpid());
  figures.confines_scripts = can_confine_scripts();
  figures.is_address_space_limited = checkpoint_map_bytes() < limits::kWideCheckpointMapBytes;
  struct statvfs disk{};
  if (::statvfs(data_dir.c_str(), &disk) == 0) {
    const auto block = static_cast<double>(disk.f_frsize);
    figures.disk = {static_cast<double>(disk.f_bavail) * block, static_cast<double>(disk.f_blocks) * block,
                    std::string(file_system_of(data_dir))};
  }
  figures.open_fds = count_fds();
  figures.log_lines_dropped = static_cast<double>(log_lines_dropped());
  figures.max_fds = static_cast<double>(descriptor_limit());
  return figures;
}

}  // namespace patronus::uv
