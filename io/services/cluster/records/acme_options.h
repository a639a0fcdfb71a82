// The stored ACME options for DNS-01 and external account binding, from cluster version 4 on. They have their
// own record, so that the certificate's record keeps its format.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/state_view.h"
#include "io/base/json/fields.h"
#include "io/contract/cluster/balancer_agent.h"
#include "io/contract/cluster/balancers.h"
#include "io/protocols/auth/cluster_secrets.h"
#include "io/services/cluster/records/join_writes.h"

namespace patronus::api {

// In kJoinNamespace. It is written only together with kFrontCertificateKey.
inline constexpr std::string_view kAcmeOptionsKey = "front.acme";

// Empty with HTTP-01.
[[nodiscard]] std::string acme_dns_provider(const StateView& state);

// Normalizes these fields of a request, and reports those that are invalid.
void check_acme_options(json::Fields& in, contract::AcmeRequest& request);
// The serialized record with the requested options; nullopt if nothing changes. The caller then orders a
// certificate immediately, so that wrong credentials are noticed before the next renewal.
Checked<std::optional<std::string>> changed_acme_options(const StateView& state,
                                                         const contract::AcmeRequest& request,
                                                         bool is_other_authority, auth::Crypto& crypto);
void erase_acme_options(const StateView& state, JoinChange& change);
// Copies the options into `task`. Returns false if this node can't decrypt them.
[[nodiscard]] bool add_acme_options(const StateView& state, auth::Crypto& crypto, contract::AcmeTask& task);

// Returns the write that re-encrypts the record's secrets with the active cluster secret; nullopt if none is
// needed.
[[nodiscard]] std::optional<BatchOp> rewrapped_acme_options(const StateView& state,
                                                            auth::ClusterSecrets& secrets);

}  // namespace patronus::api
