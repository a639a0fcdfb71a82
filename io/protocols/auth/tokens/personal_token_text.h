// The secret of a user's personal token: "patronus_pat_" and 43 characters.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

[[nodiscard]] std::string new_personal_token(Crypto& crypto);
[[nodiscard]] bool is_personal_token(std::string_view text);
// The ID under which the token is stored. It doesn't reveal the secret.
[[nodiscard]] std::string personal_token_id(std::string_view secret, Crypto& crypto);
// Finds a personal token in an Authorization header: after any scheme, or as the user name or password of
// Basic. Clients differ in where they put a token, and it must never be passed on to an application. So any
// text with the token's prefix counts, even if it is malformed.
[[nodiscard]] std::optional<std::string> personal_token_in(std::string_view authorization);

}  // namespace patronus::auth
