// What a leader knows about one other member: how far its log is, when it was heard, and what it reported.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/base/types.h"
#include "core/raft/freshness.h"
#include "core/raft/log_space.h"
#include "core/raft/progress.h"

namespace patronus {

// When the member was heard.
class Contact {
 public:
  explicit Contact(Instant since) : last_(since) {}

  // After a silence of more than `gap_max`, steady_since() starts again.
  void heard(Instant now, Duration gap_max = Duration::max()) {
    if (!ever_ || now - last_ > gap_max) steady_since_ = now;
    last_ = now;
    ever_ = true;
  }
  // Before the first message, this is when the leader began to wait for it.
  Instant last() const { return last_; }
  bool ever() const { return ever_; }
  // Since when the member has been heard without a gap. Valid once ever() is true.
  Instant steady_since() const { return steady_since_; }

 private:
  Instant last_;
  Instant steady_since_;
  bool ever_ = false;
};

// Detects a disk that was rolled back. When a round of heartbeats begins, the leader notes what the member
// has acknowledged. When the member answers that round, this must still be on its disk.
class RollbackCheck {
 public:
  void begin(Round round, Index match) {
    if (round_ || !match) return;
    round_ = round;
    match_ = match;
  }
  // False if the disk lacks what the member had acknowledged.
  [[nodiscard]] bool passes(Round round, Index durable) {
    if (!round_ || round < *round_) return true;
    round_.reset();
    return durable >= match_;
  }

 private:
  std::optional<Round> round_;
  Index match_;
};

// The nearest majority sets the pace of read rounds. So that they don't pile up on a thin link to another
// member, it is left out of them while too many are unanswered.
class RoundBacklog {
 public:
  // False if the member is left out of this round.
  [[nodiscard]] bool admits(Round round) {
    is_left_out_ = unanswered_.size() >= limits::kReadQuestionsMax;
    if (!is_left_out_) unanswered_.push_back(round);
    return !is_left_out_;
  }
  void answered(Round round) {
    while (!unanswered_.empty() && unanswered_.front() <= round) unanswered_.pop_front();
  }
  // Of the last read round.
  bool is_left_out() const { return is_left_out_; }

 private:
  std::deque<Round> unanswered_;
  bool is_left_out_ = false;
};

// What the member last reported about itself.
struct PeerReport {
  Index applied;
  bool draining = false;
  LogSpace room = LogSpace::kUnknown;
  std::optional<int64_t> wall_offset_ms;  // its wall clock, see wall_clocks.h
  Blob of_user;                           // see HeartbeatReports
};

struct Peer {
  // `next`: the first entry to send.
  Peer(Index next, Instant now) : progress(next, now), contact(now) {}

  // There is a new link: the member may be another process with another clock.
  void relink() {
    progress.restart();
    clock = ClockEcho{};
    backlog = RoundBacklog{};
    report.draining = false;
    report.room = LogSpace::kUnknown;
  }
  // Its disk was rolled back. Ignores its acknowledgements from now on.
  void distrust() {
    *this = Peer(progress.next(), contact.last());
    progress.distrust();
  }

  Progress progress;
  Contact contact;
  PeerReport report;
  ClockEcho clock;    // readings of its monotonic clock, returned to it once they are confirmed
  Round acked_round;  // the last round of heartbeats that it answered
  RoundBacklog backlog;
  RollbackCheck rollback;
};

}  // namespace patronus
