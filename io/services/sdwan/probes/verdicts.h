// Selects what the leader proposes about endpoints and paths: results of its probes that differ from the
// cluster's state. At most one entry of limited size per second, or four while they are large, and none
// while the last one is pending.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>

#include "core/base/time.h"
#include "core/state/sdwan/tables.h"
#include "io/services/sdwan/probes/judgement.h"

namespace patronus::sdwan {

// The result for a target whose judgement is ready. Keys are valid during the call that they are passed to.
struct EndpointFinding {
  const EndpointKey* key = nullptr;
  bool reachable = false;
  int64_t seen_wall_ms = 0;  // of its last answer to this node; 0: none
};
struct PathFinding {
  const PathKey* key = nullptr;
  PathStatus status = PathStatus::kDown;
  PathFigures figures;
  bool is_settled = false;  // there are enough results for meaningful values
};

// Such a change is written at once.
[[nodiscard]] bool is_large_change(const PathVerdict& held, const PathFigures& now);

class VerdictKeeper {
 public:
  // False if take() would return nothing.
  [[nodiscard]] bool may_propose(const Tables& tables, Instant now) const;
  // What to propose now, or nullopt. Proposed are: a first verdict; a change of reachability, at once; a
  // change of status or a large change of values, once these are settled; for kFiguresFollowed after a change
  // also smaller ones, so that the state follows a line that is changing; and when an endpoint was last
  // heard, every kSeenGranularity. What doesn't fit follows next time.
  [[nodiscard]] std::optional<VerdictsOp> take(const Tables& tables,
                                               std::span<const EndpointFinding> endpoints,
                                               std::span<const PathFinding> paths, Instant now);
  // This node is cut off: forget what was proposed.
  void rest();

 private:
  bool is_worth_it(const Tables& tables, const EndpointFinding& found) const;
  bool is_worth_it(const Tables& tables, const PathFinding& found, Instant now);

  std::map<PathKey, Instant> followed_until_;  // for paths that have changed recently
  std::map<PathKey, Instant> changed_since_;   // for paths that have changed a little and stayed so
  VerdictsOp proposed_;
  std::optional<Instant> proposed_at_;
};

}  // namespace patronus::sdwan
