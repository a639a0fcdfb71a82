#include "core/node/belonging/rollback_guard.h"

#include <utility>

#include "core/base/limits.h"

namespace patronus {

bool RollbackGuard::ignores(Now now, const NodeId& from, Incarnation incarnation, Effects& out) {
  if (epochs_.is_suspected(incarnation)) return true;
  if (!epochs_.rolled_back(incarnation)) return false;
  if (!node_.reaches(from, incarnation) || !epochs_.tell(incarnation, now.mono)) return true;
  out.emplace_back(
      Notice{NoticeKind::kFaultyPeer, "the disk of node " + from +
                                          " was rolled back and is missing votes or entries that other nodes "
                                          "rely on; instructing that node to quarantine it"});
  node_.send(from, DiskRolledBack{}, out);
  return true;
}

void RollbackGuard::met(const PeerIdentity& peer, Effects& out) {
  if (epochs_.note(peer)) out.emplace_back(Redial{peer.id});
  if (epochs_.rolled_back(peer.incarnation)) raft_.distrust(peer.id, peer.incarnation);
}

void RollbackGuard::hear(const PeerMessage& event, const HeartbeatResponse& response, Effects& out) {
  const std::optional<FollowerReport> report = decode_report(response.report.view());
  if (!report || !raft_.is_member(event.from, event.incarnation)) return;
  if (report->disk.incarnation == event.incarnation && epochs_.hear(report->disk))
    out.emplace_back(Redial{event.from});
  node_.epochs.confirm(report->known, raft_, out);
}

void RollbackGuard::hear(const PeerMessage& event, const LogReport& report, Effects& out) {
  if (!epochs_.rolled_back(event.incarnation) || !report.leads || report.commit < raft_.commit() ||
      node_.contradictions.contains(event.from))
    return;
  out.emplace_back(
      Notice{NoticeKind::kFaultyPeer, "node " + event.from +
                                          " is the leader although its disk was rolled back; following it "
                                          "because it has every committed entry known to this node"});
  epochs_.forget();
}

void RollbackGuard::hear_leader(const PeerMessage& leader, Effects& out) {
  if (raft_.leader() != leader.from) return;
  for (const MemberView& view : reported_views(raft_)) {
    if (view.disk.incarnation == boot_.incarnation) {
      node_.epochs.confirm(view.disk, raft_, out);
    } else if (epochs_.hear(view.disk)) {
      out.emplace_back(Redial{view.id});
    }
  }
}

void RollbackGuard::step(Now now, Effects& out) {
  for (const Incarnation incarnation : raft_.take_rolled_back()) {
    epochs_.distrust(incarnation);
    for (const auto& [id, link] : node_.links) {
      if (link.incarnation == incarnation) (void)ignores(now, id, incarnation, out);
    }
  }
  keep_epochs(now, out);
}

Instant RollbackGuard::deadline() const {
  const bool has_epochs = !raft_.log().configuration().empty() && raft_.room() >= LogSpace::kUnknown;
  return has_epochs ? next_epoch_ : Instant::never();
}

// Epochs are not written while the disk is short of space.
void RollbackGuard::keep_epochs(Now now, Effects& out) {
  const Configuration& configuration = raft_.log().configuration();
  const bool is_new = kept_ != epochs_.version() || kept_for_ != raft_.log().configuration_index();
  const bool is_due = now.mono >= next_epoch_;
  if (configuration.empty() || (!is_new && !is_due) || raft_.room() < LogSpace::kUnknown) return;
  if (is_due) next_epoch_ = now.mono + boot_.epoch_interval;
  const bool begins = node_.epochs.record().epoch == 0;
  if (begins && !node_.is_member()) return;
  if (begins || is_due) node_.epochs.begin_epoch(raft_, out);
  if (!is_new) return;
  std::vector<DiskEpoch> others;
  for (const Member& member : configuration.members) {
    const std::optional<DiskEpoch> epoch = epochs_.known(member.incarnation);
    if (epoch && member.incarnation != boot_.incarnation && others.size() < limits::kMembersMax)
      others.push_back(*epoch);
  }
  kept_ = epochs_.version();
  kept_for_ = raft_.log().configuration_index();
  node_.epochs.keep(std::move(others), raft_, out);
}

}  // namespace patronus
