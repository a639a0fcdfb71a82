#include "io/protocols/auth/tokens/api_token_text.h"

#include "io/base/json/base64.h"

namespace patronus::auth {
namespace {

constexpr std::string_view kPrefix = "patronus_";
constexpr size_t kSecretBytes = 32;
constexpr size_t kTokenIdBytes = 18;  // need no padding

}  // namespace

std::string new_api_token(Crypto& crypto) {
  return std::string(kPrefix) + json::base64url_encode(crypto.random(kSecretBytes));
}

bool is_api_token(std::string_view bearer) { return bearer.starts_with(kPrefix); }

std::string api_token_id(std::string_view bearer, Crypto& crypto) {
  return "token-" + json::base64url_encode(crypto.mac("api-token", bearer).substr(0, kTokenIdBytes));
}

}  // namespace patronus::auth
