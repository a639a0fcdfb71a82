// Turns what an agent says about its lines and paths into verdicts. It may speak only of its own.
#pragma once

#include <cstdint>
#include <optional>

#include "core/state/sdwan/tables.h"
#include "io/base/json/fields.h"
#include "io/contract/sdwan/site_agent.h"

namespace patronus::api {

// nullopt if it isn't this site's to report.
[[nodiscard]] std::optional<EndpointVerdict> verdict_from(const Tables& tables, const Site& site,
                                                          const contract::ReportedLine& line,
                                                          int64_t now_wall_ms);
[[nodiscard]] std::optional<PathVerdict> verdict_from(const Tables& tables, const Site& site,
                                                      const contract::ReportedPath& path);

// Other sites pass these texts to programs.
void check_reach(json::Fields& in, const std::optional<contract::AgentReachView>& reach);

}  // namespace patronus::api
