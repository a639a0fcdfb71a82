// The routing tables beside the agent's main one (README.md): which routes they should have, and a class that
// makes it so.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "core/base/result.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/sdwan/routing/ip_program.h"
#include "io/programs/sdwan/routing/layout.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

// The number of a table is also the mark of the packets that use it. Every packet passes the guard
// before it takes the default route.
[[nodiscard]] uint32_t guard_table(const RoutingOptions& options);
[[nodiscard]] uint32_t uplink_table(const RoutingOptions& options, size_t line);
[[nodiscard]] uint32_t probe_table(const RoutingOptions& options, size_t line, size_t peer_line);

struct SideRoute {
  uint32_t table = 0;
  Network network = {};
  int64_t metric = 0;

  friend auto operator<=>(const SideRoute&, const SideRoute&) = default;
};
using SideRoutes = std::map<SideRoute, NextHop>;

struct MachineRoutes {
  std::vector<Interface> interfaces = {};
  std::vector<ListedRoute> defaults = {};  // of other programs, the best first
  std::vector<Network> name_servers = {};
};

[[nodiscard]] SideRoutes side_routes(const RoutingOptions& options, const Wanted& desired,
                                     const RouteLayout& layout, const MachineRoutes& machine);

class SideTables {
 public:
  SideTables(const RoutingOptions& options, const IpProgram& ip) : options_(options), ip_(ip) {}

  // A route over a device that is down is no error.
  Result<> apply(const SideRoutes& desired, bool keeps_exceptions);

 private:
  [[nodiscard]] bool is_own(int64_t table) const;
  Result<> set_routes(const SideRoutes& desired, bool is_v6, bool keeps_exceptions);
  Result<> set_rules(const std::set<uint32_t>& tables, bool is_v6);

  const RoutingOptions& options_;
  const IpProgram& ip_;
  std::set<bool> empty_families_;  // by is_v6; these aren't read again until they get routes
};

}  // namespace patronus::ctl::routing
