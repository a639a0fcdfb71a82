#include "io/services/authority/authority_change.h"

#include <utility>

#include "core/state/system_data.h"
#include "io/contract/codec.h"
#include "io/node/operations/settings_keys.h"
#include "io/services/handler_helpers.h"
#include "io/services/stored_records.h"

namespace patronus::api {

std::optional<contract::AuthorityChange> authority_change(const StateView& store) {
  const std::optional<KeyView> record = store.get(kJoinNamespace, kAuthorityChangeKey);
  if (!record || !store.base().configuration) return std::nullopt;
  auto change = contract::from_json<contract::AuthorityChange>(record->value);
  change.revision = record->mod_revision;
  return change.cluster_id == store.base().configuration->cluster_id.hex() ? std::optional(std::move(change))
                                                                           : std::nullopt;
}

std::optional<contract::AuthorityChange> unfinished_authority_change(const StateView& store) {
  std::optional<contract::AuthorityChange> change = authority_change(store);
  return change && change->step == contract::AuthorityStep::kDone ? std::nullopt : change;
}

bool has_completed(const StateView& store, const std::string& key, Index step) {
  return stored_value(store, kJoinNamespace, key) == std::to_string(step.value);
}

Step after_recording(const StateView& store, const std::string& key, Index step,
                     std::function<Step(Now)> then, Now now) {
  if (!step || step != revision_of_key(store, kJoinNamespace, kAuthorityChangeKey) ||
      has_completed(store, key, step))
    return then(now);
  BatchOp op = settings_batch(kJoinNamespace, key, std::to_string(step.value), std::nullopt);
  // If the write fails, the agent reports the step again with its next request.
  return Write{write_by_node(std::move(op)),
               [next = std::move(then)](const WriteResult&, Now later) { return next(later); }};
}

}  // namespace patronus::api
