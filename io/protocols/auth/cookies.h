// Reads and writes cookies (RFC 6265).
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace patronus::auth {

// The values of all cookies with this name in a Cookie header, in order (RFC 6265 sections 4.2.1 and 5.4).
// Browsers send one for each matching path and domain, so the first need not be the right one.
//
// Quotes around a whole value, which some clients add, are removed (section 4.1.1). As in browsers, a
// semicolon always ends a value, so a cookie set by another site can't hide or forge one of ours inside
// quotes. Names are case-sensitive. Parts without "=" or without a name are skipped. The views point into
// `header`.
[[nodiscard]] std::vector<std::string_view> cookie_values(std::string_view header, std::string_view name);

// A cookie that scripts can't read (HttpOnly) and that browsers don't send with requests from other sites
// (SameSite=Strict), except when the user follows a link to this one (Lax).
struct Cookie {
  std::string name;   // a token (RFC 9110 section 5.6.2)
  std::string value;  // cookie-octets (RFC 6265 section 4.1.1)
  std::string path = "/";
  std::chrono::seconds max_age{};  // zero deletes the cookie
  bool secure = true;              // false only for plain HTTP on loopback, in tests
  bool follows_links = false;      // SameSite=Lax
};

// The value of a Set-Cookie header (RFC 6265 section 4.1). Asserts that the cookie has only valid characters,
// because this program made it.
[[nodiscard]] std::string set_cookie(const Cookie& cookie);

}  // namespace patronus::auth
