// A member's side of read replicas. A replica dials the members, and they dial it back. The leader admits it
// with a log entry, replicates the log to it as to a non-voting member, and removes it when it stops
// responding.
//
// Replicas are kept apart from the other links, so no rule about membership, bootstrapping or disks sees
// them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <tuple>
#include <vector>

#include "core/node/belonging/admission.h"
#include "core/node/context.h"
#include "core/node/requests.h"

namespace patronus {

class ReplicaFeed : public Duty {
 public:
  ReplicaFeed(NodeContext& node, Requests& requests) : Duty(node), requests_(requests) {}

  // came(): the replica has connected to this node. left(): its last incoming connection has closed.
  void came(const PeerIdentity& replica);
  void left(const NodeId& id);
  // linked(): this node's outgoing connection to the replica is up. link_lost(): it is down.
  void linked(Now now, const PeerIdentity& replica, Effects& out);
  void link_lost(const NodeId& id) { links_.erase(id); }
  // The replica has announced its shutdown, and its process has exited.
  void stopped(Now now, const NodeId& id, Effects& out);

  // This duty needs no deadline: only a leader acts, and a leader wakes for heartbeats.
  void step(Now now, Effects& out);

  void add_targets(std::vector<PeerTarget>& targets) const;
  // This number changes whenever the result of add_targets() may change.
  [[nodiscard]] uint64_t version() const { return version_ + store_.replicas().version(); }
  // Null if this node has no link to that replica.
  [[nodiscard]] const PeerIdentity* link(const NodeId& id) const;

 private:
  void follow_list(Now now, Effects& out);
  void admit_and_forget(Now now, Effects& out);

  Requests& requests_;
  // The replicas that have connected to this node.
  std::map<NodeId, PeerIdentity> callers_;
  std::map<NodeId, PeerIdentity> links_;
  uint64_t version_ = 0;
  // The term, configuration index and replica list version for which Raft's observers were last set.
  std::optional<std::tuple<Term, Index, uint64_t>> followed_;
  Instant next_review_;
};

// True for the messages that a replica may send: acknowledgements, its clients' requests, and snapshot
// fetches. It can neither vote nor report other nodes.
[[nodiscard]] bool is_for_replicas_to_send(const MessageBody& body);

}  // namespace patronus
