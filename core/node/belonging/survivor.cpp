#include "core/node/belonging/survivor.h"

#include <algorithm>

#include "core/base/assert.h"

namespace patronus {

const Member* only_other_voter(const Raft& raft) {
  const Log& log = raft.log();
  const Configuration& configuration = log.configuration();
  const Member* self = configuration.find(raft.self());
  if (self == nullptr || self->incarnation != raft.incarnation() || self->state != MemberState::kVoter ||
      configuration.voters(Half::kOutgoing) != 2)
    return nullptr;
  const bool is_own = raft.last_led() == raft.term() && log.term_at(log.configuration_index()) == raft.term();
  if (configuration.is_joint() && !is_own) return nullptr;
  const auto other =
      std::find_if(configuration.members.begin(), configuration.members.end(), [&](const Member& member) {
        return member.id != raft.self() && votes_in(Half::kOutgoing, member.state);
      });
  return &*other;
}

void continue_without_other_voter(Raft& raft, Now now, RaftOutput& out) {
  const Member* other = only_other_voter(raft);
  PATRONUS_ASSERT(other != nullptr, "this node is one of two voters");
  Configuration next = raft.log().configuration();
  std::erase_if(next.members, [&](const Member& member) { return member.id == other->id; });
  for (Member& member : next.members) {
    if (member.state == MemberState::kJoining) member.state = MemberState::kLearner;
  }
  raft.force_configuration(now, next, out);
}

}  // namespace patronus
