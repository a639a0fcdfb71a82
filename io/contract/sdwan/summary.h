// The numbers of sites, endpoints, paths and policies.
#pragma once

#include <cstdint>
#include <optional>

#include "io/contract/route.h"
#include "io/contract/sdwan/policies.h"

namespace patronus::contract {

struct SiteCounts {
  BODY();
  uint64_t FIELD(total);
  uint64_t FIELD(active);
  uint64_t FIELD(degraded);
  uint64_t FIELD(inactive);
  uint64_t FIELD(
      never_seen,
      "Number of inactive sites that have never responded and therefore probably have no responder.");
};

struct LineCounts {
  BODY();
  uint64_t FIELD(total);
  uint64_t FIELD(reachable);
};

struct PathCounts {
  BODY();
  uint64_t FIELD(total);
  uint64_t FIELD(up);
  uint64_t FIELD(degraded);
  uint64_t FIELD(down);
  uint64_t FIELD(unknown);
  std::optional<double> FIELD(mean_latency_ms, "Mean latency of the paths that are not down.");
  std::optional<double> FIELD(mean_packet_loss_pct);
  std::optional<double> FIELD(mean_score);
};

struct NetworkSummary {
  BODY();
  SiteCounts FIELD(sites);
  LineCounts FIELD(endpoints);
  PathCounts FIELD(paths);
  uint64_t FIELD(policies);
  PairCounts FIELD(pairs, kLater, "Counts each combination of a policy and one of its source sites.");
  Index FIELD(revision);
};

constexpr Route<NetworkSummary> kGetSummary{"/api/v1/metrics/summary"};

}  // namespace patronus::contract
