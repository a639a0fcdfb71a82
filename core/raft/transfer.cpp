// Leadership transfer (thesis, section 3.10): the leader stops proposing, sends the target the rest of its
// log, and tells it to start an election at once. The target's vote requests say so, and voters stop
// protecting the leader.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/raft/limits.h"
#include "core/raft/raft.h"

namespace patronus {

bool Raft::is_transferring() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->transfer.has_value();
}

void Raft::set_draining(Now now, bool draining, RaftOutput& out) {
  draining_ = draining;
  if (std::holds_alternative<Follower>(role_)) timer_.restart(now.mono, draining_);
  if (is_leader() || leader().empty()) return;
  send(leader(), heartbeat_response(now, Round{}), PersistId{}, out);
}

bool Raft::has_successor() const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  return std::any_of(leader->peers.begin(), leader->peers.end(), [&](const auto& peer) {
    const Member* member = log_.configuration().find(peer.first);
    return member != nullptr && votes_in(Half::kIncoming, member->state) && !peer.second.report.draining &&
           !gone_.contains(peer.first);
  });
}

bool Raft::may_lead(Now now, const NodeId& id, const Peer& peer) const {
  const Member* member = log_.configuration().find(id);
  return member != nullptr && votes_in(Half::kIncoming, member->state) && peer.contact.ever() &&
         !peer.report.draining && !is_silent(now, id, peer);
}

bool Raft::lags(const Progress& progress) const {
  return progress.state() == ProgressState::kSnapshot ||
         log_.is_far_ahead_of(progress.match(), limits::kTransferLagEntriesMax);
}

std::vector<NodeId> Raft::successors(Now now) const {
  const auto* leader = std::get_if<Leader>(&role_);
  std::vector<NodeId> able;
  if (leader == nullptr) return able;
  for (const auto& [id, peer] : leader->peers) {
    if (may_lead(now, id, peer) && !lags(peer.progress)) able.push_back(id);
  }
  return able;
}

Instant Raft::led_since() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader == nullptr ? Instant::never() : leader->since;
}

std::optional<TransferFailure> Raft::transfer_obstacle(Now now, const NodeId& target) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->transfer) return TransferFailure::kNotYet;
  // A new leader hasn't heard all members yet, and doesn't know their logs.
  const bool is_young = now.mono - leader->since < contact_timeout();
  if (target.empty()) {
    if (!successors(now).empty()) return std::nullopt;
    return is_young && has_successor() ? TransferFailure::kNotYet : TransferFailure::kNobody;
  }
  if (target == self_) return TransferFailure::kLeadsAlready;
  const Member* member = log_.configuration().find(target);
  if (member == nullptr) return TransferFailure::kUnknownNode;
  if (!votes_in(Half::kIncoming, member->state)) return TransferFailure::kNotVoter;
  const Peer& peer = leader->peers.at(target);
  if (peer.report.draining) return TransferFailure::kDraining;
  if (!may_lead(now, target, peer)) return is_young ? TransferFailure::kNotYet : TransferFailure::kUnhealthy;
  if (lags(peer.progress)) return is_young ? TransferFailure::kNotYet : TransferFailure::kLagging;
  return std::nullopt;
}

bool Raft::transfer(Now now, const NodeId& target, LeaderCause cause, RaftOutput& out) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  const Peer* best = nullptr;
  NodeId chosen;
  for (const NodeId& id : successors(now)) {
    if (!target.empty() && id != target) continue;
    const Peer& peer = leader->peers.at(id);
    const auto rank = [](const Peer& one) { return std::pair(one.report.room, one.progress.match()); };
    if (best != nullptr && rank(peer) <= rank(*best)) continue;
    best = &peer;
    chosen = id;
  }
  if (best == nullptr) return false;
  out.notice(RaftNotice::kTransferLeadership, "transferring leadership in term " +
                                                  std::to_string(term().value) + " to " + chosen + " (" +
                                                  std::string(cause_name(cause)) + ")");
  leader->transfer =
      Transfer{chosen, cause, now.mono + std::min(contact_timeout(), limits::kTransferTimeout), false};
  continue_transfer(now, out);
  return true;
}

// The target receives missing entries like any other follower. Each of its responses calls this function.
void Raft::continue_transfer(Now now, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  if (!leader.transfer || leader.transfer->timeout_now_sent) return;
  if (leader.peers.at(leader.transfer->target).progress.match() < log_.last_index()) return;
  leader.transfer->timeout_now_sent = true;
  // In the next term the commit index would be refused, and the followers' clients would wait for the
  // election.
  flush(now, out);
  send(leader.transfer->target, TimeoutNow{leader.transfer->cause}, PersistId{}, out);
}

void Raft::on(Now now, const NodeId& from, Incarnation, const TimeoutNow& m, RaftOutput& out) {
  // Only the leader of this term may ask for this, and only a follower that could be elected.
  if (leader() != from || is_leader() || !is_voter() || draining_) return;
  known_leader_.lost = now.mono;
  start_vote(now, false, m.cause, 0, out, true);
}

}  // namespace patronus
