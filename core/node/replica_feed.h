// What a member does for replicas. A replica dials the members, and they dial it back. The leader admits it
// by an entry, sends it the log as to a member that never counts, and forgets it when it falls silent.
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

  // The replica has connected to this node; its last connection has ended.
  void came(const PeerIdentity& replica);
  void left(const NodeId& id);
  // This node can send to the replica; it can't any more.
  void linked(Now now, const PeerIdentity& replica, Effects& out);
  void link_lost(const NodeId& id) { links_.erase(id); }
  // The replica has said goodbye, and its process has ended.
  void stopped(Now now, const NodeId& id, Effects& out);

  // It has no deadline: only a leader acts, and that wakes for heartbeats.
  void step(Now now, Effects& out);

  void add_targets(std::vector<PeerTarget>& targets) const;
  // Changes whenever the targets may.
  [[nodiscard]] uint64_t version() const { return version_ + store_.replicas().version(); }
  // Null if this node has no link to that replica.
  [[nodiscard]] const PeerIdentity* link(const NodeId& id) const;

 private:
  void follow_list(Now now, Effects& out);
  void admit_and_forget(Now now, Effects& out);

  Requests& requests_;
  std::map<NodeId, PeerIdentity> callers_;
  std::map<NodeId, PeerIdentity> links_;
  uint64_t version_ = 0;
  // The term, the configuration and the list for which consensus has its observers.
  std::optional<std::tuple<Term, Index, uint64_t>> followed_;
  Instant next_review_;
};

// True for what a replica may say: it acknowledges the log, forwards its clients' requests, and fetches
// snapshots. It can neither vote nor accuse.
[[nodiscard]] bool is_for_replicas_to_send(const MessageBody& body);

}  // namespace patronus
