// What a leader remembers of another node's writes. "The disk is full" tells the client that nothing was
// done, so it must hold for every copy of the write that arrives here.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>

#include "core/base/limits.h"
#include "core/base/types.h"
#include "core/state/result.h"

namespace patronus {

struct Forwarder {
  Incarnation origin;
  uint64_t highest = 0;             // of the sequence numbers that have arrived
  std::set<uint64_t> refused = {};  // for a full disk

  // Why the write is refused, or nullopt. `propose` says that of this copy.
  std::optional<Outcome> offer(uint64_t sequence, const auto& propose) {
    if (refused.contains(sequence)) return Outcome::kFull;
    const bool is_first = sequence > highest;
    highest = std::max(highest, sequence);
    const std::optional<Outcome> why = propose();
    if (why != Outcome::kFull) return why;
    if (!is_first) return Outcome::kBusy;  // an earlier copy may be in the log
    refused.insert(sequence);
    if (refused.size() > limits::kWritesInFlightMax) refused.erase(refused.begin());
    return why;
  }
};

}  // namespace patronus
