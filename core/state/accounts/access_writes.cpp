// What writes do to a user's personal tokens, and to the records of the user's uses of applications.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/state/accounts/accounts.h"

namespace patronus {

const PersonalToken* User::personal_token(std::string_view token_id) const {
  const auto found = std::ranges::find(access.tokens, token_id, &PersonalToken::id);
  return found == access.tokens.end() ? nullptr : &*found;
}

bool User::has_shown_factor(std::string_view session_id) const {
  // If the user has a second factor, every session has used it: adding the first factor ended all other
  // sessions, and later logins need a factor.
  return login.factors.any() || std::ranges::count(access.factor_sessions, session_id) > 0;
}

const User* Accounts::user_of_personal_token(std::string_view token_id) const {
  const auto at = by_personal_token_.find(token_id);
  return at == by_personal_token_.end() ? nullptr : user(at->second);
}

void Accounts::set_username(const std::string& id, std::string name) {
  User changed = *user(id);
  changed.access.username = std::move(name);
  put(std::move(changed));
}

void Accounts::set_credential_limits(const std::string& id, CredentialLimits credentials) {
  User changed = *user(id);
  changed.access.credentials = std::move(credentials);
  put(std::move(changed));
}

uint64_t Accounts::end_logins(const std::string& id) {
  User changed = *user(id);
  const size_t tokens = std::exchange(changed.access.tokens, {}).size();
  if (tokens > 0) put(std::move(changed));
  return tokens + end_sessions_of(id, {});
}

WriteResult Accounts::execute(const AddPersonalTokenOp& op, Index, const Stamp& stamp) {
  const User* found = user(op.user_id);
  if (found == nullptr || found->disabled) return refused(Outcome::kUnauthorized);
  if (op.token.id.empty() || by_personal_token_.contains(op.token.id)) return refused(Outcome::kRefused);
  User changed = *found;
  std::vector<PersonalToken>& tokens = changed.access.tokens;
  if (tokens.size() >= limits::kPersonalTokensMax)
    std::erase_if(tokens, [&](const PersonalToken& token) { return token.expires_wall_ms <= stamp.wall_ms; });
  if (tokens.size() >= limits::kPersonalTokensMax) return refused(Outcome::kLimitReached);
  tokens.push_back(op.token);
  put(std::move(changed));
  return done(op.token.id);
}

WriteResult Accounts::execute(const RevokePersonalTokensOp& op, Index, const Stamp&) {
  const User* found = user(op.user_id);
  if (found == nullptr) return refused(Outcome::kNotFound);
  User changed = *found;
  const size_t count = std::erase_if(
      changed.access.tokens, [&](const PersonalToken& token) { return op.id.empty() || token.id == op.id; });
  if (count == 0) return refused(Outcome::kNotFound);
  put(std::move(changed));
  return done(op.id, count);
}

WriteResult Accounts::execute(const UseApplicationOp& op, Index, const Stamp& stamp) {
  const User* found = user(op.user_id);
  if (found == nullptr) return refused(Outcome::kNotFound);
  User changed = *found;
  std::vector<ApplicationUse>& uses = changed.access.uses;
  if (!op.application.empty()) {
    std::erase_if(uses, [&](const ApplicationUse& use) { return use.application == op.application; });
    if (uses.size() >= limits::kApplicationUsesMax) uses.erase(uses.begin());
    uses.push_back({op.application, stamp.wall_ms});
  }
  for (PersonalToken& token : changed.access.tokens) {
    if (token.id == op.token_id) token.used_wall_ms = stamp.wall_ms;
  }
  put(std::move(changed));
  return done(op.user_id);
}

}  // namespace patronus
