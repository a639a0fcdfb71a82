// Serves the requests of site agents.
#pragma once

#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::api {

// Returns the hash that is stored for an invitation's secret or an agent's credential. Both are random, so a
// fast hash is enough. The hash doesn't depend on the cluster secret, which may be rotated.
[[nodiscard]] std::string site_secret_hash(std::string_view secret, auth::Crypto& crypto);
[[nodiscard]] std::string site_invitation_id(std::string_view secret_hash);

}  // namespace patronus::api
