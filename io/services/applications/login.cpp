// Login for other applications. Their load balancers ask GET /auth/check about each request, and send
// browsers to the dashboard if nobody is logged in. io/protocols/auth/application_login.h describes the way
// back.
#include <algorithm>
#include <array>
#include <chrono>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/protocol.h"
#include "io/base/percent.h"
#include "io/base/values/address.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/accounts/sessions.h"
#include "io/contract/limits.h"
#include "io/node/operations/body.h"
#include "io/node/operations/call.h"
#include "io/node/operations/operations.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/view.h"
#include "io/protocols/auth/application_login.h"
#include "io/protocols/auth/cookies.h"
#include "io/protocols/auth/refresh_token.h"
#include "io/protocols/http/syntax.h"

namespace patronus::api {
namespace {

// Holds the ids of used codes, each with the id of the request that logged in with it. The value is empty if
// the code came from another browser.
constexpr std::string_view kUsedCodes = "_login-codes";
constexpr std::string_view kExchangePath = "/_patronus/login";
constexpr std::string_view kSecure = "https://";

// What an application learns about its user. Load balancers replace these headers in the client's request.
// Remote-Groups is missing on purpose: a load balancer that isn't configured for it would pass on the
// client's.
constexpr std::array<std::string_view, 4> kIdentity{"remote-user", "remote-email", "remote-role",
                                                    "remote-name"};

// A header that some applications could take for one that the load balancer has set. Servers for CGI, PHP and
// Python read "Remote_Groups" and "Remote.Groups" as "Remote-Groups".
bool pretends_identity(const http::Header& header) {
  constexpr std::string_view kPrefix = "remote";
  const std::string_view name = header.name;
  return name.starts_with(kPrefix) && name.size() > kPrefix.size() &&
         !http::is_alphanumeric(name[kPrefix.size()]) &&
         std::find(kIdentity.begin(), kIdentity.end(), name) == kIdentity.end();
}

// Whether the application may read the path as another one than the load balancer, which has chosen the least
// role for it: "/x/../admin", or "/;x/admin" in Java. Browsers send no such paths.
bool is_ambiguous(std::string_view uri) {
  const std::string_view raw = uri.substr(0, uri.find('?'));
  std::string path;
  for (size_t i = 0; i < raw.size(); ++i) {
    const int high = raw[i] == '%' && raw.size() - i >= 3 ? hex_value(raw[i + 1]) : -1;
    const int low = high < 0 ? -1 : hex_value(raw[i + 2]);
    const char c = low < 0 ? raw[i] : static_cast<char>(static_cast<unsigned char>(high * 16 + low));
    path += c == '\\' ? '/' : c;
    if (low >= 0) i += 2;
  }
  for (size_t begin = 0; begin < path.size();) {
    const size_t end = std::min(path.find('/', begin), path.size());
    const std::string_view segment = std::string_view(path).substr(begin, end - begin);
    const std::string_view name = segment.substr(0, segment.find(';'));
    // The last segment may have parameters only, as in "/;jsessionid=1".
    if (name == "." || name == ".." || (name.empty() && !segment.empty() && end < path.size())) return true;
    begin = end + 1;
  }
  // Many applications take "//x/admin" for the path "/admin" at the host "x".
  return path.starts_with("//");
}

// Browsers also send the cookie with requests of pages of other applications in the same domain. Those that
// only open a page have no Origin.
bool is_from_another_host(const LiveSettings& settings, const http::Request& request) {
  const std::string* origin = request.header("origin");
  if (origin == nullptr || auth::has_own_token(request)) return false;
  if (const std::string* site = request.header("sec-fetch-site")) return *site != "same-origin";
  return *origin != std::string(kSecure) + application_host(settings, request);
}

bool is_printable_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c > 0x20 && c < 0x7f; });
}

// As the value of a parameter, and as short as that can be.
std::string in_query(std::string_view text) { return percent_encoded(text, "/?=:,@"); }

