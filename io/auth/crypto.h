// The cryptography that accounts and sessions need, as an interface: production uses OpenSSL
// (openssl_crypto.h), the simulator a fast version that depends only on a seed (sim/world/sim_crypto.h).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::auth {

inline constexpr size_t kSigningKeyBytes = 32;  // both public and private, RFC 8032 section 5.1.5
inline constexpr size_t kSignatureBytes = 64;
inline constexpr size_t kMacBytes = 32;

struct KeyPair {
  std::string public_key;
  std::string private_key;
};

// Used by one thread at a time. All nodes of a cluster have the same cluster secret, so any node can decrypt
// and check what another one has encrypted or authenticated.
class Crypto {
 public:
  Crypto() = default;
  virtual ~Crypto() = default;
  Crypto(const Crypto&) = delete;
  Crypto& operator=(const Crypto&) = delete;

  // Unpredictable random bytes.
  [[nodiscard]] virtual std::string random(size_t bytes) = 0;

  // A new Ed25519 key pair (RFC 8032).
  [[nodiscard]] virtual KeyPair make_signing_key() = 0;

  // The signature, kSignatureBytes long; empty if `private_key` is not a valid key.
  [[nodiscard]] virtual std::string sign(std::string_view private_key, std::string_view bytes) = 0;

  // False if the signature is wrong, or if the key or signature is malformed.
  [[nodiscard]] virtual bool verify(std::string_view public_key, std::string_view bytes,
                                    std::string_view signature) = 0;

  // Encrypts and authenticates up to limits::kWrappedPlainBytesMax bytes with a key derived from the cluster
  // secret. `associated` is authenticated but not stored: unwrap() needs the same value, so encrypted bytes
  // can't be moved to another place.
  [[nodiscard]] virtual std::string wrap(std::string_view plain, std::string_view associated) = 0;

  // nullopt if any byte of the two has changed, or if the cluster secret is a different one.
  [[nodiscard]] virtual std::optional<std::string> unwrap(std::string_view wrapped,
                                                          std::string_view associated) = 0;

  // A message authentication code, kMacBytes long, with a key derived from the cluster secret and `label`. A
  // code for one label is useless for another. Compare it with equal_secret().
  [[nodiscard]] virtual std::string mac(std::string_view label, std::string_view bytes) = 0;
};

}  // namespace patronus::auth
