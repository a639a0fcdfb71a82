// Requests about the settings of namespaces, their clearing, and groups.
#include "sim/model/ownership.h"
#include "sim/workload/draw.h"

namespace patronus::sim {
namespace {

using model::Json;
using model::object;
using model::Request;
using model::with;

std::string draw_group_name(const Draw& d) { return d.pick({"crew", "team"}); }

Request about_a_namespace(const Draw& d, const std::string& method, const std::string& suffix = "") {
  return {method + " /api/v1/namespaces/{namespace}" + suffix, {{"namespace", d.space()}}};
}

// Mostly such that it stays in the quota of its application.
Json draw_owned_settings(const Draw& d, const Json& application, const model::List& grants) {
  Json body = object({{"grants", d.chance(500) ? grants : model::List()}});
  if (d.chance(400)) body = with(body, {{"private", d.chance(500)}});
  if (d.chance(400))
    body = with(body, {{"history_bytes",
                        d.chance(500) ? model::number_of(application, "history_bytes") : d.number(3'000)}});
  if (d.chance(600))
    body = with(body, {{"eviction", d.chance(500) ? application.get("eviction") : Json("none")}});
  return body;
}

Request draw_settings(Draw& d) {
  model::List grants;
  const auto grant = [&](const char* kind, const std::string& name) {
    if (name != "none" && d.chance(600))
      grants.push_back(object({{kind, name}, {"access", d.pick({"read", "write"})}}));
  };
  grant("group", d.chance(100) ? draw_group_name(d) : d.id_in(d.state().groups));
  grant("user", d.id_in(d.state().users));
  grant("token", d.id_in(d.state().tokens));
  Request request = about_a_namespace(d, "PUT");
  const std::string owner = model::owner_of(d.state(), request.args.at("namespace"));
  if (!owner.empty() && d.chance(750)) {
    request.body = draw_owned_settings(d, d.state().applications.at(owner).fields, grants);
    return d.if_unchanged(request, d.state().settings);
  }
  request.body = object({{"grants", grants}});
  if (d.chance(800)) request.body = with(request.body, {{"private", d.chance(500)}});
  if (d.chance(400))
    request.body = with(request.body, {{"history_bytes", d.chance(200) ? 0 : d.number(3'000)}});
  if (d.profile.small_quotas && d.chance(850))
    request.body =
        with(request.body, {{"quota_bytes", 200 + d.number(d.profile.fills_quota ? 20'000 : 900)}});
  if (d.profile.small_quotas && d.chance(700))
    request.body = with(request.body, {{"eviction", d.chance(400) ? "oldest" : "expiring"}});
  return d.if_unchanged(request, d.state().settings);
}

Request draw_usage(Draw& d) {
  const model::Credential& caller = d.pick_of(d.credentials);
  if (!d.has_fixed_role(caller.principal)) return draw_settings(d);
  d.caller = caller;
  return d.with_consistency(d.chance(300) ? Request{"GET /api/v1/namespaces"} : about_a_namespace(d, "GET"));
}

Request draw_group_request(Draw& d) {
  const std::string method = d.pick({"PUT", "PUT", "POST", "DELETE", "GET", "LIST"});
  if (method == "LIST") return {"GET /api/v1/groups"};
  Request request{method + " /api/v1/groups/{name}", {{"name", draw_group_name(d)}}};
  if (method[0] != 'P') return request;
  model::List users;
  for (const auto& [id, user] : d.state().users) {
    if (d.chance(600)) users.emplace_back(id);
  }
  if (method == "POST")
    return {"POST /api/v1/groups", {}, object({{"name", draw_group_name(d)}, {"users", users}})};
  return d.if_unchanged({request.action, request.args, object({{"users", users}})}, d.state().groups);
}

constexpr Choice kNamespaceChoices[] = {
    {7, draw_settings},
    {4, draw_usage},
    {1, [](Draw& d) { return about_a_namespace(d, "DELETE"); }},
    {1, [](Draw& d) { return about_a_namespace(d, "POST", "/clear"); }},
    {4, draw_group_request},
};

}  // namespace

std::span<const Choice> namespace_choices() { return kNamespaceChoices; }

}  // namespace patronus::sim
