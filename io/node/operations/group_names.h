// Whether a grant or a login rule may name a group.
#pragma once

#include <optional>
#include <string>

#include "core/state/state_view.h"

namespace patronus::api {

// A misspelt name would lock everybody out, and give its access to any later group of that name. Returns what
// to say about a group that doesn't exist, as the rest of a sentence. One that logins at the provider fill
// exists.
[[nodiscard]] std::optional<std::string> unknown_group(const StateView& store, const std::string& name);

}  // namespace patronus::api
