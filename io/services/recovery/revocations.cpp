#include "io/services/recovery/revocations.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "core/base/archive.h"
#include "core/base/hash.h"
#include "io/protocols/auth/tokens/invitation.h"
#include "io/services/applications/rule_changes.h"
#include "io/services/cluster/records/balancer_records.h"
#include "io/services/cluster/records/join_records.h"
#include "io/services/cluster/records/node_keys.h"
#include "io/services/notifications/records.h"
#include "io/services/stored_records.h"
#include "io/storage/bundled_storage.h"

namespace patronus::recovery {
namespace {

// Keeps only what `later` has too. Returns true if anything was removed.
template <typename T, typename Name = std::identity>
bool keep_common(std::vector<T>& all, const std::vector<T>& later, Name name = {}) {
  return std::erase_if(all, [&](const T& item) {
           return !std::ranges::contains(later, std::invoke(name, item), name);
         }) > 0;
}

class Revoker {
 public:
  Revoker(AccessRows& rows, const Store& then, const Store& later, auth::Crypto& crypto, bool is_trusted)
      : rows_(rows), then_(then), later_(later), crypto_(crypto), is_trusted_(is_trusted) {}

  void users() {
    for (const User* user : then_.accounts().users_after("", SIZE_MAX)) {
      const std::string row = row_key(RowKind::kUser, user->id);
      if (const User* later = later_.accounts().user(user->id)) {
        rows_.put_row(row, serialized(restricted(*user, *later)));
      } else {
        rows_.erase_row(row);
        lines.push_back("user " + user->email + " was removed");
      }
    }
    // Keep the usernames of later users reserved, because applications may still have accounts under those
    // names.
    later_.kv().for_each(kUsernameNamespace, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& entry) {
      if (!then_.get(kUsernameNamespace, entry.key))
        rows_.put_key(kUsernameNamespace, entry.key, entry.value);
      return true;
    });
    for (auto [name, group] : then_.registry().groups()) {
      const Group* later = later_.registry().group(name);
      if (!keep_common(group.users, later != nullptr ? later->users : std::vector<std::string>())) continue;
      rows_.put_key(kGroupNamespace, name, serialized(group));
      lines.push_back("members were removed from group " + name);
    }
  }

  void tokens() {
    for (auto [id, token] : then_.registry().tokens()) {
      const ApiToken* later = later_.api_token(id);
      if (later == nullptr) {
        rows_.erase_key(kApiTokenNamespace, id);
        if (!has_expired(token, later_.base().stamp))
          lines.push_back("API token " + token.name + " was revoked");
        continue;
      }
      const bool ends_sooner = later->expires_wall_ms != token.expires_wall_ms &&
                               later->expires_wall_ms != 0 &&
                               (token.expires_wall_ms == 0 || later->expires_wall_ms < token.expires_wall_ms);
      if (ends_sooner) token.expires_wall_ms = later->expires_wall_ms;
      const bool was_replaced = keep_common(token.keys, later->keys) || ends_sooner;
      if (was_replaced)
        lines.push_back("API token " + token.name + " or one of its certificates was replaced");
      token.is_earlier = token.is_earlier && later->is_earlier;
      follow_creator(id, token);
      if (token != *then_.api_token(id)) rows_.put_key(kApiTokenNamespace, id, encode(token));
    }
  }

  void namespaces() {
    if (then_.version() < protocol::kNamespaces) return;
    std::set names = rows_.namespaces();
    for (const Store* state : {&then_, &later_})
      names.insert_range(state->registry().configured() | std::views::keys);
    for (const std::string& ns : names) {
      const NamespaceSettings& in_effect = then_.registry().settings(ns);
      const auto own = then_.registry().configured().find(ns);
      const NamespaceSettings before =
          own != then_.registry().configured().end()
              ? own->second
              : NamespaceSettings{.is_private = in_effect.is_private,
                                  .admits_earlier_tokens = in_effect.admits_earlier_tokens};
      const NamespaceSettings settings = restricted(before, later_.registry().settings(ns));
      if (settings == before) continue;
      rows_.put_key(kSettingsNamespace, ns, serialized(settings));
      lines.push_back(settings.grants != before.grants ? "grants on namespace " + ns + " were revoked"
                                                       : "namespace " + ns + " was made private");
    }
  }

  // A removed application is restored with all its hosts. But a host that was removed from a surviving
  // application stays removed.
  void logins() {
    for (auto [name, application] : then_.registry().applications()) {
      std::erase_if(application.hosts, [&](const LoginHost& host) {
        if (later_.registry().application(name) == nullptr ||
            later_.registry().login_host(host.host) != nullptr)
          return false;
        lines.push_back("host " + host.host + " was removed from application " + name);
        return true;
      });
      for (LoginHost& host : application.hosts) {
        const LoginHost* later = later_.registry().login_host(host.host);
        auto rules =
            later != nullptr ? api::narrowed_rules(host.rules, later->rules, is_trusted_) : std::nullopt;
        if (!rules) continue;
        host.rules = std::move(*rules);
        for (LoginRule& rule : host.rules)
          rule.is_widened = rule.is_widened && then_.version() >= protocol::kClosedAccess;
        lines.push_back("the login rules for " + host.host + " were tightened");
      }
      if (application != *then_.registry().application(name))
        rows_.put_key(kApplicationNamespace, name, serialized(application));
    }
  }

