// The clocks with which a leader stamps entries.
//
// Lease time is how long the cluster has had a leader. It continues from what the former leader last reported
// by the leader's monotonic clock. If the process was stopped in between, that adds at most `step_max`, so
// that no lease expires while nobody could renew it.
//
// Wall time is what a majority of the voters' clocks show (wall_clocks.h). While no majority agrees, it
// continues by the monotonic clock. Only correct() sets it back, and that is logged.
#pragma once

#include <algorithm>
#include <optional>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/time.h"
#include "core/raft/entry.h"

namespace patronus {

class LeaderClock {
 public:
  LeaderClock() = default;
  // Continues from this stamp, which is not before the log's last. `step_max` is the longest silence in which
  // the leader surely still led; advance() is called more often than that unless the process was stopped.
  LeaderClock(Stamp last, Instant now, Duration step_max)
      : at_(now),
        step_max_(step_max),
        lease_(std::chrono::milliseconds(last.lease_ms)),
        wall_ms_(last.wall_ms) {}

  // `agreed_ms` is the time that a majority's clocks show now; nullopt if no majority agrees.
  void advance(Instant now, std::optional<int64_t> agreed_ms) {
    wall_ms_ = wall_ms(now, agreed_ms);
    lease_ = lease(now);
    at_ = now;
  }

  // `last` is the log's last stamp. Neither clock goes back before it.
  Stamp stamp(Instant now, Stamp last, std::optional<int64_t> agreed_ms) const {
    return {lease_ms(now, last), std::clamp(wall_ms(now, agreed_ms), last.wall_ms, limits::kStampMax)};
  }
  int64_t lease_ms(Instant now, Stamp last) const {
    return std::clamp(in_ms(lease(now)), last.lease_ms, limits::kStampMax);
  }

  void set_step_max(Duration step_max) { step_max_ = step_max; }

  // Sets wall time back to `to_ms`.
  void correct(Instant now, int64_t to_ms) {
    lease_ = lease(now);
    wall_ms_ = to_ms;
    at_ = now;
  }

 private:
  Duration lease(Instant now) const {
    if (MUTANT(kLeaseCountsPause)) return lease_ + (now - at_);
    return lease_ + std::clamp<Duration>(now - at_, Duration{0}, step_max_);
  }
  // Wall time that is ahead of the agreed time stands still until that has caught up.
  int64_t wall_ms(Instant now, std::optional<int64_t> agreed_ms) const {
    return agreed_ms ? std::max(*agreed_ms, wall_ms_) : wall_ms_ + in_ms(now - at_);
  }

  Instant at_;
  Duration step_max_{};
  Duration lease_{};
  int64_t wall_ms_ = 0;
};

// The leader's clocks as a node knows them that doesn't lead: what the leader last reported, and the time
// since.
class FollowerClock {
 public:
  explicit FollowerClock(Instant now) : at_(now) {}

  // The leader's clocks show this now.
  void set(Stamp stamp, Instant now) {
    stamp_ = stamp;
    at_ = now;
  }
  // The wall time of the log's last entry was `before_ms` and is `last_ms`.
  void log_changed(int64_t before_ms, int64_t last_ms, Instant now) {
    // The log's time went back: a leader corrected it, or truncated entries had a later one. What a leader
    // reported before no longer counts.
    if (last_ms < before_ms) stamp_.wall_ms = last_ms;
    // Before the first report, time continues from the log's last stamp, and so from when that arrived.
    if (last_ms < before_ms || (stamp_ == Stamp{} && last_ms > before_ms)) at_ = now;
  }
  // `last` is the log's last stamp. Lease time stands still without a leader.
  Stamp estimate(Instant now, Stamp last) const {
    const int64_t since = in_ms(now - at_);
    // No leader has reported the time to this process yet, and it doesn't trust its own clock alone.
    if (stamp_ == Stamp{}) return {last.lease_ms, last.wall_ms + since};
    const int64_t outage_ms = MUTANT(kLeaseCountsOutage) ? since : 0;
    return {std::max(stamp_.lease_ms + outage_ms, last.lease_ms),
            std::max(stamp_.wall_ms + since, last.wall_ms)};
  }

 private:
  Stamp stamp_;
  Instant at_;  // time of stamp_; before the first one, that of the log's last stamp
};

}  // namespace patronus
