#include "io/services/sdwan/agent_measurements.h"

#include <algorithm>
#include <string>

#include "core/base/network.h"
#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/site_agents.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/score.h"

namespace patronus::api {

std::optional<EndpointVerdict> verdict_from(const Tables& tables, const Site& site,
                                            const contract::ReportedLine& line, int64_t now_wall_ms) {
  if (!measures_itself(tables, site) ||
      !std::ranges::contains(site.fields.endpoints, line.address, &SiteEndpoint::address))
    return std::nullopt;
  return EndpointVerdict{site.id, line.address, line.reachable, line.reachable ? now_wall_ms : 0};
}

std::optional<PathVerdict> verdict_from(const Tables& tables, const Site& site,
                                        const contract::ReportedPath& path) {
  const std::optional<PairSide> side = pair_between(tables, path.policy, site.id, path.peer);
  if (!side) return std::nullopt;
  const PolicyPair& pair = side->pair;
  const Site* measurer = measurer_of(tables, *pair.source, *pair.destination);
  if (measurer == nullptr || (measurer != &site && path.is_up)) return std::nullopt;
  for (const Tables::PathRow* row : tables.paths_of(*pair.source, *pair.destination)) {
    if (path_id(row->first) != path.path) continue;
    if (!path.is_up) return PathVerdict{row->first, PathStatus::kDown, 0, 0, 1'000'000, 0};
    PathVerdict verdict{row->first,      PathStatus::kUp,
                        path.latency_us, path.jitter_us,
                        path.loss_ppm,   sdwan::line_score(path.latency_us, path.jitter_us, path.loss_ppm)};
    if (verdict.score < limits::kScoreDegraded || obstacle_of(pair.policy->fields, verdict))
      verdict.status = PathStatus::kDegraded;
    return verdict;
  }
  return std::nullopt;
}

void check_reach(json::Fields& in, const std::optional<contract::AgentReachView>& reach) {
  if (!reach) return;
  if (!reach->tunnel_key.empty() && !contract::is_tunnel_key(reach->tunnel_key))
    in.error("reach", "contains an invalid tunnel_key: expected 32 base64-encoded bytes");
  const auto is_wrong = [](const std::string& text) {
    return !text.empty() && !Network::parse_address(text);
  };
  if (std::ranges::any_of(reach->inside, is_wrong) || std::ranges::any_of(reach->learned, is_wrong))
    in.error("reach", "contains an invalid IP address");
}

}  // namespace patronus::api