  // The identity provider decides who logs in, and notification targets learn what happens in the cluster.
  void services() {
    if (then_.get(kConfigNamespace, kProviderKey) && !later_.get(kConfigNamespace, kProviderKey)) {
      rows_.erase_key(kConfigNamespace, kProviderKey);
      lines.emplace_back("the identity provider was removed");
    }
    const std::vector<notify::Target> later = notify::targets_in(later_);
    for (const notify::Target& target : notify::targets_in(then_)) {
      if (std::ranges::contains(later, target.created, &notify::Target::created)) continue;
      for (const std::string_view prefix :
           {notify::kTargetPrefix, notify::kProgressPrefix, notify::kHealthPrefix})
        rows_.erase_key(kNotificationNamespace, std::string(prefix) + target.name);
      lines.push_back("notification target " + target.name + " was removed");
    }
  }

  void machines() {
    for (const auto& [key, invitation] : api::stored_tokens(then_)) {
      if (api::stored_value(then_, kJoinNamespace, key) == api::stored_value(later_, kJoinNamespace, key))
        continue;
      rows_.erase_key(kJoinNamespace, key);
      if (invitation.expires_ms > later_.base().stamp.wall_ms)
        lines.push_back("node invitation " + key.substr(api::kTokenPrefix.size()) + " was used or revoked");
    }
    const auto balancers = api::stored_balancers(later_);
    for (const auto& [name, balancer] : api::stored_balancers(then_)) {
      const auto later = balancers.find(name);
      if (later != balancers.end() && later->second.credential_hash == balancer.credential_hash) continue;
      rows_.erase_key(kJoinNamespace, std::string(api::kBalancerPrefix) + name);
      lines.push_back("load balancer " + name + " was removed or replaced");
    }
    for (const std::string_view prefix : {api::kRevokedNodeKeyPrefix, api::kRevokedBalancerPrefix}) {
      const std::string end = end_of_prefix(prefix);
      later_.kv().for_each(kJoinNamespace, {prefix, end}, SIZE_MAX, [&](const KeyView& record) {
        if (then_.get(kJoinNamespace, record.key)) return true;
        rows_.put_key(kJoinNamespace, record.key, record.value);
        const std::string_view node = record.key.substr(prefix.size(), record.key.find('/') - prefix.size());
        if (prefix == api::kRevokedNodeKeyPrefix)
          lines.push_back("a certificate for node " + std::string(node) + " was revoked");
        return true;
      });
    }
  }

  void bundled() {
    const auto revocations = bundled_storage().revocations;
    if (revocations == nullptr) return;
    for (Revocation& revocation : revocations(then_, later_, [&] { return hash64(crypto_.random(8)); })) {
      revocation.value ? rows_.put_row(revocation.key, std::move(*revocation.value))
                       : rows_.erase_row(revocation.key);
      if (!revocation.line.empty()) lines.push_back(std::move(revocation.line));
    }
  }

  // Returns the fingerprint of the secret that must encrypt the rows; empty if that stays.
  std::string cluster_keys() {
    const SigningKey* key = then_.accounts().active_key();
    const SigningKey* later_key = later_.accounts().active_key();
    if (key != nullptr && (later_key == nullptr || later_key->id != key->id)) {
      rows_.erase_row(row_key(RowKind::kSigningKeys));
      lines.emplace_back("the signing key was replaced");
    }
    const auto adopt = [&](std::string_view name) {
      const std::string value = api::stored_value(later_, kConfigNamespace, name);
      if (value.empty() || value == api::stored_value(then_, kConfigNamespace, name)) return false;
      rows_.put_key(kConfigNamespace, name, value);
      return true;
    };
    // The keys of the targets may have been replaced too.
    (void)adopt(kBackupKey);
    const auto provider_in = [](const Store& state) {
      const ProviderRecord record = api::stored_record<ProviderRecord>(state, kConfigNamespace, kProviderKey)
                                        .value_or(ProviderRecord{});
      return record.issuer + record.settings;
    };
    if (then_.get(kConfigNamespace, kProviderKey) && adopt(kProviderKey) &&
        provider_in(then_) != provider_in(later_))
      lines.emplace_back("the identity provider's settings were changed");
    if (!adopt(kSecretKey)) return "";
    rows_.erase_row(row_key(RowKind::kSigningKeys));
    lines.emplace_back("the cluster secret was replaced");
    return api::stored_record<SecretRecord>(later_, kConfigNamespace, kSecretKey)
        .value_or(SecretRecord{})
        .active;
  }

