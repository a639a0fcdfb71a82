// Answers the load balancers of applications: whether a request may pass, who sent it, and where it goes.
#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/limits.h"
#include "io/base/percent.h"
#include "io/base/values/address.h"
#include "io/contract/accounts/group_name.h"
#include "io/contract/limits.h"
#include "io/node/operations/call.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/view.h"
#include "io/protocols/auth/application_login.h"
#include "io/protocols/auth/remote.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/http/syntax.h"
#include "io/services/applications/host_names.h"
#include "io/services/applications/login_pages.h"
#include "io/services/applications/login_rules.h"

namespace patronus::api {
namespace {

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

std::string list_text(const auto& items, std::string_view separator) {
  std::string text;
  for (const auto& item : items) text.append(text.empty() ? "" : separator).append(item);
  return text;
}

bool has_identity_header(const http::Request& request) {
  return std::ranges::any_of(kIdentity,
                             [&](std::string_view name) { return request.header(name) != nullptr; });
}

// Browsers also send the cookie with requests of pages of other applications in the same domain. Those that
// only open a page have no Origin.
bool is_from_another_host(const http::Request& request, const std::string& host) {
  const std::string* origin = request.header("origin");
  if (origin == nullptr || auth::has_own_token(request)) return false;
  if (const std::string* site = request.header("sec-fetch-site")) return *site != "same-origin";
  return *origin != std::string(kHttpsScheme) + host;
}

// Where the browser returns to. Only a GET can be repeated.
std::string return_path(const http::Request& request) {
  const std::string* method = request.header("x-forwarded-method");
  const std::string* uri = request.header("x-forwarded-uri");
  const bool can_repeat = method == nullptr || *method == "GET" || *method == "HEAD";
  if (!can_repeat || uri == nullptr || !uri->starts_with('/')) return "/";
  constexpr std::string_view kPunctuation = R"(!"#$%&'()*+,/:;<=>?@[\]^`{|})";
  const std::string path = percent_encoded(*uri, kPunctuation);
  return is_short_return_path(path) ? path : "/";
}

// Load balancers pass a refusal on to the client. A person gets a page.
Step refusal(const View& node, const http::Request& request, const Problem& problem) {
  if (!opens_page(request)) return problem;
  const std::string title = problem.status == 403 ? "You may not open this page" : "Try again soon";
  const std::string& dashboard = node.settings.values().public_url;
  std::string body = "<h1>" + title + "</h1><p>The reason: " + as_html(problem.detail) + ".</p>";
  if (!dashboard.empty())
    body += "<p>At the <a href=\"" + dashboard + "/\">dashboard</a> you can log in as another user.</p>";
  http::Response response = login_page(problem.status, title, body);
  response.problem = problem.code;
  return response;
}

// Cookie and Authorization are what the application may see of the client's own headers. So load balancers
// only copy headers, and need no rules about cookies. `caller` is null for a visitor of a public path.
http::Response admission(const StateView& store, const http::Request& request, const Caller* caller) {
  http::Response response;
  const auto tell = [&](std::string_view name, std::string_view value) {
    if (!value.empty()) response.headers.push_back({std::string(name), std::string(value)});
  };
  if (caller != nullptr) {
    // The id, since an email address may change, and may later belong to another user.
    tell("Remote-User", caller->user);
    tell("Remote-Role", role_text(caller->role));
    if (caller->is_program()) {
      const ApiToken* token = store.api_token(caller->user);
      tell("Remote-Name", token != nullptr ? token->name : std::string());
    } else if (const User* user = store.accounts().user(caller->user)) {
      tell("Remote-Email", user->email);
      tell("Remote-Name", user->name);
      tell("Remote-Groups", list_text(store.registry().groups_of(user->id), ","));
    }
  }
  tell("Cookie", auth::cookies_of_others(request));
  const std::string* authorization = request.header("authorization");
  if (authorization != nullptr && !auth::has_own_token(request)) tell("Authorization", *authorization);
  return response;
}

// Only a browser that opens a page gets the cookie with which a login begins. That tells load balancers when
// to redirect; scripts and programs can't log in, and need the 401. The page also redirects, for load
// balancers that pass it on as it is.
Step ask_to_log_in(const View& node, const Call& call, const std::string& host) {
  const http::Request& request = call.request;
  const LiveSettings& settings = node.settings.values();
  if (host.empty() || !opens_page(request)) {
    Problem problem = call.unknown.value_or(unauthorized(
        "you are not logged in; open this address in a browser, or send a token in Authorization"));
    const std::string* named = request.header("x-forwarded-host");
    if (host.empty() && named != nullptr)
      problem.detail += "; for logins at '" + *named +
                        "', run patronusctl app add NAME --host HOST, or add this host to the setting "
                        "app_hosts (PATRONUS_APP_HOSTS)";
    http::Response response = problem_response(problem, call.origin);
    response.headers.push_back({"Location", settings.public_url + "/"});
    return response;
  }
  if (settings.public_url.empty()) {
    return refusal(node, request,
                   Problem::forbidden("no_public_url",
                                      "the cluster doesn't know the address of its login page; an "
                                      "administrator sets it with patronusctl config set public_url URL"));
  }
  // Tabs share an attempt, so that each can finish.
  const std::string attempt = auth::attempt_of(request).value_or(auth::new_id(node.crypto));
  const std::string url = std::string(kHttpsScheme) + host + return_path(request);
  // A browser keeps the #fragment of its link only if the redirect has none.
  const bool is_browser = request.header("sec-fetch-site") != nullptr;
  const std::string location = settings.public_url + (is_browser ? "/?return=" : "/#/return/") +
                               auth::challenge_of(attempt, node.crypto) + "/" + as_query_value(url);
  http::Response response = login_page(401, "Log in",
                                       R"(<meta http-equiv="refresh" content="0; url=)" + location +
                                           "\"><p><a href=\"" + location + "\">Log in</a></p>");
  response.problem = "unauthorized";
  response.headers.push_back({"WWW-Authenticate", "Bearer"});
  response.headers.push_back({"Location", location});
  response.headers.push_back(
      {"Set-Cookie", host_cookie(auth::kAttemptCookie, attempt, limits::kLoginAttemptLife)});
  return response;
}

// A cookie of the previous cluster secret ends when that is retired. The login page replaces it without
// asking the user.
bool has_outdated_cookie(View& node, const http::Request& request, const std::string& host) {
  if (node.crypto.record().previous.empty() || !opens_page(request)) return false;
  return auth::application_sessions_of(request, host, node.crypto.active()).empty() &&
         !auth::application_sessions_of(request, host, node.crypto).empty();
}

bool may_pass_at_host(const StateView& store, const Caller& caller, const http::Request& request) {
  const ApiToken* token = caller.is_program() ? store.api_token(caller.user) : nullptr;
  if (token == nullptr || !token->hosts) return true;
  const std::vector<std::string_view> given = request.all("x-forwarded-host");
  return given.size() == 1 && std::ranges::count(*token->hosts, host_in_url(given.front()).value_or("")) > 0;
}

// Why the application doesn't accept this caller; nullopt if it does.
std::optional<Problem> caller_problem(const View& node, const Call& call, const Caller& caller,
                                      const std::string& host, const PathRules& rules) {
  for (const LoginRule* rule : rules.required) {
    if (!includes(caller.role, rule->role)) {
      return Problem::forbidden("forbidden", "this needs the role " + std::string(role_text(rule->role)) +
                                                 "; you have " + std::string(role_text(caller.role)));
    }
  }
  if (!may_pass_at_host(node.state, caller, call.request))
    return Problem::forbidden(
        "forbidden", "this token doesn't name this application's host; see patronusctl token add --host");
  const auto is_in = [&](const std::string& group) {
    node.state.meter().add(limits::kLookedKeyWork);
    return node.state.registry().is_in_group(caller.user, group);
  };
  for (const LoginRule* rule : rules.required) {
    if (!rule->groups.empty() && std::ranges::none_of(rule->groups, is_in))
      return Problem::forbidden("forbidden", "this is only for the group " + list_text(rule->groups, " or "));
  }
  if (is_from_another_host(call.request, host))
    return Problem::forbidden("cross_origin", "pages of other hosts can't use this login");
  return std::nullopt;
}

// Reads the rule that the load balancer gives in ?role= and ?group=. `rule` stays empty if there is neither.
std::optional<Problem> read_query_rule(const http::Request& request, std::optional<LoginRule>& rule) {
  const std::string* role = request.param("role");
  const std::string* group = request.param("group");
  const std::optional<UserRole> least = role == nullptr ? UserRole::kMember : role_of(*role);
  if (!least) {
    return Problem::bad_request("bad_parameter",
                                "role is member, viewer, operator or admin, not '" + *role + "'");
  }
  if (const auto fault = group == nullptr ? std::nullopt : group_name_fault(*group))
    return Problem::bad_request("bad_parameter", "group is '" + *group + "', but " + *fault);
  if (role != nullptr || group != nullptr)
    rule = {"/", false, *least, group != nullptr ? std::vector{*group} : std::vector<std::string>{}};
  return std::nullopt;
}

PathRules path_rules(const View& node, const LoginHost& host, const http::Request& request) {
  const std::vector<std::string_view> given = request.all("x-forwarded-uri");
  const std::string_view uri = given.size() == 1 ? given.front() : "";
  size_t bytes = uri.size();
  for (const LoginRule& rule : host.rules) bytes += rule.path.size();
  node.state.meter().add(bytes * limits::kParsedByteWork);
  return rules_for(host.rules, uri);
}

// An application's host that X-Forwarded-Host names in any spelling; null if there is none. Load balancers
// pass "wiki.example.org:1" and "wiki.example.org." to the application of "wiki.example.org".
const LoginHost* similar_host(const View& node, const http::Request& request) {
  const std::optional<std::string> given = request.list("x-forwarded-host");
  return given ? host_named_in(node.state, *given) : nullptr;
}

// Clients don't learn the addresses of an application's servers. A proxy adds X-Forwarded-For to a client's
// request, so one without it is the proxy's own.
bool asks_for_upstreams(const http::Request& request) {
  return request.header("x-patronus-ask-upstreams") != nullptr &&
         request.header("x-forwarded-for") == nullptr;
}

std::optional<Problem> upstreams_problem(const View& node, const Call& call, const LoginHost* host) {
  const std::optional<Network> peer = parse_ip(call.remote.ip);
  if (!peer || !node.settings.values().trusted_proxies.contains(*peer)) {
    return Problem::forbidden(
        "untrusted_balancer",
        "the nodes tell an application's servers only to load balancers that they trust; "
        "an administrator adds this one's address to the setting trusted_proxies");
  }
  // With a 503 HAProxy asks another node, which may know the application already.
  if (host == nullptr || host->upstreams.empty())
    return Problem::unavailable("no_upstreams", "no application has servers for this host");
  return std::nullopt;
}

// What keeps everybody out, also at a public path.
std::optional<Problem> request_problem(const View& node, const Call& call, const std::string& host) {
  const http::Request& request = call.request;
  if (std::ranges::any_of(request.all("x-forwarded-uri"), is_ambiguous_path)) {
    return Problem::forbidden(
        "ambiguous_path",
        "the path begins with '//', or has a segment that is '.' or '..', or that begins with ';'");
  }
  if (const LoginHost* similar = host.empty() ? similar_host(node, request) : nullptr) {
    return Problem::forbidden("ambiguous_host", "this application is at " + std::string(kHttpsScheme) +
                                                    similar->host +
                                                    "/, but the request names its host in another way, "
                                                    "such as with another port");
  }
  if (call.unknown && call.unknown->status != 401) return call.unknown;
  return std::nullopt;
}

Step check(View& node, Call& call, Now) {
  const http::Request& request = call.request;
  std::optional<LoginRule> query_rule;
  if (auto problem = read_query_rule(request, query_rule)) return std::move(*problem);
  const auto forged = [] {
    return Problem::forbidden("forbidden_header", "clients may not send Remote-* headers");
  };
  if (std::ranges::any_of(request.headers, pretends_identity)) return forged();
  const std::string host = application_host(node, request);
  if (const auto problem = request_problem(node, call, host)) return refusal(node, request, *problem);
  const LoginHost* stored = node.state.registry().login_host(host);
  const bool tells_upstreams = asks_for_upstreams(request);
  if (const auto problem = tells_upstreams ? upstreams_problem(node, call, stored) : std::nullopt)
    return refusal(node, request, *problem);

  PathRules rules = stored != nullptr ? path_rules(node, *stored, request) : PathRules{};
  if (query_rule) {
    if (rules.is_public) rules = {};
    rules.required.push_back(&*query_rule);
  }
  if (!rules.is_public && (!call.caller || has_outdated_cookie(node, request, host)))
    return ask_to_log_in(node, call, host);
  const Caller* caller = call.caller ? &*call.caller : nullptr;
  if (const auto problem =
          caller != nullptr ? caller_problem(node, call, *caller, host, rules) : std::nullopt) {
    if (!rules.is_public) return refusal(node, request, *problem);
    caller = nullptr;
  }
  // A load balancer that only copies the headers of this response would leave the client's in place.
  if (caller == nullptr && has_identity_header(request)) return forged();
  http::Response response = admission(node.state, request, caller);
  if (tells_upstreams && stored != nullptr)
    response.headers.push_back({"X-Patronus-Upstreams", list_text(stored->upstreams, ",")});
  return response;
}

// Tells HAProxy whether a host is an application's or the dashboard's.
Step describe_host(View& node, Call& call, Now) {
  const std::string host = host_in_url(call.request.list("x-forwarded-host").value_or("")).value_or("");
  const auto served = [](bool is_served) {
    return json_response(200, is_served ? R"({"served":true})" : R"({"served":false})");
  };
  if (host.empty() || host == dashboard_host(node.settings.values())) return served(false);
  const auto has_upstreams = [&node, host] {
    const LoginHost* found = node.state.registry().login_host(host);
    // With a wrong port, the visitor gets the check's explanation.
    if (found == nullptr) found = host_named_in(node.state, host);
    return found != nullptr && !found->upstreams.empty();
  };
  if (has_upstreams()) return served(true);
  if (node.gateway.leader().empty()) return served(false);
  // The application may have been added through another node a moment ago.
  return Read{ClientRead{{}, ReachedQuery{}, Consistency::kLinearizable, {}, {}},
              [=](const ReadResult&, Now) -> Step { return served(has_upstreams()); }};
}

const Object kServedHost{"", {{"served", kBoolean, "An application has this host, and upstreams for it."}}};

const Operation kCheckOperations[] = {
    {.path = "/api/v1/auth/check",
     .id = "check",
     .summary = "Who the client of another application is, for the application's load balancer",
     .description =
         "Reads X-Forwarded-Host, X-Forwarded-Method and X-Forwarded-Uri, and the client's Cookie and "
         "Authorization. The login rules of the application with this host apply, and those of the query "
         "too.",
     .need = Need::kApplication,
     .query = {{"role", kRole, "The lowest role that may use this path of the application."},
               {"group", kText, "Only users of this group may use it, whatever their role."}},
     .headers = {{"X-Patronus-Ask-Upstreams", kText,
                  "Asks for X-Patronus-Upstreams. It counts only from a trusted proxy, in a request without "
                  "X-Forwarded-For."}},
     .results =
         {{200,
           "The load balancer replaces the client's headers of these names, and removes those that are "
           "missing here.",
           {{"Remote-User", kText,
             "The id of the user, or of a program's token. Missing for a visitor of a public path."},
            {"Remote-Email", kText, "Missing for a token."},
            {"Remote-Role", kRole},
            {"Remote-Name", kText, "In UTF-8, without escapes."},
            {"Remote-Groups", kText, "The user's groups, separated by commas. Missing if there are none."},
            {"Cookie", kText, "The cookies that the application may see."},
            {"Authorization", kText, "The client's, unless it is a token of Patronus."},
            {"X-Patronus-Upstreams", kText,
             "The application's servers, separated by commas; only if asked for."}}},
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
    {.path = "/_patronus/host",
     .id = "applicationHost",
     .summary = "Whether the shipped HAProxy passes the requests for a host to an application",
     .description = "Reads X-Forwarded-Host.",
     .results = {{200, "The answer.", {}, object(kServedHost)}},
     .errors = {503},
     .handler = describe_host},
};

}  // namespace

std::span<const Operation> application_check_operations() { return kCheckOperations; }

}  // namespace patronus::api
