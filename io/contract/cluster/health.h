// Health checks and metrics, which need no login and no leader.
#pragma once

#include <string>
#include <vector>

#include "io/contract/cluster/report.h"

namespace patronus::contract {

struct NodeHealth {
  std::string status = {};
  NodeId node = {};
  std::string role = {};
  NodeId leader = {};
  std::string health = {};
  Term term = {};
  std::string version = {};

  Object table() {
    return {{"status", status, one_of("ok degraded draining")},
            {"node", node},
            {"role", role},
            {"leader", leader, kOrNull},
            {"health", health, optional(one_of("true false")),
             "Returned on the gRPC port, as in etcd. On that port, false is returned with status 503."},
            {"term", term},
            {"version", version}};
  }
};

struct Liveness {
  std::string status = "live";
  NodeId node = {};

  Object table() { return {{"status", status, one_of("live")}, {"node", node}}; }
};

struct Readiness {
  std::string status = {};
  NodeId node = {};
  std::vector<ComponentReport> components = {};

  Object table() {
    return {{"status", status, one_of("ready unready draining")}, {"node", node}, {"components", components}};
  }
};

struct LeaderCheck {
  bool is_leader = false;
  NodeId leader = {};

  Object table() { return {{"is_leader", is_leader}, {"leader", leader, kOrNull}}; }
};

constexpr Route<NodeHealth> kGetHealth{"/health"};
constexpr Route<Liveness> kGetLive{"/health/live"};
constexpr Route<Readiness> kGetReady{"/health/ready"};
constexpr Route<LeaderCheck> kGetLeader{"/health/leader"};
constexpr Route<> kGetMetrics{"/metrics"};

}  // namespace patronus::contract
