#include "sim/hooks/hooks.h"

#include <mutex>
#include <set>
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/test_hook.h"
#include "io/storage/file.h"

namespace patronus {
namespace {

std::mutex full_paths_mutex;
std::multiset<std::string> full_paths;

}  // namespace

FullDisk::FullDisk(std::string path) : path_(std::move(path)) {
  const std::scoped_lock lock(full_paths_mutex);
  full_paths.insert(path_);
}

FullDisk::~FullDisk() {
  const std::scoped_lock lock(full_paths_mutex);
  full_paths.erase(full_paths.find(path_));
}

#ifdef PATRONUS_MUTANTS
template <typename Value>
Value TestHook<Value>::set(Value value) {
  return std::exchange(value_, value);
}

template class TestHook<int>;
template class TestHook<const char*>;
template class TestHook<Rarities*>;
template class TestHook<const Ceilings*>;

namespace {

// This runs before main(), since threads that write files read the hook without a lock.
[[gnu::constructor]] void install_full_disk_check() {
  full_disk_check.set([](const std::string& path) {
    const std::scoped_lock lock(full_paths_mutex);
    return full_paths.contains(path);
  });
}

}  // namespace
#endif

}  // namespace patronus