  std::vector<std::string> lines;

 private:
  // If the token's creator was later demoted, disabled or removed, limit the token accordingly, even if
  // another administrator has since taken it over.
  void follow_creator(const std::string& id, ApiToken& token) {
    const User* creator = then_.accounts().user(then_.registry().user_behind(id));
    if (creator == nullptr || token.is_limited() || then_.version() < protocol::kClosedAccess) return;
    const User* later = later_.accounts().user(creator->id);
    const bool is_gone = later == nullptr || later->disabled || creator->disabled;
    if (later != nullptr && later->role_in_effect() == creator->role_in_effect()) return;
    if (!is_gone && includes(later->role, creator->role)) return;
    token.follow(is_gone ? std::nullopt : std::optional(later->role));
    lines.push_back("API token " + token.name + " was limited to the rights of its creator");
  }

  NamespaceSettings restricted(NamespaceSettings settings, const NamespaceSettings& later) const {
    std::vector<Grant> grants;
    for (Grant grant : settings.grants) {
      const auto same = std::ranges::find_if(later.grants, [&](const Grant& other) {
        return other.kind == grant.kind && other.name == grant.name;
      });
      if (same == later.grants.end()) continue;
      grant.access = std::min(grant.access, same->access);
      grants.push_back(std::move(grant));
    }
    settings.grants = std::move(grants);
    // The restored cluster repeats its upgrade, which makes the namespace private without locking out its
    // existing tokens.
    const bool awaits_upgrade = later.admits_earlier_tokens && then_.version() < protocol::kClosedAccess;
    if (!later.is_private || awaits_upgrade) return settings;
    settings.admits_earlier_tokens =
        later.admits_earlier_tokens && (settings.admits_earlier_tokens || !settings.is_private);
    settings.is_private = true;
    return settings;
  }

  User restricted(User user, const User& later) {
    const std::string who = "user " + user.email;
    if (later.disabled && !std::exchange(user.disabled, true)) lines.push_back(who + " was disabled");
    if (!includes(later.role, user.role)) {
      user.role = later.role;
      lines.push_back("the role of " + who + " was lowered to " + std::string(role_text(later.role)));
    }
    if (keep_common(user.access.tokens, later.access.tokens, &PersonalToken::id))
      lines.push_back("a personal token for " + who + " was revoked");
    Factors& factors = user.login.factors;
    const Factors& later_factors = later.login.factors;
    const bool has_lost_totp =
        factors.totp && (!later_factors.totp || later_factors.totp->seed != factors.totp->seed);
    const bool has_lost_factor =
        keep_common(factors.passkeys, later_factors.passkeys, &Passkey::id) || has_lost_totp;
    if (has_lost_totp) factors.totp.reset();
    (void)keep_common(factors.recovery_codes, later_factors.recovery_codes);
    if (is_trusted_) factors = later_factors;
    if (then_.version() >= protocol::kClosedAccess)
      user.access.credentials.doubted_passkeys = later.access.credentials.doubted_passkeys;
    if (has_lost_factor) lines.push_back("a second factor for " + who + " was removed");
    const bool has_new_password = later.password != user.password;
    if (!has_new_password && (is_trusted_ || !has_lost_factor || user.login.provider)) return user;
    user.password = is_trusted_ ? later.password : no_password(user, crypto_);
    ++user.password_version;
    lines.push_back("the password for " + who +
                    (is_trusted_ ? " was changed" : " may have been set by the intruder and was cleared"));
    return user;
  }

  AccessRows& rows_;
  const Store& then_;
  const Store& later_;
  auth::Crypto& crypto_;
  bool is_trusted_;
};

}  // namespace

std::string no_password(const User& user, auth::Crypto& crypto) {
  return auth::make_invitation(user.id, 0, crypto).stored;
}

Result<std::vector<std::string>> apply_revocations(AccessRows& rows, const AccessRows& later,
                                                   const Secrets& secrets, LaterState trust) {
  const Store then_state = TRY(rows.state());
  const Store later_state = TRY(later.state());
  const std::unique_ptr<auth::ClusterSecrets> crypto = open_secrets(secrets, "");
  Revoker revoker(rows, then_state, later_state, *crypto, trust == LaterState::kTrusted);
  revoker.users();
  revoker.tokens();
  revoker.namespaces();
  revoker.logins();
  revoker.services();
  revoker.machines();
  revoker.bundled();
  if (trust == LaterState::kSuspect) return std::move(revoker.lines);
  if (const std::string active = revoker.cluster_keys(); !active.empty())
    TRY(rewrap_with(rows, secrets, active));
  return std::move(revoker.lines);
}

}  // namespace patronus::recovery
