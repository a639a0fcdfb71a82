#include "io/services/recovery/restored_access.h"

#include <algorithm>
#include <iterator>
#include <utility>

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
  // Without a record of it, only the signing key shows which secret is active, and that key may be revoked.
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
  if (policy == CredentialPolicy::kReplace) {
    restored.review = TRY(replace_credentials(restored.rows, secrets, fingerprint_of(active), new_secret));
    secrets = {new_secret};
  }
  restored.node_secrets = TRY(secrets_for(TRY(restored.rows.state()), secrets));
  return restored;
}

}  // namespace patronus::recovery
