// The underlay is what the agent's routes depend on: the uplinks' gateways, the tunnels and the side tables.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "core/base/network.h"
#include "io/programs/sdwan/routing/ip_program.h"
#include "io/programs/sdwan/routing/layout.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/outcome.h"
#include "io/programs/sdwan/routing/side_tables.h"
#include "io/programs/sdwan/routing/tunnels.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

class Underlay {
 public:
  // `ip` is the path of the `ip` executable.
  Underlay(RoutingOptions options, std::string ip, const RunProgram& run)
      : options_(std::move(options)),
        ip_(std::move(ip), run),
        tables_(options_, ip_),
        tunnels_(options_, ip_, run) {}

  // Changes the side tables and tunnels where they differ from `desired`. An empty `desired` removes them
  // all.
  [[nodiscard]] UnderlayState apply(const Wanted& desired, const RouteLayout& layout, bool keeps_exceptions);
  // Returns the destinations of the main table's static routes, for MachineNetworks::statics.
  [[nodiscard]] std::vector<Network> static_routes() const;

 private:
  [[nodiscard]] std::vector<ListedRoute> default_routes() const;

  const RoutingOptions options_;
  const IpProgram ip_;
  SideTables tables_;
  Tunnels tunnels_;
};

}  // namespace patronus::ctl::routing
