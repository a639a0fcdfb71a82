// The cookie of a browser's session: <session id>.<code>. The code authenticates the id with the cluster
// secret, so any node can check it by itself, also without a quorum. Whether the session is still valid, the
// replicated state decides.
//
// Threat model: other applications have host names in the same domain, and their authors are not trusted.
// They can set cookies for the whole domain, so also for this host, and log in here with an account of their
// own. With the cookies of that session, they could make a user's browser work in their account, here and at
// all applications that log in through this host.
//
// So over HTTPS, a login also sets kHostSessionCookie, which browsers accept only from the host itself (RFC
// 6265bis section 4.1.3.2). In a browser, only the sessions in this cookie count, for reads, changes and
// refreshes. Programs may send the other cookies alone, since nobody can set cookies there.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "io/protocols/auth/crypto.h"
#include "io/protocols/http/message.h"

namespace patronus::auth {

inline constexpr std::string_view kSessionCookie = "patronus_session";
inline constexpr std::string_view kHostSessionCookie = "__Host-patronus_session";

// `sid` must have the form of new_id().
[[nodiscard]] std::string make_session_cookie(const std::string& sid, Crypto& crypto);
// The session id; nullopt unless `value` is exactly what make_session_cookie() returns.
[[nodiscard]] std::optional<std::string> read_session_cookie(std::string_view value, Crypto& crypto);

// The ids in the request's session cookies, at most limits::kRefreshCookiesMax. `is_secure`: it came over
// HTTPS. Without it, browsers refuse kHostSessionCookie, and this is only for tests on loopback.
[[nodiscard]] std::vector<std::string> session_cookies_of(const http::Request& request, bool is_secure,
                                                          Crypto& crypto);
// The only sessions that the request's cookies may stand for; nullopt if any will do.
[[nodiscard]] std::optional<std::vector<std::string>> host_sessions_of(const http::Request& request,
                                                                       bool is_secure, Crypto& crypto);

// True if a page of this server sent the request, as the browser says in Sec-Fetch-Site or Origin. Browsers
// add cookies to requests of any page, so a cookie alone must not permit a change.
[[nodiscard]] bool is_of_own_page(const http::Request& request);

}  // namespace patronus::auth
