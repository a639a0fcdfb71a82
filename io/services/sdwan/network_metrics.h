// Prometheus metrics for each site, path, policy and alarm. /metrics needs no credentials, so the labels
// contain names and uplink types, but no addresses.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/sdwan/tables.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/figures.h"

namespace patronus {

[[nodiscard]] std::string render_probe_metrics(const sdwan::Figures& probes);
// Covers at most limits::kMeasuredObjects objects of each kind, preferring those with problems.
[[nodiscard]] std::string render_network_metrics(const Tables& tables, const sdwan::Alarms& alarms,
                                                 int64_t now_wall_ms);

}  // namespace patronus
