// Says why a path has its status, why a pair uses it or doesn't, and what the agents have made of that. The
// pages and the command line show these texts as they are.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/site_agents.h"
#include "core/state/sdwan/tables.h"

namespace patronus::sdwan {

// Empty for a path that is up.
[[nodiscard]] std::string status_reason(const Tables& tables, const PathVerdict& path);

[[nodiscard]] Compliance compliance_of(const Tables& tables, const PolicyPair& pair);
[[nodiscard]] std::string_view compliance_text(Compliance compliance);
// For a pair without a selected path.
[[nodiscard]] std::string no_path_reason(const Tables& tables, const PolicyPair& pair);

// A line that a policy with `prefer cost` passes over because it has no cost, and a clause that says so.
[[nodiscard]] std::optional<EndpointKey> line_losing_without_cost(const Tables& tables,
                                                                  const PolicyPair& pair);
[[nodiscard]] std::string missing_cost_text(const Tables& tables, const PolicyPair& pair);

struct PathUse {
  std::string_view use;  // contract::PathChoice
  std::string why;
};
// Explains the paths of one pair. Valid until the tables change.
class PairReasons {
 public:
  PairReasons(const Tables& tables, const PolicyPair& pair, int64_t now_lease_ms);
  // `path` is null if it has no result.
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

// `has_path`: the pair has a selected path.
[[nodiscard]] std::string routing_text(const EndRouting& routing, bool has_path, uint64_t second_choice = 0);

}  // namespace patronus::sdwan
