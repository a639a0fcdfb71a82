// The ports for Redis and etcd clients: what applications and load balancers learn about them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/state/operations.h"
#include "core/state/state_view.h"
#include "io/contract/cluster/joins.h"

namespace patronus::api {

// Adds the ports that the cluster's settings have turned on, and where `answer.nodes` serve them.
void add_client_ports(const StateView& state, contract::JoinAnswer& answer);
// A write that records where a load balancer serves Redis clients; nullopt if that is recorded. Port 0: it
// serves none.
[[nodiscard]] std::optional<BatchOp> missing_balancer_port(const StateView& state, const std::string& host,
                                                           uint16_t port);

}  // namespace patronus::api
