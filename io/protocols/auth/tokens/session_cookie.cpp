#include "io/protocols/auth/tokens/session_cookie.h"

#include <algorithm>

#include "io/base/json/base64.h"
#include "io/base/values/url.h"
#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/limits.h"
#include "io/protocols/auth/tokens/refresh_token.h"

namespace patronus::auth {
namespace {

// The ids in the authentic cookies of this name.
std::vector<std::string> ids_in(const http::Request& request, std::string_view name, Crypto& crypto) {
  std::vector<std::string> ids;
  size_t checked = 0;
  for (const std::string_view header : request.all("cookie")) {
    for (const std::string_view value : cookie_values(header, name)) {
      if (++checked > limits::kRefreshCookiesMax) return ids;
      if (std::optional<std::string> id = read_session_cookie(value, crypto)) ids.push_back(std::move(*id));
    }
  }
  return ids;
}

}  // namespace

std::string make_session_cookie(const std::string& sid, Crypto& crypto) {
  return sid + "." + json::base64url_encode(crypto.mac("session", sid));
}

std::optional<std::string> read_session_cookie(std::string_view value, Crypto& crypto) {
  const size_t dot = value.find('.');
  if (dot == std::string_view::npos || !is_id(value.substr(0, dot))) return std::nullopt;
  std::string sid(value.substr(0, dot));
  if (!is_authentic(value, crypto, [&](Crypto& one) { return make_session_cookie(sid, one); }))
    return std::nullopt;
  return sid;
}

std::vector<std::string> session_cookies_of(const http::Request& request, bool is_secure, Crypto& crypto) {
  if (auto sessions = host_sessions_of(request, is_secure, crypto)) return std::move(*sessions);
  return ids_in(request, kSessionCookie, crypto);
}

std::optional<std::vector<std::string>> host_sessions_of(const http::Request& request, bool is_secure,
                                                         Crypto& crypto) {
  if (!is_secure) return std::nullopt;
  std::vector<std::string> ids = ids_in(request, kHostSessionCookie, crypto);
  // All browsers since 2023 send this header, and pages can't remove it.
  const bool is_browser = request.header("sec-fetch-mode") != nullptr;
  if (ids.empty() && !is_browser) return std::nullopt;
  return ids;
}

bool is_of_own_page(const http::Request& request) {
  if (const std::string* site = request.header("sec-fetch-site")) return *site == "same-origin";
  const std::string* origin = request.header("origin");
  const std::string* host = request.header("host");
  if (origin == nullptr || host == nullptr) return false;
  const Url url(*origin);
  return !url.scheme.empty() && url.without_scheme() == *host;
}

}  // namespace patronus::auth
