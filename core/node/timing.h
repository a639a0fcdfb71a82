// Changes the timeouts and the heartbeat interval of a running node.
//
// Nodes learn of new values at different moments, and what they know of each other is as old as the former
// heartbeats allow. So a node first takes the longer timeouts with the shorter interval, which suits both
// settings, and the new values one contact timeout later.
#pragma once

#include <algorithm>

#include "core/node/context.h"
#include "core/raft/timeouts.h"

namespace patronus {

class Timing : public Duty {
 public:
  explicit Timing(NodeContext& node) : Duty(node), wanted_(raft_.timeouts()) {}

  void change(Now now, const Timeouts& desired) {
    if (desired == wanted_) return;
    wanted_ = desired;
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
    raft_.set_timing(now, wanted_);
  }
  // Node calls each duty by its own type.
  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method)
  [[nodiscard]] Instant deadline() const { return settles_at_; }

 private:
  Timeouts wanted_;
  Instant settles_at_ = Instant::never();
};

}  // namespace patronus
