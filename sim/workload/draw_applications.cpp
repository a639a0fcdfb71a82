// Requests about applications, and those that their tokens send. "shop-1" is also a database of "shop".
#include <algorithm>
#include <string>
#include <vector>

#include "sim/model/ownership.h"
#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

using model::Json;
using model::object;
using model::Request;
using model::with;

std::string draw_application_name(const Draw& d) {
  if (!d.state().applications.empty() && d.chance(600)) return d.pick_of(d.state().applications).first;
  return d.pick({"shop", "shop", "shop", "blog", "shop-1"});
}

Request about_an_application(const Draw& d, const std::string& method, const std::string& suffix = "") {
  return {method + " /api/v1/applications/{name}" + suffix, {{"name", draw_application_name(d)}}};
}

// The model knows further namespaces only of "shop". The histories of all 17 must fit into the cluster's
// quota.
Json draw_application_settings(const Draw& d, const std::string& name, bool is_new) {
  Json body = object();
  if (name == "shop" && (is_new || d.chance(300))) body = with(body, {{"redis", d.chance(850)}});
  if (is_new || d.chance(300)) body = with(body, {{"etcd", d.chance(600)}});
  if (d.chance(800)) {
    const Json host =
        object({{"host", name + ".apps.example"}, {"upstreams", model::List()}, {"rules", model::List()}});
    body = with(body, {{"hosts", model::List{host}}});
  }
  if (d.chance(400))
    body = with(body, {{"history_bytes", d.chance(200) ? 0 : d.number(d.profile.fills_quota ? 450 : 3'000)}});
  if (d.profile.small_quotas && d.chance(850))
    body = with(body, {{"quota_bytes", 200 + d.number(d.profile.fills_quota ? 20'000 : 1'200)}});
  if (d.profile.small_quotas)
    body = with(body, {{"eviction", d.pick({"none", "expiring", "expiring", "oldest", "oldest"})}});
  if (d.chance(200))
    body = with(body,
                {{"connections_max", 100}, {"work_percent", d.chance(700) ? 1 : 50}, {"script_seconds", 1}});
  return body;
}

Request draw_addition(Draw& d) {
  const std::string name = d.pick({"shop", "shop", "shop", "shop", "shop", "blog", "blog", "shop-1"});
  if (d.chance(20)) return {"POST /api/v1/applications", {}, object({{"name", d.pick({"redis-1", "etcd"})}})};
  const auto is_its_token = [&](const auto& entry) {
    return model::application_of(d.state(), entry.second) == name;
  };
  const bool may_be_adopted =
      !d.state().applications.contains(name) && std::ranges::any_of(d.state().tokens, is_its_token);
  if (d.chance(may_be_adopted ? 800 : 50))
    return {"POST /api/v1/applications/{name}/adopt", {{"name", name}}};
  return {"POST /api/v1/applications",
          {},
          with(draw_application_settings(d, name, true), {{"name", name}, {"take_over", d.chance(700)}})};
}

Request draw_application_change(Draw& d) {
  Request request = about_an_application(d, "PUT");
  request.body = draw_application_settings(d, request.args.at("name"), false);
  return d.if_unchanged(request, d.state().applications);
}

// Tokens don't expire in the model if clocks may be far off.
Request draw_rotation(Draw& d) {
  Request request = about_an_application(d, "POST", "/rotate");
  const bool may_overlap = !d.profile.time_may_be_corrected();
  if (!may_overlap || d.chance(900))
    request.body = object({{"overlap_seconds", may_overlap ? d.number(3) : 0}});
  return request;
}

// Who asks for tokens or figures is judged by the role at two moments.
Request draw_application_read(Draw& d) {
  const model::Credential& caller = d.pick_of(d.credentials);
  if (d.chance(200) || !d.has_fixed_role(caller.principal))
    return d.with_consistency(d.paged({"GET /api/v1/applications"}));
  d.caller = caller;
  if (d.chance(300)) return d.with_consistency(about_an_application(d, "GET"));
  Request request = about_an_application(
      d, "GET", d.pick({"/keys", "/keys", "/activity", "/activity", "/clients", "/slow"}));
  request.args["_examined"] = d.chance(600) ? request.args.at("name") : d.space();
  return request;
}

// The order of eviction shows only where keys of several namespaces meet, and many have a time to live.
Request draw_filling(const Draw& d, const std::string& name) {
  const std::string space = d.pick_of(model::owned_spaces(name, d.state().applications.at(name).fields));
  const std::string key = d.pick({"a", "ab", "b", "b/c"});
  const std::string seconds = std::to_string(d.seconds());
  if (d.caller->redis_space == name && !space.ends_with(".etcd") && d.chance(500))
    return {"redis SET", {{"_namespace", space}}, {}, {{"SET", key, d.value(), "EX", seconds}}};
  Request request{
      "PUT /api/v1/state/{namespace}/{key}", {{"namespace", space}, {"key", key}}, Json(d.value())};
  if (d.chance(700)) request.args["ttl_seconds"] = seconds;
  return request;
}

Request draw_as_an_application(Draw& d) {
  std::vector<model::Credential> tokens;
  for (const model::Credential& credential : d.credentials) {
    const auto token = d.state().tokens.find(credential.id);
    if (token != d.state().tokens.end() &&
        d.state().applications.contains(model::application_of(d.state(), token->second)))
      tokens.push_back(credential);
  }
  if (tokens.empty())
    return d.state().applications.empty() || d.chance(300) ? draw_addition(d) : draw_rotation(d);
  d.caller = d.chance(500) ? tokens.back() : d.pick_of(tokens);
  if (d.profile.small_quotas && d.chance(500))
    return draw_filling(d, model::application_of(d.state(), d.state().tokens.at(d.caller->id)));
  if (d.caller->redis_space != "redis" && d.chance(500)) return draw_from(d, redis_choices());
  if (d.caller->etcd_space != "etcd" && d.chance(400)) return draw_from(d, etcd_choices());
  return draw_from(d, d.chance(150) ? lease_choices() : key_choices());
}

// A new token needs a recent login, so they are left out if clocks may be far off.
Request draw_personal_token_request(Draw& d) {
  const std::string path = " /api/v1/auth/personal-tokens";
  const model::Rows& tokens = d.state().personal_tokens;
  if (d.profile.time_may_be_corrected() || d.chance(150)) return as_a_user(d, {"GET" + path}, d.chance(700));
  if (tokens.size() >= 4 || d.chance(tokens.empty() ? 30 : 400))
    return as_a_user(d, {"DELETE" + path + "/{id}", {{"id", d.id_in(tokens)}}}, true);
  const Json body = object(
      {{"name", d.pick({"laptop", "ci"})}, {"applications", model::List{Json(draw_application_name(d))}}});
  Request request = as_a_user(d, {"POST" + path, {}, body}, d.chance(600));
  if (request.body == body) request.args["_user"] = d.caller->principal;
  return request;
}

constexpr Choice kKindsOfApplicationRequests[] = {
    {12, draw_personal_token_request},
    {3, draw_addition},
    {3, draw_application_change},
    {2, draw_rotation},
    {1,
     [](Draw& d) {
       return d.idempotent(d.if_unchanged(about_an_application(d, "DELETE"), d.state().applications));
     }},
    {10, draw_application_read},
    {3, [](Draw& d) { return draw_from(d, namespace_choices()); }},
    {42, draw_as_an_application},
};

Request draw_application_request(Draw& d) {
  if (d.state().applications.empty() && d.chance(700)) return draw_addition(d);
  return draw_from(d, kKindsOfApplicationRequests);
}

constexpr Choice kApplicationChoices[] = {{1, draw_application_request}};

}  // namespace

std::span<const Choice> application_choices() { return kApplicationChoices; }

}  // namespace patronus::sim
