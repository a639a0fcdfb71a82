// The certificate that load balancers present to clients, and the key of the ACME account that renews it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace patronus::tls {

struct ServedInfo {
  std::string fingerprint;  // SHA-256, in hexadecimal
  std::string issuer;       // printable ASCII, at most 128 bytes
  std::vector<std::string> names;
  int64_t not_before = 0;  // Unix seconds
  int64_t not_after = 0;
};
// Describes the first certificate in a PEM text; nullopt if there is none.
[[nodiscard]] std::optional<ServedInfo> served_info(std::string_view pem);

struct Served {
  std::string chain;  // only the certificates, each before its issuer
  std::string key;    // PKCS #8
  ServedInfo info;
};
// Checks that HAProxy can serve this chain with this key, and that clients can accept it at `now_s`. The
// texts may have a byte order mark, CRLF and other PEM blocks, and the certificates may be in any order. An
// error is a sentence about "the chain" and "the key".
Result<Served> check_served(std::string_view chain, std::string_view key, int64_t now_s);

// The SHA-256 of the public key in a signing request, in hexadecimal; empty if the request is invalid.
[[nodiscard]] std::string requested_key_name(std::string_view request);

struct AccountKey {
  std::string key;         // EC P-256 as PKCS #8, in PEM form
  std::string thumbprint;  // RFC 7638, in base64url
};
// nullopt only if memory is short.
[[nodiscard]] std::optional<AccountKey> make_account_key();

// Returns the public part of an AccountKey::key as a JSON Web Key, in the canonical form of RFC 7638.
Result<std::string> account_jwk(std::string_view key);
// Signs `bytes` with an AccountKey::key, using ES256 (RFC 7518 section 3.4).
Result<std::string> account_signature(std::string_view key, std::string_view bytes);

}  // namespace patronus::tls
