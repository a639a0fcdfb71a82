// Planned work, which is no event: a site's maintenance window, and a node that an operator has drained.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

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

// The ids of a site, or of a policy's ends.
[[nodiscard]] std::vector<std::string> sites_of(const StateView& state,
                                                const contract::EventSubject& subject);

// A load balancer with the name of a node is on that node's machine.
[[nodiscard]] bool is_in_maintenance(const StateView& state, const contract::EventSubject& subject,
                                     int64_t now_ms);

}  // namespace patronus::events
