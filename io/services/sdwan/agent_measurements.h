// Converts an agent's measurements of uplinks (lines) and paths into verdicts, the status records that the
// state stores. An agent may report only on its own uplinks and paths.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/sdwan/tables.h"
#include "io/base/json/fields.h"
#include "io/contract/sdwan/site_agent.h"

namespace patronus::api {

// Both return nullopt if this site's agent isn't allowed to report on the uplink or path.
[[nodiscard]] std::optional<EndpointVerdict> verdict_from(const Tables& tables, const Site& site,
                                                          const contract::ReportedLine& line,
                                                          int64_t now_wall_ms);
[[nodiscard]] std::optional<PathVerdict> verdict_from(const Tables& tables, const Site& site,
                                                      const contract::ReportedPath& path);

// Validates the WireGuard key and addresses that an agent reports, because other sites pass them to `ip` and
// `wg`.
void check_reach(json::Fields& in, const std::optional<contract::AgentReachView>& reach);

}  // namespace patronus::api
