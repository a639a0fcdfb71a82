// Decides which nodes' messages have an effect on this one.
//
// A certificate proves a node's name, not that it is a member: a removed node keeps its certificate until
// that is revoked, and may come back with another disk. As a candidate or leader it could raise the term, so
// that the true leader steps down, or replace the log. So only members may lead and ask for votes.
//
// But this node's own log may be behind: a member that it doesn't know may lead by now and need its vote, and
// one that it knows may have been removed. So it asks all nodes that it has dialled who the members are
// (MembersRequest). A node that lists the sender confirms it; one that doesn't denies it.
//
// - An unknown sender is accepted if at least one node confirms it, and no more nodes deny than confirm it.
// - A known sender is ignored if at least two nodes with a later configuration deny it, and fewer confirm it.
// - A node without a leader doesn't follow a known sender that one member denies and nobody confirms.
// - A node that has long been without a leader and reaches nobody ignores all requests. It can't ask who was
//   removed meanwhile, and couldn't answer anyway.
// - A joining node that hears a leader treats other known senders as unknown, since its log is history.
// - A joining node doesn't count denials by nodes of an earlier term that don't list it.
//
// So a single node that lies can't confirm itself. It can deny others alone only with the name of a member,
// with which it could as well lead.
//
// Why that is safe: ignoring a message is the same as losing it.
//
// Why it hardly ever stops a cluster: suppose this node's log ends with configuration C, and the current one
// is D. D was committed without this node's acknowledgement, or this node would have D in its log. So a
// majority of D has D in its log, and those nodes confirm the leader. One case is left: only one of them
// survives, and this node doesn't know its name. The two could continue together, but this node can't
// distinguish the other one from an impostor. Its status says so (ignored()), and an operator must decide:
// `patronusctl node recover`.
#include "core/node/peer_filter.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

// True if the candidate's log ends before the latest configuration of `log`, or in an earlier term.
bool lacks_configuration(const PreVoteRequest& candidate, const Log& log) {
  const Index index = log.configuration_index();
  return candidate.last_index < index || candidate.last_term < log.term_at(index).value_or(Term{});
}

}  // namespace

bool PeerFilter::accepts(Now now, const PeerMessage& event, Effects& out) {
  const MemberName sender{event.from, event.incarnation};
  const Message& message = event.message;
  const ClusterId& cluster = raft_.hard_state().cluster_id;
  if (cluster && message.cluster_id && message.cluster_id != cluster) {
    if (reports_.may_log(PeerReports::Subject::kOtherCluster, sender.id, now.mono))
      out.emplace_back(Notice{NoticeKind::kFaultyPeer, "message of another cluster from " + sender.id});
    return false;
  }
  // The leader that this node follows counts as a member: the nodes that elected it may know a later
  // configuration.
  const bool is_followed = !raft_.is_leader() && sender.id == raft_.leader() && message.term == raft_.term();
  if (is_followed || raft_.is_member(sender.id, sender.incarnation)) {
    if (is_of_the_node(message.body)) return true;
    // A joining node reads old configurations while it catches up, whose members may have been removed long
    // ago. So they need a confirmation to replace its leader (seed 12551).
    const bool may_be_former = !is_followed && !node_.is_member() && sender.id != raft_.leader() &&
                               (is_request(message.body) || message.term > raft_.term()) &&
                               !raft_.is_leader() && !node_.heard_leader(now).empty();
    return may_be_former ? accepts_unknown(now, sender, out) : accepts_member(now, event, out);
  }
  const bool was_removed = store_.members().was_removed(sender.incarnation);
  // A removed node still receives the log for a while (Departing in raft.h), and its responses count.
  if (!is_request(message.body))
    return !was_removed || raft_.is_departing(sender.id, sender.incarnation) || MUTANT(kHeedRemoved);
  return was_removed ? MUTANT(kHeedRemoved) : accepts_unknown(now, sender, out);
}

