#include "core/node/upkeep.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/node/limits.h"
#include "core/node/upgrade.h"
#include "core/raft/limits.h"

namespace patronus {
namespace {

// Between two proposals, so that keys that expire one after the other don't get an entry each.
constexpr Duration kProposalSpacing = std::chrono::milliseconds(20);

}  // namespace

void SessionKeeper::touch(const SessionView& session, int64_t lease_ms) {
  if (lease_ms - session.seen_lease_ms < in_ms(limits::kTouchGranularity)) return;
  if (touched_.size() < limits::kTouchesPerEntryMax) touched_.emplace(session.id);
}

std::optional<TouchSessionsOp> SessionKeeper::take_touches(Instant now) {
  if (touched_.empty() || now < next_touch_) return std::nullopt;
  next_touch_ = now + limits::kTouchInterval;
  TouchSessionsOp op{{touched_.begin(), touched_.end()}};
  touched_.clear();
  return op;
}

bool SessionKeeper::expiry_is_due(const std::optional<NextExpiry>& next, int64_t lease_ms, Now now) {
  // The state has moved on, so the last proposal is forgotten: later work may look the same.
  if (proposed_for_ != next) proposed_for_.reset();
  if (!next || MUTANT(kExpireByNextWrite)) {
    next_expiry_ = Instant::never();
    return false;
  }
  const int64_t wait_ms = next->lease_ms - lease_ms;
  if (wait_ms > 0) {
    next_expiry_ = now.mono + std::chrono::milliseconds(std::min<int64_t>(wait_ms, 3'600'000));
    return false;
  }
  // Not while the last proposal is in progress. Once it is applied, there may be more than one entry can
  // take.
  if (proposed_for_ && now.mono < next_proposal_) {
    next_expiry_ = next_proposal_;
    return false;
  }
  const Instant next_spaced = next_proposal_ - limits::kExpiryRetry + kProposalSpacing;
  if (now.mono < next_spaced) {
    next_expiry_ = next_spaced;
    return false;
  }
  next_proposal_ = now.mono + limits::kExpiryRetry;
  proposed_for_ = next;
  next_expiry_ = next_proposal_;
  return true;
}

Instant SessionKeeper::deadline() const {
  return std::min(next_expiry_, touched_.empty() ? Instant::never() : next_touch_);
}

std::optional<DropStagedOp> StagingKeeper::take_drop(const Staging& staging, int64_t lease_ms, Instant now) {
  next_ = Instant::never();
  if (MUTANT(kKeepStagedRows)) return std::nullopt;
  const std::optional<Restoration>& last = staging.last();
  const bool is_under_way = last && last->stage == RestoreStage::kStaging;
  if (!is_under_way && !staging.is_to_be_dropped()) return std::nullopt;
  if (is_under_way && !staging.is_idle(lease_ms)) {
    constexpr int64_t kIdleMs =
        std::chrono::duration_cast<std::chrono::milliseconds>(limits::kRestoreIdle).count();
    const int64_t wait_ms = last->stepped_lease_ms + kIdleMs - lease_ms;
    next_ = now + std::chrono::milliseconds(std::clamp<int64_t>(wait_ms, 1, kIdleMs));
    return std::nullopt;
  }
  // Not while the last proposal is in progress. Once it is applied, there may be more than one entry can
  // take.
  const Left left{last->since, last->first_piece, last->stage};
  if (proposed_for_ == left && now < next_proposal_) {
    next_ = next_proposal_;
    return std::nullopt;
  }
  proposed_for_ = left;
  next_proposal_ = now + limits::kExpiryRetry;
  next_ = next_proposal_;
  return DropStagedOp{last->begun.id, true};
}

std::vector<LongStepOp> StepKeeper::take_steps(const std::vector<LongWrite>& writes, Instant now) {
  next_ = Instant::never();
  std::erase_if(writes_, [&](const auto& one) {
    return std::ranges::find(writes, one.first, &LongWrite::revision) == writes.end();
  });
  std::vector<LongStepOp> steps;
  for (const LongWrite& write : writes) {
    Progress& own = writes_[write.revision];
    if (std::exchange(own.applied, write.steps) != write.steps) own.at = now;
    // Proposals that were not applied in time are given up.
    if (own.proposed < own.applied || now - own.at >= limits::kExpiryRetry) own.proposed = own.applied;
    const auto next = [&] {
      const uint64_t ahead = own.proposed - own.applied;
      return ahead == 0 ? now
                        : own.at + (ahead < limits::kLongStepsAheadMax ? limits::kLongStepSpacing
                                                                       : limits::kExpiryRetry);
    };
    if (now >= next()) {
      steps.push_back({write.revision});
      ++own.proposed;
      own.at = now;
    }
    next_ = std::min(next_, next());
  }
  return steps;
}

void Upkeep::session_used(Now now, std::string_view id) {
  if (const std::optional<SessionView> session = store_.accounts().session_view(id))
    sessions_.touch(*session, raft_.lease_ms(now));
}

void Upkeep::step(Now now, Effects& out) {
  keep_sessions(now, out);
  keep_staging(now, out);
  keep_long_writes(now, out);
  keep_time(now, out);
  keep_version(now, out);
}

// A busy leader has always something to apply, so this doesn't wait for that. A step too many does nothing.
void Upkeep::keep_long_writes(Now now, Effects& out) {
  if (store_.long_writes().empty() || !raft_.is_leader() || raft_.is_transferring()) return steps_.rest();
  for (const LongStepOp& step : steps_.take_steps(store_.long_writes(), now.mono))
    requests_.submit(now, step, limits::kExpiryRetry, out);
}

void Upkeep::keep_version(Now now, Effects& out) {
  if (store_.version() >= boot_.protocol || now.mono < next_raise_ || !node_.knows_as_leader()) return;
  const protocol::Version version = spoken_by_all(node_);
  if (version <= store_.version() || raise_obstacle(node_, version)) return;
  next_raise_ = now.mono + limits::kExpiryRetry;
  requests_.submit(now, RaiseVersionOp{version}, limits::kExpiryRetry, out);
}

void Upkeep::keep_sessions(Now now, Effects& out) {
  if (std::optional<TouchSessionsOp> touches = sessions_.take_touches(now.mono))
    requests_.submit(now, AccountOp{std::move(*touches)}, limits::kExpiryRetry, out);
  if (!node_.knows_as_leader()) return sessions_.rest();
  if (sessions_.expiry_is_due(store_.next_expiry(), raft_.lease_ms(now), now))
    requests_.submit(now, AccountOp{ExpireSessionsOp{}}, limits::kExpiryRetry, out);
}

void Upkeep::keep_staging(Now now, Effects& out) {
  // A restore isn't abandoned while its last entry waits for long writes, or its pieces for a checkpoint.
  const bool may_wait =
      !store_.long_writes().empty() || node_.intake.has_waiting(kRestoreAccount, UINT64_MAX);
  if (!node_.knows_as_leader() || (may_wait && !store_.staging().is_to_be_dropped())) return staging_.rest();
  std::optional<DropStagedOp> drop = staging_.take_drop(store_.staging(), raft_.lease_ms(now), now.mono);
  if (drop) requests_.submit(now, RestoreOp{std::move(*drop)}, limits::kExpiryRetry, out);
}

void Upkeep::keep_time(Now now, Effects& out) {
  if (now.mono < next_time_check_ || !node_.knows_as_leader()) return;
  next_time_check_ = now.mono + limits::kWallCheckInterval;
  const int64_t ahead_ms = raft_.wall_ahead_ms(now);
  if (ahead_ms <= limits::kWallCorrectionMinMs || MUTANT(kKeepWrongTime)) return;
  next_time_check_ = now.mono + limits::kExpiryRetry;
  requests_.submit(now, AccountOp{CorrectTimeOp{ahead_ms}}, limits::kExpiryRetry, out);
  out.emplace_back(Notice{NoticeKind::kOperator, "the cluster's time is " + std::to_string(ahead_ms / 1000) +
                                                     " s ahead of most nodes' clocks; the leader is setting "
                                                     "it back. No sessions will expire as a result"});
}

}  // namespace patronus
