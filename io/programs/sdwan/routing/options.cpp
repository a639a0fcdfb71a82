#include "io/programs/sdwan/routing/options.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "core/base/network.h"
#include "core/base/text.h"
#include "io/base/text.h"
#include "io/programs/patronusctl/base/exit_codes.h"
#include "io/programs/patronusctl/base/services.h"
#include "io/programs/patronusctl/base/stop.h"
#include "io/programs/patronusctl/client/verb.h"

namespace patronus::ctl::routing {
namespace {

constexpr size_t kAllowedNetworksMax = 256;
constexpr int64_t kTableNumberMax = 0x7FFF'FFFF;
constexpr int64_t kRulePriorityMax = 32'765;  // the rule of the main table has priority 32766

std::vector<std::string> checked_allowed_networks(const std::vector<std::string>& lists) {
  std::vector<Network> networks;
  for (const std::string& list : lists) {
    for (const std::string& text : list_items(list)) {
      const auto network = Network::parse(text);
      if (!network)
        throw Stop{kUsage, "--route: invalid network '" + text +
                               "': expected a prefix such as 10.0.0.0/8 or fd00::/8"};
      if (*network != network->masked())
        throw Stop{kUsage,
                   "--route: " + text + " has host bits set; did you mean " + network->masked().text() + "?"};
      networks.push_back(*network);
    }
  }
  if (networks.empty() && !lists.empty())
    throw Stop{kUsage, "--route requires a network, such as 10.0.0.0/8"};
  if (networks.size() > kAllowedNetworksMax)
    throw Stop{kUsage, "--route accepts at most " + std::to_string(kAllowedNetworksMax) + " networks"};
  std::sort(networks.begin(), networks.end());
  std::vector<std::string> texts;
  const Network* last = nullptr;
  for (const Network& network : networks) {
    if (last != nullptr && last->contains(network)) continue;
    texts.push_back(network.text());
    last = &network;
  }
  return texts;
}

std::string checked_route_program(const std::string& program) {
  std::error_code error;
  std::string path = program.contains('/') ? "" : find_program(program);
  if (path.empty()) path = program;
  path = std::filesystem::absolute(path, error).lexically_normal().string();
  if (!std::filesystem::is_regular_file(path, error))
    throw Stop{kUsage, "--route-program: no such file " + path + "; specify a program without arguments"};
  if (::access(path.c_str(), X_OK) != 0)
    throw Stop{kUsage, "--route-program: " + path + " is not executable"};
  return path;
}

}  // namespace

void add_routing_options(const Verb& verb, RoutingOptions& options) {
  const auto routing = [](const Option& option) {
    return option.under("Routing (disabled without --route)");
  };
  verb.with(
      {routing({"--route", options.networks,
                "enable routing for policy networks within these ranges, such as 10.0.0.0/8,fd00::/8"})
           .repeated()
           .type_name("NETWORKS"),
       routing({"--wireguard", options.wireguard,
                "create an encrypted tunnel for each path to a site that also joined with this option"}),
       routing({"--route-program", options.program,
                "pass routes to this program as JSON instead of installing them in the kernel"})
           .type_name("PATH"),
       routing({"--dry-run", options.dry_run, "log route changes without applying them"}),
       routing({"--route-table", options.table_number, "number of the agent's routing table"}).with_default(),
       routing({"--rule-priority", options.rule_priority,
                "priority of the ip rule that selects the agent's routing table"})
           .with_default()});
}

RoutingOptions checked(RoutingOptions options) {
  options.networks = checked_allowed_networks(options.networks);
  if (options.networks.empty() && (options.dry_run || !options.program.empty()))
    throw Stop{kUsage, std::string(options.dry_run ? "--dry-run" : "--route-program") +
                           " requires --route with the allowed networks, such as --route 10.0.0.0/8"};
  if (options.wireguard && !options.uses_kernel())
    throw Stop{kUsage,
               options.networks.empty()
                   ? "--wireguard requires --route with the allowed networks, such as --route 10.0.0.0/8"
                   : "--wireguard manages its own routes and can't be combined with --dry-run or "
                     "--route-program"};
  if (options.wireguard && find_program("wg").empty())
    throw Stop{kError, "--wireguard requires the wg command; install the wireguard-tools package"};
  const int64_t table = options.table_number;
  if (table < 1 || table > kTableNumberMax || (table >= 253 && table <= 255))
    throw Stop{kUsage, "--route-table must be between 1 and " + std::to_string(kTableNumberMax) +
                           ", excluding 253 to 255, which are reserved by Linux"};
  if (options.rule_priority < 1 || options.rule_priority > kRulePriorityMax)
    throw Stop{kUsage, "--rule-priority must be between 1 and " + std::to_string(kRulePriorityMax) +
                           ", so that the rule takes precedence over the main table"};
  if (!options.program.empty()) {
    options.program = checked_route_program(options.program);
  } else if (!options.networks.empty() && find_program("ip").empty()) {
    throw Stop{kError, "--route requires the ip command; install the iproute2 package"};
  }
  return options;
}

std::string describe(const RoutingOptions& options) {
  if (options.networks.empty()) return "routing is disabled; enable it with --route NETWORKS";
  std::string text =
      (options.dry_run ? "dry run of routes within " : "routes within ") + join(options.networks) + ", ";
  if (options.wireguard) text += "over WireGuard, ";
  return text + (options.program.empty() ? "in table " + std::to_string(options.table_number)
                                         : "via " + options.program);
}

}  // namespace patronus::ctl::routing
