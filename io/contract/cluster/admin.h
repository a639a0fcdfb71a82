// Administrative operations: force an election, drain a node, and recover from the loss of a majority.
#pragma once

#include <optional>
#include <string>

#include "core/base/types.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct NextLeader {
  BODY();
  std::optional<NodeId> FIELD(target, optional(or_null(text(limits::kOperatorBodyBytesMax))), "A node ID.");
};

struct ForcedElection {
  BODY();
  NodeId FIELD(old_leader);
  NodeId FIELD(new_leader);
  Term FIELD(term);
  int64_t FIELD(took_ms);
};

struct DrainState {
  BODY();
  NodeId FIELD(node);
  bool FIELD(draining);
  std::string FIELD(until, kOptional);
};

struct Remains {
  BODY("RecoveryInfo");
  NodeId FIELD(node);
  std::string FIELD(cluster_id);
  Term FIELD(last_term);
  Index FIELD(last_index);
  Index FIELD(committed_index);
  size_t FIELD(voters);
  bool FIELD(voter);
  bool FIELD(lost, "True if there has been no leader for long enough to assume that the majority is lost.");
  bool FIELD(contradicted, kOptional,
             "True if another node's log conflicts with this node's log; otherwise omitted.");
  int64_t FIELD(silence_ms);
};

struct RecoveryStart {
  BODY();
  std::string FIELD(cluster_id, text(32));
  Term FIELD(last_term, integer(0));
  Index FIELD(last_index, integer(0));
};

constexpr Route<ForcedElection, NextLeader> kForceElection{"/api/v1/admin/force-election", Method::kPost};
constexpr Route<DrainState> kDrainNode{"/api/v1/admin/drain", Method::kPost};
constexpr Route<DrainState> kUndrainNode{"/api/v1/admin/undrain", Method::kPost};
constexpr Route<Remains> kGetRemains{"/api/v1/admin/recovery"};
constexpr Route<Remains, RecoveryStart> kForceNewCluster{kGetRemains.path, Method::kPost};

}  // namespace patronus::contract
