// Repeats a leader's last heartbeats while it can't send new ones: during a long turn of the event loop, or
// while its messages wait for a slow disk. To a follower, a copy is the same as a heartbeat that the network
// has delayed. The copies end in time for a leader that hangs to be replaced after the contact timeout.
#pragma once

#include <algorithm>

#include "core/base/time.h"
#include "core/raft/raft.h"
#include "io/node/peers/links.h"

namespace patronus {

class BusyHeartbeats {
 public:
  explicit BusyHeartbeats(PeerLinks& links) : links_(links) {}

  // Call it after the messages of a turn are sent. `is_gated` means that they are held until a disk write
  // completes.
  void end_turn(const Raft& raft, Instant now, bool is_gated) {
    if (is_gated && raft.is_leader()) return check(now);
    const Timeouts& timeouts = raft.timeouts();
    interval_ = timeouts.heartbeat;
    next_ = raft.is_leader() ? std::max(raft.deadline(), now) + interval_ / 2 : Instant::never();
    until_ = now + (timeouts.contact - timeouts.election);
  }

  void check(Instant now) {
    if (now < next_ || now >= until_) return;
    next_ = now + interval_;
    links_.repeat_heartbeats();
  }

 private:
  PeerLinks& links_;
  Duration interval_{};
  Instant next_ = Instant::never();
  Instant until_;
};

}  // namespace patronus
