#include "core/node/context.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/raft/quorum.h"

namespace patronus {

NodeContext::NodeContext(Boot&& booted, std::string its_version, Now now)
    : boot(std::move(booted)),
      version(std::move(its_version)),
      epochs(boot.incarnation, boot.seed, boot.hard.record),
      reports(boot.leader_priority, epochs),
      raft(boot, boot.state.base(), now, reports),
      store(std::move(boot.state)) {}

void NodeContext::send(const NodeId& to, MessageBody body, Effects& out) const {
  out.emplace_back(
      Send{to, Message{raft.hard_state().cluster_id, raft.term(), std::move(body)}, raft.gate()});
}

bool NodeContext::reaches(const NodeId& id, Incarnation incarnation) const {
  const auto link = links.find(id);
  return link != links.end() && link->second.incarnation == incarnation;
}

bool NodeContext::reaches_majority() const {
  return quorum::has_majority(raft.log().configuration(), [this](const Member& member) {
    return member.id == boot.id || reaches(member.id, member.incarnation);
  });
}

// Versions of nodes that are neither members nor wanted nor linked are forgotten, so that the map stays
// small.
void NodeContext::link_up(Now now, PeerIdentity&& peer) {
  const auto is_wanted = [&](Incarnation incarnation) {
    const auto& wanted = store.members().wanted();
    return std::any_of(wanted.begin(), wanted.end(),
                       [&](const auto& one) { return one.second.incarnation == incarnation; });
  };
  std::erase_if(protocols, [&](const auto& one) {
    return !raft.log().configuration().has(one.first) && !is_wanted(one.first) &&
           std::none_of(links.begin(), links.end(),
                        [&](const auto& link) { return link.second.incarnation == one.first; });
  });
  protocols[peer.incarnation] = peer.protocol;
  const NodeId id = peer.id;
  links[id] = {std::move(peer), now.mono};
}

PeerIdentity NodeContext::identity() const {
  const ClusterId& own = raft.hard_state().cluster_id;
  const std::deque<ClusterId>& former = store.members().former();
  return {boot.id,
          boot.incarnation,
          own ? own : boot.lost_cluster,
          boot.peer_address,
          boot.api_address,
          version,
          boot.rebuilds && !own,
          raft.hard_state().boot,
          boot.seed,
          boot.protocol,
          {former.begin(), former.end()},
          epochs.durable().epoch,
          epochs.durable().processes,
          boot.is_replica};
}

Incarnation NodeContext::origin() const {
  if (!boot.is_replica) return boot.incarnation;
  const Replica* own = store.replicas().find(boot.id, boot.incarnation);
  return own == nullptr ? Incarnation{} : own->origin();
}

NodeId NodeContext::heard_leader(Now now) const {
  const bool heard = raft.is_leader() || now.mono - raft.last_leader_contact() <= raft.contact_timeout();
  return heard ? raft.leader() : NodeId{};
}

bool NodeContext::has_no_leader(Now now) const {
  return raft.leader().empty() && now.mono - raft.last_leader_contact() > 4 * raft.contact_timeout();
}

bool NodeContext::vouches(Now now) const {
  if (MUTANT(kVouchForEver)) return raft.had_leader_contact();
  const Freshness& freshness = raft.freshness();
  return freshness.ever() && now.mono - freshness.as_of() <= 2 * raft.contact_timeout();
}

std::optional<Contradiction> NodeContext::contradiction_with(const NodeId& id) const {
  if (const auto seen = contradictions.find(id); seen != contradictions.end()) return seen->second;
  const Member* member = raft.log().configuration().find(id);
  return member == nullptr ? std::nullopt : recorded(store, id, member->incarnation);
}

bool NodeContext::is_contradicted(Now now) const {
  return !contradictions.empty() && (heard_leader(now).empty() || contradictions.contains(raft.leader()));
}

bool NodeContext::knows_as_leader() const {
  const auto* leader = std::get_if<Leader>(&raft.role());
  if (leader == nullptr || (MUTANT(kUpkeepOnlyWhenIdle) && store.applied() < raft.commit())) return false;
  return !leader->transfer && store.applied() >= leader->first_index && raft.freshness().ever();
}

protocol::Version NodeContext::cluster_protocol() const {
  protocol::Version lowest = boot.protocol;
  const Configuration& configuration = raft.log().configuration();
  if (configuration.empty()) return protocol::kOldest;
  const auto count = [&](const NodeId& id, Incarnation incarnation) {
    if (id == boot.id) return;
    const auto known = protocols.find(incarnation);
    lowest = std::min(lowest, known == protocols.end() ? protocol::kOldest : known->second);
  };
  for (const Member& member : configuration.members) count(member.id, member.incarnation);
  // A node whose disk was replaced is not a member for a moment, and must be able to read what is written
  // meanwhile.
  for (const auto& [id, wanted] : store.members().wanted()) {
    if (wanted.incarnation) count(id, wanted.incarnation);
  }
  return std::max(lowest, store.members().protocol());
}

protocol::Version NodeContext::needed_protocol() const {
  protocol::Version needed = store.version();
  const Log& log = raft.log();
  for (Index index = store.applied().next(); index <= log.last_index() && needed < boot.protocol;
       index = index.next()) {
    const Entry& entry = log.at(index);
    if (entry.kind == EntryKind::kCommand)
      needed = std::max(needed, protocol_of_command(entry.payload.view()));
  }
  return needed;
}

void NodeContext::resign(Now now, Effects& out) {
  if (now.mono < next_resignation) return;
  next_resignation = now.mono + limits::kLeadershipTransferRetry;
  (void)raft.transfer(now, NodeId{}, LeaderCause::kTransfer, out);
}

}  // namespace patronus
