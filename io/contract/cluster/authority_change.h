// The replacement of the cluster's CA. Nodes, load balancers and site agents follow its steps by themselves,
// and each step begins only when all have completed the one before.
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
  AuthorityStep step = AuthorityStep::kTrust;
  Index revision = {};
  std::string cluster_id = {};
  std::string authorities = {};
  std::string revocations = {};
  std::string retired = {};

  Object table() {
    return {"AuthorityChange",
            {{"step", step, kAuthorityStep,
              "trust: trust both CAs. reissue: use certificates from the new CA. drop: stop trusting the old "
              "CA."},
             {"revision", revision, "Identifies this step."},
             {"cluster_id", cluster_id},
             {"authorities", authorities, "The new CA's PEM-encoded certificates."},
             {"revocations", revocations, "Their revocation lists."},
             {"retired", retired, "The old CA's certificates."}}};
  }
  friend bool operator==(const AuthorityChange&, const AuthorityChange&) = default;
};

struct AuthorityLaggard {
  std::string name = {};
  bool required = false;
  std::string problem = {};

  Object table() {
    return {{"name", name, "Such as `node dashboard1` or `site Berlin`."},
            {"required", required, "True for members, which can't be skipped."},
            {"problem", problem, kOptional}};
  }
};

struct AuthorityProgress {
  std::optional<AuthorityChange> change = {};
  std::vector<AuthorityLaggard> waiting = {};
  uint64_t waiting_count = 0;

  Object table() {
    return {"AuthorityProgress",
            {{"change", change, kOptional, "Omitted if the CA has never been replaced."},
             {"waiting", waiting, "The first machines that have not completed the step, members first."},
             {"waiting_count", waiting_count}}};
  }
};

struct AuthorityStepWanted {
  AuthorityStep step = AuthorityStep::kTrust;
  std::string authorities = {};
  std::string revocations = {};
  std::string node_authority = {};
  std::string retired = {};
  bool force = false;

  Object table() {
    const Schema pem = text(limits::kJoinRecordBytesMax);
    return {{"step", step, kAuthorityStep},
            {"authorities", authorities, pem, "The content of the new ca.crt."},
            {"revocations", revocations, optional(pem), "The content of the new ca.crl."},
            {"node_authority", node_authority, pem, "The content of the new node-ca.pem."},
            {"retired", retired, optional(pem), "The content of the old ca.crt."},
            {"force", force, kOptional,
             "Don't wait for replicas, load balancers and site agents. Those that missed a step must join "
             "again."}};
  }
};

constexpr Route<AuthorityProgress> kGetAuthorityChange{"/api/v1/cluster/authority"};
constexpr Route<AuthorityProgress, AuthorityStepWanted> kTakeAuthorityStep{"/api/v1/cluster/authority",
                                                                           Method::kPost};

}  // namespace patronus::contract
