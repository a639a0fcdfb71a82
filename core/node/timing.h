// Changes the election timeout and the heartbeat interval of a running node.
//
// Nodes learn of new values at different moments, and what they know of each other is as old as the former
// heartbeats allow. So a node first takes the longer timeout with the shorter interval, which suits both
// settings, and the new values one timeout later.
#pragma once

#include <algorithm>

#include "core/node/context.h"

namespace patronus {

class Timing : public Duty {
 public:
  explicit Timing(NodeContext& node)
      : Duty(node), timeout_(boot_.election_timeout), heartbeat_(boot_.heartbeat_interval) {}

  void change(Now now, Duration timeout, Duration heartbeat) {
    if (timeout == timeout_ && heartbeat == heartbeat_) return;
    timeout_ = timeout;
    heartbeat_ = heartbeat;
    settles_at_ = now.mono + raft_.election_timeout();
    raft_.set_timing(now, std::max(timeout, raft_.election_timeout()),
                     std::min(heartbeat, raft_.heartbeat_interval()));
  }

  void step(Now now, Effects&) {
    if (now.mono < settles_at_) return;
    settles_at_ = Instant::never();
    raft_.set_timing(now, timeout_, heartbeat_);
  }
  // Node calls each duty by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  [[nodiscard]] Instant deadline() const { return settles_at_; }

 private:
  Duration timeout_;
  Duration heartbeat_;
  Instant settles_at_ = Instant::never();
};

}  // namespace patronus