bool is_short_enough(std::string_view path) { return in_query(path).size() <= limits::kReturnPathBytesMax; }

// Where the browser returns to. Only a GET can be repeated.
std::string return_path(const http::Request& request) {
  const std::string* method = request.header("x-forwarded-method");
  const std::string* uri = request.header("x-forwarded-uri");
  const bool can_repeat = method == nullptr || *method == "GET" || *method == "HEAD";
  if (!can_repeat || uri == nullptr || !uri->starts_with('/')) return "/";
  constexpr std::string_view kPunctuation = R"(!"#$%&'()*+,/:;<=>?@[\]^`{|})";
  const std::string path = percent_encoded(*uri, kPunctuation);
  return is_short_enough(path) ? path : "/";
}

std::string cookie_text(std::string_view name, std::string value, Duration life) {
  return auth::set_cookie({std::string(name), std::move(value), "/",
                           std::chrono::duration_cast<std::chrono::seconds>(life), true, true});
}

http::Response page_of(int status, std::string body, std::string_view title = "Log in") {
  http::Response response;
  response.status = status;
  response.headers.push_back({"Content-Type", "text/html; charset=utf-8"});
  // The page's address may have a login code.
  response.headers.push_back({"Referrer-Policy", "no-referrer"});
  response.body =
      "<!doctype html><meta charset=\"utf-8\"><title>" + std::string(title) + "</title>" + std::move(body);
  return response;
}

bool opens_page(const http::Request& request) {
  const std::string* accept = request.header("accept");
  return accept != nullptr && accept->find("text/html") != std::string::npos;
}

// Load balancers pass a refusal on to the client. A person gets a page.
Step refusal(const View& node, const http::Request& request, const Problem& problem) {
  if (!opens_page(request)) return problem;
  std::string detail;
  for (const char c : problem.detail) detail += c == '<' ? "&lt;" : c == '&' ? "&amp;" : std::string(1, c);
  const std::string_view title = problem.status == 403 ? "You may not open this page" : "Try again soon";
  http::Response response =
      page_of(problem.status,
              "<h1>" + std::string(title) + "</h1><p>The reason: " + detail + ".</p><p>At the <a href=\"" +
                  node.settings.values().public_url + "/\">dashboard</a> you can log in as another user.</p>",
              title);
  response.problem = problem.code;
  return response;
}

// For people, who see this if they use an old link or their browser refuses cookies. It doesn't redirect:
// the browser could go round in circles.
http::Response useless_code() {
  http::Response response = page_of(
      403,
      "<p>This login was used before, is too old, or began in another browser.</p><p><a href=\"/\">Log in "
      "again</a></p>");
  response.problem = "useless_login_code";
  return response;
}

// Whether `url` is a page of a configured application, and short enough for exchange_code(). The slash after
// the host matters: without it, "https://app.example.org@evil.example" would do.
bool is_applications(const LiveSettings& settings, std::string_view url) {
  return is_printable_ascii(url) &&
         std::any_of(settings.application_hosts.begin(), settings.application_hosts.end(),
                     [&](const std::string& host) {
                       const std::string origin = std::string(kSecure) + host;
                       return url.starts_with(origin + "/") && is_short_enough(url.substr(origin.size()));
                     });
}

// Cookie and Authorization are what the application may see of the client's own headers. So load balancers
// only copy headers, and need no rules about cookies.
http::Response identity(const StateView& store, const http::Request& request, const Caller& caller) {
  http::Response response;
  const auto tell = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) response.headers.push_back({std::string(name), std::string(value)});
  };
  // The id, since an email address may change, and may later belong to another user.
  tell("Remote-User", caller.user);
  tell("Remote-Role", role_text(caller.role));
  if (caller.is_program()) {
    const ApiToken* token = store.api_token(caller.user);
    tell("Remote-Name", token != nullptr ? token->name : std::string());
  } else if (const User* user = store.accounts().user(caller.user)) {
    tell("Remote-Email", user->email);
    tell("Remote-Name", user->name);
    std::string groups;
    for (const std::string_view group : store.registry().groups_of(user->id))
      groups.append(groups.empty() ? "" : ",").append(group);
    tell("Remote-Groups", groups);
  }
  tell("Cookie", auth::cookies_of_others(request));
  const std::string* authorization = request.header("authorization");
  if (authorization != nullptr && !auth::has_own_token(request)) tell("Authorization", *authorization);
  return response;
}

