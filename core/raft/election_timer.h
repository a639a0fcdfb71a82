// When a node starts an election. Timeouts are random, so that nodes seldom do that at the same time.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/raft/leader_record.h"

namespace patronus {

class ElectionTimer {
 public:
  // `paper_window`: see RaftOptions::paper_elections.
  ElectionTimer(Duration timeout, std::optional<Duration> paper_window, uint64_t seed, Instant now);

  // A leader that is silent for so long is replaced.
  Duration timeout() const { return timeout_; }
  // It counts from the next restart.
  void set_timeout(Duration timeout) { timeout_ = timeout; }
  bool uses_pre_votes() const { return !paper_window_; }
  Instant deadline() const { return deadline_; }

  // This node heard a leader, or gave its vote to another node.
  void restart(Instant now, bool draining);
  // This node asks for votes, for the (attempt + 1)th time since there was a leader.
  void await_votes(Instant now, LeaderCause cause, uint32_t attempt);
  // The leader's process has ended.
  void hurry(Instant now);

 private:
  Duration window() const;
  Duration patience(LeaderCause cause, uint32_t attempt) const;

  Duration timeout_;
  std::optional<Duration> paper_window_;
  Random random_;
  Instant deadline_;
};

}  // namespace patronus
