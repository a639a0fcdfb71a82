// Copies keys to a side. A collection is first built as a draft, under a temporary key with a TTL, and then
// renamed. So clients never see half of a collection, and the drafts of an interrupted copy expire.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "io/programs/patronusctl/migration/redis/reading.h"
#include "io/programs/patronusctl/migration/redis/side.h"

namespace patronus::ctl::moving {

struct Written {
  bool is_stored = false;
  bool is_taken = false;  // the destination has such a key, which stays
  std::string fault;      // why it can't be stored
};

struct CopyHooks {
  std::function<void(size_t count)> on_elements;  // called with the number of elements read
  std::function<void()> before_publishing;        // the next write changes keys that clients see; may throw
};

// Copies the keys in `group`, and returns a result for each. If no member of a result is set, the key has
// vanished at the source.
[[nodiscard]] std::vector<Written> copy_group(Side& from, Side& to, std::span<Reading> group, bool replaces,
                                              const CopyHooks& hooks);

}  // namespace patronus::ctl::moving
