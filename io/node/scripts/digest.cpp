#include "io/node/scripts/digest.h"

#include <openssl/evp.h>

#include <array>

#include "core/base/assert.h"

namespace patronus::scripts {

std::string digest_of(std::string_view text) {
  static const EVP_MD* const kSha1 = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  std::array<unsigned char, kDigestLength / 2> hash{};
  const int done = EVP_Digest(text.data(), text.size(), hash.data(), nullptr, kSha1, nullptr);
  PATRONUS_ASSERT(done == 1, "OpenSSL has SHA-1");
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string digest;
  digest.reserve(kDigestLength);
  for (const size_t byte : hash) digest.append({kDigits[byte / 16], kDigits[byte % 16]});
  return digest;
}

}  // namespace patronus::scripts
