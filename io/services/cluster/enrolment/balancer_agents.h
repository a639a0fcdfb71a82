// The agents of enrolled load balancers.
#pragma once

#include <optional>
#include <string>

#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"
#include "io/node/operations/view.h"
#include "io/services/cluster/records/balancer_records.h"

namespace patronus::api {

struct BalancerAgent {
  std::string name;
  StoredBalancer stored;
};
// Authenticates the agent that sent the request, using this node's state. Plain HTTP is refused.
Checked<BalancerAgent> agent_of(const View& node, const Call& call);
// Fails if the agent was removed or replaced after it was authenticated. Call it in each attempt of
// write_planned().
[[nodiscard]] std::optional<Problem> check_still_enrolled(const View& node, const BalancerAgent& agent);

}  // namespace patronus::api
