// Merges the nodes' views of the load balancers, and reports problems with them.
#pragma once

#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

// Updates a view that a node reported `elapsed` ago, so that it is valid now.
void age_balancers(contract::BalancerList& view, Duration elapsed);
// Merges other nodes' views into `base`, which decides which load balancers are enrolled. A load balancer is
// up if any node receives its reports, and the latest report wins.
[[nodiscard]] contract::BalancerList merged_balancers(
    contract::BalancerList base, const std::vector<const contract::BalancerList*>& others);

// These functions append to `findings`. look_at_reach() reports load balancers that clients can't reach;
// look_at_balancers() runs all checks on the merged views in the nodes' reports.
void look_at_reach(const contract::BalancerList& list, std::vector<Finding>& findings);
void look_at_balancers(const std::vector<Examined>& examined, std::vector<Finding>& findings);

}  // namespace patronus::findings
