// Copies keys to a side. A collection is built under another name that expires, and then renamed. So nobody
// sees half of it, and a copy that is interrupted leaves nothing that stays.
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
  std::function<void(size_t count)> on_elements;  // so many were read
  std::function<void()> before_publishing;        // the next write changes keys that clients see; may throw
};

// Reads the keys and writes them. One that has neither a result nor a fault has vanished at the source.
[[nodiscard]] std::vector<Written> copy_group(Side& from, Side& to, std::span<Reading> group, bool replaces,
                                              const CopyHooks& hooks);

}  // namespace patronus::ctl::moving
