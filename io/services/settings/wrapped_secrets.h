// The values in the state that are encrypted (wrapped) with the cluster secret, apart from the signing key.
// After a switch of the secret, the leader re-encrypts them. The previous secret can't be retired until then.
#pragma once

#include <vector>

#include "core/state/state_view.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::api {

// Returns a write for each value that isn't encrypted with the active secret yet.
[[nodiscard]] std::vector<BatchOp> rewrapped_secrets(const StateView& state, auth::ClusterSecrets& secrets);

}  // namespace patronus::api
