// Personal tokens (deploy/docs/reference/application-login.md). A request names one application, and its user
// as `_user`. The applications' hosts have no rules, so they admit every user.
#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include "sim/model/accounts.h"
#include "sim/model/state.h"

namespace patronus::sim::model {
namespace {

// An application that was added again is another one.
Json applications_of(const State& state, const Json& token) {
  const std::string name = text_of(token, "application");
  if (!token.get("application_created").is<int64_t>()) return anything();
  const bool is_same = state.applications.contains(name) &&
                       state.applications.at(name).created == number_of(token, "application_created");
  return Json(is_same ? List{Json(name)} : List());
}

Json personal_token_item(const std::string& id, const Json& token, const Json& applications) {
  return object({{"id", id},
                 {"name", token.get("name")},
                 {"applications", applications},
                 {"second_factor", token.get("second_factor")},
                 {"created_at", beginning_with("")},
                 {"expires_at", beginning_with("")},
                 {"last_used_at", Json()}});
}

Json plan_personal_token(const State& state, const Request& request) {
  const std::string name = list_of(request.body, "applications").at(0).to_str();
  const auto user = state.users.find(request.args.at("_user"));
  if (user == state.users.end()) refuse(401, "unauthorized");
  if (!state.applications.contains(name) || list_of(state.applications.at(name).fields, "hosts").empty())
    refuse(422, "invalid_fields");
  return object({{"application", name},
                 {"application_created", state.applications.at(name).created},
                 {"second_factor", !factor_kinds(user->second.fields).empty()}});
}

Response create_personal_token(Execution& run) {
  const Json token = with(run.plan(plan_personal_token),
                          {{"name", run.request.body.get("name")}, {"user", run.credential.principal}});
  run.put_row(run.state.personal_tokens, run.chosen_id, token);
  run.audit(
      "personal_token.create", run.credential.principal,
      Json(text_of(token, "name") + "; valid for 30 days; applications " + text_of(token, "application")));
  return {201, with(personal_token_item(run.chosen_id, token, run.request.body.get("applications")),
                    {{"token", beginning_with("patronus_pat_")}})};
}

Response list_personal_tokens(Execution& run) {
  std::vector<const Rows::value_type*> own;
  for (const auto& entry : run.state.personal_tokens) {
    if (text_of(entry.second.fields, "user") == run.credential.principal) own.push_back(&entry);
  }
  std::ranges::sort(own, {}, [](const auto* entry) { return entry->second.created; });
  List items;
  for (const auto* entry : own) {
    const Json& token = entry->second.fields;
    items.push_back(personal_token_item(entry->first, token, applications_of(run.state, token)));
  }
  List open;
  for (const auto& [name, application] : run.state.applications) {
    for (const Json& host : list_of(application.fields, "hosts"))
      open.push_back(object({{"name", name}, {"host", host.get("host")}}));
  }
  return {200, object({{"items", items}, {"applications", open}})};
}

Response revoke_personal_token(Execution& run) {
  const auto token = run.state.personal_tokens.find(run.arg("id"));
  if (token == run.state.personal_tokens.end()) refuse(404, "not_found");
  const std::string user = text_of(token->second.fields, "user");
  if (run.rank != Rank::kAdmin && user != run.credential.principal) refuse(404, "not_found");
  run.audit("personal_token.revoke", user, token->second.fields.get("name"));
  run.state.personal_tokens.erase(token);
  return {204};
}

constexpr Operation kPersonalTokenOperations[] = {
    {"GET /api/v1/auth/personal-tokens", list_personal_tokens},
    {"POST /api/v1/auth/personal-tokens", create_personal_token},
    {"DELETE /api/v1/auth/personal-tokens/{id}", revoke_personal_token},
};

}  // namespace

void end_logins(Execution& run, const std::string& user) {
  end_sessions(run, user);
  std::erase_if(run.state.personal_tokens,
                [&](const auto& entry) { return text_of(entry.second.fields, "user") == user; });
}

std::span<const Operation> personal_token_operations() { return kPersonalTokenOperations; }

}  // namespace patronus::sim::model
