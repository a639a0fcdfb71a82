// The results that the router reports to the agent. An outcome is the result of routing one pair (wanted.h).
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
  std::string path = {};     // the id of the path in use; set only with kApplied and kDryRun
  std::string message = {};  // the reason for the state, or which networks were left out

  friend bool operator==(const Outcome&, const Outcome&) = default;
};

struct PairOutcome {
  PairKey pair;
  Outcome outcome;
};

// Replaces control characters with spaces, as the cluster does, and truncates the text to
// limits::kAgentMessageBytesMax.
[[nodiscard]] std::string as_agent_message(std::string text);

struct TunnelState {
  BODY();
  std::string FIELD(device);
  std::string FIELD(peer);  // the name of the peer site
  std::string FIELD(endpoint);
  bool FIELD(has_handshake);
  friend bool operator==(const TunnelState&, const TunnelState&) = default;
};

// The state of the underlay: the gateways, probe tables and tunnels that the routes depend on.
struct UnderlayState {
  std::map<std::string, std::string> gateways = {};  // the default gateway of each uplink device that has one
  std::set<uint32_t> probe_marks = {};    // the firewall marks whose rules and probe tables are installed
  std::vector<TunnelState> tunnels = {};  // truncated if there are many
  std::string problem = {};

  friend bool operator==(const UnderlayState&, const UnderlayState&) = default;
};

struct RouterProgress {
  // The outcomes that are new or have changed, oldest first. They may include a pair that a later follow()
  // has dropped.
  std::vector<PairOutcome> outcomes;
  std::vector<std::string> log;  // lines to print, such as those of a dry run; they contain users' text
  std::optional<UnderlayState> underlay = {};  // set only if the state has changed
};

}  // namespace patronus::ctl::routing
