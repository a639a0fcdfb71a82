// What each kind of write does to accounts. All checks come before the first change.
#include <algorithm>

#include "core/base/assert.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/accounts/accounts.h"

namespace patronus {
namespace {

bool is_stale(const std::optional<Index>& expected, const User& user) {
  return expected && *expected != user.mod_revision;
}

}  // namespace

WriteResult Accounts::execute(const CreateUserOp& op, Index at, const Stamp& stamp) {
  if (op.first && users_.size() > 0) return refused(Outcome::kInitDone);
  if (op.id.empty() || op.email.empty() || users_.contains(op.id)) return refused(Outcome::kRefused);
  if (by_email_.contains(op.email)) return refused(Outcome::kEmailTaken);
  if (users_.size() >= limits::kUsersMax) return refused(Outcome::kLimitReached);
  put(User{op.id, op.email, op.name, op.role, false, op.password, 1, stamp.wall_ms, at, at});
  return done(op.id);
}

WriteResult Accounts::execute(const UpdateUserOp& op, Index at, const Stamp&) {
  const User* found = user(op.id);
  if (found == nullptr) return refused(Outcome::kNotFound);
  if (is_stale(op.expected, *found)) return refused(Outcome::kPreconditionFailed);
  User changed = *found;
  if (op.email && *op.email != changed.email) {
    if (op.email->empty()) return refused(Outcome::kRefused);
    if (by_email_.contains(*op.email)) return refused(Outcome::kEmailTaken);
    changed.email = *op.email;
  }
  if (op.name) changed.name = *op.name;
  if (op.role) changed.role = *op.role;
  if (op.disabled) changed.disabled = *op.disabled;
  // An administrator must remain who can undo it.
  const bool is_admin = changed.role == UserRole::kAdmin && !changed.disabled;
  if (is_last_admin(*found) && !is_admin) return refused(Outcome::kLastAdmin);
  if (op.password) {
    changed.password = *op.password;
    ++changed.password_version;
  }
  if (op.drops_factors) changed.login.factors = {};
  if (op.ends_logins() && !MUTANT(kKeepPersonalTokens)) changed.access.tokens.clear();
  changed.mod_revision = at;
  const bool sessions_end =
      changed.disabled || op.drops_factors || (op.password.has_value() && !MUTANT(kKeepSessionsOnReset));
  put(std::move(changed));
  if (sessions_end) (void)end_sessions_of(op.id, {});
  return done(op.id);
}

WriteResult Accounts::execute(const DeleteUserOp& op, Index, const Stamp&) {
  const User* found = user(op.id);
  if (found == nullptr) return refused(Outcome::kNotFound);
  if (is_stale(op.expected, *found)) return refused(Outcome::kPreconditionFailed);
  if (is_last_admin(*found)) return refused(Outcome::kLastAdmin);
  (void)end_sessions_of(op.id, {});
  unlink(*found);
  PATRONUS_INVARIANT(sessions_.count_of_user(op.id) == 0, "no session outlives its user");
  users_.erase(op.id);
  return done(op.id);
}

WriteResult Accounts::execute(const SetPasswordOp& op, Index at, const Stamp&) {
  const User* found = user(op.user_id);
  if (found == nullptr || found->disabled) return refused(Outcome::kUnauthorized);
  // The password was changed after it was checked.
  if (found->password_version != op.expected_version) return refused(Outcome::kPreconditionFailed);
  User changed = *found;
  changed.password = op.password;
  ++changed.password_version;
  changed.mod_revision = at;
  put(std::move(changed));
  return done(op.user_id, end_sessions_of(op.user_id, op.keep_session));
}

WriteResult Accounts::execute(const OpenSessionOp& op, Index, const Stamp& stamp) {
  const User* who = user(op.user_id);
  const bool may = who != nullptr && !who->disabled && who->password_version == op.password_version;
  if (!may) return refused(Outcome::kUnauthorized);
  if (op.id.empty() || sessions_.contains(op.id)) return refused(Outcome::kRefused);
  LoginState login = who->login;
  if (const Outcome outcome = use_up(login, op.proof, stamp.lease_ms); outcome != Outcome::kOk)
    return refused(outcome);
  Session session{op.id,
                  op.user_id,
                  1,
                  {stamp.lease_ms},
                  stamp.wall_ms,
                  std::min(stamp.wall_ms + op.life_ms, limits::kStampMax),
                  op.idle_ms,
                  stamp.lease_ms,
                  stamp.wall_ms,
                  op.address,
                  op.agent,
                  std::min(stamp.lease_ms + op.life_ms, limits::kStampMax)};
  if (op.proof.kind == LoginProof::Kind::kConfirmed) {
    const std::optional<Session> confirming = sessions_.find(op.proof.id);
    if (!confirming || confirming->user_id != op.user_id || is_over(*confirming, stamp))
      return refused(Outcome::kUnauthorized);
    session.created_wall_ms = confirming->created_wall_ms;
    session.expires_wall_ms = std::min(session.expires_wall_ms, confirming->expires_wall_ms);
    session.expires_lease_ms = std::min(session.expires_lease_ms, confirming->expires_lease_ms);
  }
  if (sessions_.bytes() + SessionTable::cost(session) > CEILING(kSessionsBytes, limits::kSessionsBytesMax))
    return refused(Outcome::kLimitReached);
  // At the user's limit, the session that was unused for longest ends, so that old logins don't lock anybody
  // out.
  if (sessions_.count_of_user(op.user_id) >= limits::kSessionsPerUserMax) {
    const std::vector<Session> own = sessions_of(op.user_id);
    (void)sessions_.erase(std::ranges::min_element(own, {}, &Session::seen_lease_ms)->id);
  }
  sessions_.put(session);
  const bool has_provider_factor =
      op.has_provider_factor || (op.proof.kind == LoginProof::Kind::kConfirmed &&
                                 std::ranges::count(who->access.factor_sessions, op.proof.id) > 0);
  if (login != who->login || has_provider_factor) {
    User changed = *who;
    changed.login = std::move(login);
    std::vector<std::string>& ids = changed.access.factor_sessions;
    std::erase_if(ids, [&](const std::string& id) { return !sessions_.contains(id) || id == op.id; });
    if (has_provider_factor) ids.push_back(op.id);
    put(std::move(changed));
  }
  return done(op.id, 1);
}

int64_t presented_lease_ms(const std::optional<Session>& known, uint64_t generation, int64_t applied,
                           int64_t clock) {
  if (!known || generation >= known->generation) return applied;
  const bool is_late = clock - known->began_lease_ms[0] > in_ms(limits::kRefreshGrace);
  return known->generation - generation > 1 || is_late ? limits::kStampMax : applied;
}

WriteResult Accounts::execute(const RefreshSessionOp& op, Index, const Stamp& stamp) {
  const std::optional<Session> found = session(op.id);
  if (!found || is_over(*found, stamp)) return refused(Outcome::kUnauthorized);
  const User* who = user(found->user_id);
  if (who == nullptr || who->disabled) return refused(Outcome::kUnauthorized);
  if (op.generation > found->generation) return refused(Outcome::kUnauthorized);
  const int64_t presented = std::min(op.presented_lease_ms, stamp.lease_ms);
  const uint64_t age = found->generation - op.generation;
  // Two tabs refreshed at once, or a response was lost: the token that was just replaced gives the same
  // successor again.
  const bool in_grace = presented - found->began_lease_ms[0] <= in_ms(limits::kRefreshGrace);
  if (age == 1 && in_grace && !MUTANT(kNoRefreshGrace)) return done(op.id, found->generation);
  if (age > 0) {
    // A token that was replaced long ago is used by a second client: one of the two has stolen it.
    const size_t two_later = std::min<size_t>(age < 2 ? 0 : age - 2, found->began_lease_ms.size() - 1);
    const bool stolen = age == 1 ? !in_grace : presented > found->began_lease_ms[two_later];
    if (!stolen) return refused(Outcome::kSuperseded);
    if (!MUTANT(kNoReuseDetection)) (void)sessions_.erase(op.id);
    return refused(Outcome::kTokenReused);
  }
  Session rotated = *found;
  if (!MUTANT(kNoRotation)) ++rotated.generation;
  std::copy_backward(rotated.began_lease_ms.begin(), rotated.began_lease_ms.end() - 1,
                     rotated.began_lease_ms.end());
  rotated.began_lease_ms[0] = stamp.lease_ms;
  rotated.seen_lease_ms = stamp.lease_ms;
  rotated.seen_wall_ms = stamp.wall_ms;
  const uint64_t generation = rotated.generation;
  sessions_.put(rotated);
  return done(op.id, generation);
}

WriteResult Accounts::execute(const EndSessionsOp& op, Index, const Stamp&) {
  if (op.id.empty()) {
    if (op.user_id.empty()) return refused(Outcome::kRefused);
    return done({}, end_sessions_of(op.user_id, op.but_not));
  }
  const std::optional<Session> found = session(op.id);
  if (!found || (!op.user_id.empty() && found->user_id != op.user_id)) return refused(Outcome::kNotFound);
  if (!MUTANT(kEndNoSession)) (void)sessions_.erase(op.id);
  return done(op.id, 1);
}

WriteResult Accounts::execute(const TouchSessionsOp& op, Index, const Stamp& stamp) {
  for (const std::string& id : op.ids) {
    std::optional<Session> touched = session(id);
    if (!touched) continue;
    touched->seen_lease_ms = stamp.lease_ms;
    touched->seen_wall_ms = stamp.wall_ms;
    sessions_.put(*touched);
  }
  return done({});
}

// The log decides at this entry, not the node that proposed it: a touch before this entry still counts.
WriteResult Accounts::execute(const ExpireSessionsOp&, Index, const Stamp& stamp) {
  uint64_t ended = 0;
  for (auto next = sessions_.first_end(); next && ended < limits::kSessionsExpiredPerApplyMax;
       next = sessions_.first_end()) {
    const bool is_one_too_many = MUTANT(kExpireByProposer) && ended == 0;
    if (next->first > stamp.lease_ms && !is_one_too_many) break;
    (void)sessions_.erase(std::string(next->second));
    ++ended;
  }
  return done({}, ended);
}

WriteResult Accounts::execute(const AddSigningKeyOp& op, Index, const Stamp& stamp) {
  const SigningKey* active = active_key();
  if (op.id.empty() || key(op.id) != nullptr) return refused(Outcome::kRefused);
  if ((active == nullptr ? std::string() : active->id) != op.expected_active)
    return refused(Outcome::kPreconditionFailed);
  // Everything that a key signed expires one token life after the key was retired; twice that allows for
  // wrong clocks.
  const int64_t kept_ms = 2 * in_ms(limits::kAccessTokenLife);
  std::vector<SigningKey> kept;
  for (const SigningKey& old : keys()) {
    if (old.retired_wall_ms == 0 || stamp.wall_ms - old.retired_wall_ms <= kept_ms) kept.push_back(old);
  }
  if (kept.size() >= limits::kSigningKeysMax) return refused(Outcome::kLimitReached);
  if (!kept.empty()) kept.back().retired_wall_ms = std::max<int64_t>(stamp.wall_ms, 1);
  kept.push_back({op.id, op.public_key, op.wrapped_private_key, stamp.wall_ms, 0});
  keys_.put({}, {std::move(kept)});
  return done(op.id);
}

WriteResult Accounts::execute(const CorrectTimeOp&, Index, const Stamp& stamp) {
  // A key whose retirement is in the future would verify for too long.
  const bool is_ahead = std::any_of(keys().begin(), keys().end(), [&](const SigningKey& key) {
    return std::max(key.created_wall_ms, key.retired_wall_ms) > stamp.wall_ms;
  });
  if (is_ahead) {
    keys_.edit({}, [&](SigningKeys& keys) {
      for (SigningKey& key : keys.all) {
        key.created_wall_ms = std::min(key.created_wall_ms, stamp.wall_ms);
        if (key.retired_wall_ms != 0)
          key.retired_wall_ms = std::min(key.retired_wall_ms, std::max<int64_t>(stamp.wall_ms, 1));
      }
    });
  }
  return done({});
}

}  // namespace patronus
