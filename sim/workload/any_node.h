// Selects the node that a client asks. If the tape has only zeros, nodes take turns, so that no client keeps
// asking a removed node.
#pragma once

#include "sim/world/network.h"
#include "sim/world/tape.h"

namespace patronus::sim {

class AnyNode {
 public:
  AnyNode(Track& tape, uint32_t nodes) : tape_(tape), nodes_(nodes) {}

  HostId operator()() { return (turn_++ % nodes_ + (takes_turns_ ? 0 : tape_.choose(nodes_))) % nodes_; }
  // From now on nodes take turns, so that the client soon finds one that still serves.
  void take_turns() { takes_turns_ = true; }

 private:
  Track& tape_;
  uint32_t nodes_;
  uint32_t turn_ = 0;
  bool takes_turns_ = false;
};

}  // namespace patronus::sim
