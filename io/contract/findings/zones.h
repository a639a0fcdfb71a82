// Whether the cluster survives the loss of a zone, and what would help.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::findings {

// Says whether the cluster survives the loss of any zone. Empty if no voter has a zone, or if writes are
// unavailable anyway. `status` must be the full status that viewers get.
[[nodiscard]] std::string zone_sentence(const contract::ClusterStatus& status);
void look_at_zones(const contract::ClusterStatus& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
