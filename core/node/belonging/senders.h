// Whose messages a node reads, and to whom it sends its own. core/node/README.md has the rules.
#pragma once

#include "core/node/context.h"

namespace patronus {

// True for a message of another cluster, or of a data directory that was removed.
[[nodiscard]] bool is_from_outside(const NodeContext& node, const PeerMessage& event);

// Requests ask for promises, such as votes and acknowledgements. They go only to members' data directories:
// another disk under a member's name has forgotten what was promised.
[[nodiscard]] bool may_send(const NodeContext& node, const PeerIdentity& peer, const Message& message);

// Nodes of release 20a673b follow a leader that they don't know only if another node lists it.
void list_members(const NodeContext& node, const NodeId& to, Effects& out);

}  // namespace patronus
