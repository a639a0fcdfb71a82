// Observers receive the log like members, but are in no configuration. So they count for no majority, and
// can't be elected.
#include <map>

#include "core/raft/raft.h"

namespace patronus {

void Raft::set_observers(Now now, const std::map<NodeId, Incarnation>& desired, RaftOutput& out) {
  auto& leader = std::get<Leader>(role_);
  std::erase_if(leader.observers, [&](const auto& observer) {
    const auto at = desired.find(observer.first);
    if (at != desired.end() && at->second == observer.second) return false;
    leader.peers.erase(observer.first);
    return true;
  });
  for (const auto& [id, incarnation] : desired) {
    if (id == self_) continue;
    const auto [peer, is_new] = leader.peers.try_emplace(id, log_.last_index().next(), now.mono);
    if (!is_new) continue;
    leader.observers.emplace(id, incarnation);
    replicate(now, id, peer->second, out);
  }
}

bool Raft::is_observer(const NodeId& id, Incarnation incarnation) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return false;
  const auto at = leader->observers.find(id);
  return at != leader->observers.end() && at->second == incarnation;
}

bool Raft::has_observers() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && !leader->observers.empty();
}

}  // namespace patronus
