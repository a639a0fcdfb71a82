// Health checks and metrics, which need no login and no leader.
#pragma once

#include <string>
#include <vector>

#include "io/contract/cluster/report.h"

namespace patronus::contract {

struct NodeHealth {
  BODY();
  std::string FIELD(status, one_of("ok degraded draining"));
  NodeId FIELD(node);
  std::string FIELD(role);
  NodeId FIELD(leader, kOrNull);
  std::string FIELD(
      health, optional(one_of("true false")),
      "Returned on the gRPC port, as in etcd. On that port, false is returned with status 503.");
  Term FIELD(term);
  std::string FIELD(version);
};

struct Liveness {
  BODY();
  std::string FIELD_OR(status, "live", one_of("live"));
  NodeId FIELD(node);
};

struct Readiness {
  BODY();
  std::string FIELD(status, one_of("ready unready draining"));
  NodeId FIELD(node);
  std::vector<ComponentReport> FIELD(components);
};

struct LeaderCheck {
  BODY();
  bool FIELD(is_leader);
  NodeId FIELD(leader, kOrNull);
};

constexpr Route<NodeHealth> kGetHealth{"/health"};
constexpr Route<Liveness> kGetLive{"/health/live"};
constexpr Route<Readiness> kGetReady{"/health/ready"};
constexpr Route<LeaderCheck> kGetLeader{"/health/leader"};
constexpr Route<> kGetMetrics{"/metrics"};

}  // namespace patronus::contract
