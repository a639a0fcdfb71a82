#include "io/services/sdwan/probes/reasons.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <optional>
#include <utility>

#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {
namespace {

// Two sites may have thousands of policies.
constexpr size_t kPoliciesExplained = 64;

std::string metric_value_text(double value) {
  std::array<char, 32> text{};
  (void)std::snprintf(text.data(), text.size(), "%.8g", value);
  return text.data();
}
std::string ms_text(uint32_t us) { return metric_value_text(us / 1e3) + " ms"; }
std::string percent_text(uint32_t ppm) { return metric_value_text(ppm / 1e4) + " %"; }

struct LimitedMetric {
  const char* name = "";
  uint32_t value = 0;
  std::optional<uint32_t> limit;
  std::string (*text)(uint32_t) = nullptr;
};

// Describes the limits that the path exceeds; empty if there are none. With `is_recovering`, the path is
// compared with 90% of each limit.
std::string limits_reason(const PolicyFields& policy, const PathVerdict& path, bool is_recovering) {
  std::string reason;
  for (const LimitedMetric& metric :
       {LimitedMetric{"latency", path.latency_us, policy.max_latency_us, ms_text},
        LimitedMetric{"jitter", path.jitter_us, policy.max_jitter_us, ms_text},
        LimitedMetric{"loss", path.loss_ppm, policy.max_loss_ppm, percent_text}}) {
    if (!metric.limit || metric.value <= *metric.limit - (is_recovering ? *metric.limit / 10 : 0)) continue;
    reason += std::string(reason.empty() ? "" : ", and ") + "its " + metric.name + " of " +
              metric.text(metric.value) + (is_recovering ? " is not yet 10% below" : " exceeds") +
              " the limit of " + metric.text(*metric.limit);
  }
  return reason;
}

// Empty if the line works, or wasn't probed yet.
std::string line_reason(const Tables& tables, const std::string& site_id, const std::string& address) {
  const EndpointState* state = tables.endpoint(site_id, address);
  if (state == nullptr || state->reachable) return "";
  return describe_uplink(*tables.site(site_id), address) +
         (state->seen_wall_ms == 0 ? " has never responded" : " is down");
}

std::string down_reason(const Tables& tables, const PathKey& key) {
  const std::string source = line_reason(tables, key.source_site, key.source_endpoint);
  const std::string destination = line_reason(tables, key.destination_site, key.destination_endpoint);
  if (source.empty() && destination.empty())
    return "neither uplink is down, but no probes are getting through between them";
  return source + (source.empty() || destination.empty() ? "" : ", and ") + destination;
}

std::string policies_reason(const Tables& tables, const PathVerdict& path, bool is_recovering) {
  const auto link = tables.index().links().find({path.key.source_site, path.key.destination_site});
  if (link == tables.index().links().end()) return "";
  size_t seen = 0;
  for (const std::string& id : link->second.policies) {
    if (++seen > kPoliciesExplained) break;
    const PolicyFields& policy = tables.policy(id)->fields;
    const std::string reason = policy.enabled ? limits_reason(policy, path, is_recovering) : "";
    if (!reason.empty()) return reason + " set by policy \"" + policy.name + "\"";
  }
  return "";
}

// The value by which the policy compares paths; lower is better.
std::pair<uint64_t, std::string> preferred_metric(const Tables& tables, PathPreference prefer,
                                                  const PathVerdict& path) {
  if (prefer == PathPreference::kLatency) return {path.latency_us, ms_text(path.latency_us)};
  if (prefer == PathPreference::kLoss) return {path.loss_ppm, percent_text(path.loss_ppm)};
  if (prefer == PathPreference::kScore) return {100U - path.score, std::to_string(path.score)};
  const uint64_t cost = cost_of(tables, path.key);
  return {cost, cost >= SiteEndpoint::kUnknownCost ? "unknown"
                                                   : metric_value_text(static_cast<double>(cost) / 1e6)};
}

std::string record_text(const AppliedRoute& applied, bool is_selected) {
  switch (applied.state) {
    case RouteState::kApplied:
      return is_selected ? "routing over the selected path"
                         : "routing over a path other than the selected one";
    case RouteState::kDryRun:
      return "dry run: no routes are changed";
    case RouteState::kRoutingOff:
      return "routing is disabled on the site's machine";
    case RouteState::kNotAllowed:
      return "these networks are not allowed on the site's machine";
    case RouteState::kLeftDeadLine:
      return "the agent gets no response on the selected path and is routing over another path";
    case RouteState::kFailed:
      return "the agent could not set the route";
    case RouteState::kUnconfirmed:
      return "the route is set, but traffic may not be getting through";
    case RouteState::kNothingToRoute:
      return "no networks to route for this policy";
  }
  return "";
}

}  // namespace