// Only a browser that opens a page gets the cookie with which a login begins. That tells load balancers when
// to redirect; scripts and programs can't log in, and need the 401. The page also redirects, for load
// balancers that pass it on as it is.
http::Response ask_to_log_in(const View& node, const Call& call) {
  const http::Request& request = call.request;
  const LiveSettings& settings = node.settings.values();
  const std::string host = application_host(settings, request);
  if (host.empty() || !opens_page(request)) {
    Problem problem =
        call.unknown.value_or(unauthorized("you are not logged in; Location has the login page"));
    const std::string* named = request.header("x-forwarded-host");
    if (host.empty() && named != nullptr)
      problem.detail +=
          "; for logins at '" + *named + "', add this host to the setting app_hosts (PATRONUS_APP_HOSTS)";
    http::Response response = problem_response(problem, call.origin);
    response.headers.push_back({"Location", settings.public_url + "/"});
    return response;
  }
  // Tabs share an attempt, so that each can finish.
  const std::string attempt = auth::attempt_of(request).value_or(auth::new_id(node.crypto));
  const std::string url = std::string(kSecure) + host + return_path(request);
  // A browser keeps the #fragment of its link only if the redirect has none.
  const bool is_browser = request.header("sec-fetch-site") != nullptr;
  const std::string location = settings.public_url + (is_browser ? "/?return=" : "/#/return/") +
                               auth::challenge_of(attempt, node.crypto) + "/" + in_query(url);
  http::Response response = page_of(401, "<meta http-equiv=\"refresh\" content=\"0; url=" + location +
                                             "\"><p><a href=\"" + location + "\">Log in</a></p>");
  response.problem = "unauthorized";
  response.headers.push_back({"WWW-Authenticate", "Bearer"});
  response.headers.push_back({"Location", location});
  response.headers.push_back(
      {"Set-Cookie", cookie_text(auth::kAttemptCookie, attempt, limits::kLoginAttemptLife)});
  return response;
}

// A cookie of the previous cluster secret ends when that is retired. The login page replaces it without
// asking the user.
bool has_outdated_cookie(View& node, const http::Request& request) {
  if (node.crypto.record().previous.empty() || !opens_page(request)) return false;
  const std::string host = application_host(node.settings.values(), request);
  return auth::application_sessions_of(request, host, node.crypto.active()).empty() &&
         !auth::application_sessions_of(request, host, node.crypto).empty();
}

bool may_pass_at_host(const StateView& store, const Caller& caller, const http::Request& request) {
  const ApiToken* token = caller.is_program() ? store.api_token(caller.user) : nullptr;
  if (token == nullptr || !token->hosts) return true;
  const std::vector<std::string_view> given = request.all("x-forwarded-host");
  return given.size() == 1 && std::ranges::count(*token->hosts, host_in_url(given.front()).value_or("")) > 0;
}

