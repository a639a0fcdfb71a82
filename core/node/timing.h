// Changes the timeouts and the heartbeat interval of a running node.
//
// Nodes learn of new values at different moments, and their last contact with each other may be one old
// heartbeat interval ago. So a node first uses the longer of the old and new timeouts with the shorter of the
// intervals, which is safe for both settings. It switches to the new values one contact timeout later.
#pragma once

#include <algorithm>

#include "core/node/context.h"
#include "core/raft/timeouts.h"

namespace patronus {

class Timing : public Duty {
 public:
  explicit Timing(NodeContext& node) : Duty(node), desired_(raft_.timeouts()) {}

  void change(Now now, const Timeouts& desired) {
    if (desired == desired_) return;
    desired_ = desired;
    // A node that has just started knows nothing of the others yet.
    if (!raft_.had_leader_contact()) return raft_.set_timing(now, desired);
    const Timeouts present = raft_.timeouts();
    settles_at_ = now.mono + present.contact;
    raft_.set_timing(
        now, {std::min(desired.heartbeat, present.heartbeat), std::max(desired.election, present.election),
              std::max(desired.contact, present.contact)});
  }

  void step(Now now, Effects&) {
    if (now.mono < settles_at_) return;
    settles_at_ = Instant::never();
    raft_.set_timing(now, desired_);
  }
  // Node calls each duty by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  [[nodiscard]] Instant deadline() const { return settles_at_; }

 private:
  Timeouts desired_;
  Instant settles_at_ = Instant::never();
};

}  // namespace patronus
