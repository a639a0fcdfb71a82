// Checks the tokens that a provider signs: ID tokens (OpenID Connect Core 1.0 section 3.1.3.7) and logout
// tokens (Back-Channel Logout 1.0 section 2.6).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/protocols/oidc/claims.h"
#include "io/protocols/oidc/provider.h"

namespace patronus::oidc {

struct TokenFault {
  std::string reason;
  bool lacks_key = false;  // no known key fits; the provider may have rotated its keys
};
using CheckedToken = Result<Claims, TokenFault>;

struct Recipient {
  const Provider& provider;
  std::string_view client_id;
  int64_t wall_ms = 0;
};

// Verifies an ID token and returns its claims, which always include `sub`.
CheckedToken check_id_token(std::string_view token, const Recipient& to, std::string_view nonce);
// Parses a userinfo response: JSON or a signed JWT (section 5.3.2). The claims are null if it is neither.
CheckedToken check_userinfo(std::string_view body, const Recipient& to);
// Verifies a logout token and returns its claims, which include `sub`, `sid` or both.
CheckedToken check_logout_token(std::string_view token, const Recipient& to);
// For how long a node may still accept the logout token that has these claims.
[[nodiscard]] int64_t logout_ms_left(const Claims& claims, int64_t wall_ms);

}  // namespace patronus::oidc
