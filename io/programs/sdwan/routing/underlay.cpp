#include "io/programs/sdwan/routing/underlay.h"

#include <algorithm>
#include <sstream>

#include "io/base/text.h"
#include "io/programs/patronusctl/base/files.h"

namespace patronus::ctl::routing {
namespace {

// With systemd-resolved, the first file names only its stub.
std::vector<Network> name_servers() {
  std::vector<Network> servers;
  for (const char* file : {"/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"}) {
    std::istringstream lines(read_text(file).value_or(""));
    for (std::string line; std::getline(lines, line);) {
      const std::vector<std::string> items = list_items(line);
      if (items.size() < 2 || items[0] != "nameserver") continue;
      if (const auto address = Network::parse_address(items[1])) servers.push_back(*address);
    }
  }
  return servers;
}

}  // namespace

std::vector<ListedRoute> Underlay::default_routes() const {
  std::vector<ListedRoute> routes;
  for (const bool is_v6 : {false, true}) {
    for (ListedRoute& route : routes_in(ip_.list("route show table all default", is_v6).output, is_v6)) {
      const bool is_own =
          route.table == options_.table_number || route.table / 100 == guard_table(options_) / 100;
      if (!is_own && !route.hop.device.empty()) routes.push_back(std::move(route));
    }
  }
  std::ranges::stable_sort(
      routes, {}, [](const ListedRoute& route) { return std::pair(route.table != 0, route.metric); });
  return routes;
}

// The kernel filters by protocol, so the listing stays small even on a router with a full BGP table.
std::vector<Network> Underlay::static_routes() const {
  std::vector<Network> networks;
  for (const bool is_v6 : {false, true}) {
    for (const std::string protocol : {"boot", "static"}) {
      for (const ListedRoute& route :
           routes_in(ip_.list("route show table main protocol " + protocol, is_v6).output, is_v6)) {
        if (route.network.length > 0 && !route.hop.is_block) networks.push_back(route.network);
      }
    }
  }
  return networks;
}

UnderlayState Underlay::apply(const Wanted& desired, const RouteLayout& layout, bool keeps_exceptions) {
  MachineRoutes machine{interfaces_here(), {}, name_servers()};
  if (!desired.uplinks.empty()) machine.defaults = default_routes();
  UnderlayState state;
  for (const DesiredUplink& uplink : desired.uplinks) {
    const auto route = std::ranges::find_if(machine.defaults, [&](const ListedRoute& listed) {
      return listed.hop.device == uplink.device && !listed.hop.gateway.empty();
    });
    if (route != machine.defaults.end()) state.gateways.emplace(uplink.device, route->hop.gateway);
  }
  state.problem = tables_.apply(side_routes(options_, desired, layout, machine), keeps_exceptions).message();
  for (const ProbeRoute& probe : desired.probe_routes) {
    if (state.problem.empty()) state.probe_marks.insert(probe_table(options_, probe.line, probe.peer_line));
  }
  const std::string error = options_.wireguard ? tunnels_.apply(desired, state.tunnels).message() : "";
  if (state.problem.empty()) state.problem = error;
  return state;
}

}  // namespace patronus::ctl::routing
