// Calls each route as every kind of caller. sim/model/permissions.cpp says who must be refused; the table of
// operations only says which routes exist.
#include "sim/model/permissions.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "io/base/json/base64.h"
#include "io/node/operations/operations.h"
#include "io/protocols/auth/application_login.h"
#include "io/protocols/auth/tokens/join_token.h"
#include "io/protocols/auth/tokens/recovery_token.h"
#include "io/protocols/auth/tokens/renewal_token.h"
#include "io/services/cluster/enrolment/joins.h"
#include "io/services/cluster/records/join_records.h"
#include "io/services/endpoints.h"
#include "tests/io/services/callers.h"
#include "tests/io/services/cluster/fake_issuer.h"
#include "tests/io/services/route_details.h"

namespace patronus::api::permissions_test {
namespace {

using sim::model::Rank;
using test::ApiAnswer;
using test::Callers;
using test::TestCaller;

std::string replaced(std::string text, const std::string& part, const std::string& by) {
  for (size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + by.size()))
    text.replace(at, part.size(), by);
  return text;
}

// Such as "PUT /api/v1/state/{namespace}/{key}".
std::set<std::string> routes() {
  const std::map<http::Method, std::string> names{{http::Method::kGet, "GET "},
                                                  {http::Method::kPut, "PUT "},
                                                  {http::Method::kPost, "POST "},
                                                  {http::Method::kPatch, "PATCH "},
                                                  {http::Method::kDelete, "DELETE "}};
  std::set<std::string> all;
  for (const Endpoint& endpoint : endpoints()) {
    for (const Operation* operation : endpoint.operations)
      all.insert(names.at(operation->method) + std::string(endpoint.path));
  }
  return all;
}

struct Request {
  std::string route;
  std::string line;
  std::string body = {};
  std::string headers = {};
  std::vector<std::string> spaces = {"app"};  // all namespaces that it names
};

Request request_for(const std::string& route, const std::string& space = "app") {
  const auto found = details().find(route);
  const Details more = found == details().end() ? Details{} : found->second;
  const std::string line = replaced(route, "snapshots/{id}", "snapshots/{snapshot}") + more.query;
  return {route,
          replaced(line, "{namespace}", space),
          replaced(more.body, "{namespace}", space),
          more.headers,
          {space}};
}

api::ServiceOptions options() {
  api::ServiceOptions options;
  options.joins = test::join_settings();
  options.settings.values.public_url = "https://dashboard.example.org";
  options.settings.values.application_hosts = {"app.example.org"};
  return options;
}

// A node with all callers.
class Stage {
 public:
  Stage() {
    for (const char* name : {"site", "other site"}) {
      const std::string body = replaced(R"({"name":"?","endpoints":[]})", "?", name);
      names_[replaced("{?}", "?", name)] = api.ask("POST /api/v1/sites", body).text("id");
    }
    api.ask("POST /api/v1/applications", R"({"name":"wiki","hosts":[{"host":"wiki.example.org"}]})");
    const std::string personal =
        api.ask("POST /api/v1/auth/personal-tokens", request_for("POST /api/v1/auth/personal-tokens").body)
            .text("token");
    admin = std::exchange(api.token, "");
    callers.emplace(api, std::vector<std::set<std::string>>{
                             {"app"}, {"etcd"}, {"ap", "apps", "etc", "jobs"}, {"a", "app", "jobs"}});
    EXPECT_FALSE(personal.empty());
    callers->all.push_back({"an administrator's personal token", {.is_invalid = true}, personal});
    api.recovery = {test::LoneNode::kCluster, Term{1}, Index{9}, Index{9}, 1, true, true, true, {}};
    backup::Report report;
    report.at_ms = api.node.now().wall.unix_ms;
    api.services().backups.backup.report = report;
  }

  ApiAnswer ask(const Request& request, const std::string& headers, const std::string& secret = {}) {
    names_["{secret}"] = secret;
    if (request.body == "{passkey}") names_["{passkey}"] = use_passkey();
    // A route's own Authorization takes the place of the caller's, unless there is no secret for it.
    const bool lacks_secret = secret.empty() && request.headers.starts_with("Authorization");
    const ConnId conn = api.send(filled(request.line), filled(request.body),
                                 (lacks_secret ? "" : filled(request.headers)) + headers);
    ApiAnswer response = api.answer(conn);
    api.disconnect(conn);
    return response;
  }
  Index applied() const { return (*api.node).store().applied(); }

