// Optimistic transactions on the records in kJoinNamespace. A planner reads this node's state and builds a
// change. The change takes effect only if the keys that it depends on are unchanged; otherwise the planner
// runs again.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/state/kv/access_keys.h"
#include "core/state/state_view.h"
#include "io/node/operations/call.h"

namespace patronus::api {

class JoinChange {
 public:
  explicit JoinChange(const StateView& state) : state_(&state) {}

  // Makes the change conditional on this key staying unchanged, or staying absent.
  void depend_on(std::string_view key) {
    const std::optional<KeyView> record = state_->get(kJoinNamespace, key);
    batch_.compare.push_back({std::string(key), record ? CompareTarget::kModRevision : CompareTarget::kExists,
                              CompareRelation::kEqual, record ? record->mod_revision.value : 0, Blob()});
  }
  // The first put or erase determines the audit record (core/state/audit/audit.cpp).
  void put(std::string_view key, std::string value) {
    batch_.then.push_back({StepKind::kPut, std::string(key), Blob(std::move(value)), ""});
  }
  void erase(std::string_view key) {
    batch_.then.push_back({StepKind::kDelete, std::string(key), Blob(), ""});
  }
  [[nodiscard]] const BatchOp& batch() const { return batch_; }

 private:
  const StateView* state_;
  BatchOp batch_{std::string(kJoinNamespace), {}, {}, std::nullopt};
};

using JoinResponder = std::function<Step(Now)>;
// Fills in the change, which may stay empty. Returns an error, or the function that builds the response after
// the write.
using JoinPlanner = std::function<Checked<JoinResponder>(JoinChange& change, Now now)>;

// Without a caller, the write has no permission check.
[[nodiscard]] Step write_planned(const StateView& state, const std::optional<Caller>& caller,
                                 JoinPlanner plan, Now now);

}  // namespace patronus::api
