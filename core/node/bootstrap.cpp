#include "core/node/bootstrap.h"

#include <algorithm>

#include "core/base/mutant.h"

namespace patronus {

std::vector<Member> Bootstrap::founders(const Boot& self) const {
  if (self.rebuilds || nodes() == 0) return {};
  const size_t needed = MUTANT(kBootstrapWithMajority) ? nodes() / 2 + 1 : nodes();
  if (present_.size() + 1 < needed || !search_.empty() || unmet() != nullptr) return {};
  std::vector<Member> members{
      {self.id, self.incarnation, self.peer_address, self.api_address, MemberState::kVoter}};
  for (const auto& [id, peer] : present_) {
    const bool forgotten = MUTANT(kBootstrapWithMajority) && peer.cluster_id;
    if (forgotten) continue;
    if (peer.cluster_id || peer.rebuilds || id <= self.id) return {};
    members.push_back({id, peer.incarnation, peer.peer_address, peer.api_address, MemberState::kVoter});
  }
  if (members.size() < needed || (members.size() != nodes() && !MUTANT(kBootstrapWithMajority))) return {};
  return members;
}

std::vector<NodeId> Bootstrap::begin_confirmation(const Boot& self) {
  std::vector<Member> members = founders(self);
  if (members.empty() || members == dialled_again_) return {};
  dialled_again_ = std::move(members);
  std::vector<NodeId> others;
  if (MUTANT(kTrustOldHello)) return others;
  for (const auto& [id, peer] : std::exchange(present_, {})) others.push_back(id);
  return others;
}

std::optional<Configuration> Bootstrap::try_bootstrap(const Boot& self, Random& random) const {
  Configuration first;
  first.members = founders(self);
  if (first.members.empty() || first.members != dialled_again_) return std::nullopt;
  first.cluster_id.words = {random.nonzero(), random.next()};
  return first;
}

const NodeId* Bootstrap::unmet() const {
  if (!by_name_) return nullptr;
  const auto unmet = std::find_if(incoming_peers_.begin(), incoming_peers_.end(),
                                  [&](const NodeId& id) { return !present_.contains(id); });
  return unmet == incoming_peers_.end() ? nullptr : &*unmet;
}

std::string Bootstrap::waits_for(const Boot& self) const {
  if (self.rebuilds) {
    return "the data directory was corrupt and is quarantined; waiting for a member of " +
           (self.lost_cluster ? "cluster " + self.lost_cluster.hex() : std::string("the cluster")) +
           " to readmit this node";
  }
  for (const auto& [id, peer] : present_) {
    if (peer.rebuilds) {
      return "node " + id +
             " lost its disk and is waiting for its cluster, so no new cluster will be created";
    }
    if (peer.cluster_id) {
      return "node " + id + " belongs to cluster " + peer.cluster_id.hex() +
             "; this node is empty and waiting to be admitted";
    }
  }
  if (nodes() == 0) return "this node does not bootstrap a cluster; waiting for a member to admit it";
  if (present_.size() + 1 < nodes()) {
    return "creating a cluster requires all " + std::to_string(nodes()) + " nodes; " +
           std::to_string(present_.size() + 1) + " present" + (search_.empty() ? "" : "; " + search_);
  }
  if (present_.size() + 1 > nodes()) {
    return std::to_string(present_.size() + 1) + " nodes are present, but the initial cluster size is " +
           std::to_string(nodes()) +
           "; set PATRONUS_FOUNDING_NODES to their number, or stop the nodes that should join later";
  }
  if (const NodeId* id = unmet())
    return "node " + *id + " has connected but is not yet reachable from this node";
  if (!search_.empty()) return "all nodes are present; " + search_;
  if (!present_.empty() && present_.begin()->first < self.id) {
    return "all nodes are present; " + present_.begin()->first + " is creating the cluster";
  }
  return "creating the cluster";
}

}  // namespace patronus