  // The right credential of a route that has one of its own; otherwise empty.
  std::string secret_for(const std::string& route) {
    const std::string body = request_for(route).body;
    const std::string& cluster = names_.at("{cluster}");
    if (route == "POST /api/v1/auth/login") return Callers::kPassword;
    if (route == "POST /api/v1/auth/refresh") return auth::make_refresh_token({new_session(), 1}, api.crypto);
    if (route == "POST /api/v1/auth/recover") return auth::user_recovery_token(cluster, body, api.crypto);
    if (route == "POST /api/v1/auth/invitation") {
      return ask(request_for("POST /api/v1/users/invitations"), "Authorization: Bearer " + admin + "\r\n")
          .text("token");
    }
    if (route == "POST /api/v1/auth/devices/login")
      return api.ask("POST /api/v1/auth/devices").text("secret");
    if (route == "GET /api/v1/admin/recovery") return auth::recovery_token(cluster, api.crypto);
    if (route == "POST /api/v1/admin/recovery") return auth::founding_token(cluster, "a", 1, 9, api.crypto);
    if (route == "POST /v3/auth/authenticate") return callers->token(Rank::kViewer, {"app"}).secret;
    if (route == "GET /_patronus/login") {
      return auth::make_login_code(
          {new_session(), auth::new_id(api.crypto), names_.at("{challenge}"), kLateMs},
          "https://app.example.org/", api.crypto);
    }
    if (route.starts_with("POST /api/v1/site-agent/")) return secret_of_site(route);
    if (route.starts_with("POST /api/v1/balancer/"))
      return route.ends_with("/enrolment") ? secret_for("POST /api/v1/cluster/join") : enrol_balancer();
    if (route == "POST /api/v1/cluster/join-check") return secret_for("POST /api/v1/cluster/join");
    if (route != "POST /api/v1/cluster/join" && route != "POST /api/v1/cluster/renewal") return {};
    EXPECT_TRUE(api.node.write(
        missing_authority(api.services().cluster.joins, (*api.node).store(), api.crypto).value()));
    if (route == "POST /api/v1/cluster/renewal") return auth::renewal_token(body, api.crypto);
    const std::string invitation =
        api.ask("POST /api/v1/cluster/join-tokens", "", "Authorization: Bearer " + admin + "\r\n")
            .text("token");
    return json::base64url_encode(auth::parse_join_token(invitation)->secret);
  }

  test::ApiNode api{options()};
  std::string admin;  // an access token
  std::optional<Callers> callers;

 private:
  static constexpr int64_t kLateMs = test::ApiNode::kHourMs;

  std::string new_session() {
    const std::string id = auth::new_id(api.crypto);
    api.write(OpenSessionOp{id, "u", 1, kLateMs, kLateMs, "", ""});
    return id;
  }
  // Afterwards it has the lock for ACME, and there is a shared certificate.
  std::string enrol_balancer() {
    const std::string enrolment = "POST /api/v1/balancer/enrolment";
    EXPECT_EQ(ask(request_for(enrolment), "", secret_for(enrolment)).status, 200);
    for (const char* route :
         {"PUT /api/v1/cluster/balancer-certificate", "PUT /api/v1/cluster/balancer-certificate/acme"})
      EXPECT_EQ(ask(request_for(route), "Authorization: Bearer " + admin + "\r\n").status, 200);
    names_["{order}"] =
        ask(request_for("POST /api/v1/balancer/acme-lock"), "", kAgentCredential).text("order");
    return kAgentCredential;
  }
  std::string secret_of_site(const std::string& route) {
    const std::string join = "POST /api/v1/site-agent/join";
    std::string invitation =
        ask(request_for("POST /api/v1/site-invitations"), "Authorization: Bearer " + admin + "\r\n")
            .text("secret");
    if (route == join) return invitation;
    EXPECT_EQ(ask(request_for(join), "", invitation).status, 200);
    return kAgentCredential;
  }
  std::string use_passkey() {
    const std::string id = auth::new_id(api.crypto);
    const std::string key = json::base64url_decode(passkey().create("").get("public_key").to_str()).value();
    api.write(CreateUserOp{id, id + "@example.org", "P", UserRole::kMember, "stored", false});
    api.write(ChangeFactorsOp{id, "", {}, Passkey{"key", key, "name"}, {"c", kLateMs}});
    return passkey().use(api.ask("POST /api/v1/auth/passkeys/challenge").text("challenge"), id).serialize();
  }
  std::string filled(std::string text) const {
    for (const auto& [name, value] : names_) text = replaced(std::move(text), name, value);
    return text;
  }

