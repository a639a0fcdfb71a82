#include "io/node/gateway/identifier.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/result.h"
#include "core/node/node.h"
#include "core/raft/limits.h"
#include "core/state/accounts/api_token.h"
#include "io/contract/settings/live_settings.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "io/protocols/auth/tokens/personal_token_text.h"
#include "io/protocols/auth/tokens/recovery_token.h"
#include "io/protocols/auth/tokens/refresh_token.h"
#include "io/protocols/oidc/settings.h"

namespace patronus {
namespace {

// True if the token expires later than any token issued now, allowing for clock differences between nodes.
bool is_of_wrong_time(const auth::Claims& claims, int64_t wall_ms) {
  if (MUTANT(kTakeTokensOfWrongTime)) return false;
  return claims.exp > (wall_ms + in_ms(limits::kAccessTokenLife) + limits::kWallOffsetMaxMs) / 1000;
}

Caller caller_of(const User& user, const SessionView& session, const Stamp& time, const Registry& registry) {
  return {.user = user.id,
          .session = std::string(session.id),
          .role = user.role,
          .lacks_factor = lacks_factor(user, registry),
          .was_seen_lately = time.lease_ms - session.seen_lease_ms < in_ms(limits::kTouchGranularity)};
}

}  // namespace

bool lacks_factor(const User& user, std::string_view roles) {
  return !user.login.factors.any() && !user.login.provider && roles.contains(role_text(user.role));
}

bool lacks_factor(const User& user, const Registry& registry) {
  const std::string* roles = registry.cluster_settings().find(kFactorRolesSetting);
  return roles != nullptr && lacks_factor(user, *roles);
}

bool may_still_verify(const SigningKey& key, int64_t wall_ms) {
  if (key.retired_wall_ms == 0) return true;
  return wall_ms - key.retired_wall_ms <= in_ms(2 * limits::kAccessTokenLife);
}

Identification Identifier::too_old(Now now) const {
  // Let requests wait at a new replica: a load balancer sends it clients before the first health check, and
  // it will be admitted soon.
  const NodeContext& node = node_.context();
  const bool is_new_replica =
      node.boot.is_replica && !node.raft.had_leader_contact() && !node.has_no_leader(now);
  if (!node_.expects_leader(now) && !is_new_replica) return CannotVouch{};
  return NotYet{};
}

Identification Identifier::unknown(std::string reason, Now now, std::string token_id) const {
  if (!node_.vouches(now)) return CannotVouch{};
  return WrongCredentials{std::move(reason), std::move(token_id)};
}

Result<const auth::Claims*, Identification> Identifier::verified(std::string_view token, Now now) {
  // Once a key is replaced, check its tokens again.
  const SigningKey* active = node_.store().accounts().active_key();
  if (active != nullptr && active->id != active_key_) {
    cache_.forget_kid(active_key_);
    active_key_ = active->id;
  }
  if (const auth::Claims* claims = cache_.find(token)) return claims;
  Result<auth::ParsedToken> parsed = auth::parse_token(token);
  if (!parsed.ok()) return Identification(WrongCredentials{parsed.message()});
  const auto& jwt = *parsed;
  // A node without a cluster can't tell which cluster a token belongs to.
  const ClusterId& cluster = node_.raft().hard_state().cluster_id;
  if (!cluster) return Identification(CannotVouch{});
  // Sessions survive when a lost cluster is continued as a new one, so accept tokens of the former clusters
  // too.
  const std::deque<ClusterId>& former = node_.store().members().former();
  const bool is_known = jwt.claims.iss == cluster.hex() ||
                        std::any_of(former.begin(), former.end(),
                                    [&](const ClusterId& lost) { return jwt.claims.iss == lost.hex(); });
  if (!is_known) return unknown("the token was issued by a different cluster; log in", now);
  const SigningKey* key = node_.store().accounts().key(jwt.kid);
  if (key == nullptr) {
    // The key may be new and not replicated to this node yet. The token's revision is not verified, so don't
    // wait for it: let the client try another node.
    if (Index{static_cast<uint64_t>(jwt.claims.rev)} > node_.store().applied())
      return Identification(CannotVouch{});
    return unknown("the token is signed with a key that is not in use; log in again", now);
  }
  if (!auth::verify_token(jwt, key->public_key, crypto_))
    return Identification(WrongCredentials{"invalid token signature"});
  // Nodes may have signed with the former key until they learned of the new one, but not longer: a stolen key
  // that was replaced must not create valid tokens.
  const int64_t last_exp_ms =
      key->retired_wall_ms + in_ms(limits::kAccessTokenLife) + in_ms(2 * node_.raft().contact_timeout());
  if (key->retired_wall_ms != 0 && jwt.claims.exp * 1000 > last_exp_ms)
    return Identification(
        WrongCredentials{"the token is signed with a key that has been rotated; log in again"});
  cache_.put(token, jwt.kid, jwt.claims);
  return cache_.find(token);
}

Identification Identifier::identify(const shown::Token& token, Now now, bool stale_will_do) {
  if (auth::is_personal_token(token.text))
    return WrongCredentials{
        "personal tokens are valid only for web applications; log in or use an API token"};
  // Keys and sessions are in the state, so no token can be checked if the state is too old.
  if (!stale_will_do && !node_.vouches(now)) return too_old(now);
  return auth::is_api_token(token.text)
             ? identify_program(auth::api_token_id(token.text, crypto_), now, stale_will_do)
             : identify_user(token.text, now);
}

Identification Identifier::identify_user(std::string_view token, Now now) {
  const auth::Claims& claims = *TRY(verified(token, now));
  // Check this first: entries that this node hasn't applied yet may have corrected the cluster's time.
  const Index needs{static_cast<uint64_t>(claims.rev)};
  if (needs > node_.store().applied()) return NotYet{needs};
  const Stamp time = node_.cluster_stamp(now);
  if (auth::has_expired(claims, WallTime{time.wall_ms}))
    return WrongCredentials{"the token has expired; refresh it"};
  // Otherwise a token issued while the cluster's time was wrong would stay valid for too long. A node that
  // has not heard from the leader recently can't tell.
  if (is_of_wrong_time(claims, time.wall_ms) && node_.vouches(now))
    return WrongCredentials{"the token was issued before the cluster's time was corrected; refresh it"};
  const std::optional<SessionView> session = node_.store().accounts().session_view(claims.sid);
  const User* user = session ? node_.store().accounts().user(session->user_id) : nullptr;
  const bool over = session && is_over(*session, time);
  if (user == nullptr || user->disabled || user->id != claims.sub || over)
    return unknown("the session has expired or been revoked; log in again", now);
  return caller_of(*user, *session, time, node_.store().registry());
}

Identification Identifier::identify_program(std::string id, Now now, bool stale_will_do) const {
  const ApiToken* known = node_.store().api_token(id);
  if (known != nullptr && is_usable(*known, node_.cluster_stamp(now)))
    return Caller{std::move(id), "", known->role, known->is_limited()};
  // Another node may have created it a moment ago.
  if ((known == nullptr || known->is_suspended()) && !stale_will_do) return NotYet{};
  if (known != nullptr && known->is_suspended())
    return unknown("the token is suspended because the user who created it is disabled", now, std::move(id));
  return unknown(known != nullptr ? "the token has expired; ask an administrator to create a new one"
                                  : "the token is unknown or was revoked",
                 now, std::move(id));
}

Identification Identifier::identify(const shown::Password& password, Now now, bool stale_will_do) const {
  Identification who =
      auth::is_api_token(password.secret)
          ? identify_program(auth::api_token_id(password.secret, crypto_), now, stale_will_do)
          : WrongCredentials{"the password is not a valid API token"};
  if (auto* wrong = std::get_if<WrongCredentials>(&who)) wrong->name = password.name.value_or("");
  const auto* caller = std::get_if<Caller>(&who);
  if (caller != nullptr && password.name && *password.name != node_.store().api_token(caller->user)->name)
    return WrongCredentials{"the user name does not match the token's name", caller->user};
  return who;
}

Identification Identifier::identify(const shown::Certificate& certificate, Now now,
                                    bool stale_will_do) const {
  if (!stale_will_do && !node_.vouches(now)) return too_old(now);
  const ApiToken* token = node_.store().api_token(certificate.token);
  if (token != nullptr && std::ranges::contains(token->keys, certificate.key))
    return identify_program(std::string(certificate.token), now, stale_will_do);
  if (!stale_will_do) return NotYet{};
  return unknown("the certificate is not associated with an API token", now);
}

Identification Identifier::identify(const shown::Sessions& sessions, Now now, bool stale_will_do) const {
  if (sessions.ids.empty()) return Nobody{};
  if (!stale_will_do && !node_.vouches(now)) return too_old(now);
  const Accounts& accounts = node_.store().accounts();
  const Stamp time = node_.cluster_stamp(now);
  for (const std::string& id : sessions.ids) {
    const std::optional<SessionView> session = accounts.session_view(id);
    const User* user = session ? accounts.user(session->user_id) : nullptr;
    if (user != nullptr && !user->disabled && !is_over(*session, time))
      return caller_of(*user, *session, time, node_.store().registry());
  }
  // The user may have logged in at another node a moment ago.
  if (!stale_will_do) return NotYet{};
  if (!node_.vouches(now)) return CannotVouch{};
  return Nobody{};
}

// The OIDC provider doesn't notify us when a user leaves. So a personal token works only as long after the
// user's last login as a session would.
bool Identifier::needs_provider_login(const User& user, Now now) const {
  const StateView& store = node_.store();
  if (!user.login.provider || store.version() < protocol::kClosedAccess) return false;
  const std::optional<KeyView> stored = store.get(kConfigNamespace, kProviderKey);
  if (!stored) return true;
  if (std::exchange(provider_revision_, stored->mod_revision) != stored->mod_revision) {
    const ProviderRecord record = deserialized<ProviderRecord>(stored->value).value_or(ProviderRecord{});
    provider_age_ms_ = oidc::stored_settings(record.settings).max_age_seconds * 1000;
  }
  return node_.cluster_stamp(now).wall_ms - user.access.credentials.provider_wall_ms > provider_age_ms_;
}

Identification Identifier::identify(const shown::PersonalToken& personal, Now now, bool stale_will_do) const {
  if (!stale_will_do && !node_.vouches(now)) return too_old(now);
  const User* user = node_.store().accounts().user_of_personal_token(personal.id);
  // Another node may have created it a moment ago.
  if (user == nullptr && !stale_will_do) return NotYet{};
  if (user == nullptr || user->disabled) return unknown("the personal token is unknown or was revoked", now);
  if (user->personal_token(personal.id)->expires_wall_ms <= node_.cluster_stamp(now).wall_ms)
    return unknown("the personal token has expired; create a new one in the dashboard", now);
  if (needs_provider_login(*user, now)) {
    if (!stale_will_do) return NotYet{};
    return unknown("the personal token works again once you have logged in to the dashboard", now);
  }
  return Caller{.user = user->id,
                .session = std::string(personal.id),
                .role = user->role,
                .lacks_factor = lacks_factor(*user, node_.store().registry()),
                .was_seen_lately = true,
                .is_personal_token = true};
}

Identification Identifier::identify(const shown::RefreshToken& refresh, Now now, bool) const {
  const std::optional<auth::RefreshToken> token = auth::read_refresh_token(refresh.text, crypto_);
  if (!token) return WrongCredentials{"the refresh token is not valid for this cluster; log in"};
  const Accounts& accounts = node_.store().accounts();
  const std::optional<SessionView> session = accounts.session_view(token->sid);
  const User* user = session ? accounts.user(session->user_id) : nullptr;
  const Stamp time = node_.cluster_stamp(now);
  // The response to the last refresh may have been lost with the leader.
  if (user == nullptr || user->disabled || is_over(*session, time) ||
      token->generation + 1 < session->generation)
    return unknown("the session has expired or been revoked; log in again", now);
  Caller caller = caller_of(*user, *session, time, node_.store().registry());
  if (includes(caller.role, UserRole::kViewer)) caller.role = UserRole::kViewer;
  return caller;
}

Identification Identifier::identify(const shown::RecoveryToken& recovery, Now, bool) const {
  const ClusterId& cluster = node_.raft().hard_state().cluster_id;
  if (!cluster) return CannotVouch{};
  if (!auth::is_authentic(recovery.text, crypto_,
                          [&](auth::Crypto& secret) { return auth::recovery_token(cluster.hex(), secret); }))
    return WrongCredentials{"the recovery token was not derived from this cluster's secret"};
  return Caller{"cluster-secret", "", UserRole::kViewer};
}

}  // namespace patronus
