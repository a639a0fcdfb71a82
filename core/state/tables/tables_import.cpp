// Creates and changes many sites or policies in one entry, all or none. Rows are found by their names.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/state/tables/tables.h"

namespace patronus {
namespace {

// The end of the import's id is replaced by the row's number.
std::string id_of_row(const std::string& import_id, size_t row) {
  const std::string number = std::to_string(100'000 + row).substr(1);
  return import_id.substr(0, import_id.size() - std::min(import_id.size(), number.size())) + number;
}

SiteContent content_of(const ImportedSite& row, bool has_costs, const Site* before) {
  SiteContent content{row.fields, row.details.applied_to(before ? before->fields.details : SiteDetails{})};
  content.key_generation = before == nullptr ? 1 : before->fields.key_generation;
  if (before == nullptr) return content;
  const std::vector<SiteEndpoint>& known = before->fields.endpoints;
  for (SiteEndpoint& endpoint : content.endpoints) {
    const auto same = std::ranges::find(known, endpoint.address, &SiteEndpoint::address);
    if (same == known.end()) continue;
    // The same file must not move traffic away from a free line when it is imported again.
    const bool stays_free = !endpoint.has_cost() && same->cost_per_gb_micros == 0;
    if (!has_costs || stays_free) endpoint.cost_per_gb_micros = same->cost_per_gb_micros;
  }
  return content;
}

// Adds a step unless the row stays as it is. `wanted(row, before)` is nullopt if a site is missing.
template <typename Table, typename Op, typename Wanted>
auto plan_rows(const Table& table, const Op& op, size_t rows_max, const Wanted& wanted) {
  ImportPlan<decltype(Table::Row::fields)> plan;
  const auto refuse = [&plan](Outcome outcome) {
    plan.outcome = outcome;
    return std::move(plan);
  };
  std::set<std::string_view> names;
  for (size_t i = 0; i < op.rows.size(); ++i) {
    const std::string& name = op.rows[i].name();
    const auto* before = table.find_by_name(name);
    auto fields = wanted(op.rows[i], before);
    if (!fields) return refuse(Outcome::kNoSuchSite);
    if (fault_of(*fields) || !names.insert(name).second) return refuse(Outcome::kRefused);
    if (before != nullptr && before->fields == *fields) continue;
    std::string id = before != nullptr ? before->id : id_of_row(op.id, i);
    if (before == nullptr && (!Table::is_table_id(id) || table.contains(id)))
      return refuse(Outcome::kRefused);
    if (before == nullptr) ++plan.created;
    plan.steps.push_back({std::move(id), std::move(*fields), before});
  }
  if (table.size() + plan.created > rows_max) return refuse(Outcome::kLimitReached);
  return plan;
}

template <typename Fields>
WriteResult result_of_import(const std::string& id, const ImportPlan<Fields>& plan) {
  return done(id, ImportCounts{plan.created, plan.steps.size() - plan.created}.packed());
}

}  // namespace

ImportPlan<SiteContent> Tables::plan(const ImportSitesOp& op) const {
  ImportPlan<SiteContent> plan =
      plan_rows(sites_, op, limits::kSitesMax, [&](const ImportedSite& row, const Site* before) {
        return std::optional(content_of(row, op.has_costs, before));
      });
  size_t endpoints = endpoint_count_;
  EndpointCounts changed;
  for (const auto& step : plan.steps) {
    endpoints += step.fields.endpoints.size();
    if (step.before == nullptr) continue;
    endpoints -= step.before->fields.endpoints.size();
    changed[step.id] = step.fields.endpoints.size();
  }
  if (plan.outcome == Outcome::kOk &&
      (endpoints > limits::kEndpointsMax || paths_with(changed) > limits::kPathsMax))
    plan.outcome = Outcome::kLimitReached;
  return plan;
}

ImportPlan<PolicyFields> Tables::plan(const ImportPoliciesOp& op) const {
  const auto wanted = [&](const ImportedPolicy& row, const Policy* before) -> std::optional<PolicyFields> {
    const Site* source = site_by_name(row.source_site);
    const Site* destination = site_by_name(row.destination_site);
    if (source == nullptr || destination == nullptr) return std::nullopt;
    const PolicyFields old = before == nullptr ? PolicyFields{} : before->fields;
    return PolicyFields{row.policy_name,
                        row.enabled.value_or(old.enabled),
                        source->id,
                        destination->id,
                        row.prefer.value_or(old.prefer),
                        row.max_latency_us.value_or(old.max_latency_us),
                        row.max_jitter_us.value_or(old.max_jitter_us),
                        row.max_loss_ppm.value_or(old.max_loss_ppm)};
  };
  ImportPlan<PolicyFields> plan = plan_rows(policies_, op, limits::kPoliciesMax, wanted);
  std::map<Pair, Use> pairs = pairs_;
  for (const auto& step : plan.steps) {
    ++pairs[pair_of(step.fields)].policies;
    if (step.before != nullptr) --pairs[pair_of(step.before->fields)].policies;
  }
  size_t paths = 0;
  for (const auto& [pair, use] : pairs) {
    if (use.policies > 0)
      paths += site(pair.first)->fields.endpoints.size() * site(pair.second)->fields.endpoints.size();
  }
  if (plan.outcome == Outcome::kOk && paths > limits::kPathsMax) plan.outcome = Outcome::kLimitReached;
  return plan;
}

WriteResult Tables::execute(const ImportSitesOp& op, Index at, const Stamp& stamp) {
  ImportPlan<SiteContent> planned = plan(op);
  if (planned.outcome != Outcome::kOk) return refused(planned.outcome);
  for (auto& step : planned.steps) put_site(step.id, std::move(step.fields), at, stamp);
  for (const auto& [pair, use] : pairs_) {
    if (site(pair.first)->mod_revision == at || site(pair.second)->mod_revision == at) rebuild_paths(pair);
  }
  return result_of_import(op.id, planned);
}

WriteResult Tables::execute(const ImportPoliciesOp& op, Index at, const Stamp& stamp) {
  const ImportPlan<PolicyFields> planned = plan(op);
  if (planned.outcome != Outcome::kOk) return refused(planned.outcome);
  // New pairs are counted first: a pair that passes from one policy to another keeps its results.
  for (const auto& step : planned.steps) use(step.fields);
  for (const auto& step : planned.steps) put_counted_policy(step.id, step.fields, at, stamp);
  return result_of_import(op.id, planned);
}

}  // namespace patronus
