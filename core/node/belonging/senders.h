// Decides which peers a node accepts messages from, and which peers it may send to. core/node/README.md has
// the rules.
#pragma once

#include "core/node/context.h"

namespace patronus {

// True for a message of another cluster, or of a data directory that was removed.
[[nodiscard]] bool is_from_outside(const NodeContext& node, const PeerMessage& event);

// True if the message may be sent to this peer. Requests for votes and acknowledgements go only to the data
// directory that is a member: a node with the same id but another disk has forgotten its promises.
[[nodiscard]] bool may_send(const NodeContext& node, const PeerIdentity& peer, const Message& message);

// Sends our member list to a node. Nodes of release 20a673b follow an unknown leader only if another node
// lists it as a member.
void list_members(const NodeContext& node, const NodeId& to, Effects& out);

}  // namespace patronus
