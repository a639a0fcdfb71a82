// What the operator of a site's machine allows the agent to route. Nothing of it comes from the cluster.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/sdwan/site_agent_ops.h"
#include "io/contract/fields.h"

namespace patronus::ctl {
class Verb;
}  // namespace patronus::ctl

namespace patronus::ctl::routing {

inline constexpr int64_t kDefaultTable = 7700;
inline constexpr int64_t kDefaultRulePriority = 30000;

// Stored as a member of the agent's configuration, by its table.
struct RoutingOptions {
  BODY();
  std::vector<std::string> FIELD(networks);  // those that may be routed; empty: routing is off
  std::string FIELD(program);                // an absolute path; empty: the kernel's table
  bool FIELD(dry_run);
  int64_t table_number = kDefaultTable;
  ROW("table", table_number);
  int64_t FIELD_OR(rule_priority, kDefaultRulePriority);
  bool FIELD(wireguard);

  [[nodiscard]] bool uses_kernel() const { return mode() == RoutingMode::kOn && program.empty(); }
  [[nodiscard]] RoutingMode mode() const {
    if (networks.empty()) return RoutingMode::kOff;
    return dry_run ? RoutingMode::kDryRun : RoutingMode::kOn;
  }
  friend bool operator==(const RoutingOptions&, const RoutingOptions&) = default;
};

// Adds --route, --wireguard, --route-program, --dry-run, --route-table and --rule-priority.
void add_routing_options(const Verb& verb, RoutingOptions& options);

// Returns the options as they are stored: networks in their usual spelling, and the program's absolute path.
// Throws Stop if one is invalid, or if this machine lacks the program that sets the routes.
[[nodiscard]] RoutingOptions checked(RoutingOptions options);

// One line for a person, such as "routes within 10.0.0.0/8, in table 7700".
[[nodiscard]] std::string describe(const RoutingOptions& options);

}  // namespace patronus::ctl::routing
