// Decides which pair gets which network. It does no I/O, and doesn't depend on paths, so a switch of path
// needs no new layout.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/base/network.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

// What only the site's machine knows.
struct MachineNetworks {
  std::vector<Network> allowed = {};
  std::vector<Network> connected = {};  // of its interfaces
  std::vector<Network> cluster = {};    // the addresses of Wanted::cluster_hosts
  bool has_unresolved_cluster = false;
  std::vector<Network> statics = {};  // of the main table's static routes, except the default route

  friend bool operator==(const MachineNetworks&, const MachineNetworks&) = default;
};

struct PairShare {
  std::vector<Network> networks = {};  // to route; no other pair has the same
  bool is_restricted = false;          // something is left out for another reason than a policy's priority
  std::string note = {};  // about the first network that is left out, or else about a hidden route
  bool hides_route = false;
};

struct RouteLayout {
  std::vector<PairShare> shares;            // in the order of Wanted::pairs
  std::set<Network> exceptions;             // within routed networks, but their routes must stay as they are
  std::vector<Network> private_parts = {};  // of the allowed networks
  std::vector<Network> private_exceptions = {};  // within those
};

// False for the addresses that the Internet doesn't route, such as those behind carrier NAT.
[[nodiscard]] bool is_public(const Network& address);

// The shares are meant for a router that prefers the longest prefix. Of a network that is wider than the
// allowed ones, the allowed parts are routed.
[[nodiscard]] RouteLayout lay_out(const Wanted& desired, const MachineNetworks& machine);

}  // namespace patronus::ctl::routing
