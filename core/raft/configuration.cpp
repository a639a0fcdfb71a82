#include "core/raft/configuration.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/base/limits.h"

namespace patronus {

bool votes_in(Half half, MemberState state) {
  return state == MemberState::kVoter ||
         state == (half == Half::kIncoming ? MemberState::kJoining : MemberState::kLeaving);
}

const Member* Configuration::find(const NodeId& id) const {
  const auto at = std::find_if(members.begin(), members.end(), [&](const Member& m) { return m.id == id; });
  return at == members.end() ? nullptr : &*at;
}

// These two run several times for each message. They compare the number first, which is cheaper than the id.
bool Configuration::is_voter(const NodeId& id, Incarnation incarnation) const {
  return std::any_of(members.begin(), members.end(), [&](const Member& m) {
    return m.incarnation == incarnation && m.id == id && m.votes();
  });
}

bool Configuration::is_member(const NodeId& id, Incarnation incarnation) const {
  return std::any_of(members.begin(), members.end(),
                     [&](const Member& m) { return m.incarnation == incarnation && m.id == id; });
}

bool Configuration::has(Incarnation incarnation) const {
  return std::any_of(members.begin(), members.end(),
                     [&](const Member& m) { return m.incarnation == incarnation; });
}

bool Configuration::is_joint() const {
  return std::any_of(members.begin(), members.end(), [](const Member& m) {
    return m.state == MemberState::kJoining || m.state == MemberState::kLeaving;
  });
}

size_t Configuration::voters(Half half) const {
  return static_cast<size_t>(std::count_if(members.begin(), members.end(),
                                           [half](const Member& m) { return votes_in(half, m.state); }));
}

bool Configuration::is_valid() const {
  const auto unordered = std::adjacent_find(members.begin(), members.end(),
                                            [](const Member& a, const Member& b) { return a.id >= b.id; });
  return cluster_id && unordered == members.end() && voters(Half::kOutgoing) > 0 &&
         voters(Half::kIncoming) > 0;
}

std::string encode_configuration(const Configuration& configuration) { return serialized(configuration); }

std::optional<Configuration> decode_configuration(std::string_view bytes) {
  return deserialized<Configuration>(bytes);
}

std::string describe(const Configuration& configuration) {
  static constexpr std::string_view kMemberStates[] = {"", "", " (learner)", " (joining)", " (leaving)"};
  std::string text;
  for (const Member& member : configuration.members) {
    if (!text.empty()) text += ", ";
    text += member.id;
    text += kMemberStates[static_cast<size_t>(member.state)];
  }
  return text;
}

Configuration after_joint(const Configuration& joint) {
  Configuration after{joint.cluster_id, {}};
  for (Member member : joint.members) {
    if (member.state == MemberState::kLeaving) continue;
    if (member.state == MemberState::kJoining) member.state = MemberState::kVoter;
    after.members.push_back(std::move(member));
  }
  return after;
}

bool is_lawful_step(const Configuration& from, const Configuration& to) {
  if (from.cluster_id != to.cluster_id || to.members.size() > limits::kMembersMax) return false;
  if (from.is_joint()) return to == after_joint(from);
  const auto same_outgoing_voters = [](const Configuration& a, const Configuration& b) {
    return std::all_of(a.members.begin(), a.members.end(), [&](const Member& member) {
      if (!votes_in(Half::kOutgoing, member.state)) return true;
      const Member* there = b.find(member.id);
      return there != nullptr && there->incarnation == member.incarnation &&
             votes_in(Half::kOutgoing, there->state);
    });
  };
  return to.voters(Half::kIncoming) > 0 && same_outgoing_voters(from, to) && same_outgoing_voters(to, from);
}

}  // namespace patronus
