// Changes of the records in kJoinNamespace. Each is planned from this node's state, and takes effect only if
// what it has read is unchanged. Otherwise it is planned again.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/state/kv/access_keys.h"
#include "core/state/state_view.h"
#include "io/node/operations/call.h"

namespace patronus::api {

class JoinChange {
 public:
  explicit JoinChange(const StateView& state) : state_(&state) {}

  // The change depends on this key, which may be missing.
  void depend_on(std::string_view key);
  // The first of these steps decides about the audit record (core/state/audit/audit.cpp).
  void put(std::string_view key, std::string value);
  void erase(std::string_view key);
  [[nodiscard]] const BatchOp& batch() const { return batch_; }

 private:
  const StateView* state_;
  BatchOp batch_{std::string(kJoinNamespace), {}, {}, std::nullopt};
};

using JoinResponder = std::function<Step(Now)>;
// Fills in the change, which may stay empty. Returns a refusal, or what responds after the write.
using JoinPlanner = std::function<Checked<JoinResponder>(JoinChange& change, Now now)>;

// Without a caller, the node writes by its own authority.
[[nodiscard]] Step write_planned(const StateView& state, const std::optional<Caller>& caller,
                                 JoinPlanner plan, Now now);

}  // namespace patronus::api
