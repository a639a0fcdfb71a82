// What operators do with nodes: elect another leader, drain one, and go on after the loss of a majority.
#pragma once

#include <optional>
#include <string>

#include "core/base/types.h"
#include "io/contract/limits.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct NextLeader {
  std::optional<NodeId> target = {};

  Object table() {
    return {{"target", target, optional(or_null(text(limits::kOperatorBodyBytesMax))), "A node ID."}};
  }
};

struct ForcedElection {
  NodeId old_leader = {};
  NodeId new_leader = {};
  Term term = {};
  int64_t took_ms = 0;

  Object table() {
    return {{"old_leader", old_leader}, {"new_leader", new_leader}, {"term", term}, {"took_ms", took_ms}};
  }
};

struct DrainState {
  NodeId node = {};
  bool draining = false;
  std::string until = {};

  Object table() { return {{"node", node}, {"draining", draining}, {"until", until, kOptional}}; }
};

struct Remains {
  NodeId node = {};
  std::string cluster_id = {};
  Term last_term = {};
  Index last_index = {};
  Index committed_index = {};
  size_t voters = 0;
  bool voter = false;
  bool lost = false;
  bool contradicted = false;
  int64_t silence_ms = 0;

  Object table() {
    return {"RecoveryInfo",
            {{"node", node},
             {"cluster_id", cluster_id},
             {"last_term", last_term},
             {"last_index", last_index},
             {"committed_index", committed_index},
             {"voters", voters},
             {"voter", voter},
             {"lost", lost,
              "True if there has been no leader for long enough to assume that the majority is lost."},
             {"contradicted", contradicted, kOptional,
              "True if another node's log conflicts with this node's log; otherwise omitted."},
             {"silence_ms", silence_ms}}};
  }
};

struct RecoveryStart {
  std::string cluster_id = {};
  Term last_term = {};
  Index last_index = {};

  Object table() {
    return {{"cluster_id", cluster_id, text(32)},
            {"last_term", last_term, integer(0)},
            {"last_index", last_index, integer(0)}};
  }
};

constexpr Route<ForcedElection, NextLeader> kForceElection{"/api/v1/admin/force-election", Method::kPost};
constexpr Route<DrainState> kDrainNode{"/api/v1/admin/drain", Method::kPost};
constexpr Route<DrainState> kUndrainNode{"/api/v1/admin/undrain", Method::kPost};
constexpr Route<Remains> kGetRemains{"/api/v1/admin/recovery"};
constexpr Route<Remains, RecoveryStart> kForceNewCluster{kGetRemains.path, Method::kPost};

}  // namespace patronus::contract
