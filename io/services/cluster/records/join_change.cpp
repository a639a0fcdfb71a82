#include <utility>

#include "io/services/cluster/records/join_writes.h"

namespace patronus::api {

void JoinChange::depend_on(std::string_view key) {
  const std::optional<KeyView> record = state_->get(kJoinNamespace, key);
  batch_.compare.push_back({std::string(key), record ? CompareTarget::kModRevision : CompareTarget::kExists,
                            CompareRelation::kEqual, record ? record->mod_revision.value : 0, Blob()});
}

void JoinChange::put(std::string_view key, std::string value) {
  batch_.then.push_back({StepKind::kPut, std::string(key), Blob(std::move(value)), ""});
}

void JoinChange::erase(std::string_view key) {
  batch_.then.push_back({StepKind::kDelete, std::string(key), Blob(), ""});
}

}  // namespace patronus::api
