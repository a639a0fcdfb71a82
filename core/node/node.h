// The part of a node that decides. It takes events (event.h) and returns effects (effect.h). It has no clock,
// randomness, thread, socket or file of its own. Production and the simulator run it with the same driver.
//
// Node owns one object for each duty, which is a part of the work (README.md lists them). It passes each
// event to the duty that it concerns, and then calls all duties to do what is due. They share context.h.
#pragma once

#include <string>
#include <vector>

#include "core/node/belonging/admission.h"
#include "core/node/belonging/departure.h"
#include "core/node/belonging/log_comparison.h"
#include "core/node/belonging/rollback_guard.h"
#include "core/node/belonging/senders.h"
#include "core/node/boot.h"
#include "core/node/bootstrap.h"
#include "core/node/checkpointer.h"
#include "core/node/comparison/state_comparison.h"
#include "core/node/context.h"
#include "core/node/database_copy.h"
#include "core/node/health/health.h"
#include "core/node/leadership.h"
#include "core/node/links/link_probes.h"
#include "core/node/log_reader.h"
#include "core/node/memory/memory_keeper.h"
#include "core/node/reconfiguration.h"
#include "core/node/replica_feed.h"
#include "core/node/requests.h"
#include "core/node/scripts/script_runs.h"
#include "core/node/state_transfer.h"
#include "core/node/timing.h"
#include "core/node/transfer_requests.h"
#include "core/node/undecodable.h"
#include "core/node/upkeep.h"
#include "core/raft/invariants.h"

namespace patronus {

class Node {
 public:
  Node(Boot boot, std::string version, Now now);
  Node(const Node&) = delete;
  Node& operator=(const Node&) = delete;

  // Call it once, before the first step().
  void start(Now now, Effects& out);
  // Handles the event, then does what is due, unless the event is only a Report. Appends effects to `out`, in
  // the order in which they must be executed. Nothing else changes a node, so the same events at the same
  // times repeat it exactly.
  void step(Now now, Event&& event, Effects& out);
  // When to call step() with Wake, unless another event comes first.
  Instant deadline() const;
  // True if messages wait for the event Flush. The deadline is due meanwhile, but Wake doesn't send them.
  bool needs_flush() const { return duties_wait_ || raft().needs_flush() || requests_.needs_flush(); }

  // How this node identifies itself to its peers.
  PeerIdentity identity() const { return context_.identity(); }
  // False if the message is only for members, and this data directory is not a member's.
  bool may_send_to(const PeerIdentity& peer, const Message& message) const {
    return may_send(context_, peer, message);
  }
  // Nodes to dial besides the configured ones: members, admitted nodes, and nodes that must be told that they
  // don't belong to the cluster. At most kPeerTargetsMax, and replicas.
  std::vector<PeerTarget> peer_targets() const;
  // Changes whenever peer_targets() may have changed.
  struct TargetsVersion {
    Index configuration;
    Term term;
    uint64_t members = 0;
    uint64_t joining_nodes = 0;
    friend bool operator==(const TargetsVersion&, const TargetsVersion&) = default;
  };
  TargetsVersion targets_version() const;

  // True if this node's state is recent enough to check sessions and roles: at most two contact timeouts
  // old. It must not be known to be wrong either.
  bool vouches(Now now) const { return context_.vouches(now) && !context_.refuses_clients(now); }
  // True if there is a leader, or will probably be one soon. False for a node that has just started, and for
  // one that a leader would not help.
  bool expects_leader(Now now) const {
    return raft().had_leader_contact() && !context_.has_no_leader(now) && !context_.refuses_clients(now);
  }
  // The cluster's time, by which sessions and tokens expire.
  Stamp cluster_stamp(Now now) const { return raft().cluster_stamp(now); }
  // The highest protocol version that every member is known to speak. A member that this node hasn't met
  // since it started counts with the lowest possible version.
  protocol::Version cluster_protocol() const { return context_.cluster_protocol(); }
  // True if this node leads, and has applied all entries of earlier terms.
  bool knows_as_leader() const { return context_.knows_as_leader(); }

