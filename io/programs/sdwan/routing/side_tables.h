// Computes and installs the side tables: the agent's routing tables other than its main table (README.md).
// - The guard table blocks networks whose route is missing, so their traffic can't take the default route.
// - An uplink table sends the packets of WireGuard tunnels through one uplink.
// - A probe table sends probes over one path.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/base/network.h"
#include "core/base/result.h"
#include "io/programs/patronusctl/base/network.h"
#include "io/programs/sdwan/routing/ip_program.h"
#include "io/programs/sdwan/routing/layout.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

// These return table numbers. The number of an uplink table or probe table is also the firewall mark that
// selects it. `line` and `peer_line` are positions in the two sites' lists of uplinks.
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
  // The default routes that other programs have installed, best first.
  std::vector<ListedRoute> defaults = {};
  std::vector<Network> name_servers = {};
};

[[nodiscard]] SideRoutes side_routes(const RoutingOptions& options, const Wanted& desired,
                                     const RouteLayout& layout, const MachineRoutes& machine);

class SideTables {
 public:
  SideTables(const RoutingOptions& options, const IpProgram& ip) : options_(options), ip_(ip) {}

  // Makes the kernel's side tables and their rules match `desired`. A route over a device that is down is not
  // an error. With `keeps_exceptions`, exceptions that are no longer desired stay.
  Result<> apply(const SideRoutes& desired, bool keeps_exceptions);

 private:
  [[nodiscard]] bool is_own(int64_t table) const;
  Result<> set_routes(const SideRoutes& desired, bool is_v6, bool keeps_exceptions);
  Result<> set_rules(const std::set<uint32_t>& tables, bool is_v6);

  const RoutingOptions& options_;
  const IpProgram& ip_;
  // The address families (is_v6) without side routes; they are skipped until they get some.
  std::set<bool> empty_families_;
};

}  // namespace patronus::ctl::routing
