#include "io/protocols/auth/cookies.h"

#include <algorithm>

#include "core/base/assert.h"
#include "io/protocols/http/syntax.h"

namespace patronus::auth {
namespace {

bool is_cookie_octet(char c) { return c > 0x20 && c < 0x7F && c != '"' && c != ',' && c != ';' && c != '\\'; }

bool is_path_char(char c) { return c >= 0x20 && c < 0x7F && c != ';'; }

}  // namespace

std::vector<std::string_view> cookie_values(std::string_view header, std::string_view name) {
  std::vector<std::string_view> values;
  while (!header.empty()) {
    const std::string_view pair = http::take_until(header, ';');
    const size_t equals = pair.find('=');
    if (equals == std::string_view::npos || name.empty()) continue;
    if (http::trim(pair.substr(0, equals)) != name) continue;
    std::string_view value = http::trim(pair.substr(equals + 1));
    if (value.size() >= 2 && value.starts_with('"') && value.ends_with('"'))
      value = value.substr(1, value.size() - 2);
    values.push_back(value);
  }
  return values;
}

std::string set_cookie(const Cookie& cookie) {
  PATRONUS_ASSERT(http::is_token(cookie.name), "a cookie's name is a token");
  PATRONUS_ASSERT(std::all_of(cookie.value.begin(), cookie.value.end(), is_cookie_octet),
                  "a cookie's value keeps within its header");
  PATRONUS_ASSERT(
      cookie.path.starts_with('/') && std::all_of(cookie.path.begin(), cookie.path.end(), is_path_char),
      "a cookie's path keeps within its header");
  std::string text = cookie.name + "=" + cookie.value + "; Path=" + cookie.path +
                     "; Max-Age=" + std::to_string(cookie.max_age.count()) +
                     "; HttpOnly; SameSite=" + (cookie.follows_links ? "Lax" : "Strict");
  if (cookie.secure) text += "; Secure";
  return text;
}

}  // namespace patronus::auth
