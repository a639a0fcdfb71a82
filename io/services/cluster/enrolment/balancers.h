// The load balancers as the other services see them (README.md).
#pragma once

#include <optional>
#include <string>

#include "io/contract/cluster/balancer_views.h"
#include "io/node/operations/problem.h"
#include "io/services/cluster/records/balancer_records.h"
#include "io/services/cluster/service.h"

namespace patronus::api {

// Call it after each event. Returns true if `settings` may have changed.
[[nodiscard]] bool follow_balancers(ClusterService& node, SettingsInUse& settings, Now now);
// Notes a request for /health/ready if it is a health check of HAProxy.
void note_health_check(ClusterService& node, const Call& call, Now now);

// This node's view of the load balancers, merged with the reports of the other nodes.
[[nodiscard]] contract::BalancerList known_balancers(const ClusterService& node, Now now);
// For this node's report; nullopt if it knows of no load balancer.
[[nodiscard]] std::optional<contract::BalancerList> reported_balancers(const ClusterService& node, Now now);
// In Prometheus's text format.
[[nodiscard]] std::string balancer_metrics(const ClusterService& node, Now now);

// Fails if `desired` conflicts with an application's host or with a machine's address.
[[nodiscard]] std::optional<Problem> check_front_settings(const ClusterService& node,
                                                          const FrontSettings& desired);

}  // namespace patronus::api
