// Access tokens: JSON Web Tokens (RFC 7519) in compact form (RFC 7515), signed with EdDSA on Ed25519 (RFC
// 8037). All other algorithms, including "none", are refused before any key is looked up.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

struct Claims {
  std::string iss;   // the cluster that issued it
  std::string sub;   // the user's id
  std::string sid;   // the session's id
  int64_t iat = 0;   // when it was issued, in seconds since the Unix epoch
  int64_t exp = 0;   // when it expires, likewise
  std::string role;  // when the token was issued; for clients to show, never for decisions
  int64_t rev = 0;   // the revision that a node's state needs to check the token

  friend bool operator==(const Claims&, const Claims&) = default;
};

struct ParsedToken {
  std::string kid;  // the key that the token says it was signed with
  Claims claims;
  std::string signing_input;
  std::string signature;  // kSignatureBytes
};

// Returns the signed token; empty if `private_key` is not a valid key. parse_token() accepts it only if
// strings in `claims` have 1 to limits::kTokenClaimBytesMax bytes of UTF-8, and `kid` 1 to
// limits::kTokenKeyIdBytesMax.
[[nodiscard]] std::string sign_token(const Claims& claims, std::string_view kid, std::string_view private_key,
                                     Crypto& crypto);

// Parses a token without checking its signature: call verify_token() before trusting the claims. Otherwise
// returns the reason, for the client.
//
// Refused are: more than limits::kTokenBytesMax bytes; anything but three non-empty parts in strict
// base64url; JSON that isn't strict; header members other than alg (EdDSA), kid and typ (JWT), so also crit;
// claims that are missing or have the wrong type. Unknown claims are ignored (RFC 7519 section 4), so that
// older nodes accept the tokens of newer ones.
Result<ParsedToken> parse_token(std::string_view text);

[[nodiscard]] bool verify_token(const ParsedToken& token, std::string_view public_key, Crypto& crypto);

// No tolerance for clock differences. A token issued in the future is accepted: its times are the cluster's,
// which a node's clock may lag behind, and its session decides.
[[nodiscard]] bool has_expired(const Claims& claims, WallTime now);

struct VerificationKey {
  std::string kid;
  std::string public_key;  // kSigningKeyBytes
};

// The keys as a JWK set (RFC 7517 section 5, RFC 8037 section 2), for /.well-known/jwks.json.
[[nodiscard]] std::string jwks(const std::vector<VerificationKey>& keys);

}  // namespace patronus::auth
