#include "io/services/applications/decision.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "core/base/limits.h"
#include "core/base/text.h"
#include "core/state/rights/exemptions.h"
#include "io/contract/accounts/group_name.h"
#include "io/node/operations/access.h"

namespace patronus::api {
namespace {

using RuleSpan = std::span<const LoginRule* const>;

// The message doesn't list the allowed networks, because the client may be anonymous.
Problem unmet_condition(RuleSpan rules, const RequestFacts& facts) {
  std::vector<std::string> methods;
  for (const LoginRule* rule : rules) {
    if (!is_from_its_networks(*rule, facts)) continue;
    for (const std::string& method : rule->conditions.methods) {
      if (!std::ranges::contains(methods, method)) methods.push_back(method);
    }
  }
  if (!methods.empty())
    return Problem::forbidden("method_not_permitted", "this path only allows " + join(methods, " or "));
  return Problem::forbidden(
      "network_not_permitted",
      facts.client ? "this path is not accessible from your IP address, " + facts.client->address_text()
                   : "this path is restricted to certain networks, and the load balancer did not report your "
                     "IP address");
}

const PersonalToken* personal_token_of(const StateView& store, const Caller& caller) {
  return caller.is_personal_token ? store.accounts().user(caller.user)->personal_token(caller.session)
                                  : nullptr;
}

std::optional<Problem> lack_of_factor(const StateView& store, const Caller& caller) {
  const auto refusal = [](const std::string& advice) {
    return Problem::forbidden("second_factor_required", "a second factor is required; " + advice);
  };
  if (caller.is_program()) return refusal("API tokens do not have one");
  if (const PersonalToken* token = personal_token_of(store, caller)) {
    if (token->has_factor) return std::nullopt;
    return refusal("log in with one and create a new personal token");
  }
  const User& user = *store.accounts().user(caller.user);
  if (user.has_shown_factor(caller.session)) return std::nullopt;
  return refusal(user.login.provider ? "your identity provider did not report one for this login"
                                     : "add a passkey or an authenticator app in the dashboard");
}

std::optional<Problem> rule_problem(const StateView& store, const LoginRule& rule, const Caller& caller) {
  if (!includes(caller.role, rule.role)) {
    return Problem::forbidden("forbidden", "access requires the role " + std::string(role_text(rule.role)) +
                                               "; your role is " + std::string(role_text(caller.role)));
  }
  if (rule.groups.size() == 1 && rule.groups.front() == kDeletedGroup)
    return Problem::forbidden("forbidden", "access is restricted to a group that has been deleted");
  if (!is_admitted(store, rule, caller.user, caller.role))
    return Problem::forbidden("forbidden",
                              "access is restricted to members of group " + join(rule.groups, " or "));
  return rule.conditions.needs_factor ? lack_of_factor(store, caller) : std::nullopt;
}

// `rules` all have the same path. A request must satisfy at least one of them.
std::optional<Problem> path_problem(const StateView& store, RuleSpan rules, const RequestFacts& facts,
                                    const Caller* caller) {
  std::optional<Problem> first;
  for (const LoginRule* rule : rules) {
    if (!meets_conditions(*rule, facts)) continue;
    std::optional<Problem> problem = caller != nullptr ? rule_problem(store, *rule, *caller) : std::nullopt;
    if (!problem) return std::nullopt;
    if (!first) first = std::move(problem);
  }
  return first ? first : unmet_condition(rules, facts);
}

std::optional<Problem> host_problem(const StateView& store, const std::string& host, const Caller& caller) {
  if (const PersonalToken* token = personal_token_of(store, caller)) {
    if (is_for_application(*token, store.registry(), store.registry().application_at(host)))
      return std::nullopt;
    return Problem::forbidden("forbidden", "this personal token was not created for this application");
  }
  const ApiToken* token = caller.is_program() ? store.api_token(caller.user) : nullptr;
  if (token == nullptr || is_for_host(store, *token, host)) return std::nullopt;
  return Problem::forbidden("forbidden",
                            "this token is not valid for this application's host; create one with "
                            "patronusctl token add NAME --host HOST");
}

PathRules rules_of_visit(const StateView& store, const Visit& visit) {
  PathRules rules;
  if (const LoginHost* stored = store.registry().login_host(visit.host)) {
    size_t bytes = visit.uri.size();
    for (const LoginRule& rule : stored->rules) bytes += rule.path.size() + rule.conditions.networks.size();
    store.meter().add(bytes * limits::kParsedByteWork);
    rules = rules_for(stored->rules, visit.uri, visit.facts);
  }
  // A rule of the load balancer always needs a login.
  return visit.own_rule && rules.is_public ? PathRules{} : rules;
}

}  // namespace

Decision decide(const StateView& store, const Visit& visit, const Caller* caller) {
  const PathRules rules = rules_of_visit(store, visit);
  Decision decision{rules.is_public,
                    caller != nullptr ? host_problem(store, visit.host, *caller) : std::nullopt};
  for (auto first = rules.required.begin(); first != rules.required.end() && !decision.denial;) {
    const auto end = std::find_if(first, rules.required.end(),
                                  [&](const LoginRule* rule) { return rule->path != (*first)->path; });
    decision.denial = path_problem(store, {first, end}, visit.facts, caller);
    first = end;
  }
  if (!decision.denial && visit.own_rule && caller != nullptr)
    decision.denial = rule_problem(store, *visit.own_rule, *caller);
  return decision;
}

Checked<std::optional<LoginRule>> rule_of_balancer(const std::string* role, const std::string* group) {
  const std::optional<UserRole> least = role == nullptr ? UserRole::kMember : role_of(*role);
  if (!least)
    return Problem::bad_request("bad_parameter",
                                "role must be member, viewer, operator or admin, not '" + *role + "'");
  if (const auto error = group == nullptr ? std::nullopt : group_name_fault(*group))
    return Problem::bad_request("bad_parameter", "invalid group '" + *group + "': " + *error);
  std::optional<LoginRule> rule;
  if (role != nullptr || group != nullptr)
    rule = {"/", false, *least, group != nullptr ? std::vector{*group} : std::vector<std::string>{}};
  return rule;
}

bool is_admitted(const StateView& store, const LoginRule& rule, std::string_view id, UserRole role) {
  store.meter().add((1 + rule.groups.size()) * limits::kLookedKeyWork);
  const auto is_in = [&](const std::string& group) { return store.registry().is_in_group(id, group); };
  return includes(role, rule.role) && (rule.groups.empty() || std::ranges::any_of(rule.groups, is_in));
}

bool is_for_host(const StateView& store, const ApiToken& token, const std::string& host) {
  if (token.hosts) return std::ranges::contains(*token.hosts, host);
  return token.full_role() != UserRole::kMember || token.is_limited() || is_earlier_host(store, host);
}

bool is_for_application(const PersonalToken& token, const Registry& registry, std::string_view name) {
  const Application* application = registry.application(name);
  return application != nullptr &&
         std::ranges::contains(token.applications,
                               ChosenApplication{std::string(name), application->created_wall_ms});
}

}  // namespace patronus::api