// Requests ask for promises that other nodes rely on, such as votes and acknowledgements. They are not sent
// to a data directory that is not a member's: another disk under a known name has forgotten what was
// promised.
bool PeerFilter::may_send_to(const PeerIdentity& peer, const Message& message) const {
  if (protocol_of(message.body) > peer.protocol) return false;
  const bool belongs = raft_.log().configuration().empty() || raft_.is_member(peer.id, peer.incarnation) ||
                       raft_.is_departing(peer.id, peer.incarnation);
  if (belongs) return true;
  if (is_request(message.body)) return MUTANT(kIgnoreIncarnation);
  const bool for_the_leader = std::holds_alternative<ForwardWrites>(message.body) ||
                              std::holds_alternative<ReadIndexRequest>(message.body) ||
                              std::holds_alternative<TransferRequest>(message.body);
  return !for_the_leader || peer.id == raft_.leader();
}

// For a sender that is a member by this node's log, or that leads this node.
bool PeerFilter::accepts_member(Now now, const PeerMessage& event, Effects& out) {
  const MemberName sender{event.from, event.incarnation};
  if (node_.links.empty() && node_.has_no_leader(now) && is_request(event.message.body)) return false;
  if (now.mono < ask_until_) ask_for_members(now, false, out);
  // A candidate that has missed a change of the configuration may else follow a node that was removed by it.
  const auto* candidate = std::get_if<PreVoteRequest>(&event.message.body);
  if (candidate != nullptr && lacks_configuration(*candidate, raft_.log())) on_members_request(event, out);
  const bool is_told_to_lead = std::holds_alternative<TimeoutNow>(event.message.body);
  // Return early if possible: this runs for every consensus message.
  if (!reports_.has_lists(now.mono) && !is_told_to_lead) return true;
  const PeerReports::Opinions said = reports_.on(sender, raft_.log().configuration_index(), now.mono);
  // A node that receives TimeoutNow starts an election without a pre-vote. So it obeys only a leader that
  // others confirm, or that has led for an election timeout.
  const bool is_proven =
      said.in_favour > 0 || now.mono - node_.leader_known_since >= raft_.election_timeout();
  if (is_told_to_lead && !is_proven) {
    // Another node's answer may be on its way. Later the leader may have abandoned the transfer.
    unconfirmed_timeout_ = {event,
                            now.mono + std::min(raft_.election_timeout(), limits::kTransferTimeout) / 2};
    return false;
  }
  if (said.against <= said.in_favour) return true;
  if (said.against < 2 && !one_denial_suffices(now, event, said.denier)) return true;
  // The status names it from now on, and another node may yet confirm it.
  (void)reports_.refused_since(sender.id, now.mono);
  ask_for_members(now, true, out);
  return false;
}

// Candidates are exempt: the denier's configuration may never have been committed, and only a new leader
// replaces it. So is a leader that this node's log doesn't know yet, which may be as new to the denier.
bool PeerFilter::one_denial_suffices(Now now, const PeerMessage& event, const NodeId& denier) const {
  const MessageBody& body = event.message.body;
  const bool leads = std::holds_alternative<AppendRequest>(body) || std::holds_alternative<Heartbeat>(body) ||
                     std::holds_alternative<TimeoutNow>(body);
  return leads && node_.heard_leader(now).empty() && raft_.is_member(event.from, event.incarnation) &&
         raft_.log().configuration().find(denier) != nullptr;
}

// For a sender that this node's log doesn't show to be a member.
bool PeerFilter::accepts_unknown(Now now, const MemberName& sender, Effects& out) {
  if (MUTANT(kHeedUnknown)) return true;
  const bool has_leader = !node_.heard_leader(now).empty();
  const std::optional<Index> later_than =
      has_leader ? std::nullopt : std::optional(raft_.log().configuration_index());
  // It may have been removed since the others last said who the members are. A node that has a leader can
  // wait until they say so again. The first refusal may be from when the sender still was a member, so a
  // confirmation also ends after an election timeout (seed 44609).
  const Instant confirmed_since =
      has_leader ? std::max(reports_.refused_since(sender.id, now.mono), now.mono - raft_.election_timeout())
                 : Instant{};
  const PeerReports::Opinions said = reports_.on(sender, later_than, now.mono, confirmed_since);
  if (said.in_favour > 0 && said.in_favour >= said.against) return true;
  const Instant since = reports_.refused_since(sender.id, now.mono);
  ask_for_members(now, true, out);
  if (said.against == 0 && may_join(now, sender.id, since)) return true;
  if (reports_.may_log(PeerReports::Subject::kRefused, sender.id, now.mono))
    out.emplace_back(Notice{NoticeKind::kFaultyPeer,
                            "node " + sender.id +
                                " wants to lead or to be elected, but this node does not know it as a "
                                "member, and asks the others"});
  return false;
}

