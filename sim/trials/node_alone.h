// Settings for a node that runs without others, a network and a disk.
#pragma once

#include <vector>

#include "core/node/boot.h"
#include "core/node/node.h"

namespace patronus::sim {

struct NodeAlone {
  static constexpr Duration kElectionTimeout = std::chrono::milliseconds(500);
  static constexpr Duration kHeartbeat = std::chrono::milliseconds(100);

  // "n1", "n2" and so on, all voters.
  static std::vector<Member> voters(size_t count);
  static Boot empty_boot(const Member& self);
};

}  // namespace patronus::sim
