#include "io/services/sdwan/site_plans.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/base/bytes.h"
#include "core/base/hash.h"
#include "core/base/limits.h"
#include "core/state/rights/exemptions.h"
#include "core/state/sdwan/path_selection.h"
#include "core/state/sdwan/policy_routes.h"
#include "core/state/sdwan/site_agents.h"
#include "io/base/json/base64.h"
#include "io/contract/codec.h"
#include "io/contract/sdwan/site_agent.h"
#include "io/protocols/auth/hmac.h"
#include "io/services/authority/authority_change.h"
#include "io/services/sdwan/probes/metering.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/unencrypted_pairs.h"

namespace patronus::api {
namespace {

// A response takes no further parts once it has this many pairs and paths in total.
constexpr size_t kPlannedItemsPerResponse = 1'024;
constexpr Work kPairDigestWork = 100;
constexpr Work kPlannedPairWork = 300;

uint32_t plan_part_of(const std::pair<std::string, std::string>& pair) {
  return static_cast<uint32_t>(hash64(pair.first, hash64(pair.second)) % limits::kPlanParts);
}

const Site& peer_of_side(const PairSide& side) {
  return *(side.end == PairEnd::kSource ? side.pair.destination : side.pair.source);
}

const std::vector<Network>& networks_of_side(const PairSide& side) {
  return side.end == PairEnd::kSource ? networks_at_source(side.pair) : networks_at_destination(side.pair);
}

std::vector<std::string> network_texts_for_agent(const std::vector<Network>& networks) {
  std::vector<std::string> texts;
  texts.reserve(networks.size());
  for (const Network& network : networks) texts.push_back(network.text());
  return texts;
}

const Site& own_site_of(const PairSide& side) {
  return *(side.end == PairEnd::kSource ? side.pair.source : side.pair.destination);
}

uint64_t second_choice_of_side(const Tables& tables, const PairSide& side) {
  const Selection* selection = tables.selection(side.pair);
  return selection == nullptr ? 0 : selection->second_choice;
}

// Returns the agent's address of this family that lies within `routed`, or an empty string.
std::string routed_inside(const SiteAgent* agent, const std::vector<Network>& routed, bool is_v6) {
  if (agent == nullptr) return "";
  for (const std::string& text : agent->reach.inside) {
    const std::optional<Network> address = Network::parse_address(text);
    const auto has_it = [&](const Network& network) { return network.contains(*address); };
    if (address && address->is_v6 == is_v6 && std::ranges::any_of(routed, has_it)) return text;
  }
  return "";
}

std::optional<contract::PlannedPeer> peer_agent_of(const Tables& tables, const PairSide& side) {
  const SiteAgent* agent = tables.agents().active(peer_of_side(side).id);
  if (agent == nullptr) return std::nullopt;
  const std::string& own_id = own_site_of(side).id;
  contract::PlannedPeer peer{agent->reach.tunnel_key, agent->key_revision};
  const std::vector<std::string>& apart = agent->reach.apart;
  if (const auto at = std::ranges::find(apart, own_id); at != apart.end())
    peer.slot = static_cast<uint32_t>(at - apart.begin()) + 1;
  const PairSide other{side.pair, side.end == PairEnd::kSource ? PairEnd::kDestination : PairEnd::kSource};
  for (const bool is_v6 : {false, true}) {
    std::string address = routed_inside(agent, networks_of_side(side), is_v6);
    if (!address.empty() &&
        !routed_inside(tables.agents().active(own_id), networks_of_side(other), is_v6).empty())
      peer.inside.push_back(std::move(address));
  }
  return peer;
}

contract::PlannedPath planned_path(const Tables& tables, const PairSide& side, const PathKey& key) {
  const bool is_source = side.end == PairEnd::kSource;
  contract::PlannedPath path{path_id(key), is_source ? key.source_endpoint : key.destination_endpoint,
                             is_source ? key.destination_endpoint : key.source_endpoint};
  const Site& peer = peer_of_side(side);
  const auto line = std::ranges::find(peer.fields.endpoints, path.peer_line, &SiteEndpoint::address);
  path.peer_line_number = static_cast<uint32_t>(line - peer.fields.endpoints.begin());
  path.is_peer_metered = sdwan::is_metered(line->interface_type);
  const SiteAgent* agent = is_automatic(path.peer_line) ? tables.agents().active(peer.id) : nullptr;
  if (agent != nullptr && path.peer_line_number < agent->reach.learned.size())
    path.peer_address = agent->reach.learned[path.peer_line_number];
  return path;
}

// Hashes one pair as one site sees it. The hash may cover only data whose changes the link journal records,
// or nodes would disagree. So it includes the statuses of the paths but not their order, which changes with
// every measurement.
uint64_t digest_of_side(const Tables& tables, const PairSide& side, Index exempt) {
  const Policy& policy = *side.pair.policy;
  const Site& peer = peer_of_side(side);
  std::string bytes;
  Writer out(bytes);
  for (const std::string* text : {&policy.id, &peer.id, &peer.fields.name}) out.bytes(*text);
  out.u64(policy.mod_revision.value);
  out.u32(peer.fields.key_generation);
  for (const SiteEndpoint& line : peer.fields.endpoints) out.bytes(line.address + " " + line.interface_type);
  out.u64(second_choice_of_side(tables, side));
  const SiteAgent* own_agent = tables.agents().active(own_site_of(side).id);
  const SiteAgent* peer_agent = tables.agents().active(peer.id);
  out.bytes(peer_agent == nullptr ? "" : serialized(peer_agent->reach));
  const Site* measurer = measurer_of(tables, *side.pair.source, *side.pair.destination);
  out.bytes(measurer == nullptr ? "" : measurer->id);
  if (own_agent != nullptr) {
    for (const std::string& address : own_agent->reach.inside) out.bytes(address);
  }
  out.bytes(networks_text(own_site_of(side).fields.details.networks));
  out.boolean(side.end == PairEnd::kSource);
  out.bytes(networks_text(networks_of_side(side)));
  const PathKey* selected = selected_path(tables, side.pair);
  for (const Tables::PathRow* path : tables.paths_of(*side.pair.source, *side.pair.destination)) {
    out.bytes(path->first.source_endpoint);
    out.bytes(path->first.destination_endpoint);
    out.u8(path->second ? static_cast<uint8_t>(path->second->verdict.status) : 0);
    out.u64(cost_of(tables, path->first));
    out.boolean(selected != nullptr && *selected == path->first);
  }
  if (const RouteRecord* record = route_record(tables, side.pair, side.end))
    out.raw(serialized(record->applied));
  if (sdwan::needs_private_uplink(tables, side.pair, exempt)) out.boolean(true);
  return hash64(bytes);
}

contract::PlannedPair planned_pair(const Tables& tables, const PairSide& side, Index exempt,
                                   auth::Crypto& crypto, auth::HmacSha256& hmac) {
  const bool is_source = side.end == PairEnd::kSource;
  const Policy& policy = *side.pair.policy;
  const Site& peer = peer_of_side(side);
  const std::string& own_id = own_site_of(side).id;
  const std::string peer_key =
      sdwan::peer_key(sdwan::probe_key(peer.id, peer.fields.key_generation, crypto), own_id, hmac);
  contract::PlannedPair planned{.policy = policy.id,
                                .policy_name = policy.fields.name,
                                .peer = peer.id,
                                .peer_name = peer.fields.name,
                                .peer_key = json::base64url_encode(peer_key),
                                .is_source = is_source,
                                .priority = policy.fields.priority,
                                .networks = network_texts_for_agent(networks_of_side(side))};
  if (const PathKey* selected = selected_path(tables, side.pair)) planned.selected_path = path_id(*selected);
  if (const uint64_t second = second_choice_of_side(tables, side); second != 0) {
    planned.selected_path = to_hex(second);
    planned.is_second_choice = true;
  }
  planned.peer_agent = peer_agent_of(tables, side);
  planned.needs_private_uplink = sdwan::needs_private_uplink(tables, side.pair, exempt);
  if (const Site* measurer = measurer_of(tables, *side.pair.source, *side.pair.destination))
    planned.verdicts = contract::PlannedVerdicts{measurer != &peer};
  for (const PathKey* key : fallback_order(tables, side.pair)) {
    const std::string& id = planned.paths.emplace_back(planned_path(tables, side, *key)).id;
    const std::optional<PathState>& state = tables.paths().at(*key);
    if (planned.verdicts && state)
      (state->verdict.status == PathStatus::kDown ? planned.verdicts->down : planned.verdicts->up)
          .push_back(id);
  }
  std::ranges::stable_partition(planned.paths,
                                [&](const auto& path) { return path.id == planned.selected_path; });
  if (const RouteRecord* record = route_record(tables, side.pair, side.end)) {
    const AppliedRoute& applied = record->applied;
    planned.recorded = {applied.state, applied.path == 0 ? "" : to_hex(applied.path), applied.message};
  }
  return planned;
}

}  // namespace

contract::PlannedSite planned_site(const Tables& tables, const Site& site, auth::Crypto& crypto) {
  contract::PlannedSite planned{
      .id = site.id,
      .name = site.fields.name,
      .probe_key = json::base64url_encode(sdwan::probe_key(site.id, site.fields.key_generation, crypto)),
      .networks = network_texts_for_agent(site.fields.details.networks),
      .takes_reach = true};
  for (const SiteEndpoint& line : site.fields.endpoints) {
    const LineExit& exit = site.fields.details.exit_of(line.address);
    planned.lines.push_back({line.address, line.interface_type, exit.gateway, exit.interface});
    const EndpointState* state = tables.endpoint(site.id, line.address);
    if (state != nullptr && measures_itself(tables, site)) planned.lines.back().reachable = state->reachable;
  }
  return planned;
}

void SitePlans::Plan::add(const StateView& state, const Site& site, const std::vector<PolicyPair>& pairs) {
  const Index exempt = exempt_below(state);
  for (const PolicyPair& pair : pairs) {
    if (!pair.policy->fields.enabled) continue;
    const PairSide side{pair, pair.source == &site ? PairEnd::kSource : PairEnd::kDestination};
    const PeerAndPolicy key{peer_of_side(side).id, pair.policy->id};
    const auto [at, is_new] = digests.emplace(key, digest_of_side(state.tables(), side, exempt));
    if (!is_new) continue;
    Part& part = parts[plan_part_of(key)];
    part.sum += at->second;
    part.pairs.insert(key);
  }
}

void SitePlans::Plan::remove(const std::string& peer) {
  auto at = digests.lower_bound({peer, {}});
  while (at != digests.end() && at->first.first == peer) {
    const auto part = parts.find(plan_part_of(at->first));
    part->second.sum -= at->second;
    part->second.pairs.erase(at->first);
    if (part->second.pairs.empty()) parts.erase(part);
    at = digests.erase(at);
  }
}

std::vector<uint32_t> SitePlans::Plan::differing_parts(const KnownPlan& known) const {
  std::vector<uint32_t> numbers;
  for (const auto& [number, part] : parts) {
    const auto same = known.parts.find(number);
    if (same == known.parts.end() || same->second != part.sum) numbers.push_back(number);
  }
  for (const auto& part : known.parts) {
    if (!parts.contains(part.first)) numbers.push_back(part.first);
  }
  return numbers;
}

void SitePlans::follow(const StateView& state) {
  const Index seen = std::exchange(seen_, state.applied());
  if (seen == seen_ || plans_.empty()) return;
  const std::optional<std::vector<SiteLink>> links = state.tables().journal().after(seen);
  // The index falls if this node has discarded its data.
  if (!links || seen > seen_) {
    plans_.clear();
    changed_sites_.reset();
    return;
  }
  state.meter().add(links->size() * limits::kCopiedRowWork);
  const auto touch = [&](const std::string& site, const std::string& peer) {
    const auto plan = plans_.find(site);
    if (plan == plans_.end()) return;
    if (changed_sites_) changed_sites_->insert(site);
    if (!peer.empty()) plan->second.touched_peers.insert(peer);
    // The agent is gone, or has stopped asking this node.
    if (state.tables().agents().active(site) == nullptr ||
        plan->second.touched_peers.size() > limits::kSitesMax)
      plans_.erase(plan);
  };
  for (const auto& [source, destination] : *links) {
    touch(source, destination);
    touch(destination, source);
  }
}

std::optional<std::set<std::string>> SitePlans::take_news() {
  return std::exchange(changed_sites_, std::set<std::string>());
}

const SitePlans::Plan& SitePlans::current_plan(const StateView& state, const Site& site) {
  follow(state);
  const Tables& tables = state.tables();
  Plan& plan = plans_[site.id];
  const auto add = [&](const std::vector<PolicyPair>& pairs) {
    state.meter().add(limits::kCopiedRowWork + pairs.size() * kPairDigestWork);
    plan.add(state, site, pairs);
  };
  if (const Index claim = tables.agents().active(site.id)->revision; plan.claim != claim) {
    plan = {claim};
    add(tables.pairs_of(site));
  }
  for (const std::string& peer : std::exchange(plan.touched_peers, {})) {
    plan.remove(peer);
    add(tables.pairs_of(SiteLink{site.id, peer}));
    add(tables.pairs_of(SiteLink{peer, site.id}));
  }
  return plan;
}

contract::PlanChanges SitePlans::changes(const StateView& state, auth::Crypto& crypto, const Site& site,
                                         const KnownPlan& known) {
  const Plan& plan = current_plan(state, site);
  contract::PlanChanges changes{.site = planned_site(state.tables(), site, crypto)};
  changes.site->authority_change = authority_change(state);
  changes.site_digest = to_hex(hash64(contract::to_json(*changes.site)));
  if (changes.site_digest == known.site_digest) changes.site.reset();
  state.meter().add(limits::kRequestWork + (plan.parts.size() + known.parts.size()) * limits::kLookedKeyWork);
  std::vector<uint32_t> numbers = plan.differing_parts(known);
  if (numbers.empty()) return changes;
  // Start at a varying part, so that parts that change often can't starve the others.
  const auto first = static_cast<ptrdiff_t>(hash64(row_name(state.applied())) % numbers.size());
  std::ranges::rotate(numbers, numbers.begin() + first);
  auth::HmacSha256 hmac;
  const Index exempt = exempt_below(state);
  size_t items = 0;
  for (const uint32_t number : numbers) {
    changes.more = items >= kPlannedItemsPerResponse;
    if (changes.more) break;
    contract::PlanPart& sent = changes.parts.emplace_back(contract::PlanPart{number});
    const auto part = plan.parts.find(number);
    if (part == plan.parts.end()) continue;
    sent.digest = to_hex(part->second.sum);
    for (const auto& [peer, policy] : part->second.pairs) {
      const std::optional<PairSide> side = pair_between(state.tables(), policy, site.id, peer);
      if (!side) continue;
      items +=
          1 + sent.pairs.emplace_back(planned_pair(state.tables(), *side, exempt, crypto, hmac)).paths.size();
      state.meter().add(kPlannedPairWork);
    }
  }
  return changes;
}

}  // namespace patronus::api
