// The lines and paths that agents measure. The engine sends no probes there. It copies the agents' results
// into its samples and metrics, and concludes that all is down where an agent has fallen silent.
#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "core/base/limits.h"
#include "core/state/sdwan/site_agents.h"
#include "io/services/sdwan/probes/engine.h"

namespace patronus::sdwan {

const Site* Engine::measurer(const Target& target) const {
  const Tables& tables = world_.tables();
  const Site* first = tables.site(target.receiver().place.first);
  if (first == nullptr) return nullptr;
  if (!target.is_path) return measures_itself(tables, *first) ? first : nullptr;
  const Site* second = tables.site(target.path.destination_site);
  return second == nullptr ? nullptr : measurer_of(tables, *first, *second);
}

bool Engine::follow_agent(Target& target, Now now) {
  targets_.set_reported(target, measurer(target) != nullptr);
  if (!target.is_reported) return false;
  if (!target.is_path) {
    const EndpointState* held = world_.tables().endpoint(target.place.first, target.place.second);
    target.judged.follow(held != nullptr ? std::optional(held->reachable) : std::nullopt);
  } else if (const PathVerdict* held = follow_verdict(target)) {
    target.keep({held->latency_us, held->jitter_us, held->loss_ppm, held->score},
                held->status != PathStatus::kDown, now,
                std::max<Duration>(options_.interval, std::chrono::seconds(1)), targets_.samples_kept());
  }
  targets_.recount(target);
  return true;
}

// True if the site's agent is missing or offline. Agents can't report while the cluster has no leader, so a
// new leader first gives them time.
bool Engine::has_lost(const Site& site, Now now) const {
  const SiteAgent* agent = world_.tables().agents().active(site.id);
  return agent == nullptr || std::min(now.wall.unix_ms - agent->heard_wall_ms,
                                      in_ms(now.mono - deciding_since_)) >= limits::kAgentSilenceMs;
}

void Engine::examine_reported(Target& target, Now now, std::vector<EndpointFinding>& endpoints,
                              std::vector<PathFinding>& paths) {
  const Site* site = measurer(target);
  if (site == nullptr) return;
  if (has_lost(*site, now)) {
    if (target.is_path) {
      paths.push_back({&target.path, PathStatus::kDown, {0, 0, 1'000'000, 0}, true});
    } else {
      endpoints.push_back({&target.place, false, 0});
    }
  } else if (!target.is_path) {
    const EndpointState* held = world_.tables().endpoint(site->id, target.place.second);
    if (held != nullptr && held->reachable)
      endpoints.push_back({&target.place, true, world_.tables().agents().active(site->id)->heard_wall_ms});
  }
}

}  // namespace patronus::sdwan