const std::string& uplink_type(const Site& site, const std::string& address) {
  return std::ranges::find(site.fields.endpoints, address, &SiteEndpoint::address)->interface_type;
}

std::string describe_uplink(const Site& site, const std::string& address) {
  return "the " + uplink_type(site, address) + " uplink of site \"" + site.fields.name + "\" (" + address +
         ")";
}

bool are_all_uplinks_down(const Tables& tables, const Site& site) {
  const auto is_down = [&](const SiteEndpoint& line) {
    const EndpointState* state = tables.endpoint(site.id, line.address);
    return state != nullptr && !state->reachable;
  };
  return !site.fields.endpoints.empty() && std::ranges::all_of(site.fields.endpoints, is_down);
}

std::string status_reason(const Tables& tables, const PathVerdict& path) {
  if (path.status == PathStatus::kUp) return "";
  if (path.status == PathStatus::kDown) return down_reason(tables, path.key);
  const std::string score = "its score of " + std::to_string(path.score);
  if (path.score < limits::kScoreDegraded)
    return score + " is below " + std::to_string(limits::kScoreDegraded);
  if (std::string reason = policies_reason(tables, path, false); !reason.empty()) return reason;
  if (path.score < limits::kScoreRestored)
    return score + " has not recovered to " + std::to_string(limits::kScoreRestored);
  if (std::string reason = policies_reason(tables, path, true); !reason.empty()) return reason;
  return "it exceeded a limit and will be marked up again after " + std::to_string(limits::kRestoredAfter) +
         " consecutive good probes";
}

Compliance compliance_of(const Tables& tables, const PolicyPair& pair) {
  const Selection* selection = tables.selection(pair);
  return selection != nullptr ? selection->compliance : scan_paths(tables, pair).compliance;
}

std::string_view compliance_text(Compliance compliance) {
  static constexpr std::array<std::string_view, 4> kNames{"", "unmeasured", "within", "outside"};
  return kNames.at(static_cast<size_t>(compliance));
}

std::string no_path_reason(const Tables& tables, const PolicyPair& pair) {
  if (!pair.policy->fields.enabled) return "the policy is disabled";
  for (const Site* site : {pair.source, pair.destination}) {
    if (site->fields.endpoints.empty()) return "site \"" + site->fields.name + "\" has no uplinks";
    if (are_all_uplinks_down(tables, *site))
      return "all uplinks of site \"" + site->fields.name + "\" are unreachable";
  }
  const PathScan scan = scan_paths(tables, pair);
  if (scan.compliance == Compliance::kUnmeasured) return "some of its paths have not been measured yet";
  return scan.is_any_up ? "no path meets the policy's limits" : "all of its paths are down";
}

// A line without a cost matters if it would win at the cost 0.
std::optional<EndpointKey> line_losing_without_cost(const Tables& tables, const PolicyPair& pair) {
  const PathKey* selected =
      pair.policy->fields.prefer == PathPreference::kCost ? selected_path(tables, pair) : nullptr;
  if (selected == nullptr) return std::nullopt;
  const auto least = [&](const PathKey& key) { return cost_of(tables, key) % SiteEndpoint::kUnknownCost; };
  for (const Tables::PathRow* row : tables.paths_of(*pair.source, *pair.destination)) {
    if (!row->second || obstacle_of(pair.policy->fields, row->second->verdict) ||
        cost_of(tables, row->first) <= cost_of(tables, *selected) || least(row->first) >= least(*selected))
      continue;
    const auto& lines = pair.source->fields.endpoints;
    const bool is_at_source =
        row->first.source_endpoint != selected->source_endpoint &&
        !std::ranges::find(lines, row->first.source_endpoint, &SiteEndpoint::address)->has_cost();
    return is_at_source ? EndpointKey{pair.source->id, row->first.source_endpoint}
                        : EndpointKey{pair.destination->id, row->first.destination_endpoint};
  }
  return std::nullopt;
}

