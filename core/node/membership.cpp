#include "core/node/membership.h"

#include <algorithm>
#include <optional>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/quorum.h"

namespace patronus::membership {
namespace {

bool is_wanted(const View& view, const Member& member) {
  const auto at = view.wanted.find(member.id);
  return at != view.wanted.end() && at->second.incarnation == member.incarnation;
}

MemberHealth health_of(const View& view, const NodeId& id) {
  const auto at = view.health.find(id);
  return at == view.health.end() ? MemberHealth{} : at->second;
}

// Another data directory has appeared under its id, and no operator has removed this one.
bool has_successor(const View& view, const Member& member) {
  return view.wanted.contains(member.id) && !is_wanted(view, member) && !view.leaving.contains(member.id);
}

// A member with a successor has lost its disk, and one in `to_rebuild` is about to discard its data, even if
// it was heard a moment ago. One whose disk is full still answers, but can't store the next configuration.
bool counts_as_healthy(const View& view, const Member& member, bool needs_room = true) {
  const MemberHealth health = health_of(view, member.id);
  return health.healthy && health.has_reported &&
         (health.has_room || !needs_room || MUTANT(kCountFullDisks)) && !has_successor(view, member) &&
         !view.to_rebuild.contains(member.id);
}

// Voters of a configuration, and how many of them are healthy.
struct Count {
  size_t voters = 0;
  size_t healthy = 0;

  void add(bool is_healthy) {
    ++voters;
    if (is_healthy) ++healthy;
  }
  bool is_served() const { return voters > 0 && healthy >= quorum::majority(voters); }
};

bool lags(const MemberHealth& health) {
  return health.lag > limits::kPromoteLagEntriesMax && !MUTANT(kPromoteAtOnce);
}

// True for a learner that has caught up and isn't about to leave.
bool keeps_up(const View& view, const Member& member) {
  const MemberHealth health = health_of(view, member.id);
  return member.state == MemberState::kLearner && is_wanted(view, member) && health.healthy &&
         health.has_room && health.has_memory && !health.draining && !lags(health);
}

// If the number of voters is even, one more doesn't raise the majority. Even if the new voter fails at once,
// the cluster tolerates as many failures as before; and until it votes, the next failure may stop the
// cluster. So it gets its vote as soon as it has caught up. If the number is odd, a new voter that fails
// lowers the tolerance, so it must be stable first.
const Member* learner_that_is_ready(const View& view) {
  const bool raises_majority = view.configuration->voters() % 2 == 1;
  for (const Member& member : view.configuration->members) {
    const bool stable =
        !raises_majority || health_of(view, member.id).steady >= view.stable_after || MUTANT(kPromoteAtOnce);
    if (keeps_up(view, member) && stable) return &member;
  }
  return nullptr;
}

// Another data directory has appeared under a known id, but the old one is still heard, so it may not be
// lost. Two processes with the same id are a mistake, which must not remove the good one.
bool is_alive_beside_its_successor(const View& view, const Member& member) {
  return has_successor(view, member) && !health_of(view, member.id).silent;
}

// The member to remove next, or null if there is none.
const Member* member_to_take_out(const View& view) {
  const Member* found = nullptr;
  for (const Member& member : view.configuration->members) {
    if (is_wanted(view, member) || is_alive_beside_its_successor(view, member)) continue;
    if (view.parting.contains(member.id) && !health_of(view, member.id).silent) continue;
    const auto leaving = view.leaving.find(member.id);
    if (!may_remove(view, member.id, leaving != view.leaving.end() && leaving->second)) continue;
    // Lost members go first: they only make majorities larger.
    const bool lost = !health_of(view, member.id).healthy;
    if (found == nullptr || (lost && health_of(view, found->id).healthy)) found = &member;
  }
  return found;
}

Configuration with_member_state(const Configuration& from, const NodeId& id, MemberState state) {
  Configuration next = from;
  for (Member& member : next.members) {
    if (member.id == id) member.state = state;
  }
  return next;
}

Configuration without(const Configuration& from, const NodeId& id) {
  Configuration next = from;
  std::erase_if(next.members, [&](const Member& member) { return member.id == id; });
  return next;
}

std::optional<Configuration> add_learner(const View& view) {
  if (view.configuration->members.size() >= limits::kMembersMax) return std::nullopt;
  for (const auto& [id, wanted] : view.wanted) {
    const bool known = view.configuration->find(id) != nullptr;
    if (known || !view.present.contains({id, wanted.incarnation})) continue;
    Configuration next = *view.configuration;
    const auto place = std::find_if(next.members.begin(), next.members.end(),
                                    [&, &name = id](const Member& member) { return name < member.id; });
    next.members.insert(
        place, {id, wanted.incarnation, wanted.peer_address, wanted.api_address, MemberState::kLearner});
    return next;
  }
  return std::nullopt;
}

// Updates the addresses of members that moved.
std::optional<Configuration> new_addresses(const View& view) {
  Configuration next = *view.configuration;
  for (Member& member : next.members) {
    if (!is_wanted(view, member)) continue;
    const Wanted& wanted = view.wanted.at(member.id);
    member.peer_address = wanted.peer_address;
    member.api_address = wanted.api_address;
  }
  if (next == *view.configuration) return std::nullopt;
  return next;
}

Step take_out(const View& view, const Member& member, const Member* successor) {
  if (!member.votes()) return without(*view.configuration, member.id);
  if (member.id == view.leader) return TransferLeadership{};
  Configuration next = with_member_state(*view.configuration, member.id, MemberState::kLeaving);
  // A learner that is ready gets its vote in the same step, so that the failure tolerance never falls.
  if (successor != nullptr) next = with_member_state(next, successor->id, MemberState::kJoining);
  return next;
}

}  // namespace

bool may_remove(const View& view, const NodeId& id, bool force) {
  const Member* doomed = view.configuration->find(id);
  if (doomed == nullptr || !doomed->votes() || MUTANT(kRemoveUnguarded)) return true;
  // The others are needed anyway if this one is down, so their full disks are no reason to keep it.
  const bool needs_room = !health_of(view, id).silent;
  Count next;   // in the next configuration
  Count later;  // after all pending removals
  for (const Member& member : view.configuration->members) {
    if (member.id == id || !votes_in(Half::kIncoming, member.state)) continue;
    const bool healthy = counts_as_healthy(view, member, needs_room);
    next.add(healthy);
    if (is_wanted(view, member)) later.add(healthy);
  }
  return next.is_served() && (force || later.is_served());
}

bool may_rebuild(const View& view, const NodeId& id) {
  return quorum::has_majority(*view.configuration, [&](const Member& member) {
    return member.id != id && counts_as_healthy(view, member);
  });
}

Step next_step(const View& view) {
  if (view.configuration->is_joint()) return after_joint(*view.configuration);
  const Member* ready = learner_that_is_ready(view);
  if (const Member* doomed = member_to_take_out(view)) {
    // If a learner is almost ready, wait for it. This takes a contact timeout at most.
    const bool soon = ready == nullptr && doomed->votes() &&
                      std::any_of(view.configuration->members.begin(), view.configuration->members.end(),
                                  [&](const Member& member) { return keeps_up(view, member); });
    if (!soon) return take_out(view, *doomed, ready);
  }
  if (ready != nullptr) return with_member_state(*view.configuration, ready->id, MemberState::kJoining);
  if (std::optional<Configuration> next = add_learner(view)) return *next;
  if (std::optional<Configuration> next = new_addresses(view)) return *next;
  return {};
}

}  // namespace patronus::membership
