// Tells whether an operator has drained a node. Such planned work raises no event.
#pragma once

#include <optional>

#include "core/base/time.h"
#include "core/state/state_view.h"
#include "io/contract/cluster/events.h"

namespace patronus::events {

// A node forgets that it was drained when it stops, so it keeps a key with a TTL in the state. Returns the
// write that sets or deletes that key, or nullopt if none is needed. `left` is the node's remaining
// maintenance time, or at most 0 if it isn't drained.
[[nodiscard]] std::optional<BatchOp> missing_drain_mark(const StateView& state, const NodeId& node,
                                                        Duration left);

[[nodiscard]] inline bool is_machine(const contract::EventSubject& subject) {
  return subject.kind == contract::SubjectKind::kNode || subject.kind == contract::SubjectKind::kBalancer;
}

// True if the subject is a drained node, or a load balancer with that node's name, which runs on the same
// machine.
[[nodiscard]] bool is_drained(const StateView& state, const contract::EventSubject& subject);

}  // namespace patronus::events