std::string missing_cost_text(const Tables& tables, const PolicyPair& pair) {
  const std::optional<EndpointKey> uplink = line_losing_without_cost(tables, pair);
  if (!uplink) return "";
  return describe_uplink(*tables.site(uplink->first), uplink->second) +
         " has no cost configured, so it is treated as the most expensive";
}

PairReasons::PairReasons(const Tables& tables, const PolicyPair& pair, int64_t now_lease_ms)
    : tables_(tables), policy_(pair.policy->fields), best_(scan_paths(tables, pair).best) {
  const PathKey* key = selected_path(tables, pair);
  const auto row = key == nullptr ? tables.paths().end() : tables.paths().find(*key);
  if (row != tables.paths().end() && row->second) selected_ = &row->second->verdict;
  if (const Selection* selection = tables.selection(pair)) {
    hold_left_ms_ = std::max<int64_t>(selection->due_lease_ms - now_lease_ms, 0);
    second_choice_ = selection->second_choice;
  }
  missing_cost_ = missing_cost_text(tables, pair);
}

PathUse PairReasons::use_of(const PathVerdict* path) const {
  if (!policy_.enabled) return {"disabled", "the policy is disabled"};
  if (path == nullptr) return {"unmeasured", "not measured yet"};
  if (path->status == PathStatus::kDown) return {"unusable", down_reason(tables_, path->key)};
  if (obstacle_of(policy_, *path)) {
    const bool is_used = second_choice_ == path_number(path->key);
    return {"unusable",
            limits_reason(policy_, *path, false) +
                (is_used ? "; used as the second choice because it is the best working path" : "")};
  }
  if (path != selected_) return {"standby", standby_reason(*path)};
  if (path != best_)
    return {"selected", "remains selected until another path has been clearly better for the hold time"};
  return {"selected", "no usable path has a better " +
                          std::string(kPreferenceNames.at(static_cast<size_t>(policy_.prefer))) +
                          (missing_cost_.empty() ? "" : ", but " + missing_cost_)};
}

std::string PairReasons::standby_reason(const PathVerdict& path) const {
  if (selected_ == nullptr) return "available for failover";
  if (&path == best_ && is_clearly_better(tables_, policy_.prefer, path, *selected_)) {
    return "it is clearly better and will take over " +
           (hold_left_ms_ > 0 ? "in about " + std::to_string((hold_left_ms_ + 999) / 1'000) + " s" : "soon") +
           " if it remains better";
  }
  const auto [own, own_text] = preferred_metric(tables_, policy_.prefer, path);
  const auto [used, used_text] = preferred_metric(tables_, policy_.prefer, *selected_);
  const std::string its =
      "its " + std::string(kPreferenceNames.at(static_cast<size_t>(policy_.prefer))) + " (" + own_text + ")";
  if (own == used) return its + " is the same as the selected path's";
  if (own > used) return its + " is worse than the selected path's (" + used_text + ")";
  return its + " is better than the selected path's (" + used_text + "), but " +
         (&path == best_ ? "not by the required margin" : "another path ranks higher");
}

std::string routing_text(const EndRouting& routing, bool has_path, uint64_t second_choice) {
  using Verdict = EndRouting::Verdict;
  if (routing.verdict == Verdict::kNoAgent) return "the site has no agent";
  if (routing.verdict == Verdict::kSilent) return "the agent is offline";
  if (routing.record == nullptr) {
    if (routing.agent->status.routing == RoutingMode::kOff)
      return "routing is disabled on the site's machine";
    return has_path ? "the agent has not reported a route yet" : "no path is available for routing";
  }
  const AppliedRoute& applied = routing.record->applied;
  if (second_choice != 0 && applied.state == RouteState::kApplied && applied.path == second_choice)
    return "routing over the second-choice path because no path meets the limits";
  if (!has_path && applied.state == RouteState::kApplied)
    return applied.path == 0 ? "no path is available for routing"
                             : "keeping the last route because no path is selected";
  return record_text(applied, routing.verdict == Verdict::kApplied) +
         (applied.message.empty() ? "" : " (" + applied.message + ")");
}

}  // namespace patronus::sdwan
