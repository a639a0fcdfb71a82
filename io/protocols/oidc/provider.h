// What a provider publishes (OpenID Connect Discovery 1.0, RFC 7517), and the requests that it takes (OpenID
// Connect Core 1.0 section 3.1, with PKCE of RFC 7636). Error messages are meant for users.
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
inline constexpr std::string_view kEntra = "https://login.microsoftonline.com/";  // followed by the tenant

// RFC 7518 section 3.1, RFC 8037 and RFC 9864.
struct Algorithm {
  std::string_view name;
  auth::KeyKind key;
  auth::Signing signing = {};
};
// Null for unsupported algorithms, including all without a public key, such as HS256 and none.
[[nodiscard]] const Algorithm* algorithm_named(std::string_view name);

struct Key {
  std::string id;         // may be empty
  std::string algorithm;  // empty: any algorithm that fits the key's type
  std::string der;
};

struct Provider {
  std::string issuer;  // as the provider spells it in its metadata
  std::string authorization_endpoint;
  std::string token_endpoint;
  std::string jwks_uri;
  std::string userinfo_endpoint;  // may be empty
  Claims metadata;
  std::vector<Key> keys = {};
};

[[nodiscard]] WebRequest metadata_request(const Settings& settings);
// Parses the discovery document. The result has no keys yet; see read_keys().
Result<Provider> read_metadata(const Settings& settings, std::string_view text);
// Parses a JWK set. Returns only the supported signing keys.
[[nodiscard]] std::vector<Key> read_keys(std::string_view text);

// One login attempt. The nonce and the PKCE verifier are derived from `state` and a secret that only the
// browser has, so no node needs to store anything.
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
// The value of `prompt` that makes the provider ask for an account instead of using the one that is logged
// in.
[[nodiscard]] std::string prompt_for_another_account(const Provider& provider);
[[nodiscard]] WebRequest token_request(const Settings& settings, const Provider& provider,
                                       const Attempt& attempt, std::string_view code,
                                       std::string_view client_secret);
// nullopt if the token can't be sent in a header.
[[nodiscard]] std::optional<WebRequest> userinfo_request(const Provider& provider,
                                                         const std::string& access_token);

// True if the token endpoint has rejected the authorization code, as opposed to the client's credentials.
[[nodiscard]] bool refuses_code(const WebAnswer& answer);
// Describes a failed request: "returned status 400, 'invalid_grant'", or "failed: ..." if there was no
// response.
[[nodiscard]] std::string failure_of(const WebAnswer& answer);

}  // namespace patronus::oidc
