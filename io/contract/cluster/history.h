// Changes of the leader, and states that differed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct PastLeader {
  Index index = {};
  Term term = {};
  NodeId leader = {};
  std::string cause = {};
  Time time = {};
  std::optional<uint64_t> leaderless_ms = {};
  bool estimated = false;

  Object table() {
    return {{"index", index},
            {"term", term},
            {"leader", leader},
            {"cause", cause, one_of("start timeout crash transfer drain forced")},
            {"time", time},
            {"leaderless_ms", leaderless_ms,
             "How long the cluster had no leader before this change, or null if unknown, as for the first "
             "leader."},
            {"estimated", estimated, kOptional,
             "True if the new leader had just started, in which case leaderless_ms is the time since its "
             "last log entry; otherwise omitted."}};
  }
};

struct PastDivergence {
  NodeId node = {};
  Index index = {};
  Time time = {};
  bool majority = false;

  Object table() {
    return {{"node", node},
            {"index", index, "Index of the log entry at which the divergence was detected."},
            {"time", time},
            {"majority", majority,
             "True if the node diverged from a majority. False if it diverged from another node and no state "
             "had a majority."}};
  }
};

struct ClusterHistory {
  std::vector<PastLeader> changes = {};
  uint64_t total = 0;
  Index revision = {};
  std::vector<PastDivergence> divergences = {};

  Object table() {
    return {{"changes", changes},
            {"total", total},
            {"revision", revision},
            {"divergences", divergences, kLater, "Nodes whose state diverged within the past year."}};
  }
};

constexpr Route<ClusterHistory> kGetClusterHistory{"/api/v1/cluster/history"};

}  // namespace patronus::contract
