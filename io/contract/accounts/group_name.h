// The names of groups of users.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace patronus::api {

// Why a group can't have this name, as a sentence; nullopt if it can. A valid name needs no escapes in a
// path, a query, or a header with commas.
[[nodiscard]] std::optional<std::string> group_name_fault(std::string_view name);

}  // namespace patronus::api
