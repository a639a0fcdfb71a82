// The certificate that all load balancers share: from an operator's files, or obtained by ACME.
#pragma once

#include <optional>

#include "io/node/operations/problem.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/services/cluster/records/balancer_records.h"

namespace patronus::api {

struct ClusterService;

// Call it when the load balancers' names change. With ACME, adds a new order for the names in `desired` to
// `change`. Fails if a shared certificate would be left without a host name.
[[nodiscard]] std::optional<Problem> follow_front_names(const StateView& state, const FrontSettings& desired,
                                                        JoinChange& change);
// With ACME, adds a new account key and a renewal to `change`. The load balancers respond to every challenge
// for the account key, so a removed load balancer could obtain certificates with the old key.
[[nodiscard]] std::optional<Problem> replace_acme_keys(const ClusterService& node, JoinChange& change);

}  // namespace patronus::api
