// Decides which nodes' messages have an effect on this one (peer_filter.cpp has the rules).
#pragma once

#include <optional>
#include <string>

#include "core/node/context.h"
#include "core/node/peer_reports.h"
#include "core/node/rollback_guard.h"

namespace patronus {

class PeerFilter : public Duty {
 public:
  PeerFilter(NodeContext& node, const RollbackGuard& guard) : Duty(node), guard_(guard) {}

  // False if the message must not have any effect.
  [[nodiscard]] bool accepts(Now now, const PeerMessage& event, Effects& out);
  // See Node::may_send_to().
  bool may_send_to(const PeerIdentity& peer, const Message& message) const;

  // There is a new link or leader: asks others who the members are for a while.
  void ask_again(Now now) { ask_until_ = now.mono + limits::kMembersAskPatience; }
  // A new leader may soon transfer leadership to this node, which accepts that only if others confirm the
  // leader.
  void step(Now now, Effects&) {
    if (!node_.known_leader.empty() && node_.leader_known_since == now.mono) ask_again(now);
  }
  void on_members_request(const PeerMessage& event, Effects& out);
  // Returns the leader's order to start an election, if this list confirms that leader in time.
  [[nodiscard]] std::optional<PeerMessage> on_members_response(Now now, const PeerMessage& event,
                                                               MembersResponse&& list);

  // Asks all nodes that this one has dialled, or only those that haven't answered yet.
  void ask_for_members(Now now, bool all, Effects& out);
  // The members by this node's log, without this node.
  PeerReports::Names known_names() const;
  PeerReports& reports() { return reports_; }
  const PeerReports& reports() const { return reports_; }
  // Names the nodes that lead or ask for votes, but are ignored because no other node confirms them.
  std::string ignored(Now now) const;

 private:
  bool accepts_member(Now now, const PeerMessage& event, Effects& out);
  bool one_denial_suffices(Now now, const PeerMessage& event, const NodeId& denier) const;
  bool accepts_unknown(Now now, const MemberName& sender, Effects& out);
  bool may_join(Now now, const NodeId& leader, Instant refused_since) const;

  const RollbackGuard& guard_;
  PeerReports reports_;
  Instant next_request_;  // for members, of nodes that have not answered yet
  Instant next_request_to_all_;
  Instant ask_until_;
  // A TimeoutNow of a leader that no other node has confirmed yet.
  struct UnconfirmedTimeout {
    PeerMessage message;
    Instant until;
  };
  std::optional<UnconfirmedTimeout> unconfirmed_timeout_;
};

}  // namespace patronus
