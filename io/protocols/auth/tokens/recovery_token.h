// Tokens for an operator who can't be authenticated as a user: the cluster has lost its majority, or the only
// administrator has forgotten the password. They are derived from the cluster secret.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// Permits reading what is left of the cluster with this id (in hexadecimal).
[[nodiscard]] std::string recovery_token(std::string_view cluster_id, Crypto& crypto);
// Permits this node to continue alone from exactly this end of its log. A captured token is useless for
// anything else.
[[nodiscard]] std::string founding_token(std::string_view cluster_id, std::string_view node,
                                         uint64_t last_term, uint64_t last_index, Crypto& crypto);
// Permits exactly this request to recover a user. `body` is the request's body as sent.
[[nodiscard]] std::string user_recovery_token(std::string_view cluster_id, std::string_view body,
                                              Crypto& crypto);

}  // namespace patronus::auth
