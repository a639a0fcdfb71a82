#include "core/state/sdwan/pair_index.h"

#include "core/base/assert.h"

namespace patronus {

const PairIndex::Ids& PairIndex::ids_in(const IdsByText& all, std::string_view text) {
  static const Ids kNone;
  const auto at = all.find(text);
  return at == all.end() ? kNone : at->second;
}

void PairIndex::remove_id(IdsByText& all, const std::string& text, const std::string& id) {
  const auto at = all.find(text);
  if (at == all.end()) return;
  at->second.erase(id);
  if (at->second.empty()) all.erase(at);
}

std::vector<SiteLink> PairIndex::links_of(const std::string& site) const {
  std::vector<SiteLink> found;
  for (auto at = links_.lower_bound({site, ""}); at != links_.end() && at->first.first == site; ++at)
    found.push_back(at->first);
  for (const std::string& source : ids_in(sources_, site)) found.emplace_back(source, site);
  return found;
}

std::vector<std::string> PairIndex::sources_of(const PolicyFields& policy) const {
  if (policy.source_tag.empty()) return {policy.source_site};
  std::vector<std::string> sources;
  for (const std::string& site : sites_with(policy.source_tag)) {
    if (site != policy.destination_site) sources.push_back(site);
  }
  return sources;
}

void PairIndex::add_policy(const std::string& id, const PolicyFields& policy) {
  naming_[policy.destination_site].insert(id);
  (policy.source_tag.empty() ? naming_[policy.source_site] : from_tag_[policy.source_tag]).insert(id);
}

void PairIndex::remove_policy(const std::string& id, const PolicyFields& policy) {
  remove_id(naming_, policy.destination_site, id);
  remove_id(naming_, policy.source_site, id);
  remove_id(from_tag_, policy.source_tag, id);
}

void PairIndex::add_pair(const SiteLink& link, const std::string& policy, bool is_enabled) {
  Use& use = links_[link];
  if (use.policies.empty()) sources_[link.second].insert(link.first);
  use.policies.insert(policy);
  if (is_enabled) ++use.enabled;
  ++pair_count_;
  PATRONUS_INVARIANT(use.enabled <= use.policies.size(), "each policy of a link is counted once");
}

void PairIndex::remove_pair(const SiteLink& link, const std::string& policy, bool is_enabled) {
  const auto at = links_.find(link);
  PATRONUS_ASSERT(at != links_.end() && at->second.policies.contains(policy), "each pair is in the index");
  at->second.policies.erase(policy);
  PATRONUS_INVARIANT(pair_count_ > 0 && (!is_enabled || at->second.enabled > 0), "each pair is counted");
  if (is_enabled) --at->second.enabled;
  --pair_count_;
  if (!at->second.policies.empty()) return;
  remove_id(sources_, link.second, link.first);
  links_.erase(at);
}

}  // namespace patronus
