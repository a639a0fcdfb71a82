// What the site's machine has done for a pair.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/state/sdwan/site_agent_ops.h"
#include "io/contract/fields.h"
#include "io/programs/sdwan/routing/wanted.h"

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

// Within limits::kAgentMessageBytesMax, and as the cluster would record it.
[[nodiscard]] std::string as_agent_message(std::string text);

struct TunnelState {
  BODY();
  std::string FIELD(device);
  std::string FIELD(peer);  // its name
  std::string FIELD(endpoint);
  bool FIELD(has_handshake);
  friend bool operator==(const TunnelState&, const TunnelState&) = default;
};

// What lies below the routes.
struct UnderlayState {
  std::map<std::string, std::string> gateways =
      {};                                 // of the uplinks' devices that have a default route with one
  std::set<uint32_t> probe_marks = {};    // whose rules and tables are in place
  std::vector<TunnelState> tunnels = {};  // the first ones
  std::string problem = {};

  friend bool operator==(const UnderlayState&, const UnderlayState&) = default;
};

struct RouterProgress {
  // Of each pair that is new or whose outcome has changed, oldest first. It may name a pair that a later
  // follow() has dropped.
  std::vector<PairOutcome> outcomes;
  std::vector<std::string> log;  // lines to print, such as those of a dry run; they contain users' text
  std::optional<UnderlayState> underlay = {};  // if it has changed
};

}  // namespace patronus::ctl::routing
