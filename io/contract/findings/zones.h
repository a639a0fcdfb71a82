// Whether the cluster survives the loss of a zone, and what would help.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::findings {

// `status` is a complete one. The sentence is empty if no voter has a zone, or if nobody can write anyway.
[[nodiscard]] std::string zone_sentence(const contract::ClusterStatus& status);
void look_at_zones(const contract::ClusterStatus& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
