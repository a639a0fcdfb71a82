// What the routes of applications' logins share: the host that a request is for, its cookies, and the small
// pages that people see there.
#pragma once

#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/node/operations/problem.h"
#include "io/node/operations/view.h"
#include "io/protocols/http/message.h"

namespace patronus::api {

inline constexpr std::string_view kHttpsScheme = "https://";

// As application_host() of access.h, with this node's settings and applications.
[[nodiscard]] std::string application_host(const View& node, const http::Request& request);
// For a path below /_patronus that is requested at another host than an application's.
[[nodiscard]] Problem no_application();

// Encoded as the value of a parameter, and as short as that can be.
[[nodiscard]] std::string as_query_value(std::string_view text);
// Whether the addresses of a login have space for this path and query.
[[nodiscard]] bool is_short_return_path(std::string_view path);
// The value of Set-Cookie. A life of zero deletes the cookie.
[[nodiscard]] std::string host_cookie(std::string_view name, std::string value, Duration life);

// True if a browser opens a page, and false for scripts and programs.
[[nodiscard]] bool opens_page(const http::Request& request);
[[nodiscard]] std::string as_html(std::string_view text);
// `title` and `body` are HTML.
[[nodiscard]] http::Response login_page(int status, std::string_view title, const std::string& body);

}  // namespace patronus::api
