#include "io/services/recovery/restored_access.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <utility>

#include "core/base/archive.h"
#include "io/protocols/auth/one_time_codes.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/protocols/auth/tokens/invitation.h"
#include "io/services/backups/archive_targets.h"
#include "io/services/cluster/records/acme_options.h"
#include "io/services/cluster/records/balancer_records.h"
#include "io/services/cluster/records/join_records.h"
#include "io/services/notifications/records.h"
#include "io/services/recovery/revocations.h"

namespace patronus::recovery {
namespace {

void add_count(std::vector<std::string>& lines, size_t count, const std::string& what) {
  if (count > 0) lines.push_back(what + ": " + std::to_string(count));
}

std::vector<std::string> revoke_all(AccessRows& rows, const Store& state, auth::Crypto& crypto) {
  std::vector<std::string> lines{
      "both certificate authorities, the cluster secret, the signing keys and all sessions"};
  size_t invitations = api::stored_tokens(state).size() + state.bundled_rows(RowKind::kSiteInvitation);
  size_t personal_tokens = 0;
  for (const User* stored : state.accounts().users_after("", SIZE_MAX)) {
    const bool is_invited = auth::invitation_end(stored->password).value_or(0) != 0;
    if (!is_invited && stored->access.tokens.empty()) continue;
    User user = *stored;
    if (is_invited) user.password = no_password(user, crypto);
    invitations += is_invited ? 1 : 0;
    personal_tokens += std::exchange(user.access.tokens, {}).size();
    rows.put_row(row_key(RowKind::kUser, user.id), serialized(user));
  }
  add_count(lines, personal_tokens, "personal tokens; users must create new ones");
  add_count(lines, state.registry().tokens().size(),
            "API tokens; issue new ones with token add and app rotate");
  add_count(lines, invitations, "user, machine and site invitations");
  add_count(lines, api::stored_balancers(state).size(), "load balancers; set them up again");
  add_count(lines, state.bundled_rows(RowKind::kSite),
            "sites, including their agents and probe keys; invite them again");
  for (const SystemData& data : kSystemData) {
    if (data.holds == SystemData::Holds::kCredentials) rows.erase_keys(data.name);
  }
  state.kv().for_each(kJoinNamespace, {"", kNoEnd}, SIZE_MAX, [&](const KeyView& record) {
    if (record.key != api::kFrontSettingsKey && record.key != api::kFrontCertificateKey)
      rows.erase_key(kJoinNamespace, record.key);
    return true;
  });
  for (const RowKind kind : {RowKind::kSigningKeys, RowKind::kSiteAgent, RowKind::kSiteInvitation})
    rows.erase_rows(row_key(kind));
  return lines;
}

std::vector<std::string> left_to_review(const Store& state, auth::Crypto& crypto) {
  std::vector<std::string> lines;
  for (const User* user : state.accounts().users_after("", SIZE_MAX)) {
    if (user->role == UserRole::kAdmin && !user->disabled)
      lines.push_back("administrator " + user->email +
                      ": review the account and replace its password and second factors");
  }
  for (const api::StoredTarget& stored : api::stored_targets(state, crypto))
    lines.push_back("backup target " + stored.target.url() +
                    ": review it and replace its keys with backup set");
  for (const notify::Target& target : notify::targets_in(state))
    lines.push_back("notification target " + target.name + " at " + target.host +
                    ": replace its password, token or URL");
  if (const std::optional<KeyView> stored = state.get(kConfigNamespace, kProviderKey))
    lines.push_back("identity provider " +
                    deserialized<ProviderRecord>(stored->value).value_or(ProviderRecord{}).issuer +
                    ": replace the client secret with sso set");
  if (const api::FrontCertificate shared = api::front_certificate(state);
      !shared.chain.empty() || shared.acme)
    lines.emplace_back(
        "the load balancers' public certificate: ask the issuer to revoke it, run balancer certificate "
        "unset, and install a new certificate");
  if (const std::string provider = api::acme_dns_provider(state); !provider.empty())
    lines.push_back("DNS provider " + provider + ": replace the credentials used for ACME");
  return lines;
}

// After a break-in: replaces or revokes everything that an intruder could have read from a node.
// `active` is the fingerprint of the secret that encrypts `rows`. Afterwards, `rows` need only `new_secret`,
// and contain no CA and no signing key: the first node supplies new ones.
Result<CredentialReview> replace_credentials(AccessRows& rows, Secrets secrets, const std::string& active,
                                             const std::string& new_secret) {
  const Store state = TRY(rows.state());
  secrets.push_back(new_secret);
  const std::unique_ptr<auth::ClusterSecrets> crypto = open_secrets(secrets, active);
  crypto->follow(state);
  std::optional<SecretRecord> record = crypto->switched_to(fingerprint_of(new_secret), {});
  if (!record || crypto->lacks_active()) return Error::denied("the cluster secret " + active + " is missing");
  // Without this key, no user with an authenticator app could log in.
  std::erase_if(record->kept, [](const KeptKey& key) { return key.label != auth::kTotpLabel; });
  if (!crypto->record().previous.empty()) record->retired.push_back(crypto->record().previous);
  record->retired.push_back(std::exchange(record->previous, ""));
  while (record->retired.size() > limits::kRetiredSecretsKept) record->retired.erase(record->retired.begin());
  CredentialReview review{revoke_all(rows, state, *crypto), left_to_review(state, *crypto)};
  rows.put_key(kConfigNamespace, kSecretKey, serialized(*record));
  TRY(rewrap_with(rows, secrets, record->active));
  return review;
}

// Those of `secrets` that a node of this state needs, the active one last.
Result<Secrets> secrets_for(const Store& state, const Secrets& secrets) {
  const std::unique_ptr<auth::ClusterSecrets> opened = open_secrets(secrets, fingerprint_of(secrets.back()));
  opened->follow(state);
  const SecretRecord& record = opened->record();
  if (opened->lacks_active()) return Error::denied("the cluster secret " + record.active + " is missing");
  Secrets needed;
  for (const std::string& name : {record.previous, record.active}) {
    const auto found = std::ranges::find(secrets, name, &fingerprint_of);
    if (found != secrets.end()) needed.push_back(*found);
  }
  return needed;
}

}  // namespace

Result<RestoredAccess> restored_access(AccessRows rows, const std::optional<AccessRows>& later,
                                       Secrets secrets, CredentialPolicy policy,
                                       const std::string& new_secret) {
  // Find the active secret before applying revocations. If the state has no record of it, only the signing
  // key identifies it, and that key may be revoked.
  const std::string active = TRY(secrets_for(TRY(rows.state()), secrets)).back();
  std::erase(secrets, active);
  secrets.push_back(active);
  RestoredAccess restored{rows};
  if (later) {
    const LaterState trust =
        policy == CredentialPolicy::kReplace ? LaterState::kSuspect : LaterState::kTrusted;
    restored.revocations = TRY(
        apply_revocations(policy == CredentialPolicy::kKeep ? rows : restored.rows, *later, secrets, trust));
  }
  if (later && policy == CredentialPolicy::kApplyRevocations) {
    const Store then_state = TRY(rows.state());
    const Store later_state = TRY(later->state());
    for (const auto& [name, application] : then_state.registry().applications()) {
      if (later_state.registry().application(name) == nullptr) restored.new_tokens[name];
    }
  }
  if (policy == CredentialPolicy::kReplace) {
    restored.review = TRY(replace_credentials(restored.rows, secrets, fingerprint_of(active), new_secret));
    secrets = {new_secret};
  }
  restored.node_secrets = TRY(secrets_for(TRY(restored.rows.state()), secrets));
  return restored;
}

Result<> issue_tokens(RestoredAccess& access) {
  const Store state = TRY(access.rows.state());
  const std::unique_ptr<auth::ClusterSecrets> crypto =
      open_secrets(access.node_secrets, fingerprint_of(access.node_secrets.back()));
  crypto->follow(state);
  for (auto& [name, secret] : access.new_tokens) {
    const Application& application = *state.registry().application(name);
    ApiToken token{name, UserRole::kOperator, {}, state.base().stamp.wall_ms, 0, ""};
    if (application.has_redis) token.redis_namespace = name;
    token.etcd_namespace = application.etcd_namespace;
    if (!token.is_limited()) token.namespaces.push_back(name);
    secret = auth::new_api_token(*crypto);
    access.rows.put_key(kApiTokenNamespace, auth::api_token_id(secret, *crypto), encode(token));
  }
  return {};
}

}  // namespace patronus::recovery
