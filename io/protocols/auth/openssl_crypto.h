// Production's cryptography, with OpenSSL 3.
//
// Keys are derived from the cluster secret with HKDF-SHA256 (RFC 5869), with their purpose as info. Encrypted
// bytes are: a version (1), a random 96-bit nonce, the ciphertext of AES-256-GCM, and a 128-bit tag. The
// version is authenticated too. Message authentication codes are HMAC-SHA256 (RFC 2104).
#pragma once

#include <openssl/types.h>

#include <map>
#include <memory>

#include "io/protocols/auth/crypto.h"

namespace patronus::auth {

// What is wrong with a cluster secret and what would be accepted; nullopt if it is fine. For checking the
// settings.
[[nodiscard]] std::optional<std::string> cluster_secret_fault(std::string_view secret);

class OpensslCrypto final : public Crypto {
 public:
  // `cluster_secret` must have passed cluster_secret_fault(). Only keys derived from it are kept.
  explicit OpensslCrypto(std::string_view cluster_secret);
  ~OpensslCrypto() override;

  [[nodiscard]] std::string random(size_t bytes) override;
  [[nodiscard]] KeyPair make_signing_key() override;
  [[nodiscard]] std::string sign(std::string_view private_key, std::string_view bytes) override;
  [[nodiscard]] bool verify(std::string_view public_key, std::string_view bytes,
                            std::string_view signature) override;
  [[nodiscard]] std::string wrap(std::string_view plain, std::string_view associated) override;
  [[nodiscard]] std::optional<std::string> unwrap(std::string_view wrapped,
                                                  std::string_view associated) override;
  [[nodiscard]] std::string_view mac_key(std::string_view label) override;
  [[nodiscard]] std::string keyed_mac(std::string_view key, std::string_view bytes) override;

 private:
  struct FreeMac {
    void operator()(EVP_MAC* mac) const;
  };
  struct FreeCipher {
    void operator()(EVP_CIPHER* cipher) const;
  };

  std::unique_ptr<EVP_MAC, FreeMac> hmac_;
  std::unique_ptr<EVP_CIPHER, FreeCipher> cipher_;
  std::string root_;                                          // the keys for mac() are derived from it
  std::string wrap_key_;                                      // 256 bits
  std::map<std::string, std::string, std::less<>> mac_keys_;  // by label
};

}  // namespace patronus::auth
