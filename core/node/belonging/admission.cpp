#include "core/node/belonging/admission.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/belonging/limits.h"
#include "core/node/belonging/survivor.h"
#include "core/node/limits.h"

namespace patronus {

void Admission::came(Now now, const PeerIdentity& joining_node) {
  // A node that connects again is another process, or has another disk, so its entry is replaced.
  if (joining_nodes_.contains(joining_node.id) || joining_nodes_.size() < limits::kPeerConnectionsMax) {
    joining_nodes_[joining_node.id] = {joining_node, now.mono, std::nullopt, {}, std::nullopt};
    next_look_ = std::min(next_look_, now.mono);
    ++version_;
  }
  // An empty node may know no address of its leader. But the leader dials it.
  if (joining_node.cluster_id && !joining_node.rebuilds && raft_.log().configuration().empty() &&
      connected_members_.size() < limits::kPeerTargetsMax)
    connected_members_[joining_node.id] = joining_node.peer_address;
}

void Admission::linked(Now now, const NodeId& id) {
  const auto at = joining_nodes_.find(id);
  if (at == joining_nodes_.end() || at->second.next == Instant::never()) return;
  at->second.next = std::min(at->second.next, now.mono);
  next_look_ = std::min(next_look_, now.mono);
}

void Admission::left(const NodeId& joining_node) {
  joining_nodes_.erase(joining_node);
  ++version_;
}

// The other voter's disk is lost if its node is back with an empty one. If a node of this cluster is
// connected that this node's log doesn't know, the cluster may have continued without this node, so it does
// nothing. Nodes that are known to be removed don't matter, since they never come back.
void Admission::continue_if_only_survivor(Now now, Effects& out) {
  if (raft_.is_leader()) return;
  const Member* other = only_other_voter(raft_);
  if (other == nullptr) return;
  const Duration patience = 2 * raft_.contact_timeout();
  if (now.mono - raft_.last_leader_contact() < patience) return;
  if (MUTANT(kSurviveSilence)) return continue_without_other_voter(raft_, now, out);
  const auto link = node_.links.find(other->id);
  if (link == node_.links.end() || link->second.incarnation == other->incarnation ||
      now.mono - link->second.since < raft_.contact_timeout())
    return;
  const ClusterId& cluster = raft_.hard_state().cluster_id;
  const PeerIdentity& back = link->second;
  const bool is_empty = !back.cluster_id || (back.rebuilds && back.cluster_id == cluster);
  const bool knows_all = std::all_of(node_.links.begin(), node_.links.end(), [&](const auto& one) {
    const PeerIdentity& peer = one.second;
    return peer.cluster_id != cluster || peer.rebuilds || raft_.is_member(peer.id, peer.incarnation) ||
           store_.members().was_removed(peer.incarnation);
  });
  const auto joining_node = joining_nodes_.find(other->id);
  const bool old_one_is_here =
      joining_node != joining_nodes_.end() && joining_node->second.identity.incarnation == other->incarnation;
  if (!is_empty || !knows_all || old_one_is_here) return;
  out.emplace_back(Notice{NoticeKind::kOperator,
                          "node " + other->id +
                              ", the only other voter, lost its disk and returned with an empty one; this "
                              "node has all committed entries and is continuing without the lost disk"});
  continue_without_other_voter(raft_, now, out);
}

void Admission::step(Now now, Effects& out) {
  if (node_.may_decide()) continue_if_only_survivor(now, out);
  if (now.mono >= next_look_) {
    next_look_ = joining_nodes_.empty() ? Instant::never() : now.mono + limits::kJoiningNodesCheck;
    const bool belongs = node_.is_member() && store_.applied() > Index{};
    for (auto& [id, joining_node] : joining_nodes_) {
      if (belongs && now.mono >= joining_node.next) review(now, joining_node, out);
    }
  }
  // A node also reports its own new addresses, because sometimes nobody else can: it is alone, or the only
  // one that the others can reach.
  if (now.mono >= next_own_addresses_) {
    next_own_addresses_ = now.mono + limits::kAdmitRetry;
    if (has_moved(node_.identity(), false)) tell_addresses(now, node_.identity(), false, out);
  }
}

void Admission::review(Now now, JoiningNode& joining_node, Effects& out) {
  const PeerIdentity& who = joining_node.identity;
  const bool is_linked = node_.reaches(who.id, who.incarnation);
  if (is_linked) joining_node.missed_since.reset();
  if (!is_linked && !joining_node.missed_since) joining_node.missed_since = now.mono;
  // What a node said when it connected may be outdated; what it said over a link is current.
  const PeerIdentity& member = is_linked ? node_.links.at(who.id) : who;
  const bool is_missed = !is_linked && raft_.is_leader() &&
                         now.mono - *joining_node.missed_since > limits::kOtherAddressPatience;
  if (may_join(who)) {
    admit(now, joining_node, out);
  } else if ((is_linked || is_missed) && has_moved(member, is_missed)) {
    joining_node.next = now.mono + limits::kAdmitRetry;
    tell_addresses(now, member, is_missed, out);
  } else if (is_unknown(who)) {
    joining_node.next = now.mono + limits::kNotMemberInterval;
    const Members& members = store_.members();
    if (is_linked)
      node_.send(who.id, NotMember{members.configuration_index(), members.was_removed(who.incarnation)}, out);
  } else if (!who.cluster_id && who.protocol < node_.needed_protocol()) {
    joining_node.next = Instant::never();
    out.emplace_back(
        Notice{NoticeKind::kFaultyPeer, "node " + who.id +
                                            " can't join: its version is too old for this cluster's state; " +
                                            "install version " + node_.version + " on that node"});
  }
}

// True for an empty node that is not wanted yet under this data directory, but may be admitted. A node whose
// disk was damaged is not new, so it comes back even if new nodes need an operator.
bool Admission::may_join(const PeerIdentity& joining_node) const {
  const Members& members = store_.members();
  const bool has_nothing =
      !joining_node.cluster_id ||
      (joining_node.rebuilds && joining_node.cluster_id == raft_.hard_state().cluster_id);
  if (!has_nothing || members.was_removed(joining_node.incarnation) ||
      members.is_wanted(joining_node.id, joining_node.incarnation))
    return false;
  if (joining_node.protocol < node_.needed_protocol()) return false;
  const WantedNode* known = members.wanted(joining_node.id);
  if (known == nullptr) return boot_.auto_join && members.wanted().size() < limits::kMembersMax;
  const bool expected = !known->incarnation;
  return boot_.auto_join || expected || joining_node.rebuilds;
}

// Proposes to admit the joining node. All members see it, and one proposal is enough. A connection can
// outlive its machine's power, while another disk already uses that name. So this node dials the joining node
// again after it has learnt which disk is wanted, and proposes only if the node is still there.
void Admission::admit(Now now, JoiningNode& joining_node, Effects& out) {
  if (node_.known_leader.empty() || !node_.vouches(now)) return;
  const PeerIdentity& who = joining_node.identity;
  const WantedNode* wanted = store_.members().wanted(who.id);
  const Incarnation known = wanted == nullptr ? Incarnation{} : wanted->incarnation;
  if (joining_node.known != known) {
    joining_node.known = known;
    joining_node.known_since = now.mono;
  }
  const auto link = node_.links.find(who.id);
  if (link == node_.links.end()) return;
  if (link->second.since <= joining_node.known_since) {
    joining_node.next = now.mono + limits::kAdmitPatience;
    out.emplace_back(Redial{who.id});
    return;
  }
  if (link->second.incarnation != who.incarnation) return;
  joining_node.next = now.mono + limits::kAdmitAgain;
  // An answer counts for one proposal. The next one may come long after this disk was replaced and removed.
  joining_node.known.reset();
  // Each member proposes this. An address that an operator has set for a new node must outlast all these
  // proposals.
  const bool has_set_address = wanted != nullptr && !wanted->incarnation && !wanted->peer_address.empty();
  const std::string& address = has_set_address ? wanted->peer_address : who.peer_address;
  requests_.submit(now,
                   MemberOp{AdmitNodeOp{who.id, who.incarnation, address, who.api_address, boot_.id, known}},
                   limits::kAdmitRetry, out);
}

// True for a node of this cluster, or one that tried to join it, that doesn't belong to it. Until the
// configuration that removes it is committed, its vote may still be needed.
bool Admission::is_unknown(const PeerIdentity& joining_node) const {
  const Members& members = store_.members();
  if (raft_.is_member(joining_node.id, joining_node.incarnation) ||
      members.configuration().is_member(joining_node.id, joining_node.incarnation))
    return false;
  if (members.was_removed(joining_node.incarnation)) return true;
  return joining_node.cluster_id && !joining_node.rebuilds &&
         joining_node.cluster_id == raft_.hard_state().cluster_id &&
         !members.is_wanted(joining_node.id, joining_node.incarnation);
}

// An address that an operator has set counts until the node can't be reached there.
bool Admission::has_moved(const PeerIdentity& member, bool is_missed) const {
  const WantedNode* known = store_.members().wanted(member.id);
  if (known == nullptr || known->incarnation != member.incarnation ||
      store_.members().was_removed(member.incarnation))
    return false;
  const bool is_told = known->is_announced && !is_missed;
  return (!is_told && !member.peer_address.empty() && member.peer_address != known->peer_address) ||
         (!member.api_address.empty() && member.api_address != known->api_address);
}

void Admission::tell_addresses(Now now, const PeerIdentity& member, bool is_missed, Effects& out) {
  if (node_.known_leader.empty() || !node_.vouches(now)) return;
  const WantedNode& known = *store_.members().wanted(member.id);
  const bool is_told = known.is_announced && !is_missed;
  const auto said = [](const std::string& text, const std::string& otherwise) {
    return text.empty() ? otherwise : text;
  };
  AdmitNodeOp op{member.id,
                 member.incarnation,
                 is_told ? known.peer_address : said(member.peer_address, known.peer_address),
                 said(member.api_address, known.api_address),
                 boot_.id,
                 member.incarnation};
  requests_.submit(now, MemberOp{std::move(op)}, limits::kAdmitRetry, out);
}

std::vector<PeerTarget> Admission::peer_targets() const {
  std::vector<PeerTarget> targets;
  const Configuration& configuration = raft_.log().configuration();
  const auto add = [&](const NodeId& id, const std::string& address, bool replaces = false) {
    const bool known = std::any_of(targets.begin(), targets.end(), [&](const PeerTarget& target) {
      return target.id == id && (!replaces || target.address == address);
    });
    if (id != boot_.id && !known && !address.empty() && targets.size() < limits::kPeerTargetsMax)
      targets.push_back({id, address});
  };
  if (configuration.empty()) {
    for (const auto& [id, address] : connected_members_) add(id, address);
    return targets;
  }
  for (const auto& [id, wanted] : store_.members().wanted()) add(id, wanted.peer_address);
  for (const Member& member : configuration.members) add(member.id, member.peer_address);
  for (const auto& [id, joining_node] : joining_nodes_) {
    // A node that this one doesn't know may be its leader, and a member may have moved without this node's
    // log knowing it. An address that an operator has set is changed only by the leader.
    const PeerIdentity& who = joining_node.identity;
    const WantedNode* wanted = store_.members().wanted(id);
    const bool is_known =
        store_.members().is_wanted(id, who.incarnation) || raft_.is_member(id, who.incarnation);
    const bool may_have_moved = is_known && (wanted == nullptr || !wanted->is_announced);
    if (may_join(who) || may_have_moved || is_unknown(who))
      add(id, who.peer_address, may_have_moved || !store_.members().was_removed(who.incarnation));
  }
  return targets;
}

}  // namespace patronus
