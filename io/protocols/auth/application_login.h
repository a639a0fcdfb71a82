// Login for other applications, whose load balancers ask this program who a client is.
//
// 1. A browser that isn't logged in at an application gets a random cookie there, its attempt, and goes to
//    the dashboard with a challenge that only this cookie answers.
// 2. When the user is logged in at the dashboard, it sends the browser back with a login code.
// 3. The application's host exchanges the code for the application's cookie.
//
// A code that was stolen or planted is useless in another browser, since that has another attempt. An
// attacker could begin a login and send its link to a user. The user's browser then brings a code that works
// only in the attacker's browser. So a code that arrives without its attempt counts as used.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/protocols/auth/crypto.h"
#include "io/protocols/http/message.h"

namespace patronus::auth {

// Browsers accept cookies with this prefix only from the host itself, so that no other host of its domain can
// plant one (RFC 6265bis section 4.1.3.2).
inline constexpr std::string_view kApplicationCookie = "__Host-patronus_app";
inline constexpr std::string_view kAttemptCookie = "__Host-patronus_login";

// The cookie of a session at one application: <session id>.<code>. The code authenticates the id and the host
// with the cluster secret. The API doesn't accept it, and neither does the check for another host.
[[nodiscard]] std::string make_application_cookie(const std::string& sid, std::string_view host,
                                                  Crypto& crypto);
// The session ids in the request's valid cookies for this host, at most limits::kRefreshCookiesMax.
[[nodiscard]] std::vector<std::string> application_sessions_of(const http::Request& request,
                                                               std::string_view host, Crypto& crypto);

// The random text in the request's attempt cookie; nullopt if there is none.
[[nodiscard]] std::optional<std::string> attempt_of(const http::Request& request);
// What other hosts may know of an attempt.
[[nodiscard]] std::string challenge_of(std::string_view attempt, Crypto& crypto);
// Whether `text` has the form of a challenge.
[[nodiscard]] bool is_challenge(std::string_view text);

struct LoginCode {
  std::string sid;
  std::string id;         // a new_id(), by which the log knows that the code was used
  std::string challenge;  // of the attempt that may use the code
  int64_t expires_lease_ms = 0;

  friend bool operator==(const LoginCode&, const LoginCode&) = default;
};
// The code is valid only for this page of an application. `url` has no line ends.
[[nodiscard]] std::string make_login_code(const LoginCode& code, std::string_view url, Crypto& crypto);
// nullopt unless `text` is exactly what make_login_code() returns. The caller checks the challenge.
[[nodiscard]] std::optional<LoginCode> read_login_code(std::string_view text, std::string_view url,
                                                       Crypto& crypto);

[[nodiscard]] std::optional<std::string> personal_token_of(const http::Request& request);
// Whether the request has an access token, a personal token or a program's token of this program. It may be
// invalid. Other Authorization headers are the application's own.
[[nodiscard]] bool has_own_token(const http::Request& request);
// The request's cookies without those of this program; empty if there are no others.
[[nodiscard]] std::string cookies_of_others(const http::Request& request);

}  // namespace patronus::auth
