// Metrics of each site, path, policy and alarm. Anybody who reaches /metrics reads them, so their labels have
// names and kinds of lines, but no addresses.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/sdwan/tables.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/figures.h"

namespace patronus {

[[nodiscard]] std::string render_probe_metrics(const sdwan::Figures& probes);
// Of each kind at most limits::kMeasuredObjects, those with problems first.
[[nodiscard]] std::string render_network_metrics(const Tables& tables, const sdwan::Alarms& alarms,
                                                 int64_t now_wall_ms);

}  // namespace patronus
