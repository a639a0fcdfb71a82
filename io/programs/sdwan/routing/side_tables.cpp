#include "io/programs/sdwan/routing/side_tables.h"

#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "io/programs/sdwan/routing/kernel_table.h"

namespace patronus::ctl::routing {
namespace {

constexpr uint32_t kSideTables = 100;
constexpr uint32_t kLinuxMainTable = 254;
constexpr int64_t kHopMetric = kOwnMetric;
constexpr int64_t kBlockMetric = 1'570;
const NextHop kBlock{.is_block = true};

// Fills an uplink's table. It ends in a block, so a tunnel's packets leave through their own uplink or not at
// all.
void add_uplink(uint32_t table, const DesiredUplink& uplink, const MachineRoutes& machine,
                SideRoutes& routes) {
  for (const bool is_v6 : {false, true}) {
    const Network all{.is_v6 = is_v6};
    routes[{table, all, kBlockMetric}] = kBlock;
    if (!uplink.is_open) continue;
    const auto learned = std::ranges::find_if(machine.defaults, [&](const ListedRoute& route) {
      return route.network == all && (uplink.device.empty() || route.hop.device == uplink.device);
    });
    NextHop hop = learned == machine.defaults.end() ? NextHop{"", uplink.device} : learned->hop;
    if (!is_plain_device_name(hop.device) || hop.device.empty()) continue;
    const auto gateway = Network::parse_address(uplink.gateway);
    if (gateway && gateway->is_v6 == is_v6) hop.gateway = gateway->address_text();
    hop.is_onlink = !hop.gateway.empty();
    if (learned != machine.defaults.end() || hop.is_onlink) routes[{table, all, kHopMetric}] = hop;
    for (const Interface& interface : machine.interfaces) {
      if (interface.name == hop.device && interface.address.is_v6 == is_v6 && interface.address.length > 0)
        routes[{table, interface.address.masked(), kHopMetric}] = {"", hop.device};
    }
  }
}

// True if the device of the default route has a public address. With a private address, as in a cloud, the
// default route may lead to the site's other networks.
bool defaults_to_internet(const MachineRoutes& machine, bool is_v6) {
  const auto route = std::ranges::find(machine.defaults, Network{.is_v6 = is_v6}, &ListedRoute::network);
  return route != machine.defaults.end() &&
         std::ranges::any_of(machine.interfaces, [&](const Interface& interface) {
           Network address = interface.address;
           address.length = address.full_length();
           return interface.name == route->hop.device && address.is_v6 == is_v6 && is_public(address);
         });
}

void add_guard(const RoutingOptions& options, const Wanted& desired, const RouteLayout& layout,
               const MachineRoutes& machine, SideRoutes& routes) {
  const uint32_t table = guard_table(options);
  std::set<bool> families;
  for (size_t i = 0; i < desired.pairs.size(); ++i) {
    if (!options.wireguard && !(desired.pairs[i].uses_tunnels && desired.pairs[i].path)) continue;
    for (const Network& network : layout.shares[i].networks) {
      routes[{table, network, kBlockMetric}] = kBlock;
      families.insert(network.is_v6);
    }
  }
  // A hub gets its branches' packets for a whole summary, also for networks that it has no route to.
  for (const Network& network : layout.private_parts) {
    if (!options.wireguard || !defaults_to_internet(machine, network.is_v6)) continue;
    routes[{table, network, kBlockMetric}] = kBlock;
    families.insert(network.is_v6);
  }
  const auto except = [&](const Network& network) {
    if (families.contains(network.is_v6)) routes[{table, network, kHopMetric}] = {};
  };
  std::ranges::for_each(layout.exceptions, except);
  std::ranges::for_each(layout.private_exceptions, except);
  std::ranges::for_each(machine.name_servers, except);
}

}  // namespace

// The numbers are far above Linux's reserved tables and the numbers that operators usually choose.
uint32_t guard_table(const RoutingOptions& options) {
  return 1'000'000 + static_cast<uint32_t>(options.table_number % 10'000) * kSideTables;
}

uint32_t uplink_table(const RoutingOptions& options, size_t line) {
  return guard_table(options) + 1 + static_cast<uint32_t>(line);
}

uint32_t probe_table(const RoutingOptions& options, size_t line, size_t peer_line) {
  static_assert(limits::kSiteEndpointsMax < 10);
  return guard_table(options) + static_cast<uint32_t>(10 * (line + 1) + peer_line + 1);
}

SideRoutes side_routes(const RoutingOptions& options, const Wanted& desired, const RouteLayout& layout,
                       const MachineRoutes& machine) {
  SideRoutes routes;
  add_guard(options, desired, layout, machine, routes);
  for (size_t line = 0; options.wireguard && line < desired.uplinks.size(); ++line)
    add_uplink(uplink_table(options, line), desired.uplinks[line], machine, routes);
  for (const ProbeRoute& probe : desired.probe_routes) {
    const uint32_t table = probe_table(options, probe.line, probe.peer_line);
    routes[{table, {.is_v6 = probe.address.is_v6}, kBlockMetric}] = kBlock;
    const Result<NextHop> hop = next_hop_of(probe.address, probe.path, machine.interfaces);
    if (!hop.ok()) continue;
    routes[{table, probe.address, kHopMetric}] = *hop;
    // The reverse path filter would drop the probes of a peer whose address is blocked.
    if (!probe.address.is_v6 && probe.path.gateway.empty())
      routes[{guard_table(options), probe.address, kHopMetric + table % kSideTables}] = *hop;
  }
  return routes;
}

bool SideTables::is_own(int64_t table) const {
  const int64_t first = guard_table(options_);
  return table >= first && std::cmp_less(table - first, kSideTables);
}

Result<> SideTables::apply(const SideRoutes& desired, bool keeps_exceptions) {
  for (const bool is_v6 : {false, true}) {
    std::set<uint32_t> tables;
    for (const auto& [route, hop] : desired) {
      if (route.network.is_v6 == is_v6) tables.insert(route.table);
    }
    if (tables.empty() && empty_families_.contains(is_v6)) continue;
    empty_families_.erase(is_v6);
    TRY(set_routes(desired, is_v6, keeps_exceptions && !tables.empty()));
    TRY(set_rules(tables, is_v6));
    if (tables.empty()) empty_families_.insert(is_v6);
  }
  return {};
}

Result<> SideTables::set_routes(const SideRoutes& desired, bool is_v6, bool keeps_exceptions) {
  const ProgramResult listed = ip_.list("route show table all protocol " + std::string(kOwnProtocol), is_v6);
  if (!listed.error.empty()) return Error::failed(failure_of(listed));
  SideRoutes present;
  for (const ListedRoute& route : routes_in(listed.output, is_v6)) {
    if (is_own(route.table))
      present[{static_cast<uint32_t>(route.table), route.network, route.metric}] = route.hop;
  }
  const auto ending = [](const SideRoute& route) {
    return " table " + std::to_string(route.table) + " metric " + std::to_string(route.metric);
  };
  std::vector<std::string> commands;
  size_t essential = 0;
  // Exceptions are added before the blocks around them. Next hops come last, and may fail.
  for (const int turn : {0, 1, 2}) {
    if (turn == 2) essential = commands.size();
    for (const auto& [route, hop] : desired) {
      if (route.network.is_v6 != is_v6 || turn != (hop.is_exception() ? 0 : hop.is_block ? 1 : 2)) continue;
      const auto known = present.find(route);
      if (known == present.end() || !is_same_hop(known->second, hop))
        commands.push_back("route replace " + route_arguments(route.network, hop) + ending(route) +
                           " protocol " + std::string(kOwnProtocol));
    }
  }
  for (const auto& [route, hop] : present) {
    if (!desired.contains(route) && !(keeps_exceptions && hop.is_exception()))
      commands.push_back("route delete " + route.network.text() + ending(route));
  }
  std::string error;
  const std::map<size_t, std::string> errors = ip_.run_batch(commands, is_v6, error);
  if (!errors.empty() && errors.begin()->first < essential)
    return Error::failed("ip " + commands[errors.begin()->first] + ": " + errors.begin()->second);
  return error.empty() ? Result<>() : Error::failed(error);
}

// The order of the rules is: the tables for marked packets, the agent's main table, Linux's main table
// without its default route, and the guard table.
Result<> SideTables::set_rules(const std::set<uint32_t>& tables, bool is_v6) {
  const ProgramResult listed = ip_.list(std::string(kListRules), is_v6);
  if (!listed.error.empty()) return Error::failed(failure_of(listed));
  using Rule = std::pair<int64_t, uint32_t>;  // its priority and table
  std::set<Rule> missing;
  for (const uint32_t table : tables) {
    const int64_t priority = options_.rule_priority;
    missing.emplace(table == guard_table(options_) ? priority + 2 : std::max<int64_t>(priority - 1, 1),
                    table);
    if (table == guard_table(options_)) missing.emplace(priority + 1, kLinuxMainTable);
  }
  std::vector<std::string> deletions;
  for (const ListedRule& rule : rules_in(listed.output)) {
    const bool is_ours =
        is_own(rule.table) || (std::cmp_equal(rule.table, kLinuxMainTable) && rule.skips_default);
    if (is_ours &&
        (rule.is_exposed() || missing.erase({rule.priority, static_cast<uint32_t>(rule.table)}) == 0))
      deletions.push_back(rule.deletion());
  }
  std::vector<std::string> commands;
  for (const auto& [priority, table] : missing) {
    std::string command = "rule add priority " + std::to_string(priority) + " table " +
                          std::to_string(table) + " protocol " + std::string(kOwnProtocol);
    if (table == kLinuxMainTable) command += " suppress_prefixlength 0";
    if (is_own(table) && table != guard_table(options_)) command += " fwmark " + std::to_string(table);
    commands.push_back(std::move(command));
  }
  // Delete old rules last, so that no traffic leaks while a rule is replaced.
  commands.insert(commands.end(), deletions.begin(), deletions.end());
  std::string error;
  const std::map<size_t, std::string> errors = ip_.run_batch(commands, is_v6, error);
  if (errors.empty()) return {};
  return Error::failed("can't change a routing rule: " + errors.begin()->second);
}

}  // namespace patronus::ctl::routing
