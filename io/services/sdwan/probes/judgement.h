// Decides what the results of probes mean, compared with what the cluster's state says. It uses hysteresis,
// so that a line with occasional losses doesn't go up and down. A new leader continues from the last leader's
// verdicts, because a judgement itself remembers only the last few results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "core/base/limits.h"
#include "core/state/sdwan/table_ops.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {

// As in BFD (RFC 5880), a few misses in a row make the other end suspect. kQuickProbes more probes confirm
// that within a second. A reachable target counts as down when kProbesMissedToFall probes in a row were
// missed, so a line that loses one in ten stays up (10^-8 for each probe). An unreachable one counts as up
// when kProbesHeardToRise in a row were answered. If the cluster has no verdict yet, the majority of the
// results decides.
class Reachability {
 public:
  // Sets what the cluster's state says. Call this before each result.
  void follow(std::optional<bool> held) { held_ = held; }
  void note(bool answered);
  // Drops all results.
  void forget();

  // Before is_ready() this is what the cluster's state says; nullopt if unknown.
  std::optional<bool> state() const;
  // There are enough own results to decide.
  bool is_ready() const { return noted_ == limits::kProbesJudged; }
  std::optional<bool> held() const { return held_; }
  // The results contradict the cluster's state.
  bool has_turned() const { return held_ && is_ready() && state() != held_; }
  // The last result makes a reachable target suspect, so quick probes must follow.
  bool is_suspect() const { return held_ == true && missed_in_a_row() == limits::kProbesToSuspect; }
  // At most kProbesJudged.
  size_t missed_in_a_row() const;

 private:
  std::optional<bool> held_;
  uint32_t outcomes_ = 0;  // the newest in the lowest bit; 1: answered
  size_t noted_ = 0;       // at most kProbesJudged
};

// The maximum values that a path's policies allow.
struct PathBounds {
  std::optional<uint32_t> latency_us;
  std::optional<uint32_t> jitter_us;
  std::optional<uint32_t> loss_ppm;

  // Applies the stricter of the current and the policy's limits.
  void tighten(const PolicyFields& policy);
  friend bool operator==(const PathBounds&, const PathBounds&) = default;
};

struct PathFigures {
  uint32_t latency_us = 0;
  uint32_t jitter_us = 0;
  uint32_t loss_ppm = 0;
  uint8_t score = 0;

  friend bool operator==(const PathFigures&, const PathFigures&) = default;
};

// Down: not reachable. Degraded: kDegradedAfter times in a row the score was below kScoreDegraded or a value
// above its limit. Restored: kRestoredAfter times in a row the score was at least kScoreRestored and all
// values at least a tenth below their limits.
class PathJudgement {
 public:
  void follow(std::optional<PathStatus> held);
  void note(bool answered, const PathFigures& figures, const PathBounds& bounds);
  void forget();

  std::optional<PathStatus> status() const;
  bool is_ready() const { return reachability_.is_ready(); }
  const Reachability& reachability() const { return reachability_; }
  // The latest values speak against what the cluster's state says about its quality.
  bool is_contradicted() const { return against_ > 0; }

 private:
  Reachability reachability_;
  bool held_degraded_ = false;
  size_t against_ = 0;  // results in a row that contradict held_degraded_
};

}  // namespace patronus::sdwan
