// The alarms about routes: agents that are silent or don't follow the selection, and overlapping policies.
#pragma once

#include <span>
#include <vector>

#include "core/raft/entry.h"
#include "core/state/sdwan/tables.h"
#include "io/services/sdwan/probes/alarms.h"
#include "io/services/sdwan/probes/overlaps.h"

namespace patronus::sdwan {

// Returns complete alarms, to be passed to find_alarms() as `others`.
[[nodiscard]] std::vector<Alarm> routing_alarms(const Tables& tables, const Stamp& now,
                                                std::span<const Overlap> overlaps);

}  // namespace patronus::sdwan
