#include "io/protocols/auth/application_login.h"

#include <algorithm>

#include "core/base/result.h"
#include "io/base/json/base64.h"
#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/bearer.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "io/protocols/auth/tokens/personal_token_text.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {
namespace {

// The name of every cookie of this program and of its load balancer contains this, in some case.
constexpr std::string_view kOwnName = "patronus";

bool is_own_cookie(std::string_view name) {
  return std::search(name.begin(), name.end(), kOwnName.begin(), kOwnName.end(),
                     [](char a, char b) { return http::to_lower(a) == b; }) != name.end();
}

}  // namespace

std::string make_application_cookie(const std::string& sid, std::string_view host, Crypto& crypto) {
  return sid + "." + json::base64url_encode(crypto.mac("application", sid + "\n" + std::string(host)));
}

std::vector<std::string> application_sessions_of(const http::Request& request, std::string_view host,
                                                 Crypto& crypto) {
  std::vector<std::string> ids;
  size_t checked = 0;
  for (const std::string_view header : request.all("cookie")) {
    for (const std::string_view value : cookie_values(header, kApplicationCookie)) {
      if (++checked > limits::kRefreshCookiesMax) return ids;
      std::string sid(value.substr(0, value.find('.')));
      if (is_id(sid) &&
          is_authentic(value, crypto, [&](Crypto& one) { return make_application_cookie(sid, host, one); }))
        ids.push_back(std::move(sid));
    }
  }
  return ids;
}

std::optional<std::string> attempt_of(const http::Request& request) {
  for (const std::string_view header : request.all("cookie")) {
    for (const std::string_view value : cookie_values(header, kAttemptCookie)) {
      if (is_id(value)) return std::string(value);
    }
  }
  return std::nullopt;
}

std::string challenge_of(std::string_view attempt, Crypto& crypto) {
  return json::base64url_encode(crypto.mac("login-attempt", attempt));
}

bool is_challenge(std::string_view text) {
  const std::optional<std::string> bytes = json::base64url_decode(text);
  return bytes && bytes->size() == kMacBytes;
}

std::string make_login_code(const LoginCode& code, std::string_view url, Crypto& crypto) {
  const std::string said =
      code.sid + "." + code.id + "." + code.challenge + "." + std::to_string(code.expires_lease_ms);
  return said + "." + json::base64url_encode(crypto.mac("login-code", said + "\n" + std::string(url)));
}

std::optional<LoginCode> read_login_code(std::string_view text, std::string_view url, Crypto& crypto) {
  std::string_view rest = text;
  const std::string_view sid = http::take_until(rest, '.');
  const std::string_view id = http::take_until(rest, '.');
  const std::string_view challenge = http::take_until(rest, '.');
  const std::optional<uint64_t> expires = http::parse_number(http::take_until(rest, '.'));
  if (!is_id(sid) || !is_id(id) || !is_challenge(challenge) || !expires ||
      *expires > static_cast<uint64_t>(limits::kStampMax))
    return std::nullopt;
  LoginCode code{std::string(sid), std::string(id), std::string(challenge), static_cast<int64_t>(*expires)};
  // Compares the whole text, so that another spelling of the same code is refused.
  if (!is_authentic(text, crypto, [&](Crypto& one) { return make_login_code(code, url, one); }))
    return std::nullopt;
  return code;
}

std::optional<std::string> personal_token_of(const http::Request& request) {
  for (const std::string_view header : request.all("authorization")) {
    if (std::optional<std::string> token = personal_token_in(header)) return token;
  }
  return std::nullopt;
}

bool has_own_token(const http::Request& request) {
  const std::string* header = request.header("authorization");
  if (header == nullptr) return false;
  if (personal_token_of(request)) return true;
  if (is_api_token(*header)) return true;  // the API also takes it without "Bearer"
  const Result<BearerToken> bearer = read_bearer(*header);
  const auto* token = bearer.if_ok();
  return token != nullptr && (is_api_token(token->text) || parse_token(token->text).ok());
}

std::string cookies_of_others(const http::Request& request) {
  std::string others;
  for (std::string_view header : request.all("cookie")) {
    while (!header.empty()) {
      const std::string_view pair = http::trim(http::take_until(header, ';'));
      if (pair.empty() || is_own_cookie(pair.substr(0, pair.find('=')))) continue;
      others.append(others.empty() ? "" : "; ").append(pair);
    }
  }
  return others;
}

}  // namespace patronus::auth
