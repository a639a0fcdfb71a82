// What a provider publishes (OpenID Connect Discovery 1.0, RFC 7517), and the requests that it takes (OpenID
// Connect Core 1.0 section 3.1, with PKCE of RFC 7636). A failure is a text for people.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/base/web_request.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/oidc/claims.h"
#include "io/protocols/oidc/settings.h"

namespace patronus::oidc {

inline constexpr std::string_view kGoogle = "https://accounts.google.com";
inline constexpr std::string_view kEntra = "https://login.microsoftonline.com/";  // and the tenant

// RFC 7518 section 3.1, RFC 8037 and RFC 9864.
struct Algorithm {
  std::string_view name;
  auth::KeyKind key;
  auth::Signing signing = {};
};
// Null for any that has no public key, such as HS256 and none.
[[nodiscard]] const Algorithm* algorithm_named(std::string_view name);

struct Key {
  std::string id;         // may be empty
  std::string algorithm;  // empty: any for its kind
  std::string der;
};

struct Provider {
  std::string issuer;  // as it writes it
  std::string authorization_endpoint;
  std::string token_endpoint;
  std::string jwks_uri;
  std::string userinfo_endpoint;  // may be empty
  Claims metadata;
  std::vector<Key> keys = {};
};

[[nodiscard]] WebRequest metadata_request(const Settings& settings);
// Without keys.
Result<Provider> read_metadata(const Settings& settings, std::string_view text);
// Those that can sign tokens; it skips the others.
[[nodiscard]] std::vector<Key> read_keys(std::string_view text);

// One login. All of it follows from the state and a secret that only the browser has, so no node keeps
// anything.
struct Attempt {
  Attempt(std::string own_state, std::string_view secret, std::string own_redirect_uri);

  std::string state;
  std::string nonce;
  std::string verifier;
  std::string redirect_uri;
};
[[nodiscard]] std::string scopes_for(const Settings& settings, const Provider& provider);
[[nodiscard]] std::string authorization_url(const Settings& settings, const Provider& provider,
                                            const Attempt& attempt);
// The value of `prompt` with which the provider doesn't just take the account that is logged in there.
[[nodiscard]] std::string prompt_for_another_account(const Provider& provider);
[[nodiscard]] WebRequest token_request(const Settings& settings, const Provider& provider,
                                       const Attempt& attempt, std::string_view code,
                                       std::string_view client_secret);
// nullopt if the token can't be sent in a header.
[[nodiscard]] std::optional<WebRequest> userinfo_request(const Provider& provider,
                                                         const std::string& access_token);

// True if the token endpoint objects to the code, and not to the client.
[[nodiscard]] bool refuses_code(const WebAnswer& answer);
// "answered 400: 'invalid_grant', ...", or why there was no answer.
[[nodiscard]] std::string failure_of(const WebAnswer& answer);

}  // namespace patronus::oidc
