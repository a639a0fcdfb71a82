#include "core/node/leadership.h"

#include <utility>

#include "core/base/limits.h"
#include "core/node/limits.h"
#include "core/raft/limits.h"

namespace patronus {

Leadership::Leadership(NodeContext& node, DatabaseCopy& database, LinkProbes& links)
    : Duty(node),
      database_(database),
      links_(links),
      policy_(boot_.leader_priority, boot_.election_timeout) {}

void Leadership::drain(Now now, bool on, Effects& out) {
  if (on) leave_by_ = now.mono + limits::kLeavePatience;
  if (on == draining_) return;
  draining_ = on;
  follow_ability(now, out);
}

void Leadership::retune(const Retune& settings) {
  policy_.retune(settings.leader_priority, settings.timeouts.contact);
  node_.reports.set_priority(settings.leader_priority);
  is_canary_ = settings.is_canary;
  raft_.set_steps_in(is_canary_);
}

void Leadership::follow_ability(Now now, Effects& out) {
  // A learner that declines leadership gets no vote, so a canary declines only once it has one.
  const bool is_unable = draining_ || (is_canary_ && raft_.is_voter()) || node_.is_unable();
  if (std::exchange(is_unable_, is_unable) == is_unable) return;
  raft_.set_draining(now, is_unable, out);
  next_transfer_ = now.mono;
}

bool Leadership::must_transfer() const { return is_unable_ && raft_.is_leader() && !raft_.is_transferring(); }

void Leadership::step(Now now, Effects& out) {
  follow_ability(now, out);
  if (leaves_slow_links_ && !raft_.is_transferring()) {
    leaves_slow_links_ = false;
    if (!raft_.is_leader()) links_.handed_over(now);
  }
  if (must_transfer() && now.mono >= next_transfer_) {
    next_transfer_ = now.mono + limits::kLeadershipTransferRetry;
    (void)raft_.transfer(now, NodeId{}, LeaderCause::kDrain, out);
  }
  review(now, out);
}

Instant Leadership::deadline() const { return must_transfer() ? next_transfer_ : Instant::never(); }

void Leadership::review(Now now, Effects& out) {
  if (!raft_.is_leader() || raft_.is_transferring() || draining_ || now.mono < next_review_) return;
  next_review_ = now.mono + raft_.heartbeat_interval();
  // Writes wait during each attempt, so there is a pause after it.
  if (database_.transfer_leadership(now, out)) next_review_ = now.mono + 10 * limits::kTransferTimeout;
  if (raft_.is_transferring()) return;
  const std::optional<TransferPolicy::Choice> choice = better_leader(now);
  if (!choice) return;
  out.emplace_back(Notice{NoticeKind::kTransferLeadership, choice->why});
  (void)raft_.transfer(now, choice->target, LeaderCause::kTransfer, out);
}

std::optional<TransferPolicy::Choice> Leadership::better_leader(Now now) {
  const LinkMatrix matrix = links_.matrix(now);
  std::vector<Contender> able = contenders(raft_, now);
  for (Contender& one : able)
    one.has_bad_links = matrix.needs_slow_links(one.id) || links_.has_handed_over(one.id, now);
  const Duration pace = disk_pace_.is_settled() ? disk_pace_.pace(now.mono) : Duration{0};
  if (auto choice = policy_.review(now.mono, raft_.led_since(), pace, raft_.room(), able)) return choice;
  if (links_.has_any_handed_over(now)) return std::nullopt;
  auto choice = link_handover_.review(
      now.mono, {boot_.id, raft_.led_since(), node_.reports.priority(), raft_.room()}, matrix, able);
  leaves_slow_links_ = choice.has_value();
  return choice;
}

bool Leadership::may_leave(Now now) const {
  return !raft_.is_leader() || now.mono >= leave_by_ || !raft_.has_successor();
}

}  // namespace patronus
