// The result of a Redis command or transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace patronus {

// What it took this node to compute a result, in the unit of core/base/work.h. It is only for statistics and
// may differ between nodes, so it is never encoded, and results are equal whatever it is.
struct MeasuredWork {
  uint64_t value = 0;

  friend bool operator==(const MeasuredWork&, const MeasuredWork&) { return true; }
};

}  // namespace patronus

namespace patronus::redis {

// A blocking command has found nothing.
struct Wait {
  std::vector<std::string> keys;
  int64_t timeout_ms = 0;  // 0: for ever
  Blob again = {};         // the command to repeat, if it is another one

  friend bool operator==(const Wait&, const Wait&) = default;
};

struct KeyRead {
  uint8_t database = 0;
  std::string key;
};

// What a unit has read and changed, for a client that caches keys. A node fills it in only while it has such
// clients, so results are equal whatever it is.
struct Footprint {
  std::vector<KeyRead> reads = {};  // by the commands that don't write
  // These three are for a write. Its changes in the KeyFeed come after the first number, up to the second.
  bool is_known = false;
  uint64_t change_before = 0;
  uint64_t last_change = 0;

  friend bool operator==(const Footprint&, const Footprint&) { return true; }
};

struct UnitResult {
  std::string reply;  // with `wait`, for when the time is over
  std::optional<Wait> wait = {};
  bool is_held = false;       // the popped elements return unless the node confirms their delivery
  bool lacks_holder = false;  // the Waiter's has ended, so nothing was done
  bool is_too_much = false;   // for one entry, so nothing was done
  MeasuredWork work = {};     // with the time of its scripts
  Footprint footprint = {};

  friend bool operator==(const UnitResult&, const UnitResult&) = default;
};

}  // namespace patronus::redis
