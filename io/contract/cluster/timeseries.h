// The history of the metrics that a node has measured of itself and of the other nodes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/contract/route.h"

namespace patronus::contract {

struct NodeSample {
  BODY();
  Time FIELD(at);
  std::optional<double> FIELD(disk_ms, "Log write latency, or null if there were no writes.");
  std::optional<double> FIELD(max_disk_ms);
  std::optional<double> FIELD(pause_ms, "Time without a leader.");
  std::optional<double> FIELD(max_pause_ms);
  std::optional<double> FIELD(lag_entries, "Replication lag behind the leader, in log entries.");
  std::optional<double> FIELD(max_lag_entries);
  std::optional<double> FIELD(
      requests_per_second,
      "HTTP and etcd requests and Redis commands, excluding health checks and metrics scrapes.");
  std::optional<double> FIELD(max_requests_per_second);
  std::optional<double> FIELD(cpu_pct, "CPU usage as a percentage of one core.");
  std::optional<double> FIELD(max_cpu_pct);
  std::optional<double> FIELD(loop_delay_ms, "How long the event loop was busy.");
  std::optional<double> FIELD(max_loop_delay_ms);
  std::optional<std::optional<double>> FIELD(
      request_ms, kOptional,
      "Mean HTTP, etcd and Redis request latency, excluding blocking requests, or null if there were "
      "no requests.");
  std::optional<std::optional<double>> FIELD(max_request_ms, kOptional, "The highest one-second mean.");
};

struct PeerSample {
  BODY();
  Time FIELD(at);
  std::optional<double> FIELD(reachable_pct, "Percentage of the time that the node was reachable.");
};

struct PeerSamples {
  BODY();
  std::string FIELD(node);
  std::vector<PeerSample> FIELD(samples);
};

struct Timeseries {
  BODY();
  std::string FIELD(node);
  Time FIELD(from);
  Time FIELD(to);
  uint64_t FIELD(step_seconds);
  std::vector<NodeSample> FIELD(samples);
  std::vector<PeerSamples> FIELD(others, "The other nodes, as seen from this node.");
};

constexpr Route<Timeseries> kGetTimeseries{"/api/v1/metrics/timeseries"};

}  // namespace patronus::contract
