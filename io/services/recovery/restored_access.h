// Decides which credentials a restored cluster has.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/services/recovery/access_rows.h"

namespace patronus::recovery {

enum class CredentialPolicy : uint8_t { kApplyRevocations, kKeep, kReplace };

struct CredentialReview {
  std::vector<std::string> revoked;
  // What the cluster can't replace by itself: passwords, and the keys of other services.
  std::vector<std::string> to_review;
};

struct RestoredAccess {
  AccessRows rows = {};
  Secrets node_secrets = {};  // the secrets that the state accepts, the active one last
  // Describes each revocation made after the restored time. With kKeep, they are not applied to `rows`.
  std::vector<std::string> revocations = {};
  CredentialReview review = {};  // with kReplace
  // The applications that were removed after the restored time. Their tokens are empty until issue_tokens().
  std::map<std::string, std::string> new_tokens = {};
};

// `later` is the state at the end of the archive, if `rows` are earlier. `new_secret` is for kReplace.
Result<RestoredAccess> restored_access(AccessRows rows, const std::optional<AccessRows>& later,
                                       Secrets secrets, CredentialPolicy policy,
                                       const std::string& new_secret = "");

Result<> issue_tokens(RestoredAccess& access);

}  // namespace patronus::recovery
