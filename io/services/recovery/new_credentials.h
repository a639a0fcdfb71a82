// After a break-in: replaces or revokes everything that an intruder could have read from a node.
#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/services/recovery/access_rows.h"

namespace patronus::recovery {

struct CredentialReview {
  std::vector<std::string> revoked;
  // What the cluster can't replace by itself: passwords, and the keys of other services.
  std::vector<std::string> to_review;
};

// `active` is the fingerprint of the secret that encrypts `rows`. Afterwards, `rows` need only `new_secret`,
// and contain no CA and no signing key: the first node supplies new ones.
Result<CredentialReview> replace_credentials(AccessRows& rows, Secrets secrets, const std::string& active,
                                             const std::string& new_secret);

}  // namespace patronus::recovery
