// The replacement of the cluster's CA. Nodes, load balancers and site agents follow its steps by themselves,
// and each step begins only when all of them have completed the previous step.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

enum class AuthorityStep : uint8_t { kTrust, kReissue, kDrop, kDone };
inline constexpr Schema kAuthorityStep = one_of("trust reissue drop done", AuthorityStep::kTrust);

struct AuthorityChange {
  BODY("AuthorityChange");
  AuthorityStep FIELD_OR(
      step, AuthorityStep::kTrust, kAuthorityStep,
      "trust: trust both CAs. reissue: use certificates from the new CA. drop: stop trusting the old "
      "CA.");
  Index FIELD(revision, "Identifies this step.");
  std::string FIELD(cluster_id);
  std::string FIELD(authorities, "The new CA's PEM-encoded certificates.");
  std::string FIELD(revocations, "Their revocation lists.");
  std::string FIELD(retired, "The old CA's certificates.");
  friend bool operator==(const AuthorityChange&, const AuthorityChange&) = default;
};

struct AuthorityLaggard {
  BODY();
  std::string FIELD(name, "Such as `node dashboard1` or `site Berlin`.");
  bool FIELD(required, "True for members, which can't be skipped.");
  std::string FIELD(problem, kOptional);
};

struct AuthorityProgress {
  BODY("AuthorityProgress");
  std::optional<AuthorityChange> FIELD(change, kOptional, "Omitted if the CA has never been replaced.");
  std::vector<AuthorityLaggard> FIELD(waiting,
                                      "The first machines that have not completed the step, members first.");
  uint64_t FIELD(waiting_count);
};

struct AuthorityStepRequest {
  BODY();
  static constexpr Schema kPem = text(limits::kJoinRecordBytesMax);
  AuthorityStep FIELD_OR(step, AuthorityStep::kTrust, kAuthorityStep);
  std::string FIELD(authorities, kPem, "The content of the new ca.crt.");
  std::string FIELD(revocations, optional(kPem), "The content of the new ca.crl.");
  std::string FIELD(node_authority, kPem, "The content of the new node-ca.pem.");
  std::string FIELD(retired, optional(kPem), "The content of the old ca.crt.");
  bool FIELD(force, kOptional,
             "Don't wait for replicas, load balancers and site agents. Those that missed a step must join "
             "again.");
};

constexpr Route<AuthorityProgress> kGetAuthorityChange{"/api/v1/cluster/authority"};
constexpr Route<AuthorityProgress, AuthorityStepRequest> kTakeAuthorityStep{"/api/v1/cluster/authority",
                                                                            Method::kPost};

}  // namespace patronus::contract
