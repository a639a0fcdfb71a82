#include "core/state/members/contradictions.h"

#include <string>

#include "core/base/archive.h"
#include "core/state/store.h"

namespace patronus {

BatchOp record_of(const NodeId& id, const Contradiction& contradiction) {
  const BatchStep put{StepKind::kPut, id, Blob(serialized(contradiction)), {}};
  return {std::string(kContradictionNamespace), {}, {put}, std::nullopt};
}

BatchOp delete_record_of(const NodeId& id) {
  return {std::string(kContradictionNamespace), {}, {{StepKind::kDelete, id, {}, {}}}, std::nullopt};
}

std::optional<Contradiction> recorded(const StateView& store, const NodeId& id, Incarnation incarnation) {
  const std::optional<KeyView> record = store.get(kContradictionNamespace, id);
  if (!record) return std::nullopt;
  const std::optional<Contradiction> found = deserialized<Contradiction>(record->value);
  return found && found->incarnation == incarnation ? found : std::nullopt;
}

}  // namespace patronus
