// Verifies the second factor of a login: a code or a passkey. The result is a LoginProof, which the state
// machine accepts only once.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/base/json/fields.h"
#include "io/protocols/auth/webauthn.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/service.h"

namespace patronus::api {

struct SecondFactor {
  std::string code;                             // empty: none
  std::optional<contract::PasskeyUse> passkey;  // decoded
};
// Decodes `text` from base64url in place. If that fails, adds an error for the field `name`.
void decode_field(json::Fields& in, std::string_view name, std::string& text);
// Calls decode_field() for each field of `use`. In errors, `prefix` precedes the field names.
void decode_passkey_use(json::Fields& in, contract::PasskeyUse& use, const std::string& prefix);

// Call this after the password was verified. Wrong guesses are rate-limited.
Checked<LoginProof> check_second_factor(AccountService& node, const Visitor& visitor, const User& user,
                                        const SecondFactor& factor, Now now);
// The message for the user when the state machine rejects a valid proof as already used.
[[nodiscard]] std::string why_used(const LoginProof& proof);

// Fails unless public_url has a host name, which WebAuthn requires.
Checked<auth::RelyingParty> site_of_passkeys(const AccountService& node);
// A new challenge that expires after limits::kChallengeLife.
[[nodiscard]] Challenge next_challenge(AccountService& node, Now now);

}  // namespace patronus::api
