// Proves to a node that a request for a new certificate comes from a member. It is a code of the request with
// the cluster secret, so nothing is stored and the code is valid for this request only.
#pragma once

#include <string>
#include <string_view>

#include "io/base/json/base64.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// `request` is the request's body, exactly as sent.
[[nodiscard]] inline std::string renewal_token(std::string_view request, Crypto& crypto) {
  return json::base64url_encode(crypto.mac("renewal", request));
}

}  // namespace patronus::auth
