// The way back from the dashboard to an application: a login code is made at the dashboard, and exchanged for
// a cookie at the application's host. io/protocols/auth/application_login.h describes the steps.
#include <algorithm>
#include <memory>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/system_data.h"
#include "io/contract/accounts/sessions.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/view.h"
#include "io/protocols/auth/application_login.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/services/applications/login_pages.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

constexpr std::string_view kExchangePath = "/_patronus/login";

bool is_printable_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7f; });
}

// For people, who see this if they use an old link or their browser refuses cookies. It doesn't redirect:
// the browser could go round in circles.
http::Response useless_code() {
  http::Response response = login_page(403, "Log in",
                                       "<p>This login has expired, was already used or was started in "
                                       "another browser.</p><p><a href=\"/\">Log in again</a></p>");
  response.problem = "useless_login_code";
  return response;
}

// Whether `url` is a page of an application, and short enough for exchange_code(). All text before the first
// slash must be the host: "https://app.example.org@evil.example/" leads elsewhere.
bool is_applications(const View& node, std::string_view url) {
  const size_t path = url.find('/', kHttpsScheme.size());
  if (!is_printable_ascii(url) || !url.starts_with(kHttpsScheme) || path == std::string_view::npos)
    return false;
  const std::string_view host = url.substr(kHttpsScheme.size(), path - kHttpsScheme.size());
  return is_application_host(node.settings.values(), node.state.registry(), host) &&
         is_short_return_path(url.substr(path));
}

// From the dashboard of a user who is logged in.
Step make_code(View& node, Call& call, Now now) {
  contract::LoginReturn body;
  const auto check_body = [&](json::Fields& in) {
    if (in.has("challenge") && !auth::is_challenge(body.challenge))
      in.error("challenge", "was not issued by GET /auth/check");
    if (in.has("url") && !is_applications(node, body.url))
      in.error("url",
               "must be an application URL such as https://HOST/; see patronusctl app list and the app_hosts "
               "setting");
  };
  if (auto problem = read_into(body, call, check_body)) return std::move(*problem);
  const auto& [challenge, url] = body;
  const int64_t expires_ms = node.cluster_stamp(now).lease_ms + in_ms(limits::kLoginCodeLife);
  const std::string code = auth::make_login_code(
      {call.caller->session, auth::new_id(node.crypto), challenge, expires_ms}, url, node.crypto);
  const size_t path = url.find('/', kHttpsScheme.size());
  return respond_with(contract::Redirection{url.substr(0, path) + std::string(kExchangePath) +
                                            "?code=" + code +
                                            "&to=" + as_query_value(std::string_view(url).substr(path))});
}

// The write that uses up a code. If a node dies before it answers, the load balancer repeats the request,
// with the same id, at another one. `began_here`: this browser began the login.
Step use_code(const View& node, const std::string& code, const std::string& request_id, bool began_here,
              Step&& next) {
  BatchOp op{std::string(kUsedCodes), {}, {}, std::nullopt};
  if (!MUTANT(kUseCodesTwice))
    op.compare.push_back({code, CompareTarget::kExists, CompareRelation::kEqual, 0, Blob()});
  // Clients choose request ids, and logs show them. So a refused request leaves none that could be repeated.
  op.then.push_back({StepKind::kPut, code, Blob(began_here ? request_id : std::string()), "",
                     in_ms(limits::kLoginCodeRemembered)});
  return Write{write_by_node(std::move(op)),
               [&node, code, request_id, next = std::make_shared<Step>(std::move(next))](
                   const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kCompareFailed) {
                   const std::optional<KeyView> used = node.state.get(kUsedCodes, code);
                   const bool is_repeated = used && used->value == request_id;
                   return is_repeated ? std::move(*next) : useless_code();
                 }
                 return result.outcome == Outcome::kOk ? std::move(*next) : write_problem(result);
               }};
}

// The browser gets its cookie only after the audit log has the login.
Step record_login(const View& node, const Call& call, const std::string& user, const std::string& host,
                  const http::Response& response) {
  ClientWrite write = write_by_node(AccountOp{UseApplicationOp{
      user, std::string(node.state.registry().application_at(host)), host,
      node.client_of(call.request, call.remote).address.substr(0, limits::kSessionAddressBytesMax), "",
      true}});
  return Write{std::move(write), [response](const WriteResult& result, Now) -> Step {
                 if (result.outcome == Outcome::kNotFound) return useless_code();
                 return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
               }};
}

// At the application's host: exchanges a code for the application's cookie.
Step exchange_code(View& node, Call& call, Now now) {
  const http::Request& request = call.request;
  const std::string host = application_host(node, request);
  if (host.empty()) return no_application();
  const std::string* text = request.param("code");
  const std::string* to = request.param("to");
  if (text == nullptr || to == nullptr) return useless_code();
  // The code is for this page only, so nobody can make it lead elsewhere.
  const std::string url = std::string(kHttpsScheme) + host + *to;
  const std::optional<auth::LoginCode> code =
      is_applications(node, url) ? auth::read_login_code(*text, url, node.crypto) : std::nullopt;
  const std::optional<Session> session = code ? node.state.accounts().session(code->sid) : std::nullopt;
  const Stamp time = node.cluster_stamp(now);
  if (!session || is_over(*session, time) || code->expires_lease_ms <= time.lease_ms) return useless_code();
  // Another browser uses up the code too. Otherwise an attacker who began the login could find it in a log.
  const std::optional<std::string> attempt = auth::attempt_of(request);
  const bool began_here = attempt && auth::is_authentic(code->challenge, node.crypto, [&](auth::Crypto& one) {
                            return auth::challenge_of(*attempt, one);
                          });
  if (!attempt) return use_code(node, code->id, call.origin.request_id, false, useless_code());
  // Tabs that open at once get an attempt each, and the browser keeps the last one. The others go back to
  // their page without a cookie. There they are logged in by then, or begin again with that attempt.
  http::Response response;
  response.status = 302;
  response.headers.push_back({"Location", url});
  if (began_here) {
    response.headers.push_back(
        {"Set-Cookie",
         host_cookie(auth::kApplicationCookie, auth::make_application_cookie(session->id, host, node.crypto),
                     node.settings.values().session_life)});
  }
  return use_code(node, code->id, call.origin.request_id, began_here,
                  began_here ? record_login(node, call, session->user_id, host, response) : response);
}

const Operation kApplicationLoginOperations[] = {
    {.route = contract::kCreateLoginCode,
     .id = "createLoginCode",
     .summary = "Create a URL that logs the user in to an application and redirects back to it",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .writes = false,
     .results = {{200,
                  "The URL. It can be used once, within one minute, in the browser that started the login. "
                  "Opening it in any other browser invalidates it."}},
     .handler = make_code},
    // Not HEAD, since this uses up a code.
    {.path = "/_patronus/login",
     .id = "applicationLogin",
     .summary = "Exchange a login code for the application cookie, on the application's host",
     .need = Need::kNobody,
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .has_head = false,
     .query = {{"code", kText, "The login code from the URL.", true},
               {"to", kText, "The path to return to.", true}},
     .results =
         {{302,
           "Redirects back to the page. The user is logged in unless another tab has superseded the attempt.",
           {{"Location"}, {"Set-Cookie"}}},
          {403,
           "The code has expired or was already used, or this browser did not start a login.",
           {},
           kText,
           "text/html"}},
     .errors = {404, 409},
     .handler = exchange_code},
};

}  // namespace

std::span<const Operation> application_login_operations() { return kApplicationLoginOperations; }

}  // namespace patronus::api
