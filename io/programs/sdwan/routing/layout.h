// Decides which pair (wanted.h) routes which network. A pair's share is the set of networks that it gets. An
// exception is a network inside a share whose traffic must not be rerouted, such as a cluster address.
//
// The code does no I/O. The layout doesn't depend on paths, so a failover needs no new layout.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

// The inputs of the layout that come from the site's machine and not from the cluster.
struct MachineNetworks {
  std::vector<Network> allowed = {};
  std::vector<Network> connected = {};  // the networks of the machine's interfaces
  std::vector<Network> cluster = {};    // the addresses of Wanted::cluster_hosts
  bool has_unresolved_cluster = false;
  // The destinations of the main table's static routes, without the default route.
  std::vector<Network> statics = {};

  friend bool operator==(const MachineNetworks&, const MachineNetworks&) = default;
};

struct PairShare {
  std::vector<Network> networks = {};  // the networks to route; no other pair has the same ones
  bool is_restricted = false;          // --route or an exception has excluded one of the pair's networks
  std::string note = {};  // explains the first excluded network, or else the shadowed static route
  bool hides_route = false;
};

struct RouteLayout {
  std::vector<PairShare> shares;            // in the order of Wanted::pairs
  std::set<Network> exceptions;             // networks inside a share that keep their existing routes
  std::vector<Network> private_parts = {};  // the private (RFC 1918, RFC 4193) parts of the allowed networks
  // The addresses inside private_parts that keep their existing routes.
  std::vector<Network> private_exceptions = {};
};

// False for the addresses that the Internet doesn't route, such as those behind carrier NAT.
[[nodiscard]] bool is_public(const Network& address);

// Computes the layout, assuming longest-prefix matching. If a pair's network is wider than the allowed
// networks, only the allowed parts are routed.
[[nodiscard]] RouteLayout lay_out(const Wanted& desired, const MachineNetworks& machine);

}  // namespace patronus::ctl::routing
