// The names of groups of users.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace patronus::api {

// Returns an error message if the name is invalid, and nullopt otherwise. A valid name needs no escaping in a
// URL path, a query, or a comma-separated header.
[[nodiscard]] std::optional<std::string> group_name_fault(std::string_view name);

}  // namespace patronus::api
