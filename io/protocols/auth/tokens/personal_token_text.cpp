#include "io/protocols/auth/tokens/personal_token_text.h"

#include <algorithm>

#include "io/base/json/base64.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/bearer.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {
namespace {

constexpr std::string_view kPersonalPrefix = "patronus_pat_";
constexpr size_t kPersonalSecretBytes = 32;
// The length of an API token. Its random part may also begin with "pat_", so only the length tells the two
// kinds apart.
constexpr size_t kProgramTokenChars = 52;

}  // namespace

std::string new_personal_token(Crypto& crypto) {
  return std::string(kPersonalPrefix) + json::base64url_encode(crypto.random(kPersonalSecretBytes));
}

bool is_personal_token(std::string_view text) {
  return text.starts_with(kPersonalPrefix) && text.size() != kProgramTokenChars;
}

std::string personal_token_id(std::string_view secret, Crypto& crypto) {
  return "personal-" + api_token_id(secret, crypto);
}

std::optional<std::string> personal_token_in(std::string_view authorization) {
  std::string text(authorization);
  if (const std::optional<std::string_view> basic = credentials_of(authorization, "basic")) {
    std::string padded(*basic);
    padded.resize((padded.size() + 3) / 4 * 4, '=');
    text = json::base64_decode_lines(padded).value_or(text);
  }
  const size_t begin = text.find(kPersonalPrefix);
  if (begin == std::string::npos) return std::nullopt;
  text.erase(0, begin);
  text.erase(
      std::ranges::find_if(text, [](char c) { return !http::is_alphanumeric(c) && c != '-' && c != '_'; }),
      text.end());
  return is_personal_token(text) ? std::optional(text) : std::nullopt;
}

}  // namespace patronus::auth
