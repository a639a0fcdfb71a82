// The cryptography that accounts and sessions need, as an interface: production uses OpenSSL
// (openssl_crypto.h), the simulator a fast version that depends only on a seed (sim/world/sim_crypto.h).
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "io/protocols/auth/secret.h"

namespace patronus::auth {

inline constexpr size_t kSigningKeyBytes = 32;  // both public and private, RFC 8032 section 5.1.5
inline constexpr size_t kSignatureBytes = 64;
inline constexpr size_t kMacBytes = 32;
inline constexpr std::string_view kProbeLabel = "probe";  // for the keys of sites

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

  // The key that is derived from the cluster secret for this purpose. Valid until the next call with another
  // label.
  [[nodiscard]] virtual std::string_view mac_key(std::string_view label) = 0;
  // A message authentication code, kMacBytes long.
  [[nodiscard]] virtual std::string keyed_mac(std::string_view key, std::string_view bytes) = 0;
  // The code with the key for `label`. A code for one label is useless for another. Check it with
  // is_authentic().
  [[nodiscard]] virtual std::string mac(std::string_view label, std::string_view bytes) {
    return keyed_mac(mac_key(label), bytes);
  }

  // The secrets whose codes count. There are several while the cluster secret is being replaced.
  [[nodiscard]] virtual std::span<Crypto* const> accepted() { return {&self_, 1}; }

 private:
  Crypto* self_ = this;
};

// True if `make(crypto)` gives exactly this text with one of the accepted secrets.
template <typename Make>
[[nodiscard]] bool is_authentic(std::string_view text, Crypto& crypto, const Make& make) {
  return std::ranges::any_of(crypto.accepted(), [&](Crypto* one) { return equal_secret(text, make(*one)); });
}

}  // namespace patronus::auth
