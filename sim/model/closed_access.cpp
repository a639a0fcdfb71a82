#include "sim/model/closed_access.h"

#include <algorithm>

#include "sim/model/ownership.h"

namespace patronus::sim::model {
namespace {

// Settings that say nothing but "public" were meant that way.
void close_program_name(Execution& run, const std::string& name, Closure closure) {
  State& state = run.state;
  for (const std::string& space : owned_spaces(name, object({{"redis", closure.has_databases}}))) {
    if (closure_of(state, space) != nullptr || !state.settings.contains(space) ||
        !owner_of(state, space).empty())
      continue;
    const Json own = state.settings.at(space).fields;
    if (!flag_of(own, "private") && !is_bare(own))
      run.put_row(state.settings, space,
                  with(own, {{"private", true}, {"earlier_tokens", closure.admits_earlier_tokens}}));
  }
  const Closure* present = closure_of(state, name);
  if (present == nullptr || (closure.has_databases && !present->has_databases))
    keep_closed(state, name, closure);
}

void close_protocol_names(Execution& run, const Json& token, bool admits_earlier_tokens) {
  if (has(token, "redis_namespace"))
    close_program_name(run, text_of(token, "redis_namespace"), {true, admits_earlier_tokens});
  if (has(token, "etcd_namespace"))
    close_program_name(run, text_of(token, "etcd_namespace"), {false, admits_earlier_tokens});
}

// `cap` is the creator's role, or "disabled".
void set_cap(Json& token, const std::string& cap) {
  const Json role = token.get(is_capped(token) ? "full_role" : "role");
  if (cap == "admin") {
    token = with(token, {{"role", role}, {"cap", ""}});
    return;
  }
  const Json most(cap == "disabled" ? "member" : cap);
  const Json& lower = rank_of(most.to_str()) < rank_of(role.to_str()) ? most : role;
  token = with(token, {{"role", lower}, {"full_role", role}, {"cap", cap}, {"earlier", false}});
}

}  // namespace

void close_access(Execution& run) {
  State& state = run.state;
  state.is_closed = true;
  bool has_earlier = false;
  for (auto& [id, token] : state.tokens) {
    const std::string role = text_of(token.fields, "role");
    const bool is_earlier = !is_limited(token.fields) && (role == "viewer" || role == "operator");
    token.fields = with(token.fields, {{"earlier", is_earlier}, {"created_by", user_behind(state, id)}});
    has_earlier = has_earlier || is_earlier;
  }
  close_protocol_names(run, object({{"redis_namespace", "redis"}, {"etcd_namespace", "etcd"}}), has_earlier);
  for (const auto& [id, token] : state.tokens) close_protocol_names(run, token.fields, has_earlier);
  for (const auto& [id, user] : state.users) {
    if (is_administrator(state, id)) state.earlier_administrators.insert(id);
  }
}

// The generator uses the databases 0 and 1.
const Closure* closure_of(const State& state, const std::string& space) {
  if (state.closures.contains(space)) return &state.closures.at(space);
  const auto first = state.closures.find(space.ends_with("-1") ? space.substr(0, space.size() - 2) : "");
  return first != state.closures.end() && first->second.has_databases ? &first->second : nullptr;
}

void keep_closed(State& state, const std::string& name, Closure closure) {
  if (!state.is_closed) return;
  Closure& kept = state.closures.try_emplace(name, closure).first->second;
  kept = {kept.has_databases || closure.has_databases,
          kept.admits_earlier_tokens && closure.admits_earlier_tokens};
}

bool is_bare(const Json& settings) {
  return !has(settings, "quota_bytes") && settings.get("history_bytes") == Json() &&
         list_of(settings, "grants").empty() &&
         (settings.get("eviction") == Json() || settings.get("eviction") == Json("never"));
}

// A namespace for HTTP is the program's own if the token may write, and nobody else has used it.
void close_namespaces_of(Execution& run, const std::string& new_token) {
  const State& state = run.state;
  if (!state.is_closed) return;
  const Json& token = state.tokens.at(new_token).fields;
  close_protocol_names(run, token, false);
  for (const Json& space : list_of(token, "namespaces")) {
    const auto names_it = [&](const auto& other) {
      return other.first != new_token &&
             rights_of(state, {Credential::Kind::kToken, other.first, other.first})
                 .namespaces.contains(space.to_str());
    };
    if (rank_of(text_of(token, "role")) >= Rank::kOperator && state.spaces.at(space.to_str()).empty() &&
        std::ranges::none_of(state.tokens, names_it))
      close_program_name(run, space.to_str(), {});
  }
}

void drop_grants_of(Execution& run, const std::string& group) {
  for (const auto& [space, own] : run.state.is_closed ? run.state.settings : Rows()) {
    List grants = list_of(own.fields, "grants");
    if (std::erase_if(grants, [&](const Json& grant) { return text_of(grant, "group") == group; }) > 0)
      run.put_row(run.state.settings, space, with(own.fields, {{"grants", grants}}));
  }
}

bool is_limited(const Json& token) {
  return !list_of(token, "namespaces").empty() || has(token, "redis_namespace") ||
         has(token, "etcd_namespace");
}

bool is_capped(const Json& token) { return !text_of(token, "cap").empty(); }

bool is_administrator(const State& state, const std::string& id) {
  const auto user = state.users.find(id);
  return user != state.users.end() && text_of(user->second.fields, "role") == "admin" &&
         !flag_of(user->second.fields, "disabled");
}

std::string user_behind(const State& state, std::string id) {
  while (state.tokens.contains(id)) id = text_of(state.tokens.at(id).fields, "created_by");
  return id;
}

std::string creator_of_new_token(const Execution& run) {
  if (!run.is_entry) return "";
  for (int64_t seen = run.credential.since; seen < run.revision; ++seen) {
    if (user_behind(run.state_at(seen), run.credential.principal) == run.creator) return run.creator;
  }
  refuse(500, "the token names another creator");
}

void cap_tokens_of(State& state, const std::string& user) {
  const Json& creator = state.users.at(user).fields;
  for (auto& [id, token] : state.tokens) {
    if (state.is_closed && text_of(token.fields, "created_by") == user && !is_limited(token.fields))
      set_cap(token.fields, flag_of(creator, "disabled") ? "disabled" : text_of(creator, "role"));
  }
}

void take_over(Execution& run, Json& token, bool is_confirmed) {
  token = with(token,
               {{"created_by", user_behind(run.state, run.credential.principal)}, {"kept", !is_confirmed}});
  set_cap(token, "admin");
}

void take_over_tokens_of(Execution& run, const std::string& user) {
  for (auto& [id, token] : run.state.tokens) {
    if (text_of(token.fields, "created_by") == user) take_over(run, token.fields, false);
  }
}

void revoke_tokens_of(State& state, const std::string& user, bool spares_programs) {
  for (const auto& [id, token] : Rows(state.tokens)) {
    if (text_of(token.fields, "created_by") != user || (spares_programs && is_limited(token.fields)))
      continue;
    if (state.tokens.erase(id) > 0) revoke_tokens_of(state, id, spares_programs);
  }
}

}  // namespace patronus::sim::model
