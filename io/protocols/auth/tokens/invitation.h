// Links with which users choose their own password. An open invitation is stored in the place of the user's
// password, in a form that no password matches. So setting a password ends it, and the log lets only one of
// two requests do that.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

struct Invitation {
  std::string token;   // for the link: the user's id and a secret
  std::string stored;  // its end, a hash of the token, and perhaps the inviter's id
};
[[nodiscard]] Invitation make_invitation(std::string_view user_id, int64_t expires_wall_ms, Crypto& crypto,
                                         std::string_view inviter = {});

// The id of the user that the token claims to be for.
[[nodiscard]] std::string_view invited_user(std::string_view token);
// nullopt if this is a password.
[[nodiscard]] std::optional<int64_t> invitation_end(std::string_view stored);
// Empty if none is stored.
[[nodiscard]] std::string_view inviter_in(std::string_view stored);
// Also if it has expired.
[[nodiscard]] bool is_invitation_of(std::string_view token, std::string_view stored, Crypto& crypto);

}  // namespace patronus::auth
