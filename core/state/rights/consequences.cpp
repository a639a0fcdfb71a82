#include "core/state/rights/consequences.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/archive.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/state/rights/closures.h"
#include "core/state/rights/exemptions.h"

namespace patronus {
namespace {

const User* changed_user(const AccountOp& op, const Accounts& accounts) {
  if (const auto* update = std::get_if<UpdateUserOp>(&op)) return accounts.user(update->id);
  const auto* put = std::get_if<PutProviderUserOp>(&op);
  return put != nullptr ? accounts.user_of_provider(put->account.issuer, put->account.subject) : nullptr;
}

// `edit` returns false to revoke the token.
void edit_token(const std::string& id, Transaction& keys, const auto& edit) {
  keys.keys().meter().add(limits::kChangedRowWork);
  const ApiToken& present = *keys.keys().registry().token(id);
  ApiToken token = present;
  if (!edit(token)) {
    keys.remove(kApiTokenNamespace, id);
  } else if (token != present) {
    keys.put(kApiTokenNamespace, {id, encode(token)});
  }
}

void edit_tokens_of(const std::string& user_id, Transaction& keys, const auto& edit) {
  const Registry& registry = keys.keys().registry();
  keys.keys().meter().add(registry.tokens().size() * limits::kRedisFindWork);
  for (const std::string& id : registry.tokens_created_by(user_id)) edit_token(id, keys, edit);
}

// Transfers a user's API tokens to the caller. Does nothing unless the caller is an administrator.
void hand_over_tokens(const std::string& user_id, std::string_view caller, const Accounts& accounts,
                      Transaction& keys) {
  const std::string heir(keys.keys().registry().user_behind(caller));
  if (!accounts.is_administrator(heir)) return;
  edit_tokens_of(user_id, keys, [&](ApiToken& token) {
    token.created_by = heir;
    token.is_kept = true;
    token.follow(UserRole::kAdmin);
    return true;
  });
}

void follow_removal(const DeleteUserOp& op, std::string_view caller, const Accounts& accounts,
                    Transaction& keys) {
  if (op.keeps_tokens) hand_over_tokens(op.id, caller, accounts, keys);
  const bool revokes_others =
      keys.terms().version >= protocol::kClosedAccess && !MUTANT(kTokensOutliveCreator);
  if (!op.revokes_tokens && !revokes_others) return;
  for (const std::string& id : keys.keys().registry().tokens_created_by(op.id))
    edit_token(id, keys, [&](const ApiToken& token) { return token.is_limited() && !op.revokes_tokens; });
}

void follow_credentials(const AccountOp& op, Accounts& accounts, const Terms& terms) {
  const auto* update = std::get_if<UpdateUserOp>(&op);
  const auto* login = std::get_if<OpenSessionOp>(&op);
  if (login == nullptr && (update == nullptr || !update->password)) return;
  const User& user = *accounts.user(login != nullptr ? login->user_id : update->id);
  CredentialLimits credentials = user.access.credentials;
  if (login == nullptr) {
    credentials.doubted_passkeys.clear();
    for (const Passkey& passkey : user.login.factors.passkeys)
      credentials.doubted_passkeys.push_back(passkey.id);
  } else if (login->proof.kind == LoginProof::Kind::kPasskey) {
    std::erase(credentials.doubted_passkeys, login->proof.id);
  } else if (login->proof.kind == LoginProof::Kind::kProvider) {
    credentials.provider_wall_ms = terms.wall_ms;
  }
  if (credentials != user.access.credentials)
    accounts.set_credential_limits(std::string(user.id), std::move(credentials));
}

// Makes the token's namespaces private. A namespace of the HTTP API is claimed only if the token may write,
// the namespace is empty, and no other token names it.
void claim_namespaces(const std::string& id, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  const ApiToken& token = *registry.token(id);
  if (!token.redis_namespace.empty()) claim(token.redis_namespace, {.has_databases = true}, keys);
  if (!token.etcd_namespace.empty()) claim(token.etcd_namespace, {}, keys);
  for (const std::string& ns : token.namespaces) {
    keys.keys().meter().add(registry.tokens().size() * limits::kLookedKeyWork);
    const bool is_used =
        keys.keys().count(ns) > 0 || std::ranges::any_of(registry.tokens(), [&](const auto& other) {
          return other.first != id && other.second.names(ns);
        });
    if (!is_used && includes(token.role, UserRole::kOperator)) claim(ns, {}, keys);
  }
}

// Records the user behind the caller as the new token's creator. This is decided here because the caller's
// own token may have changed owner since the request was made.
void follow_new_token(const std::string& id, std::string_view caller, Transaction& keys) {
  edit_token(id, keys, [&](ApiToken& token) {
    token.created_by = std::string(keys.keys().registry().user_behind(caller.empty() ? id : caller));
    return true;
  });
  if (!MUTANT(kOpenProgramNamespaces)) claim_namespaces(id, keys);
}

// Removes a group from all login rules. The last group is replaced by kDeletedGroup, since a rule without
// groups would admit everybody.
bool drop_group(Application& application, const std::string& group) {
  bool is_changed = false;
  for (LoginHost& host : application.hosts) {
    for (LoginRule& rule : host.rules) {
      if (std::erase(rule.groups, group) == 0) continue;
      if (rule.groups.empty()) rule.groups.emplace_back(kDeletedGroup);
      is_changed = true;
    }
  }
  return is_changed;
}

void follow_deleted_group(const std::string& group, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  const auto names_it = [&](const Grant& grant) {
    return grant.kind == Grantee::kGroup && grant.name == group;
  };
  std::vector<std::pair<std::string, std::string>> changed;
  for (auto [ns, settings] : registry.configured()) {
    keys.keys().meter().add((1 + settings.grants.size()) * limits::kLookedKeyWork);
    if (std::erase_if(settings.grants, names_it) > 0) changed.emplace_back(ns, serialized(settings));
  }
  for (const auto& [ns, value] : std::exchange(changed, {})) keys.put(kSettingsNamespace, {ns, value});
  for (auto [name, application] : registry.applications()) {
    for (const LoginHost& host : application.hosts)
      keys.keys().meter().add((1 + host.rules.size()) * limits::kRedisFindWork);
    if (drop_group(application, group)) changed.emplace_back(name, serialized(application));
  }
  for (const auto& [name, value] : changed) keys.put(kApplicationNamespace, {name, value});
}

std::vector<std::string> ids_of_users(const Accounts& accounts, WorkMeter& meter, const auto& is_wanted) {
  meter.add(accounts.user_count() * limits::kRedisFindWork);
  std::vector<std::string> ids;
  for (const User* user : accounts.users_after("", accounts.user_count())) {
    if (is_wanted(*user)) ids.push_back(user->id);
  }
  return ids;
}

// Ends the sessions and personal tokens of users whose identity provider was removed or replaced.
void follow_provider(Accounts& accounts, const Keys& keys) {
  const KeyView stored = keys.get(kConfigNamespace, kProviderKey).value_or(KeyView{});
  const std::string issuer = deserialized<ProviderRecord>(stored.value).value_or(ProviderRecord{}).issuer;
  const auto is_orphan = [&](const User& user) {
    return user.login.provider && user.login.provider->issuer != issuer;
  };
  for (const std::string& id : ids_of_users(accounts, keys.meter(), is_orphan))
    keys.meter().add((1 + accounts.end_logins(id)) * limits::kChangedRowWork);
}

}  // namespace

std::optional<UserRole> role_before(const AccountOp& op, const Accounts& accounts) {
  const User* user = changed_user(op, accounts);
  return user != nullptr ? user->role_in_effect() : std::nullopt;
}

void follow_accounts(const AccountOp& op, std::optional<UserRole> before, std::string_view caller,
                     Accounts& accounts, Transaction& keys) {
  if (const auto* removal = std::get_if<DeleteUserOp>(&op)) follow_removal(*removal, caller, accounts, keys);
  if (const auto* update = std::get_if<UpdateUserOp>(&op); update != nullptr && update->keeps_tokens)
    hand_over_tokens(update->id, caller, accounts, keys);
  if (keys.terms().version >= protocol::kClosedAccess) {
    follow_credentials(op, accounts, keys.terms());
    const User* user = changed_user(op, accounts);
    if (user != nullptr && user->role_in_effect() != before && !MUTANT(kTokensExceedCreator)) {
      edit_tokens_of(user->id, keys, [&](ApiToken& token) {
        if (!token.is_limited()) token.follow(user->role_in_effect());
        return true;
      });
    }
  }
  keys.commit();
}

void follow_system_keys(const BatchOp& op, std::string_view caller, Accounts& accounts, Transaction& keys) {
  if (keys.terms().version < protocol::kClosedAccess || op.then.empty()) return;
  const std::string& key = op.then.front().key;
  const std::optional<KeyView> stored = keys.keys().get(op.ns, key);
  const bool is_new = stored && stored->create_revision == keys.terms().at;
  if (op.ns == kApiTokenNamespace && is_new && keys.keys().registry().token(key) != nullptr)
    follow_new_token(key, caller, keys);
  if (op.ns == kGroupNamespace && !stored && !MUTANT(kGrantsOutliveGroup)) follow_deleted_group(key, keys);
  if (op.ns == kConfigNamespace && key == kProviderKey) follow_provider(accounts, keys.keys());
  keys.commit();
}

void close_access(const Configuration& members, Accounts& accounts, Transaction& keys) {
  const Registry& registry = keys.keys().registry();
  WorkMeter& meter = keys.keys().meter();
  // A new cluster may have its first administrator already.
  const bool was_used =
      keys.terms().version > protocol::kOldest || accounts.user_count() > 1 || !registry.tokens().empty();
  bool has_earlier = false;
  std::vector<std::string> ids;
  for (const auto& [id, token] : registry.tokens()) ids.push_back(id);
  for (const std::string& id : ids) {
    edit_token(id, keys, [&](ApiToken& token) {
      token.created_by = std::string(registry.user_behind(id));
      token.is_earlier =
          !token.is_limited() && (token.role == UserRole::kViewer || token.role == UserRole::kOperator);
      has_earlier = has_earlier || token.is_earlier;
      return true;
    });
  }
  claim(kSharedRedisName, {true, has_earlier}, keys);
  claim(kSharedEtcdNamespace, {false, has_earlier}, keys);
  for (const auto& [id, token] : registry.tokens()) {
    if (!token.redis_namespace.empty()) claim(token.redis_namespace, {true, has_earlier}, keys);
    if (!token.etcd_namespace.empty()) claim(token.etcd_namespace, {false, has_earlier}, keys);
  }
  // These users' latest login at the provider is unknown, so count it as now.
  const auto depends = [](const User& user) { return user.login.provider.has_value(); };
  for (const std::string& id : ids_of_users(accounts, meter, depends)) {
    meter.add(limits::kChangedRowWork);
    accounts.set_credential_limits(id, {.provider_wall_ms = keys.terms().wall_ms});
  }
  Exemptions exempt{{}, ids_of_users(accounts, meter, [&](const User& user) {
                      return accounts.is_administrator(user.id);
                    })};
  for (const Member& member : members.members) {
    if (exempt.nodes.size() < limits::kMembersMax) exempt.nodes.push_back(member.id);
  }
  if (was_used) keys.put(kUpgradeNamespace, {kExemptionsKey, serialized(exempt)});
  keys.commit();
}

}  // namespace patronus
