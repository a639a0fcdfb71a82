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
            {"disk_ms", disk_ms, "Time of a write to the log. null: there was none."},
            {"max_disk_ms", max_disk_ms},
            {"pause_ms", pause_ms, "How long there was no leader."},
            {"max_pause_ms", max_pause_ms},
            {"lag_entries", lag_entries, "Entries behind the leader."},
            {"max_lag_entries", max_lag_entries},
            {"requests_per_second", requests_per_second},
            {"max_requests_per_second", max_requests_per_second},
            {"cpu_pct", cpu_pct, "Of one processor."},
            {"max_cpu_pct", max_cpu_pct},
            {"loop_delay_ms", loop_delay_ms, "How long the event loop was busy."},
            {"max_loop_delay_ms", max_loop_delay_ms},
            {"request_ms", request_ms, kOptional,
             "Mean time of HTTP requests, without those that wait by design. null: there was none."},
            {"max_request_ms", max_request_ms, kOptional, "The highest mean of a second."}};
  }
};

struct PeerSample {
  Time at = {};
  std::optional<double> reachable_pct = {};
  Object table() { return {{"at", at}, {"reachable_pct", reachable_pct, "Of the time."}}; }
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
            {"samples", samples}, {"others", others, "The other nodes, as this one sees them."}};
  }
};

constexpr Route<Timeseries> kGetTimeseries{"/api/v1/metrics/timeseries"};

}  // namespace patronus::contract
