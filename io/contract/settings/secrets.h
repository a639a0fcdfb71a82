// The replacement of the cluster secret. Secrets are named by their fingerprints.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/route.h"
#include "io/protocols/auth/cluster_secrets.h"

namespace patronus::contract {

struct NodeSecrets {
  std::string id = {};
  std::optional<std::vector<std::string>> secrets = {};

  Object table() {
    return {{"id", id},
            {"secrets", secrets,
             "Fingerprints of the secrets configured on the node, or null if it has not reported."}};
  }
};

struct ArchivedSecret {
  std::string target = {};
  std::string fingerprint = {};
  Time from = {};
  Time until = {};

  Object table() {
    return {{"target", target},
            {"fingerprint", fingerprint},
            {"from", from},
            {"until", until, kOrNull, "null if the archive has no base backup with a newer secret yet."}};
  }
};

struct SecretStatus {
  std::string active = {};
  std::string previous = {};
  std::vector<std::string> retired = {};
  int64_t sites_with_old_keys = 0;
  std::vector<NodeSecrets> nodes = {};
  std::vector<ArchivedSecret> archived = {};

  Object table() {
    return {"SecretStatus",
            {{"active", active, "Fingerprint of the secret used for all new data."},
             {"previous", previous, kOrNull, "The previous secret, which is accepted until it is retired."},
             {"retired", retired},
             {"sites_with_old_keys", sites_with_old_keys,
              "Number of sites whose probe keys are derived from an earlier secret."},
             {"nodes", nodes},
             {"archived", archived, kLater,
              "Archive time ranges that can only be restored with an earlier secret."}}};
  }
};

struct SecretSwitch {
  std::string to = {};

  Object table() {
    return {{"to", to, text(auth::kFingerprintChars),
             "Fingerprint of a secret that is configured on every node."}};
  }
};

constexpr Route<SecretStatus> kGetSecrets{"/api/v1/cluster/secret"};
constexpr Route<SecretStatus, SecretSwitch> kSwitchSecret{"/api/v1/cluster/secret/switch", Method::kPost};
constexpr Route<SecretStatus> kRetireSecret{"/api/v1/cluster/secret/retire", Method::kPost};

}  // namespace patronus::contract
