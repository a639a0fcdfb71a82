#include "io/services/sdwan/probes/routing_alarms.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/haste.h"
#include "core/state/sdwan/site_agents.h"
#include "io/contract/sdwan/maintenance_windows.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/reasons.h"

namespace patronus::sdwan {
namespace {

// Replaces a large number of alarms with one. They probably share a cause, such as the hub's uplink or the
// connection to the cluster.
void merge_if_many(std::vector<Alarm>& alarms, const char* what, const char* remedy) {
  if (alarms.size() <= limits::kAlarmFindingsMax) return;
  const Alarm& first = *std::ranges::min_element(alarms, {}, &Alarm::since_wall_ms);
  Alarm merged{.code = first.code,
               .since_wall_ms = first.since_wall_ms,
               .text = "the agents at " + std::to_string(alarms.size()) + " sites " + what +
                       "; earliest alarm: " + first.text,
               .remedy = remedy};
  alarms = {std::move(merged)};
}

Alarm one_silent(const Site& site, const SiteAgent& agent) {
  return {
      .code = "agent_silent",
      .site = &site,
      .since_wall_ms = agent.heard_wall_ms,
      .text = "the agent of site \"" + site.fields.name + "\" is offline, so it is not applying path changes",
      .remedy =
          "check the agent service on the site's machine, and make sure the machine can reach the cluster "
          "over HTTPS"};
}

// Agents need a moment after each switch, so only a difference that has lasted counts.
std::optional<Alarm> differing_routes(const Tables& tables, const Site& site, const Stamp& now) {
  Alarm alarm{.code = "route_differs", .site = &site};
  for (const PolicyPair& pair : tables.pairs_of(site)) {
    const bool is_source = pair.source == &site;
    const EndRouting routing =
        routing_at(tables, pair, is_source ? PairEnd::kSource : PairEnd::kDestination, now.lease_ms);
    if (routing.verdict != EndRouting::Verdict::kDiffers) continue;
    // A pair without a working path has an alarm that names the cause.
    if (routing.record != nullptr && routing.record->applied.state == RouteState::kUnconfirmed &&
        selected_path(tables, pair) == nullptr)
      continue;
    const Selection* selection = tables.selection(pair);
    const int64_t since_ms = std::max(
        {routing.agent->since_wall_ms, routing.record == nullptr ? 0 : routing.record->since_wall_ms,
         selection == nullptr || selection->switches.empty() ? 0 : selection->switches.back().wall_ms});
    const Site& peer = is_source ? *pair.destination : *pair.source;
    if (now.wall_ms - since_ms < in_ms(hastened(std::chrono::milliseconds(limits::kRouteDiffersAfterMs))) ||
        is_in_maintenance(peer.fields.details, now.wall_ms))
      continue;
    if (alarm.pairs++ > 0) continue;
    alarm.since_wall_ms = since_ms;
    alarm.text = "site \"" + site.fields.name + "\" is not following policy \"" + pair.policy->fields.name +
                 "\" for traffic to \"" + peer.fields.name +
                 "\": " + routing_text(routing, selected_path(tables, pair) != nullptr);
    alarm.remedy =
        "for details, check the agent's log on the site's machine or run `patronusctl policy show " +
        pair.policy->id + " --site " + pair.source->id + "`";
  }
  if (alarm.pairs == 0) return std::nullopt;
  if (alarm.pairs > 1) alarm.text += "; " + std::to_string(alarm.pairs) + " of its pairs are affected";
  return alarm;
}

// Adds at most one cost_missing alarm for each policy.
void add_missing_costs(const Tables& tables, const Stamp& now, std::vector<Alarm>& all) {
  size_t found = 0;
  for (const auto& [id, policy] : tables.policies()) {
    if (policy.fields.prefer != PathPreference::kCost) continue;
    for (const PolicyPair& pair : tables.pairs_of(policy)) {
      const std::optional<EndpointKey> line = line_losing_without_cost(tables, pair);
      const Site* site = line ? tables.site(line->first) : nullptr;
      if (site == nullptr || is_in_maintenance(site->fields.details, now.wall_ms)) continue;
      all.push_back({.code = "cost_missing",
                     .site = site,
                     .text = "policy \"" + policy.fields.name + "\" prefers the lowest cost, but " +
                             missing_cost_text(tables, pair),
                     .remedy = "set a cost for the uplink; use 0 for a flat rate"});
      if (++found == limits::kAlarmFindingsMax) return;
      break;
    }
  }
}

}  // namespace

std::vector<Alarm> routing_alarms(const Tables& tables, const Stamp& now, std::span<const Overlap> overlaps) {
  std::vector<Alarm> all;
  std::vector<Alarm> silent;
  for (const auto& [id, agent] : tables.agents().agents.rows()) {
    const bool is_silent = agent.is_silent(now.lease_ms);
    if (agent.is_revoked || (!is_silent && agent.status.routing != RoutingMode::kOn)) continue;
    const Site* site = tables.site(id);
    if (site == nullptr || is_in_maintenance(site->fields.details, now.wall_ms)) continue;
    if (is_silent) {
      // A site that is down already has the alarm site_down or sites_never_seen.
      if (!are_all_uplinks_down(tables, *site)) silent.push_back(one_silent(*site, agent));
    } else if (std::optional<Alarm> alarm = differing_routes(tables, *site, now)) {
      all.push_back(std::move(*alarm));
    }
  }
  merge_if_many(all, "are not routing over the selected paths",
                "run `patronusctl policy pairs --state differs` to list them");
  merge_if_many(
      silent, "are offline",
      "check that the sites can reach the cluster over HTTPS; run `patronusctl site agents` to list them");
  all.insert(all.end(), silent.begin(), silent.end());
  add_missing_costs(tables, now, all);
  for (const Overlap& overlap : overlaps) {
    const Site* site = tables.site(overlap.site);
    if (site == nullptr) continue;
    all.push_back({.code = "policy_overlap",
                   .site = site,
                   .text = overlap.text,
                   .remedy = overlap.policy == overlap.other_policy
                                 ? "assign non-overlapping networks to the two sites"
                                 : "assign different priorities to the policies, or change the networks"});
  }
  return all;
}

}  // namespace patronus::sdwan
