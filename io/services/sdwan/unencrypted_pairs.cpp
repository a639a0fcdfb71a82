#include "io/services/sdwan/unencrypted_pairs.h"

#include <algorithm>
#include <set>

#include "core/base/limits.h"
#include "core/state/rights/exemptions.h"
#include "io/services/sdwan/probes/metering.h"

namespace patronus::sdwan {
namespace {

// The revision at which the later of the two agents has joined; 0 unless exactly one of them has tunnels.
Index mixed_since(const Tables& tables, const PolicyPair& pair) {
  const SiteAgent* first = tables.agents().active(pair.source->id);
  const SiteAgent* second = tables.agents().active(pair.destination->id);
  const bool is_mixed = first != nullptr && second != nullptr &&
                        first->reach.tunnel_key.empty() != second->reach.tunnel_key.empty();
  return is_mixed ? std::max(first->revision, second->revision) : Index{};
}

bool has_only_private_uplinks(const Site& site) {
  return std::ranges::all_of(site.fields.endpoints, is_private_uplink, &SiteEndpoint::interface_type);
}

}  // namespace

bool needs_private_uplink(const Tables& tables, const PolicyPair& pair, Index exempt_below) {
  const Index since = mixed_since(tables, pair);
  return since && since >= exempt_below;
}

std::vector<std::string> unencrypted_pairs(const StateView& state, size_t count_max) {
  const Tables& tables = state.tables();
  const Index exempt = exempt_below(state);
  std::vector<const Site*> plain;
  bool has_tunnels = false;
  for (const auto& [id, agent] : tables.agents().agents.rows()) {
    if (!exempt) return {};
    state.meter().add(limits::kLookedKeyWork);
    if (agent.is_revoked || agent.revision >= exempt || tables.site(id) == nullptr) continue;
    has_tunnels = has_tunnels || !agent.reach.tunnel_key.empty();
    if (agent.reach.tunnel_key.empty()) plain.push_back(tables.site(id));
  }
  std::set<std::string> found;
  for (auto site = plain.begin(); has_tunnels && site != plain.end() && found.size() < count_max; ++site) {
    for (const PolicyPair& pair : tables.pairs_of(**site)) {
      state.meter().add(limits::kRedisFindWork);
      const Index since = pair.policy->fields.enabled ? mixed_since(tables, pair) : Index{};
      if (!since || since >= exempt || found.size() == count_max) continue;
      const auto [first, second] = std::minmax(pair.source->fields.name, pair.destination->fields.name);
      if (!has_only_private_uplinks(*pair.source) || !has_only_private_uplinks(*pair.destination))
        found.insert(first + " and " + second);
    }
  }
  return {found.begin(), found.end()};
}

}  // namespace patronus::sdwan
