// What a node has measured of itself and of the others. It writes the samples by the columns of its history.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

struct NodeSample {
  Time at = {};
  std::optional<double> disk_ms = {};
  std::optional<double> max_disk_ms = {};
  std::optional<double> pause_ms = {};
  std::optional<double> max_pause_ms = {};
  std::optional<double> lag_entries = {};
  std::optional<double> max_lag_entries = {};
  std::optional<double> requests_per_second = {};
  std::optional<double> max_requests_per_second = {};
  std::optional<double> cpu_pct = {};
  std::optional<double> max_cpu_pct = {};
  std::optional<double> loop_delay_ms = {};
  std::optional<double> max_loop_delay_ms = {};
  std::optional<std::optional<double>> request_ms = {};
  std::optional<std::optional<double>> max_request_ms = {};

  Object table() {
    return {{"at", at},
            {"disk_ms", disk_ms, "Log write latency, or null if there were no writes."},
            {"max_disk_ms", max_disk_ms},
            {"pause_ms", pause_ms, "Time without a leader."},
            {"max_pause_ms", max_pause_ms},
            {"lag_entries", lag_entries, "Replication lag behind the leader, in log entries."},
            {"max_lag_entries", max_lag_entries},
            {"requests_per_second", requests_per_second,
             "HTTP and etcd requests and Redis commands, excluding health checks and metrics scrapes."},
            {"max_requests_per_second", max_requests_per_second},
            {"cpu_pct", cpu_pct, "CPU usage as a percentage of one core."},
            {"max_cpu_pct", max_cpu_pct},
            {"loop_delay_ms", loop_delay_ms, "How long the event loop was busy."},
            {"max_loop_delay_ms", max_loop_delay_ms},
            {"request_ms", request_ms, kOptional,
             "Mean HTTP, etcd and Redis request latency, excluding blocking requests, or null if there were "
             "no requests."},
            {"max_request_ms", max_request_ms, kOptional, "The highest one-second mean."}};
  }
};

struct PeerSample {
  Time at = {};
  std::optional<double> reachable_pct = {};
  Object table() {
    return {{"at", at},
            {"reachable_pct", reachable_pct, "Percentage of the time that the node was reachable."}};
  }
};

struct PeerSamples {
  std::string node = {};
  std::vector<PeerSample> samples = {};
  Object table() { return {{"node", node}, {"samples", samples}}; }
};

struct Timeseries {
  std::string node = {};
  Time from = {};
  Time to = {};
  uint64_t step_seconds = 0;
  std::vector<NodeSample> samples = {};
  std::vector<PeerSamples> others = {};

  Object table() {
    return {{"node", node},       {"from", from},
            {"to", to},           {"step_seconds", step_seconds},
            {"samples", samples}, {"others", others, "The other nodes, as seen from this node."}};
  }
};

constexpr Route<Timeseries> kGetTimeseries{"/api/v1/metrics/timeseries"};

}  // namespace patronus::contract
