// The rights that a caller has in a state, and those that a request needs.
#include <algorithm>

#include "sim/model/closed_access.h"
#include "sim/model/redis.h"
#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

constexpr int kRedisDatabases = 16;

bool is_grant_for(const State& state, const Json& grant, const std::string& id) {
  const auto group = state.groups.find(text_of(grant, "group"));
  if (group != state.groups.end())
    return std::ranges::count(list_of(group->second.fields, "users"), Json(id)) > 0;
  return text_of(grant, "user") == id || text_of(grant, "token") == id;
}

// The table of permissions is for another's application and no grant. Those are judged when it is read.
std::string_view admitted_like(std::string_view action) {
  if (!action.starts_with("GET /api/v1/applications/")) return action;
  return action.ends_with("/clients") || action.ends_with("/slow") ? "GET /api/v1/namespaces"
                                                                   : "GET /api/v1/applications";
}

// In any of its branches.
bool etcd_txn_writes(const Json& txn) {
  const auto writes = [](const Json& step) {
    return has(step, "request_txn") ? etcd_txn_writes(step.get("request_txn")) : !has(step, "request_range");
  };
  return std::ranges::any_of(list_of(txn, "success"), writes) ||
         std::ranges::any_of(list_of(txn, "failure"), writes);
}

}  // namespace

Rights rights_of(const State& state, const Credential& credential) {
  const bool is_token = credential.kind == Credential::Kind::kToken;
  const Rows& rows = is_token ? state.tokens : state.users;
  if (!rows.contains(credential.principal)) return {};
  const Json& fields = rows.at(credential.principal).fields;
  Rights rights{rank_of(text_of(fields, "role")), is_token};
  for (const Json& space : list_of(fields, "namespaces")) rights.namespaces.insert(space.to_str());
  if (has(fields, "redis_namespace")) {
    const std::string name = text_of(fields, "redis_namespace");
    rights.namespaces.insert(name);
    for (int i = 1; i < kRedisDatabases; ++i) rights.namespaces.insert(name + "-" + std::to_string(i));
  }
  if (has(fields, "etcd_namespace"))
    rights.namespaces.insert(rights.etcd_space = text_of(fields, "etcd_namespace"));
  for (const auto& [space, keys] : state.spaces) {
    const bool is_admitted =
        flag_of(fields, "earlier") && state.setting(space, "earlier_tokens") == Json(true);
    if (state.setting(space, "private") == Json(true) && !is_admitted) rights.private_spaces.insert(space);
  }
  for (const auto& [space, settings] : state.settings) {
    for (const Json& grant : list_of(settings.fields, "grants")) {
      if (!is_grant_for(state, grant, credential.principal)) continue;
      Rank& granted = rights.grants[space];
      granted = std::max(granted, text_of(grant, "access") == "write" ? Rank::kOperator : Rank::kViewer);
    }
  }
  if (!is_capped(fields)) return rights;
  const Rights creator =
      text_of(fields, "cap") == "disabled"
          ? Rights()
          : rights_of(state, {Credential::Kind::kSession, "", text_of(fields, "created_by")});
  for (auto& [space, granted] : rights.grants) granted = std::min(granted, rank_in(creator, space));
  std::erase_if(rights.grants, [](const auto& grant) { return grant.second < Rank::kViewer; });
  return rights;
}

std::set<std::string> spaces_of(const Request& request) {
  if (request.is_etcd() && !request.args.contains("_namespace")) return {"etcd"};
  std::set<std::string> spaces;
  for (const char* name : {"namespace", "_namespace"}) {
    if (request.args.contains(name)) spaces.insert(request.args.at(name));
  }
  for (const Json& watch : list_of(request.body, "watches")) spaces.insert(text_of(watch, "namespace"));
  return spaces;
}

int refusal_of(const Rights& rights, const Request& request) {
  const auto sees = [&](const std::string& lock) {
    return rank_in(rights, lock.substr(0, lock.find('/'))) >= Rank::kViewer;
  };
  const std::set<std::string> spaces = spaces_of(request);
  bool may = !spaces.empty() || permits(rights, admitted_like(request.action), "");
  for (const std::string& space : spaces) {
    may = may && permits(rights, request.action, space);
    if (request.action == "POST /v3/kv/txn" && etcd_txn_writes(request.body))
      may = may && permits(rights, "POST /v3/kv/put", space);
    for (const Words& args : request.commands) may = may && permits(rights, redis_action(args), space);
  }
  if (request.args.contains("lock")) may = may && sees(request.args.at("lock"));
  for (const Json& compare : list_of(request.body, "compare")) {
    if (text_of(compare, "target") == "lock") may = may && sees(text_of(compare, "key"));
  }
  return may ? 0 : rights.rank == Rank::kNobody ? 401 : 403;
}

}  // namespace patronus::sim::model
