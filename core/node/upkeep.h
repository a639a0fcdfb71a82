// Writes that a node proposes by itself: it reports which sessions were used. As leader it also ends expired
// sessions, drops staged rows of restores, continues long writes, corrects the cluster's wall time, and
// raises its version.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/node/context.h"
#include "core/node/requests.h"

namespace patronus {

// Collects which sessions were used, for one entry from time to time. A leader also asks it when to propose
// the end of what has expired.
class SessionKeeper {
 public:
  // The session was used. This is not recorded if it was seen shortly before, or if the next entry is full.
  void touch(const SessionView& session, int64_t lease_ms);
  // The entry to propose now; nullopt if there is none.
  std::optional<TouchSessionsOp> take_touches(Instant now);

  // Leader only: true if an expiry must be proposed now. Call it at every step.
  bool expiry_is_due(const std::optional<NextExpiry>& next, int64_t lease_ms, Now now);
  // For a node that doesn't lead: it proposes no expiry.
  void rest() { next_expiry_ = Instant::never(); }

  // When to ask again.
  Instant deadline() const;

 private:
  std::set<std::string, std::less<>> touched_;
  Instant next_touch_;                      // earliest time for the next entry of touches
  Instant next_expiry_ = Instant::never();  // when the first session expires, by this leader's clocks
  Instant next_proposal_;                   // earliest time to repeat a proposal
  std::optional<NextExpiry> proposed_for_;
};

// A leader's own work for restores: when one is done, or nobody continues it, the leader proposes to drop the
// staged rows, some at a time.
class StagingKeeper {
 public:
  // The entry to propose now; nullopt if there is none. Call it at every step.
  std::optional<DropStagedOp> take_drop(const Staging& staging, int64_t lease_ms, Instant now);
  // For a node that doesn't lead: it proposes nothing.
  void rest() { next_ = Instant::never(); }

  // When to ask again.
  Instant deadline() const { return next_; }

 private:
  // Which restore, from which piece on, at which stage.
  using Left = std::tuple<Index, uint64_t, RestoreStage>;

  Instant next_ = Instant::never();
  Instant next_proposal_;  // earliest time to repeat a proposal
  std::optional<Left> proposed_for_;
};

// When a leader proposes the steps of long writes. One at a time is under way for each, so other writes wait
// for no more. Only where a commit takes long do several travel together.
class StepKeeper {
 public:
  // The entries to propose now. Call it at every step.
  std::vector<LongStepOp> take_steps(const std::vector<LongWrite>& writes, Instant now);
  // For a node that doesn't lead: it proposes nothing.
  void rest() { next_ = Instant::never(); }

  Instant deadline() const { return next_; }

 private:
  struct Progress {
    uint64_t applied = 0;   // steps
    uint64_t proposed = 0;  // at least as many
    Instant at;             // when either has changed
  };

  std::map<Index, Progress> writes_;
  Instant next_ = Instant::never();
};

class Upkeep : public Duty {
 public:
  Upkeep(NodeContext& node, Requests& requests) : Duty(node), requests_(requests) {}

  void session_used(Now now, std::string_view id);
  void step(Now now, Effects& out);
  Instant deadline() const {
    return std::min({sessions_.deadline(), staging_.deadline(), steps_.deadline()});
  }

 private:
  void keep_sessions(Now now, Effects& out);
  void keep_staging(Now now, Effects& out);
  void keep_long_writes(Now now, Effects& out);
  void keep_time(Now now, Effects& out);
  void keep_version(Now now, Effects& out);

  Requests& requests_;
  SessionKeeper sessions_;
  StagingKeeper staging_;
  StepKeeper steps_;
  Instant next_time_check_;
  Instant next_raise_;
};

}  // namespace patronus
