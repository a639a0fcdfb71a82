// The replacement of the cluster secret. Secrets are named by their fingerprints.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/route.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::contract {

struct NodeSecrets {
  BODY();
  std::string FIELD(id);
  std::optional<std::vector<std::string>> FIELD(
      secrets, "Fingerprints of the secrets configured on the node, or null if it has not reported.");
};

struct ArchivedSecret {
  BODY();
  std::string FIELD(target);
  std::string FIELD(fingerprint);
  Time FIELD(from);
  Time FIELD(until, kOrNull, "null if the archive has no base backup with a newer secret yet.");
};

struct SecretStatus {
  BODY("SecretStatus");
  std::string FIELD(active, "Fingerprint of the secret used for all new data.");
  std::string FIELD(previous, kOrNull, "The previous secret, which is accepted until it is retired.");
  std::vector<std::string> FIELD(retired);
  int64_t FIELD(sites_with_old_keys, "Number of sites whose probe keys are derived from an earlier secret.");
  std::vector<NodeSecrets> FIELD(nodes);
  std::vector<ArchivedSecret> FIELD(archived, kLater,
                                    "Archive time ranges that can only be restored with an earlier secret.");
};

struct SecretSwitch {
  BODY();
  std::string FIELD(to, text(auth::kFingerprintChars),
                    "Fingerprint of a secret that is configured on every node.");
};

constexpr Route<SecretStatus> kGetSecrets{"/api/v1/cluster/secret"};
constexpr Route<SecretStatus, SecretSwitch> kSwitchSecret{"/api/v1/cluster/secret/switch", Method::kPost};
constexpr Route<SecretStatus> kRetireSecret{"/api/v1/cluster/secret/retire", Method::kPost};

}  // namespace patronus::contract
