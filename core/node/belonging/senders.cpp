#include "core/node/belonging/senders.h"

#include <utility>
#include <variant>

#include "core/base/mutant.h"
#include "core/node/replica_feed.h"

namespace patronus {

bool is_from_outside(const NodeContext& node, const PeerMessage& event) {
  const Raft& raft = node.raft;
  const ClusterId& own = raft.hard_state().cluster_id;
  if (own && event.message.cluster_id && event.message.cluster_id != own) return true;
  // A removal takes several steps. Until the last one is committed, the node may vote, acknowledge and lead.
  const bool takes_part = raft.is_member(event.from, event.incarnation) ||
                          raft.is_departing(event.from, event.incarnation) ||
                          (event.from == raft.leader() && event.message.term == raft.term());
  return !takes_part && node.store.members().was_removed(event.incarnation) && !MUTANT(kHeedRemoved);
}

bool may_send(const NodeContext& node, const PeerIdentity& peer, const Message& message) {
  const Raft& raft = node.raft;
  if (protocol_of(message.body) > peer.protocol) return false;
  if (node.boot.is_replica)
    return is_for_replicas_to_send(message.body) || std::holds_alternative<NodeReport>(message.body) ||
           std::holds_alternative<LoginFailed>(message.body);
  if (peer.is_replica) return node.store.replicas().find(peer.id, peer.incarnation) != nullptr;
  const bool belongs = raft.log().configuration().empty() || raft.is_member(peer.id, peer.incarnation) ||
                       raft.is_departing(peer.id, peer.incarnation);
  if (belongs) return true;
  if (is_request(message.body)) return MUTANT(kIgnoreIncarnation);
  const bool is_for_leader = std::holds_alternative<ForwardWrites>(message.body) ||
                             std::holds_alternative<ReadIndexRequest>(message.body) ||
                             std::holds_alternative<TransferRequest>(message.body);
  return !is_for_leader || peer.id == raft.leader();
}

void list_members(const NodeContext& node, const NodeId& to, Effects& out) {
  const Log& log = node.raft.log();
  if (log.configuration().empty()) return;
  MembersResponse list{log.configuration_index(), {}};
  for (const Member& member : log.configuration().members)
    list.members.push_back({member.id, member.incarnation});
  node.send(to, std::move(list), out);
}

}  // namespace patronus
