// What several nodes know of the load balancers together, and what is wrong with them.
#pragma once

#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

// Makes a view that a node has reported `elapsed` ago true for the present.
void age_balancers(contract::BalancerList& view, Duration elapsed);
// Adds what other nodes have heard to `base`, which says who is enrolled. A load balancer is up if any node
// hears it, and the latest report counts.
[[nodiscard]] contract::BalancerList merged_balancers(
    contract::BalancerList base, const std::vector<const contract::BalancerList*>& others);

// By the nodes' reports.
void look_at_reach(const contract::BalancerList& list, std::vector<Finding>& findings);
void look_at_balancers(const std::vector<Examined>& examined, std::vector<Finding>& findings);

}  // namespace patronus::findings
