#include "io/programs/uv/memory_limit.h"

#include <unistd.h>
#include <uv.h>

#include <algorithm>
#include <sstream>

#include "core/base/limits.h"
#include "core/base/number_text.h"
#include "io/base/small_file.h"
#include "io/base/text.h"

namespace patronus::uv {
namespace {

// Empty if the file can't be read.
std::string kernel_file(const std::string& path) {
  return read_small_file(path, 16 * limits::kKiB).value_or("");
}

}  // namespace

std::optional<uint64_t> control_group_memory(const std::string& root) {
  std::optional<uint64_t> lowest;
  std::istringstream lines(kernel_file(root + "/proc/self/cgroup"));
  // Each line is "NUMBER:CONTROLLERS:PATH". Version 2 names no controllers.
  for (std::string line; std::getline(lines, line);) {
    const bool is_unified = line.starts_with("0::");
    if (!is_unified && !line.contains(":memory:")) continue;
    const std::string mount = root + (is_unified ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory");
    const char* file = is_unified ? "/memory.max" : "/memory.limit_in_bytes";
    std::string group = line.substr(std::min(line.find('/'), line.size()));
    while (true) {
      // A group without a limit has "max".
      const int64_t bytes = exact_number(trimmed(kernel_file(mount + group + file))).value_or(0);
      if (bytes > 0) lowest = std::min(lowest.value_or(UINT64_MAX), static_cast<uint64_t>(bytes));
      if (group.empty()) break;
      group.erase(group.rfind('/'));
    }
  }
  return lowest;
}

uint64_t memory_limit(uint64_t setting) {
  return setting > 0 ? setting : std::min(uv_get_total_memory(), control_group_memory().value_or(UINT64_MAX));
}

uint64_t anonymous_memory(pid_t process) {
  // In pages.
  uint64_t size = 0;
  uint64_t resident = 0;
  uint64_t of_files = 0;
  std::istringstream(kernel_file("/proc/" + std::to_string(process) + "/statm")) >> size >> resident >>
      of_files;
  return (resident - std::min(resident, of_files)) * static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
}

uint64_t free_memory() {
  // A line such as "MemAvailable:   23456 kB".
  constexpr std::string_view kAvailableField = "MemAvailable:";
  const std::string lines = read_text_file("/proc/meminfo", limits::kMiB).value_or("");
  const size_t at = lines.find(kAvailableField);
  uint64_t kib = 0;
  const bool is_known = at != std::string::npos &&
                        !(std::istringstream(lines.substr(at + kAvailableField.size())) >> kib).fail();
  const uint64_t limit = control_group_memory().value_or(UINT64_MAX);
  const uint64_t used = anonymous_memory(::getpid());
  return std::min(is_known ? kib * limits::kKiB : UINT64_MAX, limit - std::min(limit, used));
}

}  // namespace patronus::uv
