// The times by which nodes notice each other's failures.
#pragma once

#include "core/base/time.h"

namespace patronus {

struct Timeouts {
  Duration heartbeat{};  // the leader's interval
  Duration election{};   // a follower starts an election if its leader is silent for so long
  // A node that is silent for this long counts as unreachable. All timeouts except `election` are derived
  // from it, so a short election timeout doesn't make requests fail or nodes unready.
  Duration contact{};

  [[nodiscard]] bool is_valid() const { return heartbeat * 5 <= election && election <= contact; }

  friend bool operator==(const Timeouts&, const Timeouts&) = default;
};

}  // namespace patronus
