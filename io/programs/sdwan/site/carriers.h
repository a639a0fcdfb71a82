// What carries each pair's traffic: the agent's tunnels, or the gateways and interfaces of the site's lines.
// It turns the plan into what the router needs for that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "io/contract/sdwan/plan_copy.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/outcome.h"
#include "io/programs/sdwan/routing/wanted.h"
#include "io/programs/sdwan/site/lines.h"
#include "io/programs/sdwan/site/machine.h"
#include "io/programs/sdwan/site/resolver.h"
#include "io/programs/sdwan/site/tunnel_plan.h"

namespace patronus::ctl::agent {

class Carriers {
 public:
  Carriers(const routing::RoutingOptions& options, std::string key_file, const contract::PlanCopy& plan,
           const Lines& lines, Resolver& resolver);

  // Call it when more than the selections has changed in the plan.
  void follow_plan();
  // These two return whether the router needs to be told anew.
  [[nodiscard]] bool look_around();
  [[nodiscard]] bool take(routing::UnderlayState underlay);

  // Null if the pair doesn't use the agent's tunnels.
  [[nodiscard]] const TunnelPlan::Peer* tunnel_of(const contract::PlannedPair& pair) const;
  // The peer's addresses that can be probed over the pair's routes, if it has no such tunnel.
  [[nodiscard]] std::vector<Network> inside_of(const contract::PlannedPair& pair) const;
  // True if the pair's traffic would leave unencrypted through an uplink that isn't private.
  [[nodiscard]] bool is_blocked(const contract::PlannedPair& pair, const contract::PlannedPath& path) const;
  [[nodiscard]] size_t line_number(const contract::PlannedPath& path) const;
  // Empty if it isn't known.
  [[nodiscard]] std::string peer_ip(const contract::PlannedPath& path);
  [[nodiscard]] routing::PathInUse in_use(const contract::PlannedPair& pair,
                                          const contract::PlannedPath& path);
  // Adds all but the pairs.
  void describe(routing::Wanted& desired);
  // Whether a name that describe() has used has another address.
  [[nodiscard]] bool has_new_address();

  // True if this agent measures its lines in place of the nodes.
  [[nodiscard]] bool measures() const;
  // Without the key.
  [[nodiscard]] contract::AgentReachView reach(bool answers_inside) const;
  [[nodiscard]] const MachineState& machine() const { return machine_; }
  [[nodiscard]] const routing::UnderlayState& underlay() const { return underlay_; }
  [[nodiscard]] const routing::RoutingOptions& options() const { return options_; }

  // For a name whose address matters to the routes.
  [[nodiscard]] std::string ip_of(const std::string& address);

 private:
  void add_tunnels(const contract::PlannedPair& pair, routing::Wanted& desired);

  const routing::RoutingOptions& options_;
  const std::string key_file_;
  const std::vector<Network> allowed_;
  const contract::PlanCopy& plan_;
  const Lines& lines_;
  Resolver& resolver_;
  TunnelPlan tunnels_;
  MachineState machine_;
  std::vector<std::optional<Way>> ways_;  // of the site's lines
  routing::UnderlayState underlay_;
  std::map<std::string, std::string> named_ips_;  // as the router has them
};

}  // namespace patronus::ctl::agent
