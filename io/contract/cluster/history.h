// The history of leader changes, and of nodes whose state diverged.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct PastLeader {
  BODY();
  Index FIELD(index);
  Term FIELD(term);
  NodeId FIELD(leader);
  std::string FIELD(cause, one_of("start timeout crash transfer drain forced"));
  Time FIELD(time);
  std::optional<uint64_t> FIELD(
      leaderless_ms,
      "How long the cluster had no leader before this change, or null if unknown, as for the first "
      "leader.");
  bool FIELD(estimated, kOptional,
             "True if the new leader had just started, in which case leaderless_ms is an estimate; "
             "otherwise omitted.");
};

struct PastDivergence {
  BODY();
  NodeId FIELD(node);
  Index FIELD(index, "Index of the log entry at which the divergence was detected.");
  Time FIELD(time);
  bool FIELD(majority,
             "True if the node diverged from a majority. False if it diverged from another node and no state "
             "had a majority.");
};

struct ClusterHistory {
  BODY();
  std::vector<PastLeader> FIELD(changes);
  uint64_t FIELD(total);
  Index FIELD(revision);
  std::vector<PastDivergence> FIELD(divergences, kLater, "Nodes whose state diverged within the past year.");
};

constexpr Route<ClusterHistory> kGetClusterHistory{"/api/v1/cluster/history"};

}  // namespace patronus::contract
