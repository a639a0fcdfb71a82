// What writes do to a user's factors, and to accounts of a provider.
#include <algorithm>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/accounts/accounts.h"

namespace patronus {

Outcome use_up(LoginState& state, const Challenge& challenge, int64_t lease_ms) {
  std::erase_if(state.answered, [&](const Challenge& used) { return used.expires_lease_ms <= lease_ms; });
  if (challenge.expires_lease_ms <= lease_ms || std::ranges::count(state.answered, challenge) > 0)
    return Outcome::kUnauthorized;
  if (state.answered.size() >= limits::kChallengesMax) return Outcome::kLimitReached;
  if (!MUTANT(kForgetChallenges)) state.answered.push_back(challenge);
  return Outcome::kOk;
}

Outcome use_up(LoginState& state, const LoginProof& proof, int64_t lease_ms) {
  const auto holds = [](bool condition) { return condition ? Outcome::kOk : Outcome::kUnauthorized; };
  Factors& factors = state.factors;
  switch (proof.kind) {
    case LoginProof::Kind::kNone:
      // The first factor may have been added while the password was checked.
      return holds(!factors.any());
    case LoginProof::Kind::kTotp:
      if (!factors.totp || factors.totp->seed != proof.id) return Outcome::kUnauthorized;
      return holds(std::exchange(factors.totp->step, proof.number) < proof.number || MUTANT(kTakeUsedTotp));
    case LoginProof::Kind::kRecoveryCode:
      return holds(std::erase(factors.recovery_codes, proof.id) > 0);
    case LoginProof::Kind::kPasskey: {
      const auto key = std::ranges::find(factors.passkeys, proof.id, &Passkey::id);
      // A signature counter that doesn't rise indicates a cloned authenticator.
      if (key == factors.passkeys.end() || (key->uses != 0 && proof.number <= key->uses))
        return Outcome::kUnauthorized;
      key->uses = proof.number;
      break;
    }
    case LoginProof::Kind::kProvider:
      if (!state.provider) return Outcome::kUnauthorized;
      break;
    case LoginProof::Kind::kConfirmed:
      break;
  }
  return use_up(state, proof.challenge, lease_ms);
}

WriteResult Accounts::execute(const ChangeFactorsOp& op, Index at, const Stamp& stamp) {
  const User* found = user(op.user_id);
  if (found == nullptr || found->disabled) return refused(Outcome::kUnauthorized);
  User changed = *found;
  Factors& factors = changed.login.factors;
  const bool had_any = factors.any();
  if (op.totp || op.passkey) {
    const Outcome outcome = use_up(changed.login, op.challenge, stamp.lease_ms);
    if (outcome != Outcome::kOk)
      return refused(outcome == Outcome::kUnauthorized ? Outcome::kSuperseded : outcome);
  }
  if (op.totp) factors.totp = op.totp;
  if (op.passkey) {
    if (std::ranges::count(factors.passkeys, op.passkey->id, &Passkey::id) > 0)
      return refused(Outcome::kExists);
    if (factors.passkeys.size() >= limits::kPasskeysMax) return refused(Outcome::kLimitReached);
    factors.passkeys.push_back(*op.passkey);
    factors.passkeys.back().created_wall_ms = stamp.wall_ms;
  }
  if (op.drops_totp && !std::exchange(factors.totp, std::nullopt)) return refused(Outcome::kNotFound);
  const auto is_dropped = [&](const Passkey& passkey) { return passkey.id == op.drops_passkey; };
  if (!op.drops_passkey.empty() && std::erase_if(factors.passkeys, is_dropped) == 0)
    return refused(Outcome::kNotFound);
  if (!had_any && !factors.any()) return refused(Outcome::kNotFound);
  const bool has_new_codes = !op.recovery_codes.empty() && (!had_any || !(op.totp || op.passkey));
  if (has_new_codes) factors.recovery_codes = op.recovery_codes;
  if (!factors.any()) factors = {};
  changed.mod_revision = at;
  put(std::move(changed));
  // End the other sessions when the first factor is added, so that every session of a user with factors has
  // used a factor.
  if (!had_any) (void)end_sessions_of(op.user_id, op.keep_session);
  return done(op.user_id, has_new_codes ? 1 : 0);
}

WriteResult Accounts::execute(const PutProviderUserOp& op, Index at, const Stamp& stamp) {
  const User* found = user_of_provider(op.account.issuer, op.account.subject);
  // The proposing node omits the role only for an existing user, so that user was deleted meanwhile.
  if (found == nullptr && !op.role) return refused(Outcome::kNotFound);
  if (op.email.empty() || (found == nullptr && (op.id.empty() || users_.contains(op.id))))
    return refused(Outcome::kRefused);
  if (const User* owner = user_by_email(op.email); owner != nullptr && owner != found)
    return refused(Outcome::kEmailTaken);
  if (found == nullptr && users_.size() >= limits::kUsersMax) return refused(Outcome::kLimitReached);
  User changed =
      found != nullptr ? *found : User{op.id, {}, {}, UserRole::kMember, false, {}, 1, stamp.wall_ms, at, at};
  changed.email = op.email;
  changed.name = op.name;
  changed.role = op.role.value_or(changed.role);
  changed.login.provider = op.account;
  changed.mod_revision = at;
  if (found != nullptr && is_last_admin(*found) && changed.role != UserRole::kAdmin)
    return refused(Outcome::kLastAdmin);
  WriteResult result = done(changed.id);
  result.created = found == nullptr;
  put(std::move(changed));
  return result;
}

}  // namespace patronus
