// Finds out whether a change fits the limits of the tables, in time that depends on what it touches.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/sdwan/tables.h"

namespace patronus {
namespace {

// Computes how many pairs and paths the tables would have after a change.
class PairGrowth {
 public:
  explicit PairGrowth(const Tables& tables) : tables_(tables) {}

  // True once the pair limit is certainly exceeded. Callers then stop counting, since one change can create
  // as many pairs as sites times policies.
  [[nodiscard]] bool is_hopeless() const { return added_ > tables_.limits_in_force().pairs; }

  void change_site(const ImportPlan<SiteContent>::Step& step) {
    static const SiteContent kNothing;
    const SiteContent& before = step.before == nullptr ? kNothing : step.before->fields;
    endpoints_[step.id] = step.fields.endpoints.size();
    if (before.endpoints.size() != step.fields.endpoints.size()) {
      for (const SiteLink& link : tables_.index().links_of(step.id)) policies_.try_emplace(link, 0);
    }
    count_tags(step.id, before.details.tags, step.fields.details.tags, false);
    count_tags(step.id, step.fields.details.tags, before.details.tags, true);
  }
  void count_policy(const PolicyFields& fields, bool adds) {
    for (const std::string& source : tables_.index().sources_of(fields))
      count_pair({source, fields.destination_site}, adds);
  }

  // kUnnamed if all fits.
  [[nodiscard]] TableLimit exceeded() const {
    const TableLimits most = tables_.limits_in_force();
    if (is_hopeless() || tables_.pair_count() + added_ - removed_ > most.pairs) return TableLimit::kPairs;
    size_t paths = tables_.paths().size();
    for (const auto& [link, more] : policies_) {
      const auto known = tables_.index().links().find(link);
      const size_t before = known == tables_.index().links().end() ? 0 : known->second.policies.size();
      if (before > 0) paths -= endpoints_before(link.first) * endpoints_before(link.second);
      if (static_cast<int64_t>(before) + more > 0)
        paths += endpoints_after(link.first) * endpoints_after(link.second);
    }
    return paths > most.paths ? TableLimit::kPaths : TableLimit::kUnnamed;
  }

 private:
  void count_pair(const SiteLink& link, bool adds) {
    policies_[link] += adds ? 1 : -1;
    ++(adds ? added_ : removed_);
  }
  void count_tags(const std::string& site, const std::vector<std::string>& tags,
                  const std::vector<std::string>& except, bool adds) {
    for (const std::string& tag : tags) {
      if (std::ranges::count(except, tag) > 0) continue;
      for (const std::string& id : tables_.index().policies_from(tag)) {
        const std::string& destination = tables_.policy(id)->fields.destination_site;
        if (destination != site) count_pair({site, destination}, adds);
      }
    }
  }
  [[nodiscard]] size_t endpoints_before(const std::string& site) const {
    return tables_.site(site)->fields.endpoints.size();
  }
  [[nodiscard]] size_t endpoints_after(const std::string& site) const {
    const auto at = endpoints_.find(site);
    return at == endpoints_.end() ? endpoints_before(site) : at->second;
  }

  const Tables& tables_;
  std::map<SiteLink, int64_t> policies_;          // change in the number of policies per link
  std::map<std::string_view, size_t> endpoints_;  // new endpoint counts of the changed sites
  size_t added_ = 0;
  size_t removed_ = 0;
};

TableLimit limit_exceeded_by(const Tables& tables, const ImportPlan<SiteContent>& plan) {
  if (tables.sites().size() + plan.created > tables.limits_in_force().sites) return TableLimit::kSites;
  size_t endpoints = tables.endpoint_count();
  PairGrowth growth(tables);
  for (const auto& step : plan.steps) {
    endpoints += step.fields.endpoints.size();
    if (step.before != nullptr) endpoints -= step.before->fields.endpoints.size();
    if (!growth.is_hopeless()) growth.change_site(step);
  }
  return endpoints > tables.limits_in_force().endpoints ? TableLimit::kEndpoints : growth.exceeded();
}

TableLimit limit_exceeded_by(const Tables& tables, const ImportPlan<PolicyFields>& plan) {
  if (tables.policies().size() + plan.created > tables.limits_in_force().policies)
    return TableLimit::kPolicies;
  PairGrowth growth(tables);
  for (const auto& step : plan.steps) {
    if (growth.is_hopeless()) break;
    if (step.before != nullptr && step.before->fields.has_ends_of(step.fields)) continue;
    if (step.before != nullptr) growth.count_policy(step.before->fields, false);
    growth.count_policy(step.fields, true);
  }
  return growth.exceeded();
}

}  // namespace

template <typename Fields>
void Tables::check_limits(ImportPlan<Fields>& plan) const {
  if (plan.outcome != Outcome::kOk) return;
  plan.limit = limit_exceeded_by(*this, plan);
  if (plan.limit != TableLimit::kUnnamed) plan.outcome = Outcome::kLimitReached;
}
template void Tables::check_limits(ImportPlan<SiteContent>&) const;
template void Tables::check_limits(ImportPlan<PolicyFields>&) const;

}  // namespace patronus
