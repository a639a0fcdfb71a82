// Invitation links, with which users choose their own password. A pending invitation is stored instead of the
// user's password hash, in a form that no password matches. So setting a password invalidates the invitation,
// and of two concurrent requests only one succeeds.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

struct Invitation {
  std::string token;   // for the link: the user's id and a secret
  std::string stored;  // the expiry time, a hash of the token, and optionally the inviter's ID
};
[[nodiscard]] Invitation make_invitation(std::string_view user_id, int64_t expires_wall_ms, Crypto& crypto,
                                         std::string_view inviter = {});

// The id of the user that the token claims to be for.
[[nodiscard]] std::string_view invited_user(std::string_view token);
// The expiry time in Unix milliseconds; nullopt if `stored` is a password hash and not an invitation.
[[nodiscard]] std::optional<int64_t> invitation_end(std::string_view stored);
// The inviter's ID; empty if none is stored.
[[nodiscard]] std::string_view inviter_in(std::string_view stored);
// True if the token matches the stored invitation. Doesn't check the expiry time.
[[nodiscard]] bool is_invitation_of(std::string_view token, std::string_view stored, Crypto& crypto);

}  // namespace patronus::auth
