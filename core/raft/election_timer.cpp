#include "core/raft/election_timer.h"

#include <algorithm>

#include "core/base/buggify.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/raft/limits.h"

namespace patronus {

// At first nobody has heard a leader, so there is no need to wait a whole election timeout. If only this node
// restarted, the others hear a leader and refuse its pre-vote.
ElectionTimer::ElectionTimer(const Timeouts& timeouts, std::optional<Duration> paper_window, uint64_t seed,
                             Instant now)
    : timeouts_(timeouts), paper_window_(paper_window), random_(seed) {
  deadline_ = now + window(timeouts.election) + random_.duration_below(window(timeouts.election));
}

// Wide enough that two followers seldom time out during one exchange of votes, and no wider, since a silent
// leader is replaced within the election timeout plus this.
Duration ElectionTimer::window(Duration timeout) const {
  if (paper_window_) return *paper_window_;
  return std::clamp<Duration>(timeout / 10, limits::kElectionWindowMin, limits::kElectionWindowMax);
}

bool ElectionTimer::has_expired(Instant now) {
  if (now >= last_wait_begins_) {
    last_wait_begins_ = Instant::never();
    deadline_ = std::max(deadline_, std::min(now + timeouts_.election / 3, latest_deadline_));
  }
  return now >= deadline_;
}

void ElectionTimer::heard_leader(Instant now, bool draining) {
  wait(now, timeouts_.election, draining);
  if (timeouts_.election == timeouts_.contact) return;
  last_wait_begins_ = now + (timeouts_.election - timeouts_.election / 3);
  latest_deadline_ = now + timeouts_.contact;
}

void ElectionTimer::restart(Instant now, bool draining) { wait(now, timeouts_.contact, draining); }

void ElectionTimer::wait(Instant now, Duration timeout, bool draining) {
  last_wait_begins_ = Instant::never();
  deadline_ = now + timeout;
  if (!MUTANT(kNoRandomTimeout) && !BUGGIFY(kEqualTimeouts))
    deadline_ = deadline_ + random_.duration_below(window(timeout));
  // A draining node leaves the election to the others unless they can't win: its log may be the only complete
  // one.
  if (draining) deadline_ = deadline_ + 2 * timeout;
}

// How long a candidate waits for votes before it tries again; it doubles with each attempt. After a crash or
// a drain it is short: the leader won't come back, and the voters know that too, or will in a moment.
Duration ElectionTimer::patience(LeaderCause cause, uint32_t attempt) const {
  if (paper_window_) return timeouts_.election;
  const bool leader_is_gone = cause == LeaderCause::kCrash || cause == LeaderCause::kDrain;
  const Duration first = leader_is_gone ? limits::kCrashRetry : window(timeouts_.election);
  return std::min<Duration>(first * (int64_t{1} << std::min(attempt, 5U)), window(timeouts_.contact));
}

void ElectionTimer::await_votes(Instant now, LeaderCause cause, uint32_t attempt) {
  const Duration least = patience(cause, attempt);
  // Candidates that collide draw again from a window that doubles, up to the contact timeout.
  const Duration widened = paper_window_
                               ? *paper_window_
                               : std::min<Duration>(least * (int64_t{1} << std::min(attempt, 5U)),
                                                    std::max(timeouts_.contact, window(timeouts_.contact)));
  last_wait_begins_ = Instant::never();
  deadline_ = now + least;
  if (!MUTANT(kNoRandomTimeout)) deadline_ = deadline_ + random_.duration_below(widened);
}

// After a short random wait, one follower asks before the others do, and they have learned of the crash too.
void ElectionTimer::hurry(Instant now) {
  last_wait_begins_ = Instant::never();
  deadline_ = std::min(deadline_, now + random_.duration_below(limits::kCrashPatience));
}

}  // namespace patronus
