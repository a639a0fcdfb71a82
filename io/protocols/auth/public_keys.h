// Checks signatures of others, with OpenSSL: of passkeys, and of an OpenID Connect provider. A key is a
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
// nullopt if it is no key of these kinds.
[[nodiscard]] std::optional<KeyKind> kind_of_key(std::string_view key);

// From big-endian numbers. Empty if they aren't a key of that kind.
[[nodiscard]] std::string rsa_key(std::string_view modulus, std::string_view exponent);
// `curve` is P-256, P-384 or P-521.
[[nodiscard]] std::string curve_key(const std::string& curve, std::string_view x, std::string_view y);
[[nodiscard]] std::string ed25519_key(std::string_view point);

struct Signing {
  const char* digest = "SHA256";  // Ed25519 has its own
  bool is_pss = false;            // the padding of RSA; otherwise that of PKCS #1 v1.5
};
// A signature of ECDSA is in DER, as WebAuthn has it.
[[nodiscard]] bool is_signed_by(std::string_view key, std::string_view bytes, std::string_view signature,
                                const Signing& how = {});
// Turns the two numbers of an ECDSA signature (RFC 7518 section 3.4) into DER. Empty if it has no curve's
// size.
[[nodiscard]] std::string der_signature(std::string_view numbers);

}  // namespace patronus::auth
