#include "core/node/reconfiguration.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"

namespace patronus {

void Reconfiguration::step(Now now, Effects& out) {
  const auto& leaving = store_.members().leaving();
  std::erase_if(leaving_since_, [&](const auto& one) { return !leaving.contains(one.first); });
  for (const auto& [id, node] : leaving) leaving_since_.try_emplace(id, now.mono);
  // The state must be as recent as the configuration in force, or the wanted members may be outdated.
  const bool knows = raft_.may_change_configuration() &&
                     store_.applied() >= raft_.log().configuration_index() &&
                     store_.applied() >= std::get<Leader>(raft_.role()).first_index;
  if (!knows && !(MUTANT(kChangeBeforeOwnTerm) && raft_.may_change_configuration())) return;
  const Versions versions{raft_.term(), raft_.log().configuration_index(), store_.members().version()};
  if (settled_ == versions) return;
  if (members_are_those_wanted()) {
    settled_ = versions;
    return;
  }
  membership::Step step = membership::next_step(membership_view(now));
  if (auto* next = std::get_if<Configuration>(&step)) {
    if (raft_.change_configuration(now, *next, out))
      out.emplace_back(Notice{NoticeKind::kRole, "changes the configuration to " + describe(*next)});
  } else if (std::holds_alternative<membership::TransferLeadership>(step)) {
    node_.resign(now, out);
  }
}

// If this is true, there is no step to take, whichever nodes are healthy.
bool Reconfiguration::members_are_those_wanted() const {
  const Configuration& configuration = raft_.log().configuration();
  return configuration.members.size() == store_.members().wanted().size() &&
         std::all_of(configuration.members.begin(), configuration.members.end(), [&](const Member& member) {
           const WantedNode* wanted = store_.members().wanted(member.id);
           return member.state == MemberState::kVoter && wanted != nullptr &&
                  wanted->incarnation == member.incarnation && wanted->peer_address == member.peer_address &&
                  wanted->api_address == member.api_address;
         });
}

membership::View Reconfiguration::membership_view(Now now) const {
  membership::View view;
  view.leader = boot_.id;
  view.configuration = &raft_.log().configuration();
  for (const auto& [id, wanted] : store_.members().wanted()) {
    if (wanted.incarnation) view.wanted[id] = {wanted.incarnation, wanted.peer_address, wanted.api_address};
  }
  for (const auto& [id, leaving] : store_.members().leaving()) {
    view.leaving[id] = leaving.force;
    const auto since = leaving_since_.find(id);
    const bool begins =
        since == leaving_since_.end() || now.mono - since->second < boot_.leave_grace + limits::kLeaveMargin;
    if (begins && !leaving.force) view.parting.insert(id);
  }
  for (const auto& [id, incarnation] : store_.members().to_rebuild()) {
    if (raft_.is_member(id, incarnation)) view.to_rebuild.insert(id);
  }
  view.health = member_health(raft_, now);
  if (const auto* leader = std::get_if<Leader>(&raft_.role())) {
    for (auto& [id, health] : view.health) {
      const auto peer = leader->peers.find(id);
      const auto report =
          peer == leader->peers.end() ? std::nullopt : decode_report(peer->second.report.of_user.view());
      health.has_memory = !report || !report->memory_bytes || node_.memory.fits_into(*report->memory_bytes);
    }
  }
  for (const auto& [id, link] : node_.links) view.present.insert({id, link.incarnation});
  view.stable_after = std::min(raft_.contact_timeout(), limits::kPromoteSteadyTime);
  return view;
}

// The state decides whether a member may be lost, so membership changes that are in the log must be applied
// first.
std::optional<Outcome> Reconfiguration::obstacle_to_losing(
    Now now, const std::function<bool(const membership::View&)>& may) const {
  const auto* leader = std::get_if<Leader>(&raft_.role());
  if (leader != nullptr && store_.applied() < std::max(leader->first_index, node_.last_member_op))
    return Outcome::kBusy;
  const membership::View view = membership_view(now);
  if (may(view)) return std::nullopt;
  // A new leader hasn't heard all members yet, and must not report healthy voters as lost.
  const bool knows = std::all_of(view.health.begin(), view.health.end(), [](const auto& member) {
    return (member.second.healthy && member.second.has_reported) || member.second.silent;
  });
  return knows ? Outcome::kWouldBreakQuorum : Outcome::kBusy;
}

std::optional<Outcome> Reconfiguration::obstacle(Now now, const MemberOp& op) const {
  if (const auto* remove = std::get_if<RemoveNodeOp>(&op)) {
    return obstacle_to_losing(now, [&](const membership::View& view) {
      return membership::may_remove(view, remove->id, remove->force);
    });
  }
  if (const auto* reinit = std::get_if<ReinitNodeOp>(&op)) {
    if (reinit->id == raft_.leader()) return Outcome::kLeads;
    return obstacle_to_losing(
        now, [&](const membership::View& view) { return membership::may_rebuild(view, reinit->id); });
  }
  const auto& admit = std::get<AdmitNodeOp>(op);
  // The member that proposes this may not know yet which version the log needs.
  const auto speaks = node_.protocols.find(admit.incarnation);
  if (speaks != node_.protocols.end() && speaks->second < node_.needed_protocol() &&
      !raft_.is_member(admit.id, admit.incarnation))
    return Outcome::kTooOld;
  // A member that is still heard has not lost its disk: another process uses its name.
  const std::map<NodeId, MemberHealth> health = member_health(raft_, now);
  const auto member = health.find(admit.id);
  const bool replaces_a_live_one = admit.replaces && admit.replaces != admit.incarnation &&
                                   raft_.is_member(admit.id, admit.replaces) && member != health.end() &&
                                   !member->second.silent;
  return replaces_a_live_one ? std::optional(Outcome::kBusy) : std::nullopt;
}

}  // namespace patronus
