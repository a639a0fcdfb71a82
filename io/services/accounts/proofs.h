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

struct PasskeyUse {
  std::string id;
  std::string user;
  std::string client_data;
  std::string authenticator_data;
  std::string signature;
};
inline const Object kPasskeyUse{
    "PasskeyUse",
    {{"id", kText, "The credential's rawId. All fields are in base64url."},
     {"user", optional(kText), "The response's userHandle; needed without a password."},
     {"client_data", kText, "Its clientDataJSON."},
     {"authenticator_data", kText},
     {"signature", kText}}};

struct SecondFactor {
  std::string code;  // empty: none
  std::optional<PasskeyUse> passkey;
};
// From the fields `code` and `passkey`.
[[nodiscard]] SecondFactor read_second_factor(json::Fields& in);
// Decodes a field in base64url.
[[nodiscard]] std::string required_bytes(json::Fields& in, std::string_view name);

// For a user who has given the right password. Wrong guesses are limited.
[[nodiscard]] std::variant<LoginProof, Problem> check_second_factor(AccountService& node,
                                                                    const Visitor& visitor, const User& user,
                                                                    const SecondFactor& factor, Now now);
// For the user, if the log refuses a proof that was right.
[[nodiscard]] std::string why_used(const LoginProof& proof);

// An error unless public_url names a site that passkeys can be for.
[[nodiscard]] std::variant<auth::RelyingParty, Problem> site_of_passkeys(const AccountService& node);
// A challenge that works for limits::kChallengeLife.
[[nodiscard]] Challenge next_challenge(AccountService& node, Now now);

}  // namespace patronus::api
