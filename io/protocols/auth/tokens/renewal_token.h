// Proves to a node that a request for a new certificate comes from a member. It is a code of the request with
// the cluster secret, so nothing is stored and the code is valid for this request only.
#pragma once

#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// `request` is the request's body, exactly as sent.
[[nodiscard]] std::string renewal_token(std::string_view request, Crypto& crypto);

}  // namespace patronus::auth
