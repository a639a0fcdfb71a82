// Reads the rows of the tables.
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/state/sdwan/tables.h"

namespace patronus {

using namespace limits;

std::optional<Site> decode_site_row(std::string_view key, std::string_view value) {
  auto row = SiteTable::decode(key, value);
  return row ? std::optional(std::move(row->second)) : std::nullopt;
}

std::optional<Policy> decode_policy_row(std::string_view key, std::string_view value) {
  auto row = PolicyTable::decode(key, value);
  return row ? std::optional(std::move(row->second)) : std::nullopt;
}

// Rows come in the order of their kinds, so the rows that these refer to are already loaded.
bool Tables::load(const std::string& id, Site site, const Loading& how) {
  if (site.fields.details.needs_site_routing() && protocol_ < protocol::kSiteRouting) return false;
  endpoint_count_ += site.fields.endpoints.size();
  for (const std::string& tag : site.fields.details.tags) index_.add_tag(id, tag);
  ++version_;
  journal_.forget(how.applied);
  return site.mod_revision <= how.applied && sites_.load(std::move(site)) && sites_.size() <= kSitesMax &&
         endpoint_count_ <= limits_in_force().endpoints;
}

bool Tables::load(const std::string& id, Policy policy, const Loading& how) {
  const PolicyFields& fields = policy.fields;
  if (fields.needs_site_routing() && protocol_ < protocol::kSiteRouting) return false;
  if (site(fields.destination_site) == nullptr || policies_.contains(id)) return false;
  if (fields.source_tag.empty() && site(fields.source_site) == nullptr) return false;
  const TableLimits most = limits_in_force();
  if (policy.mod_revision > how.applied || pair_count() + pair_count(policy) > most.pairs) return false;
  if (!policies_.load(std::move(policy))) return false;
  Links touched;
  add_pairs(id, policies_.find(id)->fields, touched);
  ++version_;
  for (const SiteLink& link : touched) {
    if (paths_.size() <= most.paths) rebuild_paths(link);
  }
  return policies_.size() <= most.policies && paths_.size() <= most.paths;
}

bool Tables::load(const EndpointKey& place, const EndpointState& state, const Loading&) {
  if (!has_endpoint(place)) return false;
  endpoints_.put(place, state);
  return true;
}

bool Tables::load(const PathKey& key, std::optional<PathState> state, const Loading&) {
  if (!paths_.contains(key) || state->verdict.key != key) return false;
  paths_.put(key, std::move(state));
  return true;
}

bool Tables::load(const std::string& key, Selection selection, const Loading&) {
  if (!pair_by_key(key)) return false;
  put_selection(key, std::move(selection));
  return true;
}

}  // namespace patronus
