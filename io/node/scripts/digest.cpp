#include "io/node/scripts/digest.h"

#include <openssl/evp.h>

#include <array>

#include "core/base/assert.h"
#include "core/base/text.h"

namespace patronus::scripts {

std::string digest_of(std::string_view text) {
  static const EVP_MD* const kSha1 = EVP_MD_fetch(nullptr, "SHA1", nullptr);
  std::array<unsigned char, kDigestLength / 2> hash{};
  const int done = EVP_Digest(text.data(), text.size(), hash.data(), nullptr, kSha1, nullptr);
  PATRONUS_ASSERT(done == 1, "OpenSSL has SHA-1");
  return hex_encoded({reinterpret_cast<const char*>(hash.data()), hash.size()});
}

}  // namespace patronus::scripts
