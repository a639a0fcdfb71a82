// The agents of enrolled load balancers.
#pragma once

#include <optional>
#include <string>
#include <variant>

#include "io/node/operations/call.h"
#include "io/node/operations/problem.h"
#include "io/node/operations/view.h"
#include "io/services/cluster/records/balancer_records.h"

namespace patronus::api {

struct BalancerAgent {
  std::string name;
  StoredBalancer stored;
};
// Who has sent the request, according to this node's state. Plain HTTP is refused.
Checked<BalancerAgent> agent_of(const View& node, const Call& call);
// For a change that is planned again: a refusal if the agent has been removed or replaced since its request.
[[nodiscard]] std::optional<Problem> check_still_enrolled(const View& node, const BalancerAgent& agent);

}  // namespace patronus::api
