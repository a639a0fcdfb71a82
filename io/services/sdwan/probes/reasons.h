// Explains why a path has its status, why a pair (a policy with one source site) uses it or not, and what the
// agents have applied. The dashboard and the command line show these texts unchanged.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/site_agents.h"
#include "core/state/sdwan/tables.h"

namespace patronus::sdwan {

// Both need the address of one of the site's uplinks. describe_uplink() returns text for a message, such as:
// the lte uplink of site "Bern" (192.0.2.1:7700).
[[nodiscard]] const std::string& uplink_type(const Site& site, const std::string& address);
[[nodiscard]] std::string describe_uplink(const Site& site, const std::string& address);
// Returns false if the site has no uplinks, or one of them has not been probed yet.
[[nodiscard]] bool are_all_uplinks_down(const Tables& tables, const Site& site);

// Says why the path is degraded or down. Empty for a path that is up.
[[nodiscard]] std::string status_reason(const Tables& tables, const PathVerdict& path);

[[nodiscard]] Compliance compliance_of(const Tables& tables, const PolicyPair& pair);
[[nodiscard]] std::string_view compliance_text(Compliance compliance);
// Says why the pair has no selected path.
[[nodiscard]] std::string no_path_reason(const Tables& tables, const PolicyPair& pair);

// Returns an uplink that a policy with `prefer cost` avoids only because it has no cost configured.
// missing_cost_text() describes that uplink, or returns an empty string.
[[nodiscard]] std::optional<EndpointKey> line_losing_without_cost(const Tables& tables,
                                                                  const PolicyPair& pair);
[[nodiscard]] std::string missing_cost_text(const Tables& tables, const PolicyPair& pair);

struct PathUse {
  std::string_view use;  // a value of contract::PathChoice::use, such as "standby"
  std::string why;
};
// Explains the paths of one pair. Valid until the tables change.
class PairReasons {
 public:
  PairReasons(const Tables& tables, const PolicyPair& pair, int64_t now_lease_ms);
  // `path` is null if it has not been measured yet.
  [[nodiscard]] PathUse use_of(const PathVerdict* path) const;

 private:
  [[nodiscard]] std::string standby_reason(const PathVerdict& path) const;

  const Tables& tables_;
  const PolicyFields& policy_;
  const PathVerdict* best_;
  const PathVerdict* selected_ = nullptr;
  int64_t hold_left_ms_ = 0;
  uint64_t second_choice_ = 0;
  std::string missing_cost_;
};

// Describes what the agent at one end of a pair has applied. `has_path` is true if the pair has a selected
// path. `second_choice` is the number of the path that is used while none meets the limits, or 0.
[[nodiscard]] std::string routing_text(const EndRouting& routing, bool has_path, uint64_t second_choice = 0);

}  // namespace patronus::sdwan
