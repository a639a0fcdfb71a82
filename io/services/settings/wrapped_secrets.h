// What the state has encrypted with the cluster secret, besides the signing key. After a switch of the secret
// the leader encrypts each of these again, and the previous secret can't be retired until it has.
#pragma once

#include <vector>

#include "core/state/state_view.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::api {

// A write for each that the active secret doesn't open yet.
[[nodiscard]] std::vector<BatchOp> rewrapped_secrets(const StateView& state, auth::ClusterSecrets& secrets);

}  // namespace patronus::api
