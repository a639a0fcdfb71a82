#include "io/protocols/auth/tokens/join_token.h"

#include <algorithm>
#include <optional>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "io/base/json/base64.h"

namespace patronus::auth {
namespace {

constexpr const char* kNoToken =
    "is not a valid join token; copy the entire line printed by patronusctl node invite";

}  // namespace

std::string format_join_token(const JoinToken& token) {
  return json::base64url_encode(token.secret) + "." + json::base64url_encode(token.pin) + "@" +
         join(token.endpoints, ",");
}

Result<JoinToken> parse_join_token(std::string_view text) {
  const size_t dot = text.find('.');
  const size_t at = text.find('@');
  if (dot == std::string_view::npos || at == std::string_view::npos || dot > at)
    return Error::invalid(kNoToken);
  const std::optional<std::string> secret = json::base64url_decode(text.substr(0, dot));
  const std::optional<std::string> pin = json::base64url_decode(text.substr(dot + 1, at - dot - 1));
  if (!secret || secret->size() != kJoinSecretBytes || !pin || pin->size() != kPinBytes)
    return Error::invalid(kNoToken);
  JoinToken token{*secret, *pin, {}};
  for (std::string_view rest = text.substr(at + 1); !rest.empty();) {
    const size_t comma = std::min(rest.find(','), rest.size());
    if (comma == 0 || token.endpoints.size() == limits::kMembersMax) return Error::invalid(kNoToken);
    token.endpoints.emplace_back(rest.substr(0, comma));
    rest.remove_prefix(std::min(comma + 1, rest.size()));
  }
  if (token.endpoints.empty()) return Error::invalid(kNoToken);
  return token;
}

std::string join_token_id(std::string_view secret, Crypto& crypto) {
  return json::base64url_encode(crypto.mac("join-token", secret));
}

}  // namespace patronus::auth
