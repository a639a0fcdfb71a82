// The token for creating the first administrator. It is derived from the cluster secret and the cluster id,
// so every node can print and check it, and no node has to store it.
#pragma once

#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// 24 characters of base64url. `cluster_id` has the id's bytes, always in the same encoding.
[[nodiscard]] std::string setup_token(std::string_view cluster_id, Crypto& crypto);

// Takes constant time.
[[nodiscard]] bool is_setup_token(std::string_view text, std::string_view cluster_id, Crypto& crypto);

}  // namespace patronus::auth
