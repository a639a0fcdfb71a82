// Finds the keys for S3 where Litestream does, in the order of the AWS SDK for Go, version 1 (aws/session):
//
//   1. AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; each that isn't set from LITESTREAM_…
//   2. a role for the token in AWS_WEB_IDENTITY_TOKEN_FILE, as in Kubernetes
//   3. the profile AWS_PROFILE in ~/.aws/credentials: keys, or a role and a source_profile with keys
//   4. the role of the container, or else of the machine
#pragma once

#include <string>

#include "core/base/result.h"
#include "io/storage/archive/object_requests.h"

namespace patronus::backup {

struct S3Credentials {
  std::string key;
  std::string secret;
  std::string token;  // the session token of temporary credentials

  void sign(ObjectRequest& request, const std::string& region, const std::string& service) const;
};

// Where roles are assumed: at AWS_ENDPOINT_URL_STS, at the target's own endpoint, or at the STS of its
// region. The global STS is for an unknown region, and for AWS_STS_REGIONAL_ENDPOINTS=legacy.
struct TokenService {
  std::string url;
  std::string region;  // of the signature
};
[[nodiscard]] TokenService token_service_for(const Target& target);

// The keys of step 1. They may be incomplete.
[[nodiscard]] S3Credentials s3_keys_in_environment();
// Keys in `access` take precedence over all steps. The error is one line that says which sources were tried.
Result<S3Credentials> find_s3_credentials(const Target& target, const Access& access);

}  // namespace patronus::backup
