// A metered line (uplink) is billed by volume. Its probe targets are idle, and skip most of their probes,
// unless a policy needs them or their state is in doubt.
#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "core/base/limits.h"
#include "core/state/sdwan/path_selection.h"
#include "io/services/sdwan/probes/engine.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/metering.h"
#include "io/services/sdwan/probes/site_health.h"

namespace patronus::sdwan {
namespace {

size_t reachable_lines_of(const Tables& tables, const std::string& site_id) {
  const Site* site = tables.site(site_id);
  return site == nullptr ? 0 : health_of(tables, *site).reachable;
}

// Counts the unmetered paths that are up between the same two sites as `path`.
size_t unmetered_paths_up(const Tables& tables, const Targets& targets, const PathKey& path) {
  const Site* source = tables.site(path.source_site);
  const Site* destination = tables.site(path.destination_site);
  if (source == nullptr || destination == nullptr) return 0;
  const auto is_counted = [&](const Tables::PathRow* row) {
    const Target* target = targets.find(row->first);
    return target != nullptr && !target->is_metered && row->second &&
           row->second->verdict.status == PathStatus::kUp;
  };
  return static_cast<size_t>(std::ranges::count_if(tables.paths_of(*source, *destination), is_counted));
}

// A number that changes when the target's results may have become outdated. A line that fails or comes back
// may mean that its whole site has, and a path's losses may have ended with those of another path.
size_t surroundings_of(const Tables& tables, const Targets& targets, const Target& target) {
  const size_t lines = reachable_lines_of(tables, target.receiver().place.first);
  if (!target.is_path) return lines;
  const size_t paths =
      target.window.loss_ppm() > 0 ? 1 + unmetered_paths_up(tables, targets, target.path) : 0;
  return lines + reachable_lines_of(tables, target.path.destination_site) +
         paths * (2 * limits::kSiteEndpointsMax + 1);
}

}  // namespace

bool Engine::skips_idle(Target& target, Now now) {
  target.is_idle = false;
  if (!target.is_metered || measurer(target) != nullptr) return false;
  const size_t surroundings = surroundings_of(world_.tables(), targets_, target);
  const bool has_changed = std::exchange(target.surroundings, surroundings) != surroundings;
  const bool is_needed_path = target.is_path && is_needed(target);
  if (is_needed_path) target.source->busy_turns = target.destination->busy_turns = 1;
  // At the idle pace, the losses of an outage would keep a path out of its policies' limits for hours.
  if (is_needed_path || has_changed)
    target.busy_turns = target.is_path && target.window.loss_ppm() > 0 ? limits::kProbeWindow : 1;
  if (target.busy_turns > 0) {
    --target.busy_turns;
    return false;
  }
  if (is_in_doubt(target) || now.mono - target.probed_at >= idle_pause(target, now.mono)) return false;
  target.is_idle = true;
  if (!expects_answer_) last_heard_ = now.mono;
  if (!is_cut_off_) keep_sample(target, now);
  return true;
}

// True if the target needs more probes to settle its state. The doubt ends once this node has its own result,
// even if the cluster's stored state differs.
bool Engine::is_in_doubt(Target& target) {
  if (!target.window.is_full()) return true;
  if (is_cut_off_) return false;
  if (!target.is_path) {
    const EndpointState* held = world_.tables().endpoint(target.place.first, target.place.second);
    target.judged.follow(held != nullptr ? std::optional(held->reachable) : std::nullopt);
  } else if (const PathVerdict* held = follow_verdict(target)) {
    if (target.path_judged.is_contradicted() && target.path_judged.status() == held->status) return true;
  }
  const Reachability& reachability = target.reachability();
  return !reachability.is_ready() || reachability.state() != (reachability.missed_in_a_row() == 0);
}

// True if a policy uses the path, or has no usable path and might get this path.
bool Engine::is_needed(const Target& path) const {
  const Tables& tables = world_.tables();
  const auto needs_path = [&](const PolicyPair& pair) {
    if (!pair.policy->fields.enabled) return false;
    const PathKey* selected = selected_path(tables, pair);
    return selected != nullptr ? *selected == path.path : !is_cut_off_ && !path.has_dead_end();
  };
  return std::ranges::any_of(tables.pairs_of(SiteLink{path.path.source_site, path.path.destination_site}),
                             needs_path);
}

Duration Engine::idle_pause(const Target& target, Instant now) const {
  const auto paths_on = [](const Target& line) { return line.is_metered ? line.paths.size() : 0; };
  const size_t paths = target.is_path ? std::max(paths_on(*target.source), paths_on(*target.destination)) : 0;
  const bool decides = now - decided_ <= limits::kVerdictRetry;
  return node_idle_interval(paths, options_.interval) * (decides || is_cut_off_ ? 1 : kFollowerSlowdown) /
         (!target.is_path && target.reachability().state() == false ? kDeadLineSpeedup : 1);
}

}  // namespace patronus::sdwan
