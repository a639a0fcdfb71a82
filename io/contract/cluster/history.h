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
             "How long there was no leader before. null: unknown, as for the first."},
            {"estimated", estimated, kOptional,
             "The new leader had just been started, so leaderless_ms is the time since the last entry of its "
             "log. Missing otherwise."}};
  }
};

struct PastDivergence {
  NodeId node = {};
  Index index = {};
  Time time = {};
  bool majority = false;

  Object table() {
    return {{"node", node},
            {"index", index, "Of the entry at which it was noticed."},
            {"time", time},
            {"majority", majority,
             "The node differed from a majority. False: from some node, and no state had one."}};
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
            {"divergences", divergences, kLater, "Nodes whose state differed within a year."}};
  }
};

constexpr Route<ClusterHistory> kGetClusterHistory{"/api/v1/cluster/history"};

}  // namespace patronus::contract
