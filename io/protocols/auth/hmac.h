// HMAC-SHA256 (RFC 2104) with keys that the caller passes in, for code that has many keys or no cluster
// secret.
#pragma once

#include <openssl/types.h>

#include <array>
#include <memory>
#include <string_view>

namespace patronus::auth {

inline constexpr size_t kHmacBytes = 32;

// Used by one thread at a time. Keeps no key after a call.
class HmacSha256 {
 public:
  HmacSha256();

  // The code of `first` followed by `second`. `key` must not be empty. Compare the code with equal_secret().
  [[nodiscard]] std::array<char, kHmacBytes> code(std::string_view key, std::string_view first,
                                                  std::string_view second);

 private:
  struct Free {
    void operator()(EVP_MAC_CTX* context) const;
  };
  std::unique_ptr<EVP_MAC_CTX, Free> context_;
};

}  // namespace patronus::auth
