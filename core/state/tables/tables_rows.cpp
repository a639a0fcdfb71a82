// Reads rows of the dashboard's tables.
#include <utility>

#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/state/tables/tables.h"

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

std::optional<std::pair<EndpointKey, EndpointState>> decode_endpoint_row(std::string_view key,
                                                                         std::string_view value) {
  return EndpointTable::decode(key, value);
}

std::optional<PathState> decode_path_row(std::string_view key, std::string_view value) {
  auto row = PathTable::decode(key, value);
  return row && row->second->verdict.key == row->first ? std::move(row->second) : std::nullopt;
}

std::optional<AuditRecord> decode_audit_row(std::string_view key, std::string_view value) {
  auto row = AuditLog::decode(key, value);
  if (!row || !row->first) return std::nullopt;
  row->second.index = row->first;
  return std::move(row->second);
}

// Rows come in the order of their kinds, so the rows that these refer to are already loaded.
bool Tables::load(const std::string&, Site site, const Loading& how) {
  endpoint_count_ += site.fields.endpoints.size();
  ++version_;
  return site.mod_revision <= how.applied && sites_.load(std::move(site)) && sites_.size() <= kSitesMax &&
         endpoint_count_ <= kEndpointsMax;
}

bool Tables::load(const std::string&, Policy policy, const Loading& how) {
  const Pair pair = pair_of(policy.fields);
  if (site(pair.first) == nullptr || site(pair.second) == nullptr) return false;
  use(policy.fields);
  ++version_;
  rebuild_paths(pair);
  return policy.mod_revision <= how.applied && policies_.load(std::move(policy)) &&
         policies_.size() <= kPoliciesMax && paths_.size() <= kPathsMax;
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

bool Tables::load(const std::string& policy_id, Selection selection, const Loading&) {
  if (!policies_.contains(policy_id)) return false;
  selections_.put(policy_id, std::move(selection));
  return true;
}

bool Tables::load(Index index, AuditRecord record, const Loading& how) {
  if (!index || index > how.applied || audit_.size() >= CEILING(kAuditRecords, kAuditKept)) return false;
  record.index = index;
  audit_.add(std::move(record));
  return true;
}

}  // namespace patronus
