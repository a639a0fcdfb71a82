// The numbers of sites, endpoints, paths and policies.
#pragma once

#include <cstdint>
#include <optional>

#include "io/contract/route.h"
#include "io/contract/sdwan/policies.h"

namespace patronus::contract {

struct SiteCounts {
  uint64_t total = 0;
  uint64_t active = 0;
  uint64_t degraded = 0;
  uint64_t inactive = 0;
  uint64_t never_seen = 0;

  Object table() {
    return {{"total", total},
            {"active", active},
            {"degraded", degraded},
            {"inactive", inactive},
            {"never_seen", never_seen,
             "Number of inactive sites that have never responded and therefore probably have no responder."}};
  }
};

struct LineCounts {
  uint64_t total = 0;
  uint64_t reachable = 0;
  Object table() { return {{"total", total}, {"reachable", reachable}}; }
};

struct PathCounts {
  uint64_t total = 0;
  uint64_t up = 0;
  uint64_t degraded = 0;
  uint64_t down = 0;
  uint64_t unknown = 0;
  std::optional<double> mean_latency_ms = {};
  std::optional<double> mean_packet_loss_pct = {};
  std::optional<double> mean_score = {};

  Object table() {
    return {{"total", total},
            {"up", up},
            {"degraded", degraded},
            {"down", down},
            {"unknown", unknown},
            {"mean_latency_ms", mean_latency_ms, "Mean latency of the paths that are not down."},
            {"mean_packet_loss_pct", mean_packet_loss_pct},
            {"mean_score", mean_score}};
  }
};

struct NetworkSummary {
  SiteCounts sites = {};
  LineCounts endpoints = {};
  PathCounts paths = {};
  uint64_t policies = 0;
  Index revision = {};
  PairCounts pairs = {};

  Object table() {
    return {{"sites", sites},
            {"endpoints", endpoints},
            {"paths", paths},
            {"policies", policies},
            {"pairs", pairs, kLater, "Counts each combination of a policy and one of its source sites."},
            {"revision", revision}};
  }
};

constexpr Route<NetworkSummary> kGetSummary{"/api/v1/metrics/summary"};

}  // namespace patronus::contract
