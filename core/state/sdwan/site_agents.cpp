#include "core/state/sdwan/site_agents.h"

#include <algorithm>

#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/tables.h"

namespace patronus {
namespace {

const SiteAgent* agent_at_end(const Tables& tables, const PolicyPair& pair, PairEnd end) {
  return tables.agents().active((end == PairEnd::kSource ? pair.source : pair.destination)->id);
}

bool has_automatic_line(const Site& site) {
  return std::ranges::any_of(site.fields.endpoints,
                             [](const SiteEndpoint& line) { return is_automatic(line.address); });
}

EndRouting::Verdict compare_with_selection(const RouteRecord* record, const PathKey* selected) {
  using enum EndRouting::Verdict;
  if (record == nullptr) return selected == nullptr ? kNotRouting : kDiffers;
  switch (record->applied.state) {
    case RouteState::kDryRun:
    case RouteState::kRoutingOff:
    case RouteState::kNothingToRoute:
      return kNotRouting;
    case RouteState::kNotAllowed:
    case RouteState::kFailed:
    case RouteState::kUnconfirmed:
      return kDiffers;
    case RouteState::kApplied:
    case RouteState::kLeftDeadLine:
      break;
  }
  // Without a selection the agent keeps a route, and there is nothing that it could differ from.
  if (selected == nullptr) return record->applied.path == 0 ? kNotRouting : kApplied;
  return record->applied.path == path_number(*selected) ? kApplied : kDiffers;
}

}  // namespace

bool SiteInvitation::names(std::string_view site) const {
  return std::binary_search(sites.begin(), sites.end(), site);
}

const SiteAgent* SiteAgents::active(std::string_view site) const {
  const SiteAgent* agent = agents.find(site);
  return agent == nullptr || agent->is_revoked ? nullptr : agent;
}

bool measures_itself(const Tables& tables, const Site& site) {
  const SiteAgent* agent = tables.agents().active(site.id);
  return (agent != nullptr && !agent->reach.tunnel_key.empty()) || has_automatic_line(site);
}

// An uplink without a fixed address may be behind NAT, so probes must start from its side.
const Site* measurer_of(const Tables& tables, const Site& source, const Site& destination) {
  if (has_automatic_line(destination) && !has_automatic_line(source)) return &destination;
  if (measures_itself(tables, source)) return &source;
  return measures_itself(tables, destination) ? &destination : nullptr;
}

const RouteRecord* route_record(const Tables& tables, const PolicyPair& pair, PairEnd end) {
  const SiteAgent* agent = agent_at_end(tables, pair, end);
  if (agent == nullptr) return nullptr;
  const PairRoutes* both = tables.agents().routes.find(std::pair(pair.policy->id, pair.source->id));
  if (both == nullptr) return nullptr;
  const RouteRecord& record = end == PairEnd::kSource ? both->source : both->destination;
  return record.claim == agent->revision ? &record : nullptr;
}

EndRouting routing_at(const Tables& tables, const PolicyPair& pair, PairEnd end, int64_t now_lease_ms) {
  using enum EndRouting::Verdict;
  EndRouting routing{kNoAgent, agent_at_end(tables, pair, end)};
  if (routing.agent == nullptr) return routing;
  const RoutingMode mode = pair.policy->fields.enabled ? routing.agent->status.routing : RoutingMode::kOff;
  if (mode != RoutingMode::kOff) routing.record = route_record(tables, pair, end);
  if (routing.agent->is_silent(now_lease_ms)) {
    routing.verdict = kSilent;
  } else if (mode == RoutingMode::kOn) {
    routing.verdict = compare_with_selection(routing.record, selected_path(tables, pair));
  } else {
    routing.verdict = kNotRouting;
  }
  return routing;
}

// A site that was deleted and restored has lost its agent's row, but has a later create_revision.
bool may_claim(const Tables& tables, const SiteInvitation& invitation, std::string_view site) {
  const Site* found = tables.site(site);
  const SiteAgent* agent = tables.agents().agents.find(site);
  return found != nullptr && invitation.names(site) && found->create_revision < invitation.revision &&
         (agent == nullptr || agent->revision < invitation.revision);
}

std::optional<PairSide> pair_between(const Tables& tables, std::string_view policy_id, std::string_view site,
                                     std::string_view peer) {
  const Policy* policy = tables.policy(policy_id);
  if (policy == nullptr) return std::nullopt;
  const bool is_source = policy->fields.destination_site == peer;
  if (!is_source && policy->fields.destination_site != site) return std::nullopt;
  const std::optional<PolicyPair> pair = tables.pair(*policy, is_source ? site : peer);
  if (!pair) return std::nullopt;
  return PairSide{*pair, is_source ? PairEnd::kSource : PairEnd::kDestination};
}

}  // namespace patronus
