// Repeats what a node does: a second node gets the same events at the same times, and must have the same
// effects. So events are the core's only input, and a recorded list of them shows what a node did.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/node/boot.h"
#include "core/node/node.h"
#include "sim/faults/rare_turns.h"

namespace patronus::sim {

class Replay {
 public:
  // `boot` and the times are those of the first node, which must be created after this.
  Replay(Boot&& boot, std::string version, Now now);

  // The first node is about to get this event; null: it starts.
  void before(Now now, const Event* event);
  // It has done this. Throws Violation if the second node does something else.
  void after(const Node& first, const Effects& effects);

 private:
  void compare(const Node& first, const Effects& effects, const Effects& again) const;

  std::optional<Boot> boot_;  // until the node starts
  std::string version_;
  Now created_;
  std::unique_ptr<Node> node_;
  Now now_;
  std::optional<Event> event_;  // nullopt: the node starts
  uint64_t events_ = 0;
  TurnLog turns_;
};

}  // namespace patronus::sim
