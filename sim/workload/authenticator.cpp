#include "sim/workload/authenticator.h"

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>

#include "core/base/assert.h"
#include "core/state/rows.h"
#include "io/base/json/base64.h"
#include "io/protocols/auth/public_keys.h"

namespace patronus::sim {
namespace {

using json::base64url_encode;

unsigned char* raw_bytes(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }

auto key_of_passkeys() {
  std::string seed(32, 'k');
  return std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, raw_bytes(seed), seed.size()), EVP_PKEY_free);
}

std::string client_data(const Authenticator& authenticator, const char* type, const std::string& challenge) {
  return model::object({{"type", type}, {"challenge", challenge}, {"origin", authenticator.origin}})
      .serialize();
}

std::string authenticator_data(const Authenticator& authenticator, uint8_t more_flags) {
  return auth::sha256(authenticator.site) + static_cast<char>(authenticator.flags | more_flags) +
         row_name(uint64_t{authenticator.uses}).substr(4);
}

}  // namespace

std::string totp_key(const std::string& secret) {
  std::string bytes;
  uint32_t bits = 0;
  uint32_t count = 0;
  for (const char c : secret) {
    bits = bits << 5U | static_cast<uint32_t>(c >= 'A' ? c - 'A' : c - '2' + 26);
    count += 5;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count);
  }
  return bytes;
}

model::Json Authenticator::create(const std::string& challenge) const {
  std::string key(44, '\0');
  unsigned char* end = raw_bytes(key);
  const int size = i2d_PUBKEY(key_of_passkeys().get(), &end);
  PATRONUS_ASSERT(size == 44, "OpenSSL has Ed25519");
  const std::string bytes = json::base64url_decode(id).value_or("");
  const std::string data = authenticator_data(*this, 0x40) + std::string(16, '\0') +
                           row_name(uint64_t{bytes.size()}).substr(6) + bytes;
  return model::object({{"name", "laptop"},
                        {"client_data", base64url_encode(client_data(*this, "webauthn.create", challenge))},
                        {"authenticator_data", base64url_encode(data)},
                        {"public_key", base64url_encode(key)}});
}

model::Json Authenticator::use(const std::string& challenge, const std::string& user) const {
  const std::string client = client_data(*this, "webauthn.get", challenge);
  const std::string data = authenticator_data(*this, 0);
  std::string both = data + auth::sha256(client);
  std::string signature(64, '\0');
  size_t size = signature.size();
  const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> context(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  const bool is_signed =
      EVP_DigestSignInit(context.get(), nullptr, nullptr, nullptr, key_of_passkeys().get()) == 1 &&
      EVP_DigestSign(context.get(), raw_bytes(signature), &size, raw_bytes(both), both.size()) == 1;
  PATRONUS_ASSERT(is_signed, "OpenSSL has Ed25519");
  return model::object({{"id", id},
                        {"user", base64url_encode(user)},
                        {"client_data", base64url_encode(client)},
                        {"authenticator_data", base64url_encode(data)},
                        {"signature", base64url_encode(signature)}});
}

}  // namespace patronus::sim
