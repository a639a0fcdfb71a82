// Checks what a login shows besides a password: a code or a passkey. The log then decides whether it was
// used.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "io/base/json/fields.h"
#include "io/protocols/auth/webauthn.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

struct SecondFactor {
  std::string code;                             // empty: none
  std::optional<contract::PasskeyUse> passkey;  // decoded
};
// Decodes a field in base64url.
void decode_field(json::Fields& in, std::string_view name, std::string& text);
// The same for all its fields. In errors, `prefix` precedes their names.
void decode_passkey_use(json::Fields& in, contract::PasskeyUse& use, const std::string& prefix);

// For a user who has given the right password. Wrong guesses are limited.
Checked<LoginProof> check_second_factor(AccountService& node, const Visitor& visitor, const User& user,
                                        const SecondFactor& factor, Now now);
// For the user, if the log refuses a proof that was right.
[[nodiscard]] std::string why_used(const LoginProof& proof);

// An error unless public_url names a site that passkeys can be for.
Checked<auth::RelyingParty> site_of_passkeys(const AccountService& node);
// A challenge that works for limits::kChallengeLife.
[[nodiscard]] Challenge next_challenge(AccountService& node, Now now);

}  // namespace patronus::api
