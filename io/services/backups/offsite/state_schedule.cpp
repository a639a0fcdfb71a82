#include "io/services/backups/offsite/state_schedule.h"

#include <algorithm>

#include "io/services/backups/offsite/limits.h"

namespace patronus::backup {
namespace {

constexpr int64_t kCopyRetryMs = 60'000;  // after a copy failed
// A new node's checkpoint store is empty until its first checkpoint.
constexpr int64_t kFirstStateMs = 2'000;

}  // namespace

std::optional<StateOutcome> take_puts(const std::vector<StatePut>& puts, std::vector<TargetReport>& targets) {
  StateOutcome outcome{StateOutcome::Kind::kNoState, ""};
  bool has_failed = false;
  for (const StatePut& put : puts) {
    const auto target = std::find_if(targets.begin(), targets.end(),
                                     [&](const TargetReport& one) { return one.name == put.target; });
    if (target == targets.end()) continue;
    target->state_fault = put.fault;
    has_failed = has_failed || !put.fault.empty();
    if (!put.fault.empty() || put.revision == 0) continue;
    target->state_revision = put.revision;
    target->state_ms = std::max(target->state_ms, put.keys_ms);
    if (outcome.kind != StateOutcome::Kind::kCopied)
      outcome.kind = put.is_copied ? StateOutcome::Kind::kCopied : StateOutcome::Kind::kKnown;
    if (put.is_copied || outcome.keys.empty()) outcome.keys = put.keys;
  }
  return has_failed ? std::nullopt : std::optional(outcome);
}

void StateSchedule::restart(int64_t now_ms, int64_t kept_ms) {
  next_ms_ = now_ms;
  begun_ms_ = std::min(begun_ms_, now_ms);
  kept_ms_ = std::min(kept_ms, now_ms);
  known_.clear();
  known_kept_.clear();
}

std::optional<StateCopy> StateSchedule::take(int64_t now_ms, uint64_t wanted) {
  if (wanted == 0 && now_ms < next_ms_) return std::nullopt;
  const bool is_hourly = kept_ms_ == 0 || now_ms - kept_ms_ >= in_ms(limits::kBackupStateKeptInterval);
  copy_.is_kept = is_hourly || wanted != 0;
  copy_.from = wanted;
  copy_.known = is_hourly ? "" : wanted != 0 ? known_kept_ : known_;
  begun_ms_ = now_ms;
  next_ms_ = now_ms + kCopyRetryMs;
  return copy_;
}

void StateSchedule::ended(int64_t now_ms, const std::optional<StateOutcome>& outcome) {
  if (!outcome) {
    known_.clear();
    known_kept_.clear();
    next_ms_ = now_ms + kCopyRetryMs;
    return;
  }
  if (outcome->kind == StateOutcome::Kind::kNoState) {
    next_ms_ = now_ms + std::min(kFirstStateMs, in_ms(interval_));
    return;
  }
  known_ = outcome->keys;
  if (copy_.is_kept) known_kept_ = outcome->keys;
  if (copy_.is_kept && outcome->kind == StateOutcome::Kind::kCopied) kept_ms_ = begun_ms_;
  // Limit the share of time spent on copies if the state is large or a target slow.
  next_ms_ = begun_ms_ + std::max(in_ms(interval_), limits::kBackupStateShare * (now_ms - begun_ms_));
}

}  // namespace patronus::backup
