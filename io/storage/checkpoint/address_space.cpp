#include "io/storage/checkpoint/address_space.h"

#include <sys/mman.h>
#include <sys/resource.h>

#include "core/base/limits.h"
#include "io/storage/limits.h"

namespace patronus {
namespace {

constexpr size_t kBesides = 256 * limits::kMiB;  // for threads and the heap

std::string in_gib(size_t bytes) {
  const size_t tenths = (bytes * 10 + limits::kMiB * 1024 - 1) / (limits::kMiB * 1024);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " GiB";
}

}  // namespace

std::optional<std::string> address_space_fault(size_t map_bytes) {
  const size_t wanted = map_bytes + kBesides;
  void* const reserved =
      ::mmap(nullptr, wanted, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (reserved != MAP_FAILED) {
    ::munmap(reserved, wanted);
    return std::nullopt;
  }
  rlimit limit{};
  const bool is_limited = ::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY;
  return "can't reserve " + in_gib(wanted) + " of address space" +
         (is_limited ? ": this process is limited to " + in_gib(limit.rlim_cur) : std::string()) +
         "; remove the limit (ulimit -v, prlimit --as, LimitAS=), which applies to address space rather than "
         "memory, and limit memory with a cgroup (MemoryMax=) instead";
}

size_t checkpoint_map_bytes() {
  static const bool kIsWide = !address_space_fault(2 * limits::kWideCheckpointMapBytes);
  return kIsWide ? limits::kWideCheckpointMapBytes : limits::kCheckpointMapBytes;
}

}  // namespace patronus