  // True while the cluster is removing this node.
  bool is_leaving() const;
  bool is_draining() const { return leadership_.is_draining(); }
  // True if a draining node may stop: it doesn't lead, no node can take over, or it has waited long enough.
  bool may_leave(Now now) const { return leadership_.may_leave(now); }
  // Another node's state is on its way to this one.
  bool receives_state() const { return state_transfer_.receives(); }
  // Index of the last durable checkpoint.
  Index checkpoint_applied() const { return checkpointer_.durable(); }
  // Of all entries that were applied since the start.
  Work applied_work() const { return applied_work_; }
  const MemoryBudget& memory() const { return context_.memory; }
  // True if so much waits for a checkpoint that writes must wait too.
  bool is_backlogged() const { return memory_.is_backlogged(); }
  // Requests of this node's clients without a response yet.
  size_t unanswered() const { return requests_.unanswered() + transfer_requests_.unanswered(); }

  // The Origin::sequence that the next write of this node gets. The node must have started.
  uint64_t next_sequence() const { return requests_.next_sequence(); }

  // Checks a membership change without starting it. kOk: as far as this node knows, it would begin.
  [[nodiscard]] Outcome try_member_op(Now now, const MemberOp& op) const;

  const Raft& raft() const { return context_.raft; }
  const Store& store() const { return context_.store; }

  // What only the status shows (io/services/cluster/status/node_status.h).
  const NodeContext& context() const { return context_; }
  const Health& health() const { return health_; }
  const Bootstrap& bootstrap() const { return bootstrap_; }
  const Undecodable& undecodable() const { return undecodable_; }
  const StateComparison& comparison() const { return comparison_; }
  LinkMatrix link_matrix(Now now) const { return link_probes_.matrix(now); }
  const LinkProbes& link_probes() const { return link_probes_; }
  const DatabaseCopy& database() const { return database_; }
  const ReplicaFeed& replica_feed() const { return replica_feed_; }
  const Requests& requests() const { return requests_; }
  const TransferRequests& transfer_requests() const { return transfer_requests_; }
  // Another node with this node's id; the text is empty if there is none.
  struct Namesake {
    std::string text;
    WallTime since;
  };
  const Namesake& namesake() const { return namesake_; }

 private:
  void handle(Now now, Event&& event, Effects& out);
  void on_link_up(Now now, PeerIdentity&& peer, Effects& out);
  void on_message(Now now, PeerMessage& event, Effects& out);
  void on_replicas_message(Now now, PeerMessage& event, Effects& out);
  // Handles messages that aren't Raft's.
  void on_own_message(Now now, PeerMessage& event, Effects& out);
  void drain(Now now, bool on, Effects& out);

  void note(Now now, const Report& report);

  // All duties, in the order in which they are called after an event.
  template <typename Self>
  static auto duties(Self& node);
  void do_duties(Now now, Effects& out);
  void try_bootstrap(Now now, Effects& out);
  void apply_committed(Now now, Effects& out);
  void apply(Now now, const Entry& entry, Effects& out);
  Instant next_apply() const;
  void drain_if_leaving(Now now, Effects& out);
  // Writes checkpoints, and compacts the log before them.
  void write_checkpoints(Now now, Effects& out);
  Instant next_checkpoint() const { return stores_more_ ? Instant{} : checkpointer_.deadline(); }

  NodeContext context_;
  Invariants invariants_;
  Random random_;
  Bootstrap bootstrap_;
  Namesake namesake_;
  Incarnation last_nonmember_;  // that the log has named
  Health health_;
  Index last_index_at_start_;  // of the log
  Checkpointer checkpointer_;
  std::optional<Index> archived_;  // see ArchivedThrough
  std::optional<size_t> free_disk_;
  bool stores_more_ = false;  // more of the log must leave memory than one step could take
  TurnBudget for_applying_{context_.store.meter()};  // for all events up to the next Wake
  // Of entries that took more than a turn. Later turns pay for it by admitting no other large write. If they
  // applied nothing instead, the small writes behind such an entry would wait too.
  Work unpaid_work_ = 0;
  Work applied_work_ = 0;
  TurnBudget for_chores_{context_.store.meter()};
  bool duties_wait_ = false;  // for the event Flush

  // The duties. Each knows the context, and at most two of those above it.
  MemoryKeeper memory_;
  LogReader log_reader_;
  Undecodable undecodable_;
  RollbackGuard rollback_guard_;
  Departure departure_;
  DatabaseCopy database_;
  LinkProbes link_probes_;
  Leadership leadership_;
  TransferRequests transfer_requests_;
  StateTransfer state_transfer_;
  Reconfiguration reconfiguration_;
  ScriptRuns scripts_;
  Requests requests_;
  Upkeep upkeep_;
  Admission admission_;
  StateComparison comparison_;
  LogComparison log_comparison_;
  ReplicaFeed replica_feed_;
  Timing timing_;
};

}  // namespace patronus
