#include "io/programs/sdwan/routing/ip_program.h"

#include <net/if.h>

#include <algorithm>
#include <charconv>
#include <sstream>

#include "core/base/number_text.h"
#include "io/base/text.h"

namespace patronus::ctl::routing {

// ip splits its input at blanks, and gives quotes, # and \ a meaning.
bool is_plain_device_name(std::string_view name) {
  const auto is_visible = [](char c) { return c > ' ' && c < '\x7f'; };
  return name.size() < IFNAMSIZ && std::all_of(name.begin(), name.end(), is_visible) &&
         name.find_first_of("\"'#\\,") == std::string_view::npos;
}

bool is_same_hop(const NextHop& present, const NextHop& desired) {
  if (present.is_exposed) return false;
  return present.is_block == desired.is_block && present.gateway == desired.gateway &&
         (present.device == desired.device || (desired.device.empty() && !desired.gateway.empty()));
}

std::string route_arguments(const Network& network, const NextHop& hop) {
  if (hop.gateway.empty() && hop.device.empty())
    return (hop.is_block ? "unreachable " : "throw ") + network.text();
  std::string text = network.text();
  const bool crosses_families = !network.is_v6 && hop.gateway.contains(':');
  if (!hop.gateway.empty()) text += (crosses_families ? " via inet6 " : " via ") + hop.gateway;
  if (!hop.device.empty()) text += " dev " + hop.device;
  return hop.is_onlink ? text + " onlink" : text;
}

// Parses lines such as "10.2.0.0/24 via 192.0.2.1 dev eth1 metric 157" or "throw 192.0.2.7 table 9 metric
// 157".
std::vector<ListedRoute> routes_in(const std::string& listing, bool is_v6) {
  std::vector<ListedRoute> routes;
  ListedRoute above;
  std::istringstream lines(listing);
  for (std::string line; std::getline(lines, line);) {
    std::vector<std::string> items = list_items(line);
    const bool is_block = line.starts_with("unreachable ");
    const bool has_no_hop = is_block || line.starts_with("throw ");
    if (has_no_hop) items.erase(items.begin());
    if (items.empty()) continue;
    const bool is_next_hop = items.front() == "nexthop";
    const auto network = items.front() == "default" ? Network{.is_v6 = is_v6} : Network::parse(items.front());
    if (!is_next_hop && (!network || network->is_v6 != is_v6)) continue;
    const bool is_exposed =
        std::ranges::contains(items, "proto") && !std::ranges::contains(items, kOwnProtocol);
    ListedRoute route =
        is_next_hop ? above : ListedRoute{*network, {.is_block = is_block, .is_exposed = is_exposed}};
    for (size_t i = 1; i + 1 < items.size(); ++i) {
      if (items[i] == "table") route.table = exact_number(items[i + 1]).value_or(0);
      if (items[i] == "metric") route.metric = exact_number(items[i + 1]).value_or(0);
      if (has_no_hop || !route.hop.device.empty()) continue;
      if (items[i] == "dev") route.hop.device = items[i + 1];
      if (const auto gateway = Network::parse_address(items[i])) route.hop.gateway = gateway->address_text();
    }
    if (!is_next_hop) above = route;
    if (has_no_hop || !route.hop.device.empty() || !route.hop.gateway.empty())
      routes.push_back(std::move(route));
  }
  return routes;
}

// Parses lines such as "29999: from all fwmark 0x1b0211 lookup 1770001 proto 2". Protocol 157 is accepted
// too: release 0.4.0 used it, and its rules stay until the machine reboots.
std::vector<ListedRule> rules_in(const std::string& listing) {
  std::vector<ListedRule> rules;
  std::istringstream lines(listing);
  for (std::string line; std::getline(lines, line);) {
    const std::vector<std::string> items = list_items(line);
    const auto lookup = std::ranges::find(items, "lookup");
    if (items.end() - lookup < 4 || items.end()[-2] != "proto" ||
        (items.back() != "2" && items.back() != "157"))
      continue;
    rules.push_back({exact_number(line.substr(0, line.find(':'))).value_or(0),
                     exact_number(lookup[1]).value_or(0),
                     items.back() == "2" ? std::string(kOwnProtocol) : items.back(),
                     lookup[2] == "suppress_prefixlength"});
  }
  return rules;
}

std::string ListedRule::deletion() const {
  return "rule delete priority " + std::to_string(priority) + " table " + std::to_string(table) +
         " protocol " + protocol;
}

ProgramResult IpProgram::list(const std::string& arguments, bool is_v6) const {
  std::vector<std::string> command = list_items((is_v6 ? "-6 " : "-4 ") + arguments);
  command.insert(command.begin(), path_);
  ProgramResult listed = run_(command, "");
  const auto says = [&](std::string_view text) { return listed.output.contains(text); };
  if (!listed.error.empty() && (says("table does not exist") || (is_v6 && says("not supported"))))
    listed = {};
  return listed;
}

std::map<size_t, std::string> IpProgram::run_batch(const std::vector<std::string>& commands, bool is_v6,
                                                   std::string& error) const {
  std::map<size_t, std::string> errors;
  if (commands.empty()) return errors;
  std::string input;
  for (const std::string& command : commands) input += command + "\n";
  std::vector<std::string> ip{path_, "-force", "-batch", "-"};
  if (is_v6) ip.insert(ip.begin() + 1, "-6");
  const ProgramResult done = run_(ip, input);
  // For each command that fails, ip prints the cause and then this, with the number of the line.
  constexpr std::string_view kFailed = "Command failed -:";
  std::string cause;
  std::istringstream lines(done.output);
  for (std::string line; std::getline(lines, line);) {
    size_t number = 0;
    if (line.starts_with(kFailed)) std::from_chars(&line[kFailed.size()], line.data() + line.size(), number);
    if (number >= 1 && number <= commands.size()) errors[number - 1] = std::exchange(cause, "");
    if (number == 0) cause = line.starts_with("Error: ") ? line.substr(line.find(' ') + 1) : line;
  }
  if (!done.error.empty() && (errors.empty() || !cause.empty())) {
    error = failure_of(done);
    for (size_t i = 0; i < commands.size(); ++i) errors.emplace(i, error);
  }
  return errors;
}

}  // namespace patronus::ctl::routing
