// The certificate that all load balancers share: from an operator's files, or obtained by ACME.
#pragma once

#include <optional>

#include "io/node/operations/problem.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/services/cluster/records/balancer_records.h"

namespace patronus::api {

struct ClusterService;

// With ACME, adds to `change` that a certificate for the names in `wanted` is obtained. A shared certificate
// must keep a host name.
[[nodiscard]] std::optional<Problem> follow_front_names(const StateView& state, const FrontSettings& desired,
                                                        JoinChange& change);
// With ACME, adds to `change` that the account gets another key, and the certificate is renewed. The load
// balancers answer every challenge for the account's key, so a removed one could get certificates with it.
[[nodiscard]] std::optional<Problem> replace_acme_keys(const ClusterService& node, JoinChange& change);

}  // namespace patronus::api
