#include "io/services/sdwan/probes/overlaps.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/limits.h"

namespace patronus::sdwan {
namespace {

struct RoutedPair {
  const std::string* id = nullptr;  // of the policy
  const PolicyFields* policy = nullptr;
  const Site* peer = nullptr;
  bool is_new = false;
};

struct RoutedNetwork {
  const Network* network = nullptr;
  RoutedPair pair;
  // Among the networks that contain this network: the innermost one of another policy, and the innermost one
  // of a new or changed policy.
  const RoutedNetwork* of_other_policy = nullptr;
  const RoutedNetwork* of_new_policy = nullptr;
};

struct SiteRoutes {
  const Site* site = nullptr;
  std::vector<RoutedNetwork> networks;

  void add(const std::string& id, const PolicyFields& policy, const Site& source, const Site& destination,
           bool is_new) {
    const bool is_source = site == &source;
    const Site& peer = is_source ? destination : source;
    const bool is_chosen = is_source && !policy.networks.empty();
    for (const Network& network : is_chosen ? policy.networks : peer.fields.details.networks)
      networks.push_back({&network, {&id, &policy, &peer, is_new}});
  }
};

// Calls found(network, innermost) for each network that lies within another network of the same priority.
// Stops when `found` returns true.
template <typename Found>
void visit_nested(std::vector<RoutedNetwork>& networks, WorkMeter& meter, const Found& found) {
  meter.add(networks.size() * static_cast<size_t>(std::bit_width(networks.size())));
  std::ranges::stable_sort(networks, [](const RoutedNetwork& a, const RoutedNetwork& b) {
    return std::tie(a.pair.policy->priority, *a.network) < std::tie(b.pair.policy->priority, *b.network);
  });
  std::vector<const RoutedNetwork*> open;
  for (RoutedNetwork& inner : networks) {
    while (!open.empty() && (open.back()->pair.policy->priority != inner.pair.policy->priority ||
                             !open.back()->network->contains(*inner.network)))
      open.pop_back();
    if (!open.empty()) {
      const RoutedNetwork& outer = *open.back();
      inner.of_other_policy = outer.pair.policy != inner.pair.policy ? &outer : outer.of_other_policy;
      inner.of_new_policy = outer.pair.is_new ? &outer : outer.of_new_policy;
      if (found(inner, outer)) return;
    }
    open.push_back(&inner);
  }
}

Overlap overlap_of(const Site& site, const RoutedNetwork& first, const RoutedNetwork& other) {
  const auto route = [](const RoutedNetwork& routed) {
    return routed.network->text() + " to \"" + routed.pair.peer->fields.name + "\" via policy \"" +
           routed.pair.policy->name + "\"";
  };
  return {
      site.id, *first.pair.id, *other.pair.id,
      "site \"" + site.fields.name + "\" has overlapping routes: " + route(first) + ", and " + route(other)};
}

void add_present(const Tables& tables, SiteRoutes& routes, const std::set<std::string_view>& replaced,
                 WorkMeter& meter) {
  for (const PolicyPair& pair : tables.pairs_of(*routes.site)) {
    meter.add(4 * limits::kRedisFindWork);
    if (pair.policy->fields.enabled && !replaced.contains(pair.policy->id))
      routes.add(pair.policy->id, pair.policy->fields, *pair.source, *pair.destination, false);
  }
}

bool routes_alike(const PolicyFields& a, const PolicyFields& b) {
  return std::tie(a.enabled, a.source_site, a.source_tag, a.destination_site, a.networks, a.priority) ==
         std::tie(b.enabled, b.source_site, b.source_tag, b.destination_site, b.networks, b.priority);
}

}  // namespace

std::vector<Overlap> find_overlaps(const Tables& tables, WorkMeter& meter) {
  std::map<std::string_view, SiteRoutes> sites;
  for (const PolicyPair& pair : tables.pairs()) {
    meter.add(4 * limits::kRedisFindWork);
    const PolicyFields& policy = pair.policy->fields;
    const bool has_networks = !policy.networks.empty() || !pair.source->fields.details.networks.empty() ||
                              !pair.destination->fields.details.networks.empty();
    if (!policy.enabled || !has_networks) continue;
    for (const Site* end : {pair.source, pair.destination}) {
      SiteRoutes& routes = sites[end->id];
      routes.site = end;
      routes.add(pair.policy->id, policy, *pair.source, *pair.destination, false);
    }
  }
  std::vector<Overlap> all;
  std::set<std::pair<std::string_view, std::string_view>> reported;
  for (auto& entry : sites) {
    SiteRoutes& routes = entry.second;
    visit_nested(routes.networks, meter, [&](const RoutedNetwork& inner, const RoutedNetwork& outer) {
      const RoutedNetwork& other = inner.of_other_policy != nullptr ? *inner.of_other_policy : outer;
      if (other.pair.policy == inner.pair.policy && other.pair.peer == inner.pair.peer) return false;
      const auto [first, second] = std::minmax(*inner.pair.id, *other.pair.id);
      if (!reported.emplace(first, second).second) return false;
      all.push_back(overlap_of(*routes.site, inner, other));
      return true;
    });
  }
  return all;
}

std::optional<Overlap> first_new_overlap(const Tables& tables, const ImportPlan<PolicyFields>& plan,
                                         WorkMeter& meter) {
  std::map<std::string_view, SiteRoutes> sites;
  std::set<std::string_view> replaced;
  for (const auto& step : plan.steps) {
    if (step.before != nullptr && routes_alike(step.before->fields, step.fields)) continue;
    replaced.insert(step.id);
    if (!step.fields.enabled) continue;
    const Site& destination = *tables.site(step.fields.destination_site);
    for (const std::string& id : tables.index().sources_of(step.fields)) {
      meter.add(4 * limits::kRedisFindWork);
      const Site& source = *tables.site(id);
      for (const Site* end : {&source, &destination}) {
        SiteRoutes& routes = sites[end->id];
        routes.site = end;
        routes.add(step.id, step.fields, source, destination, true);
      }
    }
  }
  std::optional<Overlap> first;
  for (auto at = sites.begin(); at != sites.end() && !first; ++at) {
    SiteRoutes& routes = at->second;
    if (routes.networks.empty()) continue;
    add_present(tables, routes, replaced, meter);
    visit_nested(routes.networks, meter, [&](const RoutedNetwork& inner, const RoutedNetwork&) {
      if (inner.pair.is_new && inner.of_other_policy != nullptr)
        first = overlap_of(*routes.site, inner, *inner.of_other_policy);
      if (!inner.pair.is_new && inner.of_new_policy != nullptr)
        first = overlap_of(*routes.site, *inner.of_new_policy, inner);
      return first.has_value();
    });
  }
  return first;
}

}  // namespace patronus::sdwan
