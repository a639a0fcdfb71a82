#include "core/node/replica_feed.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/base/protocol.h"
#include "core/node/limits.h"

namespace patronus {

bool is_for_replicas_to_send(const MessageBody& body) {
  return std::holds_alternative<AppendResponse>(body) || std::holds_alternative<HeartbeatResponse>(body) ||
         std::holds_alternative<ForwardWrites>(body) || std::holds_alternative<ReadIndexRequest>(body) ||
         std::holds_alternative<TransferRequest>(body) || std::holds_alternative<FetchPart>(body);
}

void ReplicaFeed::came(const PeerIdentity& replica) {
  if (boot_.is_replica) return;
  callers_[replica.id] = replica;
  ++version_;
}

void ReplicaFeed::left(const NodeId& id) { version_ += callers_.erase(id); }

void ReplicaFeed::linked(Now now, const PeerIdentity& replica, Effects& out) {
  links_[replica.id] = replica;
  next_review_ = now.mono;
  if (raft_.is_observer(replica.id, replica.incarnation))
    raft_.link_up(now, replica.id, replica.incarnation, out);
}

void ReplicaFeed::stopped(Now now, const NodeId& id, Effects& out) {
  const auto known = store_.replicas().all().find(id);
  if (raft_.is_leader() && known != store_.replicas().all().end())
    requests_.submit(now, ReplicaOp{ForgetReplicaOp{id, known->second.admitted}}, limits::kAdmitRetry, out);
}

void ReplicaFeed::step(Now now, Effects& out) {
  if (!raft_.is_leader() || (links_.empty() && store_.replicas().all().empty() && !raft_.has_observers()))
    return;
  follow_list(now, out);
  if (now.mono >= next_review_ && node_.knows_as_leader() && store_.version() >= protocol::kPrevious)
    admit_and_forget(now, out);
}

void ReplicaFeed::follow_list(Now now, Effects& out) {
  const std::tuple present{raft_.term(), raft_.log().configuration_index(), store_.replicas().version()};
  if (std::exchange(followed_, present) == present) return;
  std::map<NodeId, Incarnation> observers;
  for (const auto& [id, replica] : store_.replicas().all()) observers.emplace(id, replica.incarnation);
  raft_.set_observers(now, observers, out);
}

void ReplicaFeed::admit_and_forget(Now now, Effects& out) {
  next_review_ = now.mono + limits::kAdmitAgain;
  const Replicas& replicas = store_.replicas();
  const auto& peers = std::get<Leader>(raft_.role()).peers;
  std::vector<ReplicaOp> due;
  for (const auto& [id, replica] : replicas.all()) {
    const bool is_silent =
        !raft_.is_observer(id, replica.incarnation) ||
        now.mono - peers.at(id).contact.last() >= limits::kReplicaSilenceTimeouts * raft_.contact_timeout();
    if (!is_silent) continue;
    due.emplace_back(ForgetReplicaOp{id, replica.admitted});
    // Close the link: a hung process keeps it open, and the replica would be admitted again.
    if (links_.erase(id) > 0) out.emplace_back(Redial{id});
  }
  for (const auto& [id, replica] : links_) {
    const bool has_space = replicas.all().contains(id) || replicas.all().size() < limits::kReplicasMax;
    if (has_space && !node_.is_members_id(id) && replicas.find(id, replica.incarnation) == nullptr)
      due.emplace_back(AdmitReplicaOp{id, replica.incarnation, replica.api_address});
  }
  for (ReplicaOp& op : due) requests_.submit(now, std::move(op), limits::kAdmitAgain, out);
}

// Replicas beyond the limit wait until others have left.
void ReplicaFeed::add_targets(std::vector<PeerTarget>& targets) const {
  const size_t targets_max = targets.size() + limits::kReplicasMax;
  for (const bool admitted : {true, false}) {
    for (const auto& [id, replica] : callers_) {
      if (store_.replicas().all().contains(id) == admitted && targets.size() < targets_max &&
          std::ranges::find(targets, id, &PeerTarget::id) == targets.end())
        targets.push_back({id, replica.peer_address});
    }
  }
}

const PeerIdentity* ReplicaFeed::link(const NodeId& id) const {
  const auto at = links_.find(id);
  return at == links_.end() ? nullptr : &at->second;
}

}  // namespace patronus
