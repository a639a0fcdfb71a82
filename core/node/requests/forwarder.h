// What a leader remembers about the writes that another node forwards. The error "disk full" tells the client
// that nothing was done. So once a write is refused with it, every retransmission of that write must be
// refused too.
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
  uint64_t highest = 0;             // the highest sequence number that has arrived
  std::set<uint64_t> refused = {};  // sequence numbers refused because the disk was full

  // Returns why the write is refused, or nullopt if it is accepted. `propose` tries to append this copy, and
  // returns the same kind of result.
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
