// Verifies the signatures of passkeys and of OpenID Connect providers, with OpenSSL. A key is a
// SubjectPublicKeyInfo in DER (RFC 5280 section 4.1). Nothing here is random, so the simulator uses it too.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::auth {

[[nodiscard]] std::string sha256(std::string_view bytes);

enum class KeyKind : uint8_t {
  kRsa,  // of 2,048 to 8,192 bits
  kP256,
  kP384,
  kP521,
  kEd25519,
};
// nullopt if the key is invalid or of an unsupported kind.
[[nodiscard]] std::optional<KeyKind> kind_of_key(std::string_view key);

// These three build a key from its components (big-endian for RSA and EC). They return "" if the components
// are invalid.
[[nodiscard]] std::string rsa_key(std::string_view modulus, std::string_view exponent);
// `curve` is P-256, P-384 or P-521.
[[nodiscard]] std::string curve_key(const std::string& curve, std::string_view x, std::string_view y);
[[nodiscard]] std::string ed25519_key(std::string_view point);

struct Signing {
  const char* digest = "SHA256";  // ignored for Ed25519
  bool is_pss = false;            // RSA uses PSS padding if set, and PKCS #1 v1.5 otherwise
};
// An ECDSA signature must be DER-encoded, as in WebAuthn.
[[nodiscard]] bool is_signed_by(std::string_view key, std::string_view bytes, std::string_view signature,
                                const Signing& how = {});
// Turns the two numbers of an ECDSA signature (RFC 7518 section 3.4) into DER. Empty if their size matches no
// supported curve.
[[nodiscard]] std::string der_signature(std::string_view numbers);

}  // namespace patronus::auth
