#include "core/state/accounts/accounts.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"

namespace patronus {
namespace {

constexpr size_t kAccountOverheadBytes = 256;  // map nodes and indexes

size_t bytes_of(const User& user) {
  return kAccountOverheadBytes + 2 * (user.id.size() + user.email.size()) + user.name.size() +
         user.password.size() + (user.login == LoginState{} ? 0 : 2 * serialized(user.login).size()) +
         (user.access == UserAccess{} ? 0 : serialized(user.access).size());
}
bool is_id(std::string_view id) { return !id.empty() && id.size() <= limits::kAccountIdBytesMax; }
bool is_active_admin(const User& user) { return user.role == UserRole::kAdmin && !user.disabled; }

}  // namespace

int64_t lease_end(const Session& session) {
  return std::min(session.seen_lease_ms + session.idle_ms, session.expires_lease_ms);
}

template <typename Text>
bool is_over(const SessionOf<Text>& session, const Stamp& now) {
  if (MUTANT(kSessionsByWall)) return session.expires_wall_ms <= now.wall_ms;
  return session.expires_lease_ms <= now.lease_ms;
}
template bool is_over(const Session& session, const Stamp& now);
template bool is_over(const SessionView& session, const Stamp& now);

const User* Accounts::user_by_email(std::string_view email) const {
  const auto at = by_email_.find(email);
  return at == by_email_.end() ? nullptr : user(at->second);
}

const User* Accounts::user_of_provider(const std::string& issuer, const std::string& subject) const {
  const auto at = by_subject_.find({issuer, subject});
  return at == by_subject_.end() ? nullptr : user(at->second);
}

const SigningKey* Accounts::key(std::string_view id) const {
  const auto found = std::ranges::find(keys(), id, &SigningKey::id);
  return found == keys().end() ? nullptr : &*found;
}

const SigningKey* Accounts::active_key() const { return keys().empty() ? nullptr : &keys().back(); }

std::vector<const User*> Accounts::users_after(std::string_view id, size_t limit) const {
  std::vector<const User*> found;
  for (auto at = users_.rows().upper_bound(id); at != users_.rows().end() && found.size() < limit; ++at)
    found.push_back(&at->second);
  return found;
}

Outcome Accounts::check(const Authority& authority, const Stamp& stamp) const {
  const std::optional<SessionView> of = session_view(authority.session);
  if (!of || of->user_id != authority.user) return Outcome::kUnauthorized;
  // If many sessions expire together, they are removed a limited number at a time, but none may be used
  // meanwhile.
  if (is_over(*of, stamp)) return Outcome::kUnauthorized;
  const User* who = user(of->user_id);
  if (who == nullptr || who->disabled) return Outcome::kUnauthorized;
  return includes(who->role, authority.role) ? Outcome::kOk : Outcome::kForbidden;
}

std::optional<NextExpiry> Accounts::next_expiry() const {
  const auto first = sessions_.first_end();
  return first ? std::optional(NextExpiry{first->first, sessions_.size()}) : std::nullopt;
}

WriteResult Accounts::apply(const AccountOp& op, Index at, const Stamp& stamp) {
  return std::visit([&](const auto& concrete) { return execute(concrete, at, stamp); }, op);
}

void Accounts::put(User user) {
  if (const User* old = users_.find(user.id)) unlink(*old);
  bytes_ += bytes_of(user);
  if (is_active_admin(user)) ++admins_;
  by_email_.emplace(user.email, user.id);
  if (const auto& account = user.login.provider) by_subject_[{account->issuer, account->subject}] = user.id;
  for (const PersonalToken& token : user.access.tokens) by_personal_token_[token.id] = user.id;
  const std::string id = user.id;
  users_.put(id, std::move(user));
  PATRONUS_INVARIANT(admins_ <= users_.size(), "each administrator is counted once");
}

void Accounts::unlink(const User& user) {
  PATRONUS_INVARIANT(by_email_.contains(user.email), "each user is in the index of emails");
  PATRONUS_INVARIANT(!is_active_admin(user) || admins_ > 0, "each enabled administrator is counted");
  PATRONUS_INVARIANT(bytes_ >= kAccountOverheadBytes, "the bytes of each user are counted");
  bytes_ -= bytes_of(user);
  if (is_active_admin(user)) --admins_;
  if (!MUTANT(kKeepOldAddress)) by_email_.erase(user.email);
  if (const auto& account = user.login.provider) by_subject_.erase({account->issuer, account->subject});
  for (const PersonalToken& token : user.access.tokens) by_personal_token_.erase(token.id);
}

uint64_t Accounts::end_sessions_of(const std::string& user_id, std::string_view but_not) {
  uint64_t ended = 0;
  for (const Session& session : sessions_of(user_id)) {
    if (session.id != but_not && sessions_.erase(session.id)) ++ended;
  }
  return ended;
}

bool Accounts::is_last_admin(const User& user) const { return is_active_admin(user) && admins_ == 1; }

bool Accounts::load(OnlyRow, SigningKeys keys, const Loading&) {
  // The last key signs, and those before it are retired.
  const bool fits = std::all_of(keys.all.begin(), keys.all.end(), [&](const SigningKey& key) {
    return !key.id.empty() && (key.retired_wall_ms == 0) == (&key == &keys.all.back());
  });
  if (!fits || keys.all.empty()) return false;
  keys_.put({}, std::move(keys));
  return true;
}

bool Accounts::load(const std::string& id, Session session, const Loading&) {
  // Rows may have grown since the sessions were opened, when the limit was checked.
  const bool fits = is_id(id) && session.generation > 0 && sessions_.bytes() < 2 * limits::kSessionsBytesMax;
  if (!fits) return false;
  session.id = id;
  sessions_.put(session);
  return true;
}

bool Accounts::load(const std::string& id, User user, const Loading&) {
  const bool fits = is_id(id) && !user.email.empty() && !by_email_.contains(user.email) &&
                    user.create_revision && user.create_revision <= user.mod_revision &&
                    users_.size() < limits::kUsersMax;
  const std::optional<ProviderAccount>& account = user.login.provider;
  if (!fits || (account && by_subject_.contains({account->issuer, account->subject}))) return false;
  user.id = id;
  put(std::move(user));
  return true;
}

std::optional<std::string> Accounts::fault() const {
  const bool all_known = std::all_of(sessions_.users().begin(), sessions_.users().end(),
                                     [&](const auto& own) { return users_.contains(own.first); });
  return all_known ? std::nullopt : std::optional<std::string>("a session belongs to no user");
}

}  // namespace patronus
