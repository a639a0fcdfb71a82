#include "io/services/events/maintenance.h"

#include <algorithm>

#include "io/contract/sdwan/maintenance_windows.h"
#include "io/services/events/limits.h"
#include "io/services/events/records.h"

namespace patronus::events {
namespace {

std::string key_of_drain_mark(const NodeId& node) { return "drained." + node; }

}  // namespace

std::optional<BatchOp> missing_drain_mark(const StateView& state, const NodeId& node, Duration left) {
  const std::string key = key_of_drain_mark(node);
  const bool is_wanted = in_ms(left) > 0;
  if (is_wanted == state.get(kEventNamespace, key).has_value()) return std::nullopt;
  if (is_wanted && state.rooms().system < key.size() + limits::kEventKeyBytes) return std::nullopt;
  const BatchStep step{
      is_wanted ? StepKind::kPut : StepKind::kDelete, key, {}, "", is_wanted ? in_ms(left) : 0};
  return BatchOp{std::string(kEventNamespace), {}, {step}, std::nullopt};
}

std::vector<std::string> sites_of(const StateView& state, const contract::EventSubject& subject) {
  if (subject.kind == contract::SubjectKind::kSite) return {subject.id};
  const Policy* policy =
      subject.kind == contract::SubjectKind::kPolicy ? state.tables().policy(subject.id) : nullptr;
  if (policy == nullptr) return {};
  if (!policy->fields.source_tag.empty()) return {policy->fields.destination_site};
  return {policy->fields.source_site, policy->fields.destination_site};
}

bool is_in_maintenance(const StateView& state, const contract::EventSubject& subject, int64_t now_ms) {
  if (is_machine(subject)) return state.get(kEventNamespace, key_of_drain_mark(subject.id)).has_value();
  return std::ranges::any_of(sites_of(state, subject), [&](const std::string& id) {
    const Site* site = state.tables().site(id);
    return site != nullptr && sdwan::is_in_maintenance(site->fields.details, now_ms);
  });
}

}  // namespace patronus::events
