// Remembers where keys that were looked up lately are in their ordered maps. A search in a large map misses
// the processor's cache at most levels of the tree. A hash table of all keys would avoid that too, but it
// would stop the event loop whenever it grows. Here each hash has one slot, and the latest key gets it.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/hash.h"
#include "core/base/limits.h"

namespace patronus {

// One cache serves any number of maps, which must keep their addresses while they have keys.
template <typename Map>
class LookupCache {
 public:
  using Iterator = typename Map::const_iterator;

  // The same as map.lower_bound(key). `keys`: how many all maps have together, for the size of the cache.
  Iterator lower_bound(const Map& map, std::string_view key, size_t keys) {
    const size_t wanted = std::bit_ceil(std::min(kSlotsPerKey * keys, limits::kLookupCacheSlotsMax));
    if (slots_.size() < wanted) slots_.assign(wanted, Slot{});
    const uint64_t hash = hash64(key);
    Slot& slot = slot_of(hash);
    if (slot.hash == hash && slot.map == &map && slot.at->first == key) return slot.at;
    const auto at = map.lower_bound(key);
    if (at != map.end() && at->first == key) slot = {hash, &map, at};
    return at;
  }
  // Call it whenever a key is erased from any of the maps.
  void forget(std::string_view key) {
    if (!slots_.empty()) slot_of(hash64(key)) = {};
  }

 private:
  static constexpr size_t kSlotsPerKey = 4;

  struct Slot {
    uint64_t hash = 0;
    const Map* map = nullptr;
    Iterator at{};
  };

  Slot& slot_of(uint64_t hash) { return slots_[hash & (slots_.size() - 1)]; }

  std::vector<Slot> slots_;  // a power of two
};

}  // namespace patronus
