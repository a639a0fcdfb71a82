// When a node starts an election. Timeouts are random, so that nodes seldom do that at the same time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/raft/leader_record.h"
#include "core/raft/timeouts.h"

namespace patronus {

class ElectionTimer {
 public:
  // `paper_window`: see RaftOptions::paper_elections.
  ElectionTimer(const Timeouts& timeouts, std::optional<Duration> paper_window, uint64_t seed, Instant now);

  const Timeouts& timeouts() const { return timeouts_; }
  // They count from the next restart.
  void set_timeouts(const Timeouts& timeouts) { timeouts_ = timeouts; }
  bool uses_pre_votes() const { return !paper_window_; }
  // When to call has_expired().
  Instant deadline() const { return std::min(deadline_, last_wait_begins_); }
  // A call that comes late postpones the election, at most until the contact timeout: this node was too busy
  // to hear its leader.
  [[nodiscard]] bool has_expired(Instant now);

  // Waits for the election timeout.
  void heard_leader(Instant now, bool draining);
  // Waits for the contact timeout, for example after a vote for another node. So an election gets its time
  // even if disks are slow.
  void restart(Instant now, bool draining);
  // This node asks for votes, for the (attempt + 1)th time since there was a leader.
  void await_votes(Instant now, LeaderCause cause, uint32_t attempt);
  // The leader's process has ended.
  void hurry(Instant now);

 private:
  void wait(Instant now, Duration timeout, bool draining);
  Duration window(Duration timeout) const;
  Duration patience(LeaderCause cause, uint32_t attempt) const;

  Timeouts timeouts_;
  std::optional<Duration> paper_window_;
  Random random_;
  Instant deadline_;
  Instant last_wait_begins_ = Instant::never();  // the last third of the election timeout
  Instant latest_deadline_;
};

}  // namespace patronus
