// What the duties of a node share: consensus, the state, and the links to other nodes. A duty knows this and
// at most two other duties.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "core/node/boot.h"
#include "core/node/effect.h"
#include "core/node/event.h"
#include "core/node/member_reports.h"
#include "core/node/requests/intake.h"
#include "core/raft/raft.h"
#include "core/state/members/contradictions.h"
#include "core/state/store.h"

namespace patronus {

// A peer that this node can send to.
struct Link : PeerIdentity {
  Instant since;
};

struct NodeContext {
  NodeContext(Boot&& booted, std::string its_version, Now now);

  // Sends a message to a peer, after the disk writes that it depends on.
  void send(const NodeId& to, MessageBody body, Effects& out) const;
  // True if there is a link to the node with this data directory.
  bool reaches(const NodeId& id, Incarnation incarnation) const;
  // True if this node and those that it has links to are a majority of the voters.
  bool reaches_majority() const;
  void link_up(Now now, PeerIdentity&& peer);

  PeerIdentity identity() const;
  bool is_member() const { return raft.is_member(boot.id, boot.incarnation); }
  // True if a member has this id, or a node that is to become one.
  bool is_members_id(const NodeId& id) const {
    return raft.log().configuration().find(id) != nullptr || store.members().wanted(id) != nullptr;
  }
  // What names this node in its writes (Origin); 0 for a replica that isn't admitted.
  Incarnation origin() const;
  // The leader; empty if this node hasn't heard it for a contact timeout.
  NodeId heard_leader(Now now) const;
  bool has_no_leader(Now now) const;
  bool vouches(Now now) const;
  // True if this node leads, and has applied all entries of earlier terms. It may lack later ones: a busy
  // leader always does.
  bool knows_as_leader() const;
  protocol::Version cluster_protocol() const;
  // The lowest version that knows all commands of the log, including those that are not applied yet.
  protocol::Version needed_protocol() const;
  // True if this node can't serve from its state, so it leaves leadership to others.
  bool is_unable() const { return is_stuck || diverged_since; }
  // How this member's log contradicts this node's, as seen or as recorded; nullopt if it doesn't.
  std::optional<Contradiction> contradiction_with(const NodeId& id) const;
  // True if another node's log contradicts this node's, and no leader agrees with this one.
  bool is_contradicted(Now now) const;
  // True then, or if this node's state differs from the majority's and load balancers have had time to
  // notice.
  bool refuses_clients(Now now) const {
    return (diverged_since && now.mono - *diverged_since >= boot.leave_grace) || is_contradicted(now);
  }
  // False if this node must not decide anything about its cluster any more.
  bool may_decide() const { return !stops && !quarantines && !is_abandoned; }
  // Transfers leadership because this leader must be removed or rebuilt. Does nothing if the last attempt was
  // a moment ago.
  void resign(Now now, Effects& out);

  Boot boot;
  std::string version;
  EpochStore epochs;
  MemberReports reports;
  Raft raft;
  Intake intake{raft, boot.log_reserve};
  Store store;
  MemoryBudget memory{boot.memory_limit};
  std::map<NodeId, Link> links;
  std::map<Incarnation, protocol::Version> protocols;  // of members, as they said when they connected
  std::map<NodeId, Contradiction> contradictions;      // nodes that are ignored because of their logs
  // The leader to which all pending requests were sent. Empty if they must be sent again.
  NodeId known_leader;
  Term known_term;
  Instant leader_known_since;
  Duration leader_round_trip{};  // as link probes have measured it lately; 0 if they have not
  Index last_member_op;  // the last membership change that this node appended as leader
  Instant next_resignation;
  std::optional<Instant> diverged_since;  // its state differs from the majority's
  uint64_t malformed_entries = 0;         // that this process has applied
  bool is_stuck = false;      // a committed command can't be decoded, so nothing from there on is applied
  bool stops = false;         // the cluster has removed or abandoned this node, which is about to stop
  bool quarantines = false;   // its data directory must not be used any more
  bool is_abandoned = false;  // another node says that an operator has abandoned this node's cluster
};

// A part of the node's work, with its own state. After each event or burst of requests, Node calls step(now,
// effects) of all duties, which does what is due. deadline() says when that is next, if there is no event
// before.
class Duty {
 public:
  Instant deadline() const { return Instant::never(); }

 protected:
  explicit Duty(NodeContext& node) : node_(node), raft_(node.raft), store_(node.store), boot_(node.boot) {}

  NodeContext& node_;
  Raft& raft_;
  Store& store_;
  const Boot& boot_;
};

}  // namespace patronus
