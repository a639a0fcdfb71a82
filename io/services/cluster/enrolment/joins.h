// Lets machines join the cluster with a token. Administrators create tokens; a machine that sends one
// receives a certificate and everything else that its node, or its load balancer, needs. The authority that
// signs these certificates can't sign other authorities. It is kept in the replicated state, with its key
// encrypted under the cluster secret, so any node can answer. The root's key is not needed.
#pragma once

#include <optional>
#include <variant>

#include "core/state/state_view.h"
#include "io/node/operations/problem.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/services/cluster/records/join_settings.h"

namespace patronus::contract {
struct JoinAnswer;
}  // namespace patronus::contract

namespace patronus::api {

struct ClusterService;

// Fills in the authority and the time, and returns the certificate with that of its issuer.
Checked<auth::NodeIssuer::Issued> sign_for_machine(const ClusterService& node, auth::NodeIssuer::Asked asked,
                                                   Now now);
// Adds where clients reach the members, also for Redis and etcd.
void add_nodes_for_balancer(const ClusterService& node, contract::JoinAnswer& answer);

// The authority from this node's files, if it must be written to the state: the state has none, or one that
// expires earlier. Once the state has it, this node forgets the files' content.
[[nodiscard]] std::optional<BatchOp> missing_authority(JoinSettings& settings, const StateView& store,
                                                       auth::Crypto& crypto);

// The error if the state has no authority.
[[nodiscard]] Problem no_node_authority();

}  // namespace patronus::api
