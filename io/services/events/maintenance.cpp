#include "io/services/events/maintenance.h"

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

bool is_drained(const StateView& state, const contract::EventSubject& subject) {
  return is_machine(subject) && state.get(kEventNamespace, key_of_drain_mark(subject.id)).has_value();
}

}  // namespace patronus::events