// For a joining node. Nobody relies on it yet, so it may follow a leader that no other node confirms:
// - one whose name it knows, with any data directory, unless it has another leader;
// - an unknown one that keeps trying, if it has no leader and no other member has told it who the members
//   are. The state that it received may be older than that leader's membership.
bool PeerFilter::may_join(Now now, const NodeId& leader, Instant refused_since) const {
  if (node_.is_member()) return false;
  const NodeId heard = node_.heard_leader(now);
  if (known_names().contains(leader)) return heard.empty() || heard == leader;
  const Duration patience = limits::kUnknownNodePatienceTimeouts * raft_.election_timeout();
  return now.mono - refused_since >= patience && heard.empty() && node_.links.contains(leader) &&
         !reports_.has_list_of_member(leader, now.mono);
}

std::string PeerFilter::ignored(Now now) const {
  std::string text;
  for (const NodeId& name : reports_.refused(now.mono)) text += (text.empty() ? "" : ", ") + name;
  if (text.empty()) return "";
  return "; ignored, since no other node confirms that it is a member: " + text;
}

// The members by this node's log. A node without a configuration has links only to the peers that it was
// configured to reach.
PeerReports::Names PeerFilter::known_names() const {
  PeerReports::Names names;
  const Configuration& own = raft_.log().configuration();
  if (own.empty()) {
    for (const auto& [id, link] : node_.links) names.insert(id);
    return names;
  }
  for (const Member& member : own.members) {
    if (member.id != boot_.id) names.insert(member.id);
  }
  return names;
}

void PeerFilter::ask_for_members(Now now, bool all, Effects& out) {
  // Requests to some must not keep those to all from being sent, or old lists would count for too long.
  Instant& next = all ? next_request_to_all_ : next_request_;
  if (now.mono < next) return;
  next = now.mono + limits::kMembersAskInterval;
  for (const auto& [id, link] : node_.links) {
    if (!guard_.has_old_disk(link.incarnation) && (all || !reports_.has_list_of(id, now.mono)))
      node_.send(id, MembersRequest{}, out);
  }
}

// The names are no secret to nodes with a certificate. A node that belongs to no cluster yet needs them to
// know whom to follow.
void PeerFilter::on_members_request(const PeerMessage& event, Effects& out) {
  const Configuration& own = raft_.log().configuration();
  const auto link = node_.links.find(event.from);
  const ClusterId& cluster = event.message.cluster_id;
  if (own.empty() || (cluster && cluster != raft_.hard_state().cluster_id) || link == node_.links.end())
    return;
  MembersResponse list{raft_.log().configuration_index(), {}};
  for (const Member& member : own.members) list.members.push_back({member.id, member.incarnation});
  node_.send(event.from, std::move(list), out);
}

std::optional<PeerMessage> PeerFilter::on_members_response(Now now, const PeerMessage& event,
                                                           MembersResponse&& list) {
  // This node asks only nodes that it has dialled.
  if (!node_.links.contains(event.from)) return std::nullopt;
  // Removed nodes that don't know it may outnumber the members, and a joining node's own log is too old to
  // tell them apart. But they know neither that node nor the term in which it was led (seeds 24235 and
  // 48520).
  const MemberName self{boot_.id, boot_.incarnation};
  const bool is_outdated = !node_.is_member() && event.message.term < raft_.term() &&
                           std::find(list.members.begin(), list.members.end(), self) == list.members.end();
  reports_.lists({event.from, event.incarnation}, std::move(list), now.mono, is_outdated);
  if (!unconfirmed_timeout_) return std::nullopt;
  PeerMessage& order = unconfirmed_timeout_->message;
  const bool is_confirmed =
      reports_.on({order.from, order.incarnation}, raft_.log().configuration_index(), now.mono).in_favour > 0;
  const bool is_late = now.mono > unconfirmed_timeout_->until;
  if (!is_confirmed && !is_late) return std::nullopt;
  std::optional<PeerMessage> confirmed;
  if (!is_late) confirmed = std::move(order);
  unconfirmed_timeout_.reset();
  return confirmed;
}

}  // namespace patronus
