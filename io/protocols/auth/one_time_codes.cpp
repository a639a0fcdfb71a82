#include "io/protocols/auth/one_time_codes.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/state/rows.h"
#include "io/base/percent.h"
#include "io/base/text.h"
#include "io/protocols/auth/public_keys.h"
#include "io/protocols/auth/secret.h"

namespace patronus::auth {

std::string normal_code(std::string_view typed) {
  std::string code = join(list_items(ascii_upper(typed)), "");
  // Apps and word processors group with no-break spaces and dashes of other kinds.
  std::erase_if(code, [](char c) { return c == '-' || static_cast<unsigned char>(c) >= 0x80; });
  return code;
}

std::string base32(std::string_view bytes) {
  constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
  std::string text;
  uint32_t bits = 0;
  uint32_t count = 0;
  for (const char byte : bytes) {
    bits = (bits & 0xffU) << 8U | static_cast<unsigned char>(byte);
    for (count += 8; count >= 5; count -= 5) text += kDigits[bits >> (count - 5) & 31U];
  }
  if (count > 0) text += kDigits[bits << (5 - count) & 31U];
  return text;
}

std::string totp_secret(const std::string& user_id, const std::string& seed, Crypto& crypto) {
  constexpr size_t kTotpSecretBytes = 20;  // RFC 4226 section 4
  return crypto.mac(kTotpLabel, user_id + '\n' + seed).substr(0, kTotpSecretBytes);
}

// RFC 4226 section 5.3.
std::string totp_code(std::string_view secret, uint64_t step) {
  const std::string counter = row_name(step);
  std::array<unsigned char, 20> mac{};
  const bool is_done = HMAC(EVP_sha1(), secret.data(), static_cast<int>(secret.size()),
                            reinterpret_cast<const unsigned char*>(counter.data()), counter.size(),
                            mac.data(), nullptr) != nullptr;
  PATRONUS_ASSERT(is_done, "OpenSSL has HMAC-SHA1");
  uint32_t number = 0;
  for (size_t i = 0; i < 4; ++i) number = number << 8U | mac.at((mac.back() & 15U) + i);
  return std::to_string(1'000'000 + (number & 0x7fff'ffffU) % 1'000'000).substr(1);
}

std::optional<uint64_t> totp_step(std::string_view secret, std::string_view typed, int64_t wall_ms) {
  const std::string code = normal_code(typed);
  const auto present = static_cast<uint64_t>(std::max(wall_ms, kTotpStepMs) / kTotpStepMs);
  for (const uint64_t step : {present + 1, present, present - 1}) {
    if (equal_secret(code, totp_code(secret, step))) return step;
  }
  return std::nullopt;
}

std::string totp_uri(std::string_view secret, std::string_view site, std::string_view account) {
  return "otpauth://totp/" + percent_encoded(site) + ":" + percent_encoded(account, "@") +
         "?secret=" + base32(secret) + "&issuer=" + percent_encoded(site);
}

std::string new_recovery_code(Crypto& crypto) {
  std::string code = base32(crypto.random(10));
  for (const size_t at : {12U, 8U, 4U}) code.insert(at, 1, '-');
  return code;
}

std::string recovery_code_hash(const std::string& user_id, std::string_view typed) {
  std::string code = normal_code(typed);
  // People copy codes from paper and confuse 0, 1 and 8 with O, I and B. Base32 has none of these digits.
  for (char& c : code) c = c == '0' ? 'O' : c == '1' ? 'I' : c == '8' ? 'B' : c;
  return sha256(user_id + '\n' + code).substr(0, 16);
}

}  // namespace patronus::auth
