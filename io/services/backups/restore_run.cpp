#include "io/services/backups/restore_run.h"

#include <algorithm>
#include <utility>

#include "core/base/buggify.h"
#include "io/contract/limits.h"

namespace patronus {
namespace {

bool is_for_now(Outcome outcome) {
  switch (outcome) {
    case Outcome::kNoLeader:
    case Outcome::kMaybeApplied:
    case Outcome::kBusy:
    case Outcome::kFull:
    case Outcome::kRestoreLeft:
    case Outcome::kOutOfOrder:
      return true;
    default:
      return false;
  }
}

std::string reason_of(Outcome outcome) {
  switch (outcome) {
    case Outcome::kNoLeader:
      return "timed out waiting for a leader to accept the writes";
    case Outcome::kMaybeApplied:
      return "timed out waiting for the writes to be confirmed";
    case Outcome::kBusy:
      return "timed out because the cluster is too busy to accept the writes";
    case Outcome::kFull:
      return "the log is out of space: a majority of nodes have full disks, or checkpoints are failing";
    case Outcome::kRestoreLeft:
      return "timed out waiting for a previous restore to be cleaned up";
    case Outcome::kOutOfOrder:
      return "timed out because chunks kept reaching the log out of order";
    case Outcome::kRestoreUnderWay:
      return "another restore is in progress";
    case Outcome::kRestoreOver:
      return "the restore was aborted after being idle for too long";
    case Outcome::kNotFound:
      return "the restore was superseded by another restore";
    case Outcome::kMismatch:
      return "the staged data does not match the snapshot; nothing was replaced";
    case Outcome::kQuotaExceeded:
      return "the snapshot's keys would exceed the cluster quota; nothing was replaced";
    case Outcome::kExists:
      return "the destination now allows broader access than the original; nothing was replaced";
    case Outcome::kPreconditionFailed:
    case Outcome::kNameTaken:
      return "another application has claimed its name, a namespace or a host";
    case Outcome::kUnauthorized:
      return "the requesting user's session is no longer valid";
    case Outcome::kForbidden:
      return "the requesting user is no longer an administrator";
    default:
      return "the cluster has refused a write";
  }
}

}  // namespace

RestoreRun::RestoreRun(BeginRestoreOp begin, FinishRestoreOp finish, Instant now,
                       std::deque<WriteOp> afterwards)
    : begin_(std::move(begin)),
      last_writes_(std::move(afterwards)),
      pause_(limits::kRestoreRetryMin),
      last_step_(now) {
  last_writes_.emplace_front(std::move(finish));
  put(begin_);
}

bool RestoreRun::wants_piece() const {
  const size_t window_max = BUGGIFY(kOneRestorePiece) ? 1 : limits::kRestoreWindow;
  return stage_ == Stage::kStaging && !asked_ && !at_end_ && window_.size() < window_max;
}

void RestoreRun::piece(Blob rows, uint64_t count, bool is_last, Instant now) {
  asked_ = false;
  if (stage_ != Stage::kStaging) return;
  if (count > 0) put(StageRowsOp{begin_.id, next_sequence_++, std::move(rows)}, count);
  at_end_ = is_last;
  move_on(now);
}

void RestoreRun::source_failed(const std::string& reason, Instant now) {
  asked_ = false;
  if (stage_ == Stage::kStaging) fail(Outcome::kRefused, reason, now);
}

std::optional<RestoreRun::Write> RestoreRun::next_write(Instant now) {
  give_up_if_stuck(now);
  // The entries are accepted only in order, so don't send one before those in front of it.
  for (Pending& pending : window_) {
    if (pending.done || pending.ticket != 0) continue;
    if (pending.not_before > now) return std::nullopt;
    pending.ticket = next_ticket_++;
    return Write{pending.ticket, pending.op, stage_ == Stage::kFinishing || pending.op == WriteOp(begin_)};
  }
  return std::nullopt;
}

void RestoreRun::answered(uint64_t ticket, const WriteResult& result, Instant now) {
  const auto at = std::ranges::find(window_, ticket, &Pending::ticket);
  if (ticket == 0 || at == window_.end()) return;
  at->ticket = 0;
  if (stage_ == Stage::kDiscarding) return discarded(result, now);
  if (result.outcome == Outcome::kOk) {
    at->done = true;
    rows_staged_ += at->rows;
    last_step_ = now;
    pause_ = limits::kRestoreRetryMin;
    while (!window_.empty() && window_.front().done) window_.pop_front();
    move_on(now);
  } else if (is_for_now(result.outcome)) {
    // A part of an earlier restore was dropped. That is progress, so continue at once.
    const bool is_cleared = result.outcome == Outcome::kRestoreLeft;
    if (is_cleared) pause_ = limits::kRestoreRetryMin;
    retry(*at, now);
    if (is_cleared) at->not_before = now;
  } else {
    fail(result.outcome, reason_of(result.outcome), now);
  }
}

void RestoreRun::retry(Pending& pending, Instant now) {
  pending.not_before = now + pause_;
  pause_ = std::min<Duration>(2 * pause_, limits::kRestoreRetryMax);
}

// Starts the next stage once everything in the window is written.
void RestoreRun::move_on(Instant now) {
  if (!window_.empty()) return;
  // A selection may have long pauses. Its first entry is repeated then, so that it is not abandoned.
  const bool pauses =
      !begin_.selection.empty() && (at_end_ ? is_preparing_ : now - last_step_ >= limits::kRestoreRenewal);
  if (stage_ == Stage::kBeginning) {
    has_begun_ = true;
    stage_ = Stage::kStaging;
  } else if (stage_ == Stage::kStaging && pauses) {
    put(begin_);
    if (at_end_) window_.back().not_before = now + limits::kRestoreRetryMin;
  } else if (at_end_ && !last_writes_.empty()) {
    stage_ = Stage::kFinishing;
    last_step_ = now;
    put(std::move(last_writes_.front()));
    last_writes_.pop_front();
  } else if (stage_ == Stage::kFinishing) {
    stage_ = Stage::kDone;
  }
}

void RestoreRun::fail(Outcome outcome, std::string reason, Instant now) {
  failure_ = Failure{outcome, std::move(reason)};
  // If the restore never began, or another one has replaced it, there is nothing to drop.
  const bool is_gone = outcome == Outcome::kNotFound || outcome == Outcome::kRestoreUnderWay;
  if (is_gone || (!has_begun_ && outcome != Outcome::kMaybeApplied)) {
    window_.clear();
    stage_ = Stage::kFailed;
    return;
  }
  discard(now);
}

void RestoreRun::discard(Instant now) {
  stage_ = Stage::kDiscarding;
  last_step_ = now;
  pause_ = limits::kRestoreRetryMin;
  window_.clear();
  put(DropStagedOp{begin_.id, false});
}

void RestoreRun::discarded(const WriteResult& result, Instant now) {
  const bool goes_on = (result.outcome == Outcome::kOk && result.number > 0) || is_for_now(result.outcome);
  if (!goes_on) {
    window_.clear();
    stage_ = Stage::kFailed;
  } else if (result.outcome != Outcome::kOk) {
    retry(window_.front(), now);
  }
}

void RestoreRun::give_up_if_stuck(Instant now) {
  if (is_over()) return;
  if (stage_ == Stage::kDiscarding) {
    if (now - last_step_ < limits::kRestoreDiscardPatience) return;
    window_.clear();
    stage_ = Stage::kFailed;
    return;
  }
  // Reading a piece has its own timeout.
  const bool is_stuck = now - last_step_ >= limits::kRestorePatience && !window_.empty();
  if (!is_stuck) return;
  if (stage_ == Stage::kFinishing)
    return fail(Outcome::kMaybeApplied,
                "the final entry may or may not have been committed; check GET /api/v1/snapshots/restore",
                now);
  fail(Outcome::kMaybeApplied, "timed out waiting for the cluster to accept the writes", now);
}

Instant RestoreRun::deadline() const {
  if (is_over()) return Instant::never();
  Instant next = last_step_ +
                 (stage_ == Stage::kDiscarding ? limits::kRestoreDiscardPatience : limits::kRestorePatience);
  if (window_.empty()) next = Instant::never();
  for (const Pending& pending : window_) {
    if (pending.done || pending.ticket != 0) continue;
    return std::min(next, pending.not_before);
  }
  return next;
}

}  // namespace patronus