Step check(View& node, Call& call, Now) {
  const http::Request& request = call.request;
  const std::string* role = request.param("role");
  const std::optional<UserRole> least = role == nullptr ? UserRole::kMember : role_of(*role);
  if (!least) {
    return Problem::bad_request("bad_parameter",
                                "role is member, viewer, operator or admin, not '" + *role + "'");
  }
  const std::string* group = request.param("group");
  if (const auto fault = group == nullptr ? std::nullopt : group_name_fault(*group))
    return Problem::bad_request("bad_parameter", "group is '" + *group + "', but " + *fault);
  if (std::any_of(request.headers.begin(), request.headers.end(), pretends_identity))
    return Problem::forbidden("forbidden_header", "clients may not send Remote-* headers");
  const std::string* uri = request.header("x-forwarded-uri");
  if (uri != nullptr && is_ambiguous(*uri)) {
    return refusal(
        node, request,
        Problem::forbidden(
            "ambiguous_path",
            "the path begins with '//', or has a segment that is '.' or '..', or that begins with ';'"));
  }
  if (call.unknown && call.unknown->status != 401) return refusal(node, request, *call.unknown);
  if (!call.caller || has_outdated_cookie(node, request)) return ask_to_log_in(node, call);
  if (!includes(call.caller->role, *least)) {
    return refusal(
        node, request,
        Problem::forbidden("forbidden", "this needs the role " + std::string(role_text(*least)) +
                                            "; you have " + std::string(role_text(call.caller->role))));
  }
  if (!may_pass_at_host(node.state, *call.caller, request))
    return Problem::forbidden(
        "forbidden", "this token doesn't name this application's host; see patronusctl token add --host");
  if (group != nullptr && !node.state.registry().is_in_group(call.caller->user, *group))
    return refusal(node, request, Problem::forbidden("forbidden", "this is only for the group " + *group));
  if (is_from_another_host(node.settings.values(), request))
    return refusal(node, request,
                   Problem::forbidden("cross_origin", "pages of other hosts can't use this login"));
  return identity(node.state, request, *call.caller);
}

// From the dashboard of a user who is logged in.
Step make_code(View& node, Call& call, Now now) {
  contract::LoginReturn body;
  const auto check_body = [&](json::Fields& in) {
    if (in.has("challenge") && !auth::is_challenge(body.challenge))
      in.error("challenge", "was not made by GET /auth/check");
    if (in.has("url") && !is_applications(node.settings.values(), body.url))
      in.error("url", "is not a page of an application in PATRONUS_APP_HOSTS, such as https://HOST/");
  };
  if (auto problem = read_into(body, call, check_body)) return std::move(*problem);
  const auto& [challenge, url] = body;
  const int64_t expires_ms = node.cluster_stamp(now).lease_ms + in_ms(limits::kLoginCodeLife);
  const std::string code = auth::make_login_code(
      {call.caller->session, auth::new_id(node.crypto), challenge, expires_ms}, url, node.crypto);
  const size_t path = url.find('/', kSecure.size());
  return respond_with(contract::Redirection{url.substr(0, path) + std::string(kExchangePath) + "?code=" +
                                            code + "&to=" + in_query(std::string_view(url).substr(path))});
}

// The write that uses up a code. If a node dies before it answers, the load balancer repeats the request,
// with the same id, at another one. `began_here`: this browser began the login.
Step use_code(const View& node, const std::string& code, const std::string& request_id, bool began_here,
              http::Response&& response) {
  BatchOp op{std::string(kUsedCodes), {}, {}, std::nullopt};
  if (!MUTANT(kUseCodesTwice))
    op.compare.push_back({code, CompareTarget::kExists, CompareRelation::kEqual, 0, Blob()});
  // Clients choose request ids, and logs show them. So a refused request leaves none that could be repeated.
  op.then.push_back({StepKind::kPut, code, Blob(began_here ? request_id : std::string()), "",
                     in_ms(limits::kLoginCodeRemembered)});
  ClientWrite write;
  write.op = std::move(op);
  return Write{
      std::move(write),
      [&node, code, request_id, response = std::move(response)](const WriteResult& result, Now) -> Step {
        if (result.outcome == Outcome::kCompareFailed) {
          const std::optional<KeyView> used = node.state.get(kUsedCodes, code);
          const bool is_repeated = used && used->value == request_id;
          return is_repeated ? response : useless_code();
        }
        return result.outcome == Outcome::kOk ? Step(response) : write_problem(result);
      }};
}

