// Finds sites that would route overlapping networks for two policies of the same priority. The source of a
// pair routes the policy's networks, and its destination routes those of the source.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/work.h"
#include "core/state/sdwan/tables.h"

namespace patronus::sdwan {

struct Overlap {
  std::string site;  // the site's id; the policies are ids too
  std::string policy;
  std::string other_policy;  // may be the same: two sites with its tag have overlapping networks
  std::string text;
};

// Returns at most one overlap for each site, and at most one for each combination of two policies.
[[nodiscard]] std::vector<Overlap> find_overlaps(const Tables& tables, WorkMeter& meter);

// The first overlap with another policy that these changes would bring. A step that leaves its policy's
// sites, networks and priority as they are brings none. Overlap::policy is the id of a step.
[[nodiscard]] std::optional<Overlap> first_new_overlap(const Tables& tables,
                                                       const ImportPlan<PolicyFields>& plan,
                                                       WorkMeter& meter);

}  // namespace patronus::sdwan