  const std::string attempt_ = "B" + std::string(21, 'A');
  // Permissions are checked before objects are looked up, so an {id} need not exist.
  std::map<std::string, std::string> names_{{"{id}", "0000000000000001"},
                                            {"{key}", "k"},
                                            {"{name}", "job"},
                                            {"{version}", "1"},
                                            {"{file}", "none"},
                                            {"{snapshot}", api.kSnapshot},
                                            {"{cluster}", test::LoneNode::kCluster.hex()},
                                            {"{attempt}", attempt_},
                                            {"{challenge}", auth::challenge_of(attempt_, api.crypto)}};
};

// The request got past the check of its permission, and was well-formed. The object may be missing, or the
// node not in a state for it.
bool is_served(const ApiAnswer& response) {
  return std::set{101, 200, 201, 202, 204, 302, 303, 404, 409, 412}.contains(response.status);
}

// The status and the error's code, such as "403 forbidden".
std::string refusal_for(const Request& request, const TestCaller& caller, bool has_own_credential) {
  const bool is_unknown = caller.rights.rank == Rank::kNobody || has_own_credential;
  if (request.route.starts_with("POST /v3/")) return is_unknown ? "401 16" : "403 7";
  if (!is_unknown) return "403 forbidden";
  if (request.route == "POST /api/v1/cluster/join" || request.route == "POST /api/v1/cluster/join-check" ||
      request.route == "POST /api/v1/balancer/enrolment")
    return "401 invalid_join_token";
  if (request.route.starts_with("POST /api/v1/balancer/")) return "401 unknown_balancer";
  if (request.route.starts_with("POST /api/v1/site-agent/"))
    return request.route.ends_with("/join") ? "401 invalid_invitation" : "401 unknown_agent";
  return request.route == "POST /api/v1/cluster/renewal" ? "401 invalid_renewal" : "401 unauthorized";
}

void call_as_everybody(Stage& stage, const Request& request) {
  const auto permits = [&](const sim::model::Rights& rights, const std::string& space) {
    return sim::model::permits(rights, request.route, space);
  };
  const bool has_own_credential = !permits({Rank::kAdmin}, "app");
  const std::string secret = has_own_credential ? "" : stage.secret_for(request.route);
  int addresses = 0;
  for (TestCaller caller : stage.callers->all) {
    // Other applications have cookies of their own.
    if (caller.is_cookie && request.route == "GET /api/v1/auth/check") caller.rights = {};
    // The check knows a personal token, and the tests of applications cover that.
    if (caller.secret.starts_with("patronus_pat_") && request.route == "GET /api/v1/auth/check") continue;
    // A member's token must name the application's host.
    if (caller.rights.is_token && caller.rights.rank == Rank::kMember &&
        request.route == "GET /api/v1/auth/check")
      caller.rights.is_invalid = true;
    const auto is_permitted = [&](const std::string& space) { return permits(caller.rights, space); };
    stage.api.remote.ip = "192.0.2." + std::to_string(++addresses);  // wrong secrets are limited by address
    if (request.route == "POST /_patronus/recheck") stage.api.remote.ip = "127.0.0.1";  // a trusted proxy
    const Index before = stage.applied();
    const ApiAnswer response = stage.ask(request, caller.headers(), secret);
    const std::string what = request.line + " with " + caller.name + ": " + response.body.substr(0, 300);
    if (std::ranges::all_of(request.spaces, is_permitted)) {
      EXPECT_TRUE(is_served(response)) << response.status << " " << what;
      continue;
    }
    EXPECT_EQ(stage.applied(), before) << "it reached the log: " << what;
    // Depending on the route, a namespace of the system is forbidden, or an invalid value.
    const bool names_system =
        request.spaces.back().starts_with('_') && response.body.contains("_ are the system's own");
    if (names_system && std::set{400, 403, 422}.contains(response.status)) continue;
    EXPECT_EQ(std::to_string(response.status) + " " + response.text("code"),
              refusal_for(request, caller, has_own_credential))
        << what;
  }
}

TEST(Permissions, TheModelListsExactlyTheRoutesThatExist) {
  std::set<std::string> listed;
  for (const std::string& action : sim::model::actions()) {
    if (!action.starts_with("redis ")) listed.insert(action);
  }
  EXPECT_EQ(listed, routes());
  for (const auto& [route, more] : details()) EXPECT_TRUE(listed.contains(route)) << route;
}

TEST(Permissions, EachRouteServesExactlyTheCallersThatTheModelPermits) {
  Stage stage;
  Stage apart;
  for (const std::string& route : routes()) {
    const bool disturbs = route == "PATCH /api/v1/auth/sso" || route == "POST /api/v1/auth/logout";
    call_as_everybody(disturbs ? apart : stage, request_for(route));
  }
}

TEST(Permissions, NobodyReachesANamespaceOfTheSystem) {
  Stage stage;
  for (const std::string& route : routes()) {
    const Request request = request_for(route, "_tokens");
    if ((request.line + request.body).contains("_tokens")) call_as_everybody(stage, request);
  }
}

TEST(Permissions, ARequestNeedsThePermissionForEachNamespaceThatItNames) {
  Stage stage;
  for (const std::string second : {"jobs", "_tokens"}) {
    const std::string lock = second + "/nightly";
    const std::string fence = R"({"compare":[{"target":"lock","key":"?","op":"=","value":1}],"then":[]})";
    const std::string watches = R"({"watches":[{"namespace":"app"},{"namespace":"?"},{"namespace":"app"}]})";
    for (Request request : std::vector<Request>{
             {"PUT /api/v1/state/{namespace}/{key}", "PUT /api/v1/state/app/k?fencing_token=1&lock=" + lock,
              "1"},
             {"DELETE /api/v1/state/{namespace}/{key}",
              "DELETE /api/v1/state/app/k?fencing_token=1&lock=" + lock},
             {"POST /api/v1/state/{namespace}/batch", "POST /api/v1/state/app/batch",
              replaced(fence, "?", lock)},
             {"POST /api/v1/state/watch", "POST /api/v1/state/watch", replaced(watches, "?", second)}}) {
      request.spaces.push_back(second);
      call_as_everybody(stage, request);
    }
  }
}

TEST(Permissions, OtherSpellingsOfARequestNeedTheSamePermission) {
  Stage stage;
  for (const auto& [route, line] :
       {std::pair("POST /v3/kv/put", "POST /v3beta/kv/put"),
        std::pair("GET /api/v1/ws/events", "GET /ws/events"),
        std::pair("GET /api/v1/state/{namespace}/{key}", "GET /api/v1/state/%61pp/%77atch"),
        std::pair("POST /api/v1/admin/drain", "POST /api/v1/admin/drain?node=b")}) {
    Request request = request_for(route);
    request.line = line;
    call_as_everybody(stage, request);
  }
}

TEST(Permissions, ARouteWithACredentialOfItsOwnRefusesItWithOneCharacterChanged) {
  for (const auto& [route, more] : details()) {
    if (!(more.body + more.query + more.headers).contains("{secret}")) continue;
    Stage stage;
    const std::string secret = stage.secret_for(route);
    const int refusal = route == "GET /_patronus/login" ? 403 : route.starts_with("POST /v3/") ? 400 : 401;
    const Index before = stage.applied();
    for (const std::string& wrong : test::near_misses(secret))
      EXPECT_EQ(stage.ask(request_for(route), "", wrong).status, refusal) << route << " with " << wrong;
    EXPECT_EQ(stage.applied(), before) << route;
    const int status = stage.ask(request_for(route), "", secret).status;
    EXPECT_TRUE(status == 200 || status == 202 || status == 204 || status == 302) << route << ": " << status;
  }
}

TEST(Permissions, ATicketOpensOnlyASocketAndOnlyWhileItsSessionLasts) {
  Stage stage;
  const TestCaller user = stage.callers->user(Rank::kViewer);
  const auto new_ticket = [&] {
    return stage.api.ask("POST /api/v1/ws/ticket", "", user.headers()).text("ticket");
  };
  Request socket = request_for("GET /api/v1/ws/events");
  socket.line += "?ticket={secret}";
  const std::string ticket = new_ticket();
  const std::string second = new_ticket();
  const Index before = stage.applied();
  for (const std::string& wrong : test::near_misses(ticket))
    EXPECT_EQ(stage.ask(socket, "", wrong).status, 401);
  EXPECT_EQ(stage.api.ask("GET /api/v1/auth/me", "", "Authorization: Bearer " + ticket + "\r\n").status, 401);
  EXPECT_EQ(stage.applied(), before);
  EXPECT_EQ(stage.ask(socket, "", ticket).status, 101);
  EXPECT_EQ(stage.api.ask("POST /api/v1/auth/logout", "", user.headers()).status, 204);
  EXPECT_EQ(stage.ask(socket, "", second).status, 401);
}

TEST(Permissions, EveryCharacterOfACredentialCounts) {
  Stage stage;
  Callers& callers = *stage.callers;
  for (const TestCaller& right :
       {callers.user(Rank::kViewer), callers.user(Rank::kViewer, true), callers.token(Rank::kViewer, {})}) {
    const auto status = [&](const std::string& secret) {
      const TestCaller caller{"", {}, secret, right.is_cookie};
      return stage.ask(request_for("GET /api/v1/auth/me"), caller.headers()).status;
    };
    const std::string& secret = right.secret;
    EXPECT_EQ(status(secret), 200);
    EXPECT_EQ(status(secret + "A"), 401) << right.name;
    EXPECT_EQ(status(secret.substr(0, secret.size() - 1)), 401) << right.name;
    for (size_t at = 0; at < secret.size(); ++at)
      EXPECT_EQ(status(test::with_one_changed(secret, at)), 401) << right.name << " at " << at;
  }
}

TEST(Permissions, OnlyAdministratorsEndSessionsOfOtherUsers) {
  Stage stage;
  for (const Rank rank : {Rank::kMember, Rank::kViewer, Rank::kOperator, Rank::kAdmin}) {
    const int status =
        stage.api.ask("DELETE /api/v1/auth/sessions/s", "", stage.callers->user(rank).headers()).status;
    EXPECT_EQ(status, rank == Rank::kAdmin ? 204 : 404);
    EXPECT_EQ((*stage.api.node).store().accounts().session("s").has_value(), rank != Rank::kAdmin);
  }
}

TEST(Permissions, TheListOfNamespacesHidesThoseOfTheSystem) {
  Stage stage;
  const std::string admin = stage.callers->user(Rank::kAdmin).headers();
  EXPECT_EQ(stage.api.ask("PUT /api/v1/state/app/k", "1", admin).status, 201);
  const picojson::value items = stage.api.ask("GET /api/v1/state", "", admin).json().get("items");
  ASSERT_EQ(items.get<picojson::array>().size(), 1U) << items.serialize();
  EXPECT_EQ(items.get(0).get("namespace").to_str(), "app");
}

// Clients that aren't logged in learn whether the cluster works, but not which nodes it has.
TEST(Permissions, ThePublicStatusHasFewFacts) {
  test::ApiNode api;
  const picojson::value full = api.ask("GET /api/v1/cluster/status").json();
  api.token.clear();
  const picojson::value brief = api.ask("GET /api/v1/cluster/status").json();
  for (const char* fact : {"nodes", "protocol", "quorum", "commit_index"})
    EXPECT_TRUE(full.contains(fact) && !brief.contains(fact)) << fact;
  EXPECT_EQ(brief.get("cluster_id"), full.get("cluster_id"));
}

TEST(Permissions, AMemberGetsThePublicStatus) {
  Stage stage;
  for (const Rank rank : {Rank::kMember, Rank::kViewer}) {
    const ApiAnswer status =
        stage.api.ask("GET /api/v1/cluster/status", "", stage.callers->user(rank).headers());
    EXPECT_EQ(status.json().contains("nodes"), rank == Rank::kViewer);
  }
}

TEST(Permissions, OtherMethodsAndUnknownParametersAreRefused) {
  Stage stage;
  stage.api.token = stage.admin;
  // Other programs call these, and may add what they want.
  const std::set<std::string> lenient{
      "GET /",        "GET /assets/{version}/{file}",  "GET /metrics",          "GET /api/v1/openapi.json",
      "GET /version", "GET /api/v1/auth/sso/callback", "GET /_patronus/logout", "POST /_patronus/logout"};
  for (const std::string& route : routes()) {
    Request request = request_for(route);
    const std::string method = route.substr(0, route.find(' '));
    const std::string other =
        route.ends_with("/cluster/config") || route.ends_with("/balancers") || route.ends_with("/sso")
            ? "PUT"
            : "PATCH";
    const ApiAnswer patched = stage.ask({route, other + request.line.substr(method.size())}, "");
    EXPECT_EQ(patched.status, 405) << route;
    // For other methods, these words are names of keys or namespaces.
    const bool is_also_name = route.ends_with("/batch") || route.ends_with("/watch");
    const bool is_etcd = route.starts_with("POST /v3/") || route == "GET /version";
    EXPECT_TRUE(is_also_name || is_etcd || patched.header("Allow").contains(method)) << route;
    if (is_etcd || lenient.contains(route)) continue;
    request.line += request.line.contains('?') ? "&mistake=1" : "?mistake=1";
    EXPECT_EQ(stage.ask(request, "").text("code"), "unknown_parameter") << route;
  }
  for (const std::string path : {"/api/v1/nothing", "/api/v1/auth", "/api/v1/users/a/b", "/%6detrics"})
    EXPECT_EQ(stage.api.ask("GET " + path).text("code"), "no_such_path") << path;
}

}  // namespace
}  // namespace patronus::api::permissions_test
