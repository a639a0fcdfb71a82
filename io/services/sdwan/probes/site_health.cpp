#include "io/services/sdwan/probes/site_health.h"

#include <algorithm>
#include <array>

namespace patronus::sdwan {

// Active: all endpoints answer. Degraded: some do. Inactive: none does, or none was probed yet.
SiteHealth health_of(const Tables& tables, const Site& site) {
  SiteHealth health;
  for (const SiteEndpoint& endpoint : site.fields.endpoints) {
    const EndpointState* state = tables.endpoint(site.id, endpoint.address);
    if (state == nullptr) continue;
    if (state->reachable) ++health.reachable;
    health.seen_wall_ms = std::max(health.seen_wall_ms, state->seen_wall_ms);
    health.since_wall_ms = std::max(health.since_wall_ms, state->since_wall_ms);
  }
  if (health.reachable > 0)
    health.status = health.reachable == site.fields.endpoints.size() ? "active" : "degraded";
  return health;
}

std::string_view path_status_text(PathStatus status) {
  static constexpr std::array<std::string_view, 4> kNames{"", "up", "degraded", "down"};
  return kNames[static_cast<size_t>(status)];
}

}  // namespace patronus::sdwan
