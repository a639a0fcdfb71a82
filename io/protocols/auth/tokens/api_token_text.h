// The secret of a program's token, as the program sends it: "patronus_" and 43 characters. The prefix lets
// tools that look for published secrets find it.
#pragma once

#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

[[nodiscard]] std::string new_api_token(Crypto& crypto);
[[nodiscard]] bool is_api_token(std::string_view bearer);
// The name under which the token is stored. It doesn't reveal the secret.
[[nodiscard]] std::string api_token_id(std::string_view bearer, Crypto& crypto);

}  // namespace patronus::auth
