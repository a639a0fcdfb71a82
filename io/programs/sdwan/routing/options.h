// The routing options of `site join`. Only the operator of the site's machine sets them; the cluster can't
// change them.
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

// Stored as JSON in the agent's configuration file.
struct RoutingOptions {
  BODY();
  std::vector<std::string> FIELD(networks);  // the networks that may be routed; empty: routing is off
  std::string FIELD(program);  // the absolute path of the route program; empty: use the kernel's table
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

// Validates and normalizes the options: networks get their canonical form, and the program an absolute path.
// Throws Stop if an option is invalid or a required program is not installed.
[[nodiscard]] RoutingOptions checked(RoutingOptions options);

// One line for a person, such as "routes within 10.0.0.0/8, in table 7700".
[[nodiscard]] std::string describe(const RoutingOptions& options);

}  // namespace patronus::ctl::routing
