// The result of a Redis command or transaction.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace patronus {

// The work (core/base/work.h) that this node needed to compute a result. It is only for statistics and may
// differ between nodes, so it is never encoded, and comparisons ignore it.
struct MeasuredWork {
  uint64_t value = 0;

  friend bool operator==(const MeasuredWork&, const MeasuredWork&) { return true; }
};

}  // namespace patronus

namespace patronus::redis {

// The result of a blocking command that found no data: the client must wait for these keys.
struct Wait {
  std::vector<std::string> keys;
  int64_t timeout_ms = 0;  // 0: for ever
  Blob again = {};         // the command to retry, if it differs from the original

  friend bool operator==(const Wait&, const Wait&) = default;
};

struct KeyRead {
  uint8_t database = 0;
  std::string key;
};

// The keys that a command or transaction has read and changed, for client-side caching. A node fills this in
// only while it has caching clients, so comparisons ignore it.
struct Footprint {
  std::vector<KeyRead> reads = {};  // by the commands that don't write
  // These three are set for a write. Its changes in the KeyFeed have the numbers after `change_before`, up to
  // `last_change`.
  bool is_known = false;
  uint64_t change_before = 0;
  uint64_t last_change = 0;

  friend bool operator==(const Footprint&, const Footprint&) { return true; }
};

struct UnitResult {
  std::string reply;  // if `wait` is set, the reply to send at the timeout
  std::optional<Wait> wait = {};
  bool is_held = false;       // popped elements are put back unless the node confirms delivery
  bool lacks_holder = false;  // the waiting node's holder record has expired, so nothing was done
  bool is_too_much = false;   // too much work for one entry, so nothing was done
  MeasuredWork work = {};     // with the time of its scripts
  Footprint footprint = {};
  bool is_over_quota = false;  // a quota has refused it; the reply alone may be a script's own text

  friend bool operator==(const UnitResult&, const UnitResult&) = default;
};

}  // namespace patronus::redis
