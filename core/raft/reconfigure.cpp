// Configuration changes (Raft paper, section 6; thesis, chapter 4): one at a time, effective once appended.
// The user of consensus decides what to change.
#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/raft.h"

namespace patronus {

bool Raft::may_change_configuration() const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || leader->transfer || leader->retires) return false;
  // Two leaders may each have appended a change to the same configuration. Once an entry of this term is
  // committed, the other leader's change can't be committed any more (scenario 24).
  if (commit_ < leader->first_index && !MUTANT(kChangeBeforeOwnTerm)) return false;
  return log_.configuration_index() <= commit_ || MUTANT(kChangeBeforeOwnTerm);
}

bool Raft::change_configuration(Now now, const Configuration& next, RaftOutput& out) {
  if (!may_change_configuration()) return false;
  const Configuration before = log_.configuration();
  PATRONUS_ASSERT(is_lawful_step(before, next), "any majority before a change and any after share a voter");
  append_own(now, EntryKind::kConfiguration, Blob(encode_configuration(next)), out);
  follow_configuration(now, before);
  replicate_all(now, out);
  maybe_commit(now, out);
  return true;
}

void Raft::follow_configuration(Now now, const Configuration& before) {
  auto& leader = std::get<Leader>(role_);
  const Configuration& next = log_.configuration();
  for (const Member& member : next.members) {
    if (member.id == self_ || before.is_member(member.id, member.incarnation)) continue;
    leader.departing.erase(member.id);
    leader.observers.erase(member.id);
    gone_.erase(member.id);
    leader.peers.insert_or_assign(member.id, Peer(log_.last_index().next(), now.mono));
  }
  for (const Member& member : before.members) {
    if (member.id == self_ || next.find(member.id) != nullptr) continue;
    leader.departing[member.id] = {member.incarnation, now.mono + 2 * contact_timeout()};
  }
}

void Raft::forget_departed(Now now) {
  auto& leader = std::get<Leader>(role_);
  std::erase_if(leader.departing, [&](const auto& other) {
    if (now.mono < other.second.until) return false;
    leader.peers.erase(other.first);
    return true;
  });
}

// A leader that a configuration has removed leads until that is committed, and doesn't count itself. Then it
// transfers leadership if it can, and steps down otherwise.
void Raft::retire(Now now, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  if (commit_ < log_.configuration_index() || is_member(self_, incarnation_) || leader.transfer) return;
  if (!leader.retires && transfer(now, NodeId{}, LeaderCause::kTransfer, out)) {
    leader.retires = true;
    return;
  }
  become_follower(now, hard_.term, NodeId{}, out);
}

void Raft::distrust(const NodeId& id, Incarnation incarnation) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !is_member(id, incarnation)) return;
  const auto at = leader->peers.find(id);
  if (at != leader->peers.end()) at->second.distrust();
}

bool Raft::is_removed() const {
  if (is_leader() || is_member(self_, incarnation_)) return false;
  return commit_ >= log_.configuration_index() && log_.latest_membership(self_, incarnation_);
}

bool Raft::is_departing(const NodeId& id, Incarnation incarnation) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  const auto at = leader->departing.find(id);
  return at != leader->departing.end() && at->second.incarnation == incarnation;
}

}  // namespace patronus
