// Whether a grant or a login rule may name a group.
#pragma once

#include <optional>
#include <string>

#include "core/state/state_view.h"

namespace patronus::api {

// Returns nullopt if the group exists or OIDC logins fill it. Otherwise returns the end of an error message,
// such as "does not exist; did you mean ops?". A misspelt name would lock everybody out, and would give
// access to any later group with that name.
[[nodiscard]] std::optional<std::string> unknown_group(const StateView& store, const std::string& name);

}  // namespace patronus::api