// At the application's host: exchanges a code for the application's cookie.
Step exchange_code(View& node, Call& call, Now now) {
  const http::Request& request = call.request;
  const std::string host = application_host(node.settings.values(), request);
  if (host.empty()) {
    return Problem::not_found(
        "no_application",
        "this path is for load balancers of the applications in PATRONUS_APP_HOSTS, which "
        "name the host in X-Forwarded-Host");
  }
  const std::string* text = request.param("code");
  const std::string* to = request.param("to");
  if (text == nullptr || to == nullptr) return useless_code();
  // The code is for this page only, so nobody can make it lead elsewhere.
  const std::string url = std::string(kSecure) + host + *to;
  const std::optional<auth::LoginCode> code = is_applications(node.settings.values(), url)
                                                  ? auth::read_login_code(*text, url, node.crypto)
                                                  : std::nullopt;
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
         cookie_text(auth::kApplicationCookie, auth::make_application_cookie(session->id, host, node.crypto),
                     node.settings.values().session_life)});
  }
  return use_code(node, code->id, call.origin.request_id, began_here, std::move(response));
}

const Operation kApplicationLoginOperations[] = {
    {.path = "/api/v1/auth/check",
     .id = "check",
     .summary = "Who the client of another application is, for the application's load balancer",
     .description =
         "Reads X-Forwarded-Host, X-Forwarded-Method and X-Forwarded-Uri, and the client's Cookie and "
         "Authorization.",
     .need = Need::kApplication,
     .query = {{"role", kRole, "The lowest role that may use this path of the application."},
               {"group", kText, "Only users of this group may use it, whatever their role."}},
     .results =
         {{200,
           "The load balancer replaces the client's headers of these names, and removes those that are "
           "missing here.",
           {{"Remote-User", kText, "The id of the user, or of a program's token."},
            {"Remote-Email", kText, "Missing for a token."},
            {"Remote-Role", kRole},
            {"Remote-Name"},
            {"Remote-Groups", kText, "The user's groups, separated by commas. Missing if there are none."},
            {"Cookie", kText, "The cookies that the application may see."},
            {"Authorization", kText, "The client's, unless it is a token of Patronus."}}},
          {401,
           "Nobody is logged in. If there is a Set-Cookie, the load balancer passes both headers on, as a "
           "redirect or as they are.",
           {{"Location", kText, "The login page."},
            {"Set-Cookie", kText, "Begins a login; only for browsers that open a page."}},
           kText,
           "text/html"},
          {403, "The reason, for a browser that opens a page.", {}, kText, "text/html"}},
     .errors = {401, 403, 503},
     .handler = check},
    {.route = contract::kCreateLoginCode,
     .id = "createLoginCode",
     .summary = "Creates the address that takes a user back to another application, logged in",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .results =
         {{200,
           "The address. It works once, within a minute, in the browser that began the login. Any other "
           "browser uses it up."}},
     .handler = make_code},
    // Not HEAD, since this uses up a code.
    {.path = "/_patronus/login",
     .id = "applicationLogin",
     .summary = "Exchanges a login code for the application's cookie, at the application's host",
     .freshness = Freshness::kCaughtUp,
     .writes = true,
     .has_head = false,
     .query = {{"code", kText, "From the address.", true}, {"to", kText, "The path to return to.", true}},
     .results =
         {{302,
           "Back to the page; logged in, unless another tab has replaced the attempt.",
           {{"Location"}, {"Set-Cookie"}}},
          {403, "The code was used, is too old, or this browser began no login.", {}, kText, "text/html"}},
     .errors = {404, 409},
     .handler = exchange_code},
};

}  // namespace

std::span<const Operation> application_login_operations() { return kApplicationLoginOperations; }

}  // namespace patronus::api
