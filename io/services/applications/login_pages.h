// Helpers for the login routes of web applications: the request's host, cookies, and small HTML pages.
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
// The error for a /_patronus path that is requested at a host that belongs to no application.
[[nodiscard]] Problem no_application();

// Percent-encodes `text` for a query parameter, escaping as few characters as possible.
[[nodiscard]] std::string as_query_value(std::string_view text);
// True if this path and query are short enough to be carried in the login URLs.
[[nodiscard]] bool is_short_return_path(std::string_view path);
// The value of a Set-Cookie header. A lifetime of zero deletes the cookie.
[[nodiscard]] std::string host_cookie(std::string_view name, std::string value, Duration lifetime);

// True if a browser opens a page, and false for scripts and programs.
[[nodiscard]] bool opens_page(const http::Request& request);
[[nodiscard]] std::string as_html(std::string_view text);
// `title` and `body` are HTML.
[[nodiscard]] http::Response login_page(int status, std::string_view title, const std::string& body);

}  // namespace patronus::api
