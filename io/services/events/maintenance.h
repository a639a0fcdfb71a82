// Tells whether an operator has drained a node. Such planned work raises no event.
#pragma once

#include <optional>

#include "core/base/time.h"
#include "core/state/state_view.h"
#include "io/contract/cluster/events.h"

namespace patronus::events {

// A node forgets its drain when it stops, so it keeps a mark in the state, which expires by itself. `left`:
// of its maintenance; 0 or less if it has none. nullopt if the state says that already.
[[nodiscard]] std::optional<BatchOp> missing_drain_mark(const StateView& state, const NodeId& node,
                                                        Duration left);

[[nodiscard]] inline bool is_machine(const contract::EventSubject& subject) {
  return subject.kind == contract::SubjectKind::kNode || subject.kind == contract::SubjectKind::kBalancer;
}

// A load balancer with the name of a node is on that node's machine.
[[nodiscard]] bool is_drained(const StateView& state, const contract::EventSubject& subject);

}  // namespace patronus::events
