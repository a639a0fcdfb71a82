// /_patronus/logout at an application's host. It ends the whole session: if only the application's cookie
// were deleted, the dashboard would log the user in again at the next click.
#include <algorithm>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/state/accounts/account_ops.h"
#include "io/node/operations/call.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/view.h"
#include "io/protocols/auth/application_login.h"
#include "io/services/applications/login_pages.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

constexpr std::string_view kApplicationLogoutPath = "/_patronus/logout";

http::Response logout_page(int status, const std::string& title, const std::string& body) {
  http::Response response = login_page(status, title, "<h1>" + title + "</h1>" + body);
  // With no-referrer, browsers would send the button's request with "Origin: null".
  std::ranges::find(response.headers, "Referrer-Policy", &http::Header::name)->value = "same-origin";
  // Another site could hide the button under one of its own.
  response.headers.push_back({"Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'"});
  return response;
}

http::Response with_logout_button(int status, const std::string& title, const std::string& text) {
  return logout_page(
      status, title,
      "<p>" + text + R"(</p><form method="post" action=")" + std::string(kApplicationLogoutPath) +
          R"("><button>Log out</button></form><p><a href="/">Back to the application</a></p>)");
}

http::Response logged_out(const std::string& title, const std::string& text) {
  http::Response response =
      logout_page(200, title, "<p>" + text + R"(</p><p><a href="/">Log in again</a></p>)");
  response.headers.push_back({"Set-Cookie", host_cookie(auth::kApplicationCookie, "", Duration{0})});
  return response;
}

// True if the user or a page of this application requested the logout. Browsers also send the cookie when
// another site links here, when user content embeds this URL as an image, and when they prefetch a link.
bool is_wanted_logout(const http::Request& request, const std::string& host) {
  if (request.header("sec-purpose") != nullptr || request.header("purpose") != nullptr) return false;
  if (const std::string* site = request.header("sec-fetch-site")) {
    const std::string* use = request.header("sec-fetch-dest");
    const bool is_embedded = request.method == http::Method::kGet && use != nullptr && *use != "document";
    return (*site == "same-origin" || *site == "none") && !is_embedded;
  }
  // Browsers from before 2023, and programs.
  const std::string own = std::string(kHttpsScheme) + host;
  if (const std::string* origin = request.header("origin")) return *origin == own;
  const std::string* referrer = request.header("referer");
  return referrer == nullptr || referrer->starts_with(own + "/");
}

// Any session may end itself, so the write needs no permission check. `ids` must not be empty.
Step end_application_sessions(std::vector<std::string> ids) {
  ClientWrite write = write_by_node(AccountOp{EndSessionsOp{"", ids.back(), ""}});
  ids.pop_back();
  return Write{std::move(write), [ids = std::move(ids)](const WriteResult& result, Now) -> Step {
                 if (result.outcome != Outcome::kOk && result.outcome != Outcome::kNotFound) {
                   const Problem problem = write_problem(result);
                   http::Response response =
                       with_logout_button(problem.status, "You may still be logged in",
                                          "Reason: " + as_html(problem.detail) + ". Try again shortly.");
                   response.problem = problem.code;
                   return response;
                 }
                 if (!ids.empty()) return end_application_sessions(ids);
                 return logged_out("You are logged out",
                                   "This browser has been logged out of this application, the dashboard and "
                                   "all other applications that use this login.");
               }};
}

Step log_out_at_application(View& node, Call& call, Now) {
  const http::Request& request = call.request;
  const std::string host = application_host(node, request);
  if (host.empty()) return no_application();
  if (!is_wanted_logout(request, host)) {
    http::Response response =
        with_logout_button(403, "Do you want to log out?",
                           "You were sent here from another page, so you have not been logged out.");
    response.problem = "cross_origin";
    return response;
  }
  std::vector<std::string> ids = auth::application_sessions_of(request, host, node.crypto);
  if (!ids.empty()) return end_application_sessions(std::move(ids));
  const std::string& dashboard = node.settings.values().public_url;
  return logged_out("You are not logged in here",
                    "This browser is not logged in to this application. If you have a <a href=\"" +
                        dashboard + "/\">dashboard</a> session, it is still active.");
}

const std::initializer_list<DeclaredResponse> kLogoutResults = {
    {200, "The session was revoked, or there was no session.", {{"Set-Cookie"}}, kText, "text/html"},
    {403, "The request came from another site. The page asks the user to confirm.", {}, kText, "text/html"}};

const Operation kApplicationLogoutOperations[] = {
    {.path = kApplicationLogoutPath,
     .id = "applicationLogoutLink",
     .summary = "Log out of the application cookie's session, on the application's host (for links)",
     .need = Need::kNobody,
     .writes = true,
     .ignores_query = true,
     .has_head = false,
     .results = kLogoutResults,
     .errors = {404},
     .handler = log_out_at_application},
    {.method = http::Method::kPost,
     .path = kApplicationLogoutPath,
     .id = "applicationLogout",
     .summary =
         "Log out of the application cookie's session, on the application's host (for forms and scripts)",
     .need = Need::kNobody,
     .ignores_query = true,
     .results = kLogoutResults,
     .errors = {404},
     .handler = log_out_at_application},
};

}  // namespace

std::span<const Operation> application_logout_operations() { return kApplicationLogoutOperations; }

}  // namespace patronus::api
