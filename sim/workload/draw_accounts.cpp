// Requests about users, sessions, tokens, the audit log, sites and policies. The first administrator is never
// changed, since all other simulated clients use that account.
#include <algorithm>

#include "io/base/time_text.h"
#include "sim/model/closed_access.h"
#include "sim/workload/draw.h"
#include "sim/workload/http_text.h"

namespace patronus::sim {
namespace {

using model::Json;
using model::object;
using model::Request;
using model::with;

std::string draw_role(const Draw& d) { return d.pick({"operator", "operator", "viewer", "admin", "member"}); }
std::string draw_email(const Draw& d) { return d.pick({"ann", "ANN", "bo", "cy", "di"}) + "@sim.example"; }
// No two passwords are equal.
std::string new_password(const Draw& d) { return "herons wait quietly " + std::to_string(d.serial); }

Request draw_new_user(Draw& d) {
  return d.idempotent({"POST /api/v1/users",
                       {},
                       object({{"email", draw_email(d)},
                               {"name", "Somebody"},
                               {"role", draw_role(d)},
                               {"password", new_password(d)}})});
}

// Links don't expire in the model, so they are left out if clocks may be far off.
Request draw_invitation(Draw& d) {
  if (d.profile.time_may_be_corrected()) return draw_login(d);
  const std::string email = d.chance(200) ? draw_email(d) : d.pick({"eve", "flo", "gus"}) + "@sim.example";
  const std::string id = draw_user_id(d);
  if (d.chance(id == "none" ? 50 : 800)) return {"POST /api/v1/users/{id}/invitation", {{"id", id}}};
  return {"POST /api/v1/users/invitations",
          {},
          object({{"email", email}, {"name", "Somebody"}, {"role", draw_role(d)}})};
}

// Mostly of the latest link, so that several clients use it at once.
Request draw_acceptance(Draw& d) {
  if (d.links.empty()) return draw_invitation(d);
  const Link& link = d.chance(700) ? d.links.back() : d.pick_of(d.links);
  d.caller = model::Credential();
  Json body = object({{"token", link.token}});
  if (d.chance(850)) body = with(body, {{"password", new_password(d)}});
  return {"POST /api/v1/auth/invitation",
          {{"_user", link.user}, {"_invited", std::to_string(link.revision)}},
          body};
}

// Only the first administrator takes over tokens, so that they keep their role from then on.
bool chooses_heir(Draw& d) {
  const auto session = std::ranges::find(d.credentials, d.model.founder(), &model::Credential::principal);
  if (session == d.credentials.end() || !d.state().is_closed) return false;
  d.caller = *session;
  return true;
}

// Often one who has created a token.
std::string draw_creator_id(const Draw& d) {
  const std::string token = d.id_in(d.state().tokens);
  const std::string id = model::user_behind(d.state(), token);
  return id != d.model.founder() && d.state().users.contains(id) && d.chance(700) ? id : draw_user_id(d);
}

Request draw_confirmation(Draw& d) {
  if (!chooses_heir(d)) return draw_token(d);
  return {"POST /api/v1/tokens/{id}/confirm", {{"id", d.id_in(d.state().tokens)}}};
}

Request draw_user_change(Draw& d) {
  const std::string id = draw_creator_id(d);
  Json changes = object();
  if (d.chance(200)) changes = with(changes, {{"email", draw_email(d)}});
  if (d.chance(200)) changes = with(changes, {{"name", d.pick({"Somebody", "Nobody"})}});
  if (d.chance(150)) changes = with(changes, {{"username", d.pick({"ann", "Bo", "cy-sim", "zed", "ZED"})}});
  if (!d.has_fixed_role(id) && d.chance(700)) changes = with(changes, {{"role", draw_role(d)}});
  if (d.chance(300)) changes = with(changes, {{"disabled", d.chance(400)}});
  if (d.chance(150)) changes = with(changes, {{"password", new_password(d)}});
  Request request{"PUT /api/v1/users/{id}", {{"id", id}}, changes};
  if (d.chance(100) && chooses_heir(d)) request.args["keep_tokens"] = "1";
  return d.idempotent(d.with_condition(request, d.state().users));
}

Request draw_user_removal(Draw& d) {
  Request request{"DELETE /api/v1/users/{id}", {{"id", draw_creator_id(d)}}};
  if (d.chance(500)) request.args[d.chance(500) && chooses_heir(d) ? "keep_tokens" : "revoke_tokens"] = "1";
  return d.idempotent(d.with_condition(request, d.state().users));
}

Request draw_password_change(Draw& d) {
  Request request = as_a_user(d, {"POST /api/v1/auth/change-password"});
  if (request.action != "POST /api/v1/auth/change-password") return request;
  const auto user = d.state().users.find(d.caller->principal);
  const bool is_wrong = user == d.state().users.end() || (d.serial < 1'000 && d.chance(150));
  const std::string current = is_wrong ? "a wrong password" : model::text_of(user->second.fields, "password");
  request.body = object({{"current_password", current}, {"new_password", new_password(d)}});
  return d.idempotent(request);
}

Request draw_session_end(Draw& d) {
  std::string id = d.id_in(d.state().sessions);
  if (id != "none" && d.state().sessions.at(id) == d.model.founder()) id = "none";
  return as_a_user(d, d.idempotent({"DELETE /api/v1/auth/sessions/{id}", {{"id", id}}}), true);
}

// The filter selects only records that the model has. A small audit log would lack some of them.
Request draw_audit_search(Draw& d) {
  if (d.profile.has_low(Ceiling::kAuditRecords)) return {"GET /api/v1/auth/me"};
  Request request = d.with_consistency(d.paged({"GET /api/v1/audit"}));
  if (d.chance(500)) request.args["user"] = d.chance(500) ? draw_user_id(d) : d.id_in(d.state().tokens);
  if (!request.args.contains("user") || d.chance(300))
    request.args["action"] =
        d.pick({"user.update", "user.delete", "token.create", "token.revoke", "site.create", "policy.update",
                "namespace.set", "namespace.clear", "group.set", "app.add", "app.set", "app.remove"});
  return request;
}

constexpr Choice kAccountChoices[] = {
    {2, draw_new_user},
    {4, draw_user_change},
    {1, draw_user_removal},
    {1, [](Draw& d) { return Request{"GET /api/v1/users/{id}", {{"id", d.id_in(d.state().users)}}}; }},
    {1, [](Draw& d) { return d.paged({"GET /api/v1/users"}); }},
    {3, draw_invitation},
    {6, draw_acceptance},
    {1,
     [](Draw& d) {
       const Request list{"GET /api/v1/users/{id}/sessions", {{"id", draw_user_id(d)}}};
       return d.chance(500) ? list : d.idempotent({"DELETE /api/v1/users/{id}/sessions", list.args});
     }},
    {4, draw_login},
    {1, [](Draw& d) { return as_a_user(d, {"POST /api/v1/auth/logout"}); }},
    {1, draw_password_change},
    {1, [](Draw& d) { return as_a_user(d, {"GET /api/v1/auth/sessions"}); }},
    {1,
     [](Draw& d) { return as_a_user(d, d.idempotent({"DELETE /api/v1/auth/sessions", {{"others", "1"}}})); }},
    {1, draw_session_end},
    {2, [](Draw&) { return Request{"GET /api/v1/auth/me"}; }},
    {3, draw_token},
    {1, draw_confirmation},
    {1, [](Draw& d) { return Request{"DELETE /api/v1/tokens/{id}", {{"id", d.id_in(d.state().tokens)}}}; }},
    {1, [](Draw&) { return Request{"GET /api/v1/tokens"}; }},
    {2, draw_audit_search},
};

Json draw_site(const Draw& d) {
  model::List endpoints;
  for (int64_t port = 1 + d.number(2), last = port + d.number(2); port <= last; ++port) {
    endpoints.push_back(object({{"address", "192.0.2.1:" + std::to_string(port)},
                                {"interface_type", d.pick({"lte", "fiber"})},
                                {"cost_per_gb", static_cast<double>(d.number(3)) / 4}}));
    if (d.chance(150))
      endpoints.back() = with(endpoints.back(), {{"cost_per_gb", 0}, {"cost_unknown", true}});
    if (d.chance(150))
      endpoints.back() = with(endpoints.back(), {{"address", "auto@eth" + std::to_string(port)}});
  }
  Json site = object({{"name", "site " + std::to_string(d.number(4))}, {"endpoints", endpoints}});
  if (d.chance(200)) site = with(site, {{"tags", model::List{Json(d.pick({"hub", "shop"}))}}});
  if (d.chance(150)) site = with(site, {{"latitude", 46.5}, {"longitude", d.chance(500) ? 7.25 : -7.25}});
  return site;
}

Json draw_policy(const Draw& d) {
  Json policy = object({{"name", "policy " + std::to_string(d.number(3))},
                        {"source_site", d.id_in(d.state().sites)},
                        {"destination_site", d.id_in(d.state().sites)}});
  if (d.chance(200)) policy = with(policy, {{"enabled", false}});
  if (d.chance(400)) policy = with(policy, {{"prefer", d.pick({"score", "latency", "loss", "cost"})}});
  if (d.chance(500))
    policy = with(policy, {{d.pick({"max_latency_ms", "max_jitter_ms", "max_packet_loss_pct"}), 12.5}});
  if (d.chance(300)) policy = with(policy, {{"priority", d.number(3)}});
  return policy;
}

Json sometimes_from_tag(const Draw& d, Json policy) {
  if (!d.chance(400)) return policy;
  policy.get<picojson::object>().erase("source_site");
  return with(policy, {{"source_tag", d.pick({"hub", "shop"})}});
}

Request draw_table_request(Draw& d) {
  const bool is_site = d.state().sites.size() < 2 || d.chance(500);
  const std::string path = is_site ? " /api/v1/sites" : " /api/v1/policies";
  const model::Rows& rows = is_site ? d.state().sites : d.state().policies;
  const std::string method = d.pick({"POST", "POST", "POST", "PUT", "PUT", "DELETE", "GET", "LIST"});
  Json body = method[0] != 'P' ? Json() : is_site ? draw_site(d) : sometimes_from_tag(d, draw_policy(d));
  if (method[0] == 'P' && is_site && d.chance(200)) body = with(body, {{"key_generation", 1 + d.number(3)}});
  if (method == "POST") return d.idempotent({method + path, {}, body});
  if (method == "LIST" && is_site && d.chance(300)) return {"GET" + path, {{"name", "site 1"}}};
  if (method == "LIST") return d.with_consistency(d.paged({"GET" + path}));
  const Request request{method + path + "/{id}", {{"id", d.id_in(rows)}}, body};
  return method == "GET" ? d.with_consistency(request) : d.idempotent(d.with_condition(request, rows));
}

Request draw_import(Draw& d) {
  const bool is_site = d.state().sites.size() < 2 || d.chance(500);
  model::List items;
  for (int64_t number = d.number(2), last = number + d.number(3); number <= last; ++number) {
    const int64_t source = d.number(4);
    items.push_back(
        is_site ? with(draw_site(d), {{"name", "site " + std::to_string(number)}})
                : with(draw_policy(d), {{"name", "policy " + std::to_string(number)},
                                        {"source_site", "site " + std::to_string(source)},
                                        {"destination_site", "site " + std::to_string((source + 1) % 4)}}));
    if (!is_site) items.back() = sometimes_from_tag(d, items.back());
  }
  const std::string table = is_site ? "sites" : "policies";
  Request request{"POST /api/v1/" + table + "/import", {}, object({{table, items}})};
  if (d.chance(200)) request.args["dry_run"] = "1";
  return request;
}

Request draw_sites_change(Draw& d) {
  const model::List sites{Json(d.id_in(d.state().sites)), Json(d.id_in(d.state().sites))};
  return {"POST /api/v1/sites/change",
          {},
          object({{"sites", sites},
                  {d.pick({"add_tags", "remove_tags"}), model::List{Json(d.pick({"hub", "shop"}))}}})};
}

Request draw_paths(Draw& d) {
  Request request = d.with_consistency({"GET /api/v1/paths"});
  if (d.chance(300)) request.args["source_site"] = d.id_in(d.state().sites);
  return request;
}

Request draw_probe_key(Draw& d) {
  return d.with_consistency({"GET /api/v1/sites/{id}/probe-key", {{"id", d.id_in(d.state().sites)}}});
}

constexpr Choice kTableChoices[] = {
    {10, draw_table_request}, {2, draw_import}, {2, draw_sites_change}, {1, draw_paths}, {1, draw_probe_key}};

}  // namespace

Request draw_login(Draw& d) {
  const std::string id = draw_user_id(d);
  if (!d.state().users.contains(id)) return draw_new_user(d);
  const Json& user = d.state().users.at(id).fields;
  d.caller = model::Credential();
  // All simulated clients have one address, and too many failures would lock it out.
  const bool may_fail = d.serial < 1'000;
  const bool is_barred = model::flag_of(user, "disabled") || model::number_of(user, "invited") != 0;
  if (is_barred && !(may_fail && d.chance(200))) return draw_new_user(d);
  const std::string email = may_fail && d.chance(100) ? draw_email(d) : model::text_of(user, "email");
  return {"POST /api/v1/auth/login",
          {},
          object({{"email", email}, {"password", model::text_of(user, "password")}})};
}

bool Draw::has_fixed_role(const std::string& user_or_token) const {
  if (const auto token = state().tokens.find(user_or_token); token != state().tokens.end()) {
    const Json& fields = token->second.fields;
    return model::is_limited(fields) ||
           (!model::has(fields, "kept") && has_fixed_role(model::text_of(fields, "created_by")));
  }
  const auto user = state().users.find(user_or_token);
  return user_or_token == model.founder() || (user != state().users.end() && user->second.created % 2 == 0);
}

std::string draw_user_id(const Draw& d) {
  const std::string id = d.id_in(d.state().users);
  return id == d.model.founder() ? "none" : id;
}

Request as_a_user(Draw& d, Request request, bool needs_fixed_role) {
  std::vector<model::Credential> sessions;
  for (const model::Credential& credential : d.credentials) {
    const bool fits =
        needs_fixed_role ? d.has_fixed_role(credential.principal) : credential.principal != d.model.founder();
    if (credential.kind == model::Credential::Kind::kSession && fits) sessions.push_back(credential);
  }
  if (sessions.empty()) return draw_login(d);
  d.caller = d.pick_of(sessions);
  return request;
}

Request draw_founder_login() {
  return {"POST /api/v1/auth/login", {}, object({{"email", kSimEmail}, {"password", kSimPassword}})};
}

Request draw_token(Draw& draw) {
  if (draw.state().tokens.size() >= 8)
    return {"DELETE /api/v1/tokens/{id}", {{"id", draw.id_in(draw.state().tokens)}}};
  Request request{
      "POST /api/v1/tokens", {}, object({{"name", draw.pick({"bot", "job"})}, {"role", draw_role(draw)}})};
  if (draw.chance(400)) {
    model::List spaces{Json(draw.space())};
    if (const Json other(draw.space()); other != spaces[0]) spaces.push_back(other);
    request.body = with(request.body, {{"namespaces", spaces}});
  } else if (draw.chance(300)) {
    request.body =
        with(request.body, {{"namespaces", model::List{Json("redis"), Json("redis-1"), Json("etcd")}}});
  }
  // Tokens of the first administrator never lose their rights.
  for (const model::Credential& credential : draw.credentials) {
    if (credential.principal != draw.model.founder() && draw.model.permits_now(request, credential) &&
        draw.chance(500))
      draw.caller = credential;
  }
  if (draw.chance(200)) request.body = with(request.body, {{"redis_namespace", "shop"}});
  if (draw.chance(100)) request.body = with(request.body, {{"etcd_namespace", "shop"}});
  if (!draw.profile.time_may_be_corrected() && draw.chance(250)) {
    const int64_t expires_ms = draw.model.wall_ms(draw.now_ms) + 200 + draw.number(3'000);
    request.args["_expires_ms"] = std::to_string(expires_ms);
    request.body = with(request.body, {{"expires_at", rfc3339(expires_ms)}});
  }
  return request;
}

std::span<const Choice> account_choices() { return kAccountChoices; }
std::span<const Choice> table_choices() { return kTableChoices; }

}  // namespace patronus::sim
