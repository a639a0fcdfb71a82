#include "core/node/belonging/departure.h"

#include <map>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/belonging/limits.h"
#include "core/raft/quorum.h"

namespace patronus {

void Departure::on_not_member(Now now, const PeerMessage& event, const NotMember& said, Effects& out) {
  const ClusterId& own = raft_.hard_state().cluster_id;
  if (own && event.message.cluster_id != own) return;
  // If the replicated state lists this node as removed, that is final, even if a member says so that this
  // node doesn't know yet. Otherwise only members that it knows count, and only if their configuration is
  // later than the last one with this node: a node that is catching up also reads old configurations without
  // itself.
  const Index was_member = raft_.log().latest_membership(boot_.id, boot_.incarnation);
  const bool by_index =
      raft_.is_member(event.from, event.incarnation) && was_member && said.configuration_index > was_member;
  const bool taken_out = said.removed || by_index;
  if (!taken_out || node_.stops || is_serving(now)) return;
  node_.stops = true;
  out.emplace_back(Removed{"this node was removed from the cluster, according to node " + event.from +
                           "; its data directory can be deleted"});
}

// A node that a majority has let catch up has nothing left to forget, and that majority may need it.
void Departure::on_disk_rolled_back(Now now, const PeerMessage& event, Effects& out) {
  const ClusterId& own = raft_.hard_state().cluster_id;
  // If this process created the data directory, the message was meant for the one before.
  const bool is_blank = boot_.hard.boot > 0 && raft_.log().configuration().empty() &&
                        event.message.cluster_id && (!own || event.message.cluster_id == own);
  if (node_.quarantines || (event.message.cluster_id != own && !is_blank)) return;
  if (is_serving(now) && !others_serve(now)) return;
  node_.quarantines = true;
  out.emplace_back(
      Quarantine{"node " + event.from +
                     " reports that this node's disk was rolled back (for example, restored from an old "
                     "copy): it is missing votes or entries that other nodes rely on",
                 event.message.cluster_id});
}

// An operator has abandoned this node's cluster. If it still has a leader, the operator was wrong, and this
// node must not stop it. Otherwise this node must not help to revive it, and stops. The other node repeats
// this each time it is dialled.
void Departure::on_abandoned(Now now, const ClusterAbandoned& event, Effects& out) {
  // Without a configuration, a node dials only the peers that it was configured to reach.
  const Configuration& configuration = raft_.log().configuration();
  const bool is_known = configuration.empty() || configuration.find(event.by) != nullptr;
  if (node_.stops || node_.quarantines || !is_known) return;
  const std::string what = "cluster " + node_.identity().cluster_id.hex() +
                           " was abandoned and continues as " + event.goes_on_as.hex() +
                           " without this node, according to node " + event.by;
  const bool is_silent =
      node_.heard_leader(now).empty() && now.mono - raft_.last_leader_contact() > 2 * raft_.contact_timeout();
  // It has nothing of the abandoned cluster, so the other one can admit it as it is.
  const bool is_empty = boot_.rebuilds && !raft_.hard_state().cluster_id;
  // If the two logs contradict each other, the operator has chosen the other one.
  if ((is_silent && is_empty) || node_.contradiction_with(event.by)) {
    node_.quarantines = true;
    out.emplace_back(Quarantine{what, event.goes_on_as});
    return;
  }
  if (is_silent) {
    node_.stops = true;
    out.emplace_back(
        Stop{what + "; to join it, move this node's data directory elsewhere and restart the node"});
    return;
  }
  if (!raft_.had_leader_contact()) raft_.abstain();
  if (std::exchange(node_.is_abandoned, true) || node_.heard_leader(now).empty()) return;
  out.emplace_back(Notice{
      NoticeKind::kFaultyPeer,
      what + "; however, the old cluster still has a leader, so two clusters are serving: stop one of them"});
}

void Departure::step(Now now, Effects& out) {
  if (boot_.is_replica && !node_.contradictions.empty() && !std::exchange(node_.stops, true))
    out.emplace_back(Stop{
        "the leader's log conflicts with this replica's log; restart the replica to resync from scratch"});
  leave_if_removed(out);
  rebuild_if_told(now, out);
  if (now.mono >= next_decision_) replace_lost_files(now, out);
}

void Departure::on_files_lost(Now now, const FilesLost& lost) {
  const Duration patience =
      MUTANT(kRebuildAtOnce) ? Duration{} : limits::kLostFilesPatience + raft_.contact_timeout();
  if (lost.what.empty() != lost_.what.empty())
    next_decision_ = lost.what.empty() ? Instant::never() : now.mono + patience;
  lost_ = lost;
}

// Whatever deleted the files may have harmed more, so the others' data is preferred. But it is of no use
// without their majority.
void Departure::replace_lost_files(Now now, Effects& out) {
  next_decision_ = now.mono + limits::kLostFilesCheck;
  if (node_.stops || node_.quarantines || lost_.place == FilesLost::Place::kOtherDisk) return;
  if (boot_.is_replica || !store_.applied()) {
    node_.stops = true;
    return out.emplace_back(Stop{lost_.what});
  }
  const bool saves = !others_store(now);
  if (saves && (lost_.place != FilesLost::Place::kUsable || !store_.long_writes().empty())) return;
  node_.quarantines = true;
  out.emplace_back(Quarantine{lost_.what, raft_.hard_state().cluster_id, saves});
}

void Departure::leave_if_removed(Effects& out) {
  // The log says so or, if that entry was compacted since, the state.
  const Members& members = store_.members();
  const bool state_says_so = members.was_removed(boot_.incarnation) && !raft_.is_leader() &&
                             !members.configuration().is_member(boot_.id, boot_.incarnation) &&
                             !node_.is_member();
  if (node_.stops || !(raft_.is_removed() || state_says_so)) return;
  node_.stops = true;
  out.emplace_back(Removed{"this node was removed from the cluster; its data directory can be deleted"});
}

bool Departure::others_store(Now now) const {
  if (node_.heard_leader(now).empty()) return false;
  const std::map<NodeId, MemberHealth> health = member_health(raft_, now);
  return quorum::has_majority(raft_.log().configuration(), [&](const Member& member) {
    const auto at = health.find(member.id);
    return member.id != boot_.id && at != health.end() && at->second.healthy && at->second.has_room &&
           at->second.lag <= limits::kPromoteLagEntriesMax;
  });
}

// An operator or the leader has asked for it. If this node leads now, it transfers leadership first.
void Departure::rebuild_if_told(Now now, Effects& out) {
  if (node_.quarantines || node_.stops || !store_.members().rebuilds_now(boot_.id, boot_.incarnation)) return;
  if (raft_.is_leader()) {
    if (!raft_.is_transferring()) node_.resign(now, out);
    return;
  }
  // The request may be old, so the others may need this node now.
  if (!others_serve(now)) return;
  node_.quarantines = true;
  out.emplace_back(Quarantine{node_.diverged_since
                                  ? "this node's state has diverged from the majority and will be rebuilt"
                                  : "an operator requested that this node discard its data",
                              raft_.hard_state().cluster_id});
}

}  // namespace patronus
