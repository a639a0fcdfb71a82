#include "io/services/recovery/restored_access.h"

#include <algorithm>
#include <iterator>

#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/services/recovery/revocations.h"

namespace patronus::recovery {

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
