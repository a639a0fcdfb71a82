#include "io/services/accounts/provider_users.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/archive.h"
#include "core/base/result.h"
#include "io/contract/limits.h"
#include "io/node/operations/responses.h"
#include "io/node/operations/settings_keys.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/oidc/admission.h"
#include "io/services/accounts/service.h"
#include "io/services/handler_helpers.h"

namespace patronus::api {
namespace {

constexpr int kGroupConflictsMax = 50;

// A single sign-on login that the provider has confirmed, until its session is open.
struct Arrival {
  Visitor visitor;
  Challenge challenge;
  std::string mark;
  int64_t life_ms = 0;
  std::map<std::string, bool> groups = {};  // local group name -> whether the user should be a member
  std::string user_id = {};
  int conflicts = 0;
  bool has_factor = false;
};

Problem not_admitted(AccountService& node, const Visitor& visitor, const User* user, const std::string& why) {
  return Problem::forbidden("not_admitted", login_failed(node, visitor, user, why, why).detail);
}

// The next write to a group; nullopt if all memberships are correct. If a limit is reached, the user is not
// added to the group, but the login continues.
std::optional<BatchOp> next_group_change(const StateView& store, const Arrival& arrival) {
  const Registry& registry = store.registry();
  for (const auto& [name, belongs] : arrival.groups) {
    if (registry.is_in_group(arrival.user_id, name) == belongs) continue;
    const Group* present = registry.group(name);
    if (belongs && (registry.groups_of(arrival.user_id).size() >= limits::kGroupsOfUserMax ||
                    (present == nullptr && registry.groups().size() >= limits::kGroupsMax)))
      continue;
    Group group = present == nullptr ? Group{} : *present;
    std::erase_if(group.users, [&](const std::string& id) {
      return id == arrival.user_id || store.accounts().user(id) == nullptr;
    });
    if (belongs) group.users.insert(std::ranges::upper_bound(group.users, arrival.user_id), arrival.user_id);
    return settings_batch(kGroupNamespace, name, serialized(group),
                          revision_of_key(store, kGroupNamespace, name));
  }
  return std::nullopt;
}

Step join_groups(AccountService& node, Arrival arrival) {
  const User* user = node.state.accounts().user(arrival.user_id);
  if (user == nullptr) return no_such_user();
  if (std::optional<BatchOp> change = next_group_change(node.state, arrival)) {
    return Write{
        write_by_node(std::move(*change)), [&node, arrival](const WriteResult& result, Now) mutable -> Step {
          // Concurrent logins may write the same group.
          const bool is_conflict = result.outcome == Outcome::kCompareFailed;
          if (is_conflict && ++arrival.conflicts == kGroupConflictsMax)
            return Problem::conflict("changed_meanwhile",
                                     "too many users are joining a group at the same time; log in again");
          if (!is_conflict && result.outcome != Outcome::kOk) return write_problem(result);
          return join_groups(node, std::move(arrival));
        }};
  }
  OpenSessionOp op =
      session_for(node, arrival.visitor, *user, {LoginProof::Kind::kProvider, "", 0, arrival.challenge});
  op.life_ms = std::min(op.life_ms, arrival.life_ms);
  op.has_provider_factor = arrival.has_factor;
  set_mark(op.id, arrival.mark);
  return open_session(node, arrival.visitor, std::move(op),
                      "this login has expired or was already completed");
}

// A role that an administrator has assigned is kept, unless the user's groups at the provider map to a role.
std::optional<UserRole> role_to_set(const oidc::Settings& settings, const oidc::Person& person,
                                    const User* user) {
  if (person.role) return person.role;
  if (user == nullptr || user->login.provider->has_role_by_group) return settings.default_role;
  return std::nullopt;
}

}  // namespace

Step turn_away(const AccountService& node, const User* user, Problem refusal) {
  if (user == nullptr) return refusal;
  const auto end_tokens = [&node, id = user->id, refusal](const WriteResult&, Now) -> Step {
    const User* present = node.state.accounts().user(id);
    if (present == nullptr || present->access.tokens.empty()) return refusal;
    return AccountWriter{}.write(RevokePersonalTokensOp{id, ""}, UserRole::kViewer,
                                 [refusal](const WriteResult&, Now) { return Step(refusal); });
  };
  if (node.state.accounts().sessions_of(user->id).empty()) return end_tokens({}, {});
  return AccountWriter{}.write(EndSessionsOp{user->id, "", ""}, UserRole::kViewer, end_tokens);
}

Step enter_by_provider(AccountService& node, const Visitor& visitor, const ProviderCall& call,
                       const oidc::Claims& claims, const Challenge& challenge) {
  const oidc::Settings& settings = call.setup.settings;
  const Accounts& accounts = node.state.accounts();
  const std::string subject = oidc::text_claim(claims, "sub");
  const User* user = accounts.user_of_provider(call.provider().issuer, subject);
  const Result<oidc::Person> admitted = oidc::admit(settings, call.provider(), claims);
  if (!admitted.ok()) return turn_away(node, user, not_admitted(node, visitor, user, admitted.message()));
  if (user != nullptr && user->disabled) return not_admitted(node, visitor, user, "the user is disabled");
  const auto& person = *admitted;
  Arrival arrival{visitor, challenge, mark_of_provider_session(oidc::text_claim(claims, "sid")),
                  settings.max_age_seconds * 1000};
  for (const std::string& rule : settings.copied_groups) {
    const oidc::CopiedGroup group = oidc::copied_group(rule);
    arrival.groups[group.here] |= oidc::has_text(person.groups, group.of_provider);
  }
  PutProviderUserOp op{auth::new_id(node.crypto),
                       {call.provider().issuer, subject, person.role.has_value()},
                       email_to_store(accounts, person.email),
                       person.name,
                       role_to_set(settings, person, user)};
  // Older cluster versions can't store these two flags. Omit them, so that an administrator can still log in.
  const bool is_current = node.state.version() >= protocol::kPrevious;
  op.is_email_doubtful = person.is_email_doubtful && is_current;
  arrival.has_factor = person.has_factor && is_current;
  if (user != nullptr) arrival.user_id = user->id;
  if (user != nullptr && user->login.provider == op.account && user->email == op.email &&
      user->name == op.name && op.role.value_or(user->role) == user->role) {
    return join_groups(node, std::move(arrival));
  }
  const auto stored = [&node, arrival, email = op.email](const WriteResult& result, Now) -> Step {
    const User* unchanged = node.state.accounts().user(arrival.user_id);
    if (result.outcome == Outcome::kEmailTaken)
      return turn_away(node, unchanged,
                       not_admitted(node, arrival.visitor, unchanged,
                                    "another user already has the email address " + email +
                                        "; an administrator can change or remove that user"));
    if (result.outcome == Outcome::kQuotaExceeded || result.outcome == Outcome::kLastAdmin)
      return turn_away(node, unchanged, account_problem(result));
    if (result.outcome != Outcome::kOk) return account_problem(result);
    Arrival known = arrival;
    known.user_id = result.id;
    return join_groups(node, std::move(known));
  };
  return AccountWriter{}.write(std::move(op), UserRole::kAdmin, stored);
}

}  // namespace patronus::api
