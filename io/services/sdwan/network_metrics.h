// Metrics of each site, path, policy and alarm. Anybody who reaches /metrics reads them, so their labels have
// names and kinds of lines, but no addresses.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/tables/tables.h"
#include "io/services/sdwan/probes/alarms.h"

namespace patronus {

// Of each kind at most limits::kMeasuredObjects, those with problems first.
[[nodiscard]] std::string render_network_metrics(const Tables& tables, const sdwan::Alarms& alarms,
                                                 int64_t now_wall_ms);

}  // namespace patronus
