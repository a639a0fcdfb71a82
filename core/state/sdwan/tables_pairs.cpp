// Keeps pairs, their paths and their selections in step with sites and policies. Nothing here looks at a pair
// that the entry hasn't touched, except after the state was loaded or restored.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/base/limits.h"
#include "core/state/sdwan/tables.h"

namespace patronus {
namespace {

std::string key_of_pair(const std::string& policy_id, const PolicyFields& fields, const std::string& source) {
  return fields.source_tag.empty() ? policy_id : policy_id + '\0' + source;
}

}  // namespace

std::string PolicyPair::key() const { return key_of_pair(policy->id, policy->fields, source->id); }

std::vector<PolicyPair> Tables::pairs() const {
  std::vector<PolicyPair> all;
  all.reserve(pair_count());
  for (const auto& [id, row] : policies()) {
    for (const PolicyPair& found : pairs_of(row)) all.push_back(found);
  }
  return all;
}

std::vector<PolicyPair> Tables::pairs_of(const Policy& policy) const {
  std::vector<PolicyPair> found;
  const Site* destination = site(policy.fields.destination_site);
  for (const std::string& source : index_.sources_of(policy.fields))
    found.push_back({&policy, site(source), destination});
  return found;
}

std::vector<PolicyPair> Tables::pairs_of(const Site& site) const {
  std::vector<PolicyPair> all;
  for (const SiteLink& link : index_.links_of(site.id)) {
    for (const PolicyPair& found : pairs_of(link)) all.push_back(found);
  }
  return all;
}

std::vector<PolicyPair> Tables::pairs_of(const SiteLink& link) const {
  const auto at = index_.links().find(link);
  if (at == index_.links().end()) return {};
  std::vector<PolicyPair> found;
  const Site* source = site(link.first);
  const Site* destination = site(link.second);
  for (const std::string& id : at->second.policies) found.push_back({policy(id), source, destination});
  return found;
}

std::optional<PolicyPair> Tables::pair(const Policy& policy, std::string_view source_id) const {
  const PolicyFields& fields = policy.fields;
  const bool is_source = fields.source_tag.empty() ? source_id == fields.source_site
                                                   : index_.sites_with(fields.source_tag).contains(source_id);
  if (!is_source || source_id == fields.destination_site) return std::nullopt;
  return PolicyPair{&policy, site(source_id), site(fields.destination_site)};
}

std::optional<PolicyPair> Tables::pair_by_key(std::string_view key) const {
  const size_t end = key.find('\0');
  const bool has_source = end != std::string_view::npos;
  const Policy* found = policy(key.substr(0, end));
  if (found == nullptr || found->fields.source_tag.empty() == has_source) return std::nullopt;
  return pair(*found, has_source ? key.substr(end + 1) : std::string_view(found->fields.source_site));
}

size_t Tables::pair_count(const Policy& policy) const {
  if (policy.fields.source_tag.empty()) return 1;
  const PairIndex::Ids& tagged = index_.sites_with(policy.fields.source_tag);
  return tagged.size() - tagged.count(policy.fields.destination_site);
}

std::vector<const Tables::PathRow*> Tables::paths_of(const Site& source, const Site& destination) const {
  std::vector<std::string_view> addresses;
  addresses.reserve(source.fields.endpoints.size());
  for (const SiteEndpoint& from : source.fields.endpoints) addresses.push_back(from.address);
  std::ranges::sort(addresses);
  std::vector<const PathRow*> found;
  found.reserve(addresses.size() * destination.fields.endpoints.size());
  PathKey first{source.id, {}, destination.id, {}};
  for (const std::string_view from : addresses) {
    first.source_endpoint = from;
    auto at = paths().lower_bound(first);
    for (size_t i = 0; i < destination.fields.endpoints.size() && at != paths().end(); ++i, ++at) {
      if (at->first.destination_site != destination.id || at->first.source_site != source.id) break;
      found.push_back(&*at);
    }
  }
  return found;
}

void Tables::add_pairs(const std::string& id, const PolicyFields& fields, Links& touched) {
  index_.add_policy(id, fields);
  for (std::string& source : index_.sources_of(fields)) {
    SiteLink link{std::move(source), fields.destination_site};
    index_.add_pair(link, id, fields.enabled);
    touched.insert(std::move(link));
    spend(limits::kPairWork);
  }
}

void Tables::remove_pairs(const std::string& id, const PolicyFields& fields, Links& touched) {
  index_.remove_policy(id, fields);
  for (std::string& source : index_.sources_of(fields)) {
    reconsider(key_of_pair(id, fields, source));
    SiteLink link{std::move(source), fields.destination_site};
    index_.remove_pair(link, id, fields.enabled);
    touched.insert(std::move(link));
    spend(limits::kPairWork);
  }
}

void Tables::retag(const std::string& id, const std::vector<std::string>& before,
                   const std::vector<std::string>& after, Links& touched) {
  const auto follow_tag = [&](const std::string& tag, bool is_added) {
    is_added ? index_.add_tag(id, tag) : index_.remove_tag(id, tag);
    for (const std::string& policy_id : index_.policies_from(tag)) {
      const PolicyFields& fields = policy(policy_id)->fields;
      const SiteLink link{id, fields.destination_site};
      if (link.first == link.second) continue;
      is_added ? index_.add_pair(link, policy_id, fields.enabled)
               : index_.remove_pair(link, policy_id, fields.enabled);
      reconsider(key_of_pair(policy_id, fields, id));
      touched.insert(link);
      spend(limits::kPairWork);
    }
  };
  for (const std::string& tag : before) {
    if (std::ranges::count(after, tag) == 0) follow_tag(tag, false);
  }
  for (const std::string& tag : after) {
    if (std::ranges::count(before, tag) == 0) follow_tag(tag, true);
  }
}

// Only the state after the whole entry counts, so a link that passes from one policy to another keeps its
// results.
void Tables::rebuild(const Links& touched, Links changed, Index at) {
  for (const SiteLink& link : touched) rebuild_paths(link);
  changed.insert(touched.begin(), touched.end());
  for (const SiteLink& link : changed) {
    journal_.note(link, at);
    reconsider_pairs_of(link);
  }
}

bool Tables::is_probed(const SiteLink& link) const {
  const auto at = index_.links().find(link);
  return at != index_.links().end() && at->second.enabled > 0;
}

// A path that is no longer probed loses its probe result, which would otherwise become stale.
void Tables::rebuild_paths(const SiteLink& link) {
  const auto& [source, destination] = link;
  const bool stays = is_probed(link);
  std::vector<PathKey> desired;
  if (index_.links().contains(link)) {
    PATRONUS_INVARIANT(site(source) != nullptr && site(destination) != nullptr, "both sites of a link exist");
    const std::vector<SiteEndpoint>& destinations = site(destination)->fields.endpoints;
    for (const SiteEndpoint& from : site(source)->fields.endpoints) {
      for (const SiteEndpoint& to : destinations)
        desired.push_back({source, from.address, destination, to.address});
    }
  }
  std::ranges::sort(desired);
  const auto is_of_link = [&](const PathKey& key, const std::string& from) {
    return key.source_site == link.first && key.source_endpoint == from &&
           key.destination_site == link.second;
  };
  // Keys are ordered by the source's endpoint before the destination, so this skips those to other sites.
  // Most sources have one destination, and need no further search.
  auto at = paths().lower_bound({source, {}, {}, {}});
  while (at != paths().end() && at->first.source_site == source) {
    const std::string from = at->first.source_endpoint;
    if (!is_of_link(at->first, from)) at = paths().lower_bound({source, from, destination, {}});
    while (at != paths().end() && is_of_link(at->first, from)) {
      const PathKey& key = (at++)->first;
      if (!stays || !std::ranges::binary_search(desired, key)) paths_.erase(key);
    }
    if (at != paths().end() && at->first.source_site == source && at->first.source_endpoint == from)
      at = paths().lower_bound({source, from + '\0', {}, {}});
    spend(limits::kPairWork);
  }
  spend(desired.size() * limits::kPairWork);
  for (PathKey& key : desired) paths_.add_empty(at, std::move(key));
}

void Tables::reconsider(std::string key) {
  if (!reconsiders_all_) reconsidered_.insert(std::move(key));
}

void Tables::reconsider_pairs_of(const SiteLink& link) {
  for (const PolicyPair& affected : pairs_of(link)) {
    reconsider(affected.key());
    spend(limits::kPairWork);
  }
}

// Unless a pair's policy, sites or paths have changed, next_selection() changes its selection only when the
// hold time ends. So checking only these pairs gives the same result as checking all.
void Tables::select_paths(Index at, const Stamp& stamp) {
  if (std::exchange(reconsiders_all_, false)) {
    for (const auto& [key, known] : selections_.rows()) reconsider(key);
    for (const PolicyPair& affected : pairs()) reconsider(affected.key());
  }
  for (auto hold = holds_.begin(); hold != holds_.end() && hold->first <= stamp.lease_ms; ++hold)
    reconsider(hold->second);
  for (const std::string& key : std::exchange(reconsidered_, {})) select_path(key, at, stamp);
}

void Tables::select_path(const std::string& key, Index at, const Stamp& stamp) {
  const std::optional<PolicyPair> found = pair_by_key(key);
  const Selection* before = selections_.find(key);
  std::optional<Selection> next;
  drop_routes_of(key);
  spend(limits::kPairWork);
  if (found) {
    spend(found->source->fields.endpoints.size() *
          (limits::kPairWork + found->destination->fields.endpoints.size()));
    next = next_selection(*this, *found, before, at, stamp);
    if (!next) return;
    if (before == nullptr || before->path != next->path || before->second_choice != next->second_choice)
      journal_.note({found->source->id, found->destination->id}, at);
  }
  PATRONUS_INVARIANT(
      before == nullptr || before->due_lease_ms == 0 || holds_.contains({before->due_lease_ms, key}),
      "each running hold time is in the index");
  if (before != nullptr) holds_.erase({before->due_lease_ms, key});
  if (next) {
    put_selection(key, std::move(*next));
  } else {
    selections_.erase(key);
  }
}

void Tables::put_selection(const std::string& key, Selection selection) {
  if (selection.due_lease_ms != 0) holds_.emplace(selection.due_lease_ms, key);
  selections_.put(key, std::move(selection));
}

}  // namespace patronus
