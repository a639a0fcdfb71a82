#include "io/services/applications/personal_tokens.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "io/base/text.h"
#include "io/base/unicode.h"
#include "io/contract/applications/host_text.h"
#include "io/node/operations/body.h"
#include "io/node/operations/parameters.h"
#include "io/node/operations/responses.h"
#include "io/protocols/auth/tokens/personal_token_text.h"
#include "io/services/accounts/accounts.h"
#include "io/services/accounts/new_sessions.h"
#include "io/services/accounts/service.h"
#include "io/services/applications/decision.h"

namespace patronus::api {
namespace {

contract::PersonalToken personal_token_body(const PersonalToken& token, const Registry& registry) {
  contract::PersonalToken body{.id = token.id,
                               .name = token.name,
                               .second_factor = token.has_factor,
                               .created_at = {token.created_wall_ms},
                               .expires_at = {token.expires_wall_ms},
                               .last_used_at = {token.used_wall_ms}};
  for (const ChosenApplication& chosen : token.applications) {
    if (is_for_application(token, registry, chosen.name)) body.applications.push_back(chosen.name);
  }
  return body;
}

// True if the caller may access at least one of the application's paths.
bool admits_anywhere(const StateView& store, const Application& application, const Caller& caller) {
  return std::ranges::any_of(application.hosts, [&](const LoginHost& host) {
    store.meter().add(host.rules.size() * limits::kLookedKeyWork);
    return host.rules.empty() || host.rules.front().path != "/" ||
           std::ranges::any_of(host.rules, [&](const LoginRule& rule) {
             return is_admitted(store, rule, caller.user, caller.role);
           });
  });
}

Step list_personal_tokens(AccountService& node, Call& call, Now) {
  const StateView& store = node.state;
  const Caller& caller = *call.caller;
  contract::PersonalTokens list{personal_tokens_body(*store.accounts().user(caller.user), store.registry())};
  for (const auto& [name, application] : store.registry().applications()) {
    if (admits_anywhere(store, application, caller))
      list.applications.push_back({name, application.hosts.front().host});
  }
  return respond_with(list);
}

// An unknown application and a forbidden one give the same error, so that a member can't discover application
// names.
std::vector<ChosenApplication> chosen_applications(json::Fields& in, const StateView& store,
                                                   const Caller& caller,
                                                   const std::vector<std::string>& names) {
  std::vector<ChosenApplication> chosen;
  if (names.empty() && !in.is_wrong("applications")) in.error("applications", "must not be empty");
  for (const std::string& typed : names) {
    std::string name = without_stray_spaces(typed);
    if (store.registry().application(name) == nullptr && !normalize_host(name))
      name = store.registry().application_at(name);
    const Application* application = store.registry().application(name);
    if (application == nullptr || !admits_anywhere(store, *application, caller)) {
      in.error("applications", "contains '" + typed + "', which is not a web application you have access to");
    } else if (!std::ranges::contains(chosen, name, &ChosenApplication::name)) {
      chosen.push_back({name, application->created_wall_ms});
    }
  }
  return chosen;
}

Step create_personal_token(AccountService& node, Call& call, Now now) {
  const StateView& store = node.state;
  const Caller& caller = *call.caller;
  const User& user = *store.accounts().user(caller.user);
  contract::NewPersonalToken request;
  PersonalToken token;
  const auto check = [&](json::Fields& in) {
    token.applications = chosen_applications(in, store, caller, request.applications);
    // The cluster learns only at a login that the provider has taken a user's rights away.
    if (user.login.provider && request.ttl_seconds.value_or(0) > limits::kPersonalTokenSeconds)
      in.error("ttl_seconds", "must be at most 30 days for single sign-on users");
  };
  if (auto problem = read_into(request, call, check)) return std::move(*problem);
  if (auto problem = refuse_old_login(node, caller, now)) return std::move(*problem);
  const std::string secret = auth::new_personal_token(node.crypto);
  token.id = auth::personal_token_id(secret, node.crypto);
  token.name = std::move(request.name);
  token.created_wall_ms = node.cluster_stamp(now).wall_ms;
  token.expires_wall_ms =
      std::min(token.created_wall_ms + request.ttl_seconds.value_or(limits::kPersonalTokenSeconds) * 1000,
               limits::kStampMax);
  token.has_factor = user.has_shown_factor(caller.session);
  const contract::CreatedPersonalToken body{personal_token_body(token, store.registry()), secret};
  return AccountWriter{caller}.write(
      AddPersonalTokenOp{caller.user, std::move(token)}, UserRole::kMember,
      [body](const WriteResult& result, Now) -> Step {
        if (result.outcome == Outcome::kLimitReached) {
          return Problem::conflict("too_many_tokens", "you have reached the limit of " +
                                                          std::to_string(limits::kPersonalTokensMax) +
                                                          " personal tokens; revoke one you no longer use");
        }
        return result.outcome == Outcome::kOk ? Step(respond_with(body, 201)) : account_problem(result);
      });
}

Step revoke_personal_token(AccountService& node, Call& call, Now) {
  if (const auto unexpected = no_body(call.request)) return *unexpected;
  const auto no_token = [] { return Problem::not_found("not_found", "personal token not found"); };
  const Caller& caller = *call.caller;
  const std::string& id = call.request.path_param("id");
  const User* owner = node.state.accounts().user_of_personal_token(id);
  const bool is_own = owner != nullptr && owner->id == caller.user;
  if (owner == nullptr || (!is_own && caller.role != UserRole::kAdmin)) return no_token();
  return AccountWriter{caller}.write(
      RevokePersonalTokensOp{owner->id, id}, is_own ? UserRole::kMember : UserRole::kAdmin,
      [no_token](const WriteResult& result, Now now) -> Step {
        return result.outcome == Outcome::kNotFound ? no_token() : empty_result(result, now);
      });
}

const Operation kPersonalTokenOperations[] = {
    {.route = contract::kListPersonalTokens,
     .id = "personalTokens",
     .summary = "List the caller's personal tokens, without their secrets",
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .results = {{200, "The tokens, oldest first."}},
     .handler = list_personal_tokens},
    {.route = contract::kCreatePersonalToken,
     .id = "createPersonalToken",
     .summary = "Create a personal token that authenticates as the caller to selected web applications",
     .description = kNeedsFreshLogin,
     .need = Need::kMember,
     .programs = Programs::kNone,
     .freshness = Freshness::kCaughtUp,
     .results = {{201, "The token. Its secret is shown only once."}},
     .errors = {409},
     .handler = create_personal_token},
    {.route = contract::kRevokePersonalToken,
     .id = "revokePersonalToken",
     .summary = "Revoke one of the caller's personal tokens; administrators can revoke any user's token",
     .need = Need::kMember,
     .freshness = Freshness::kCaughtUp,
     .results = {{204, "Revoked."}},
     .errors = {404},
     .handler = revoke_personal_token},
};

}  // namespace

std::vector<contract::PersonalToken> personal_tokens_body(const User& user, const Registry& registry) {
  std::vector<contract::PersonalToken> all;
  all.reserve(user.access.tokens.size());
  for (const PersonalToken& token : user.access.tokens) all.push_back(personal_token_body(token, registry));
  return all;
}

std::span<const Operation> personal_token_operations() { return kPersonalTokenOperations; }

}  // namespace patronus::api
