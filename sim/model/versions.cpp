#include "sim/model/versions.h"

#include <algorithm>
#include <string>

#include "sim/model/json.h"
#include "sim/model/redis.h"

namespace patronus::sim::model {
namespace {

bool needs_third_version(const Words& command) {
  return is_group_command(command) || command[0] == "SETBIT" || command[0] == "BITCOUNT";
}

bool needs_fourth_version(const Words& command) { return command[0].starts_with("HP"); }

bool needs_site_routing(const Request& request) {
  const auto routes = [](const Json& policy) { return has(policy, "source_tag") || has(policy, "priority"); };
  const auto lacks_a_cost = [](const Json& site) {
    return has(site, "endpoints") && std::ranges::any_of(list_of(site, "endpoints"), [](const Json& line) {
             return has(line, "cost_unknown");
           });
  };
  return routes(request.body) || lacks_a_cost(request.body) ||
         request.action == "POST /api/v1/sites/change" ||
         (has(request.body, "sites") && std::ranges::any_of(list_of(request.body, "sites"), lacks_a_cost)) ||
         (has(request.body, "policies") && std::ranges::any_of(list_of(request.body, "policies"), routes));
}

bool names_wide_key(const Request& request) {
  const std::string text = describe(request);
  return std::ranges::any_of(
      wide_keys(), [&](const auto& key) { return text.find(shown(Json(key))) != std::string::npos; });
}

}  // namespace

bool needs_upgrade(const Request& request) {
  const std::string& action = request.action;
  if (request.is_redis()) return !is_redis_of_version_one(request);
  const bool is_new_route =
      action.find("/namespaces") != std::string::npos || action.find("/groups") != std::string::npos ||
      action.find("/invitation") != std::string::npos || action.find("/cluster/config") != std::string::npos;
  return (is_new_route && !action.starts_with("GET")) || text_of(request.body, "role") == "member" ||
         has(request.body, "redis_namespace") || has(request.body, "etcd_namespace") ||
         has(request.body, "tags") || has(request.body, "latitude");
}

// A transaction's commands are refused one by one, so those after the first refusal don't matter.
bool lacks_version_before_rights(const State& state, const Rights& rights, Request request) {
  while (!request.commands.empty() && refusal_of(rights, request) != 0) request.commands.pop_back();
  if (request.commands.empty()) return false;
  return (!state.is_upgraded && needs_upgrade(request)) ||
         (!state.is_third && std::ranges::any_of(request.commands, needs_third_version)) ||
         (!state.is_fourth && std::ranges::any_of(request.commands, needs_fourth_version));
}

bool is_too_new(const State& state, const Request& request) {
  const bool changes_application =
      request.action.find("/applications") != std::string::npos && !request.action.starts_with("GET");
  const bool is_of_fourth = request.action.ends_with("}/etcd") ||
                            request.action == "POST /api/v1/auth/personal-tokens" ||
                            has(request.body, "username") || request.args.contains("revoke_tokens") ||
                            request.body.serialize().find("\"auto@") != std::string::npos;
  return (!state.is_upgraded && (needs_upgrade(request) || names_wide_key(request))) ||
         (!state.is_third && (changes_application || needs_site_routing(request))) ||
         (!state.is_fourth && is_of_fourth);
}

}  // namespace patronus::sim::model
