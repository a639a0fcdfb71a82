// What the site's machine has done for a pair.
#pragma once

#include <string>
#include <vector>

#include "core/state/tables/site_agent_ops.h"
#include "io/programs/agents/routing/wanted.h"

namespace patronus::ctl::routing {

// The state is never kLeftDeadLine: only the caller knows whether `path` is the selected one. A pair that has
// had no path since the agent started is kNothingToRoute.
struct Outcome {
  RouteState state = RouteState::kRoutingOff;
  std::string path = {};     // the id of the path of kApplied and kDryRun
  std::string message = {};  // why, or which networks are left out; at most limits::kAgentMessageBytesMax

  friend bool operator==(const Outcome&, const Outcome&) = default;
};

struct PairOutcome {
  PairKey pair;
  Outcome outcome;
};

struct RouterProgress {
  // Of each pair that is new or whose outcome has changed, oldest first. It may name a pair that a later
  // follow() has dropped.
  std::vector<PairOutcome> outcomes;
  std::vector<std::string> log;  // lines to print, such as those of a dry run; they contain users' text
};

}  // namespace patronus::ctl::routing
