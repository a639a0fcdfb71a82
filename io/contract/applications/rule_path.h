// The paths of applications' login rules.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace patronus::api {

// Whether some programs give this character a meaning in a decoded path: "/", "\", ";", "?", "#", "%" and
// control characters.
[[nodiscard]] bool is_path_syntax(char c);

// Gives the path its stored form: decoded, with a slash at the beginning and none at the end. "admin/",
// "/admin/*" and "/%61dmin" all become "/admin". If no rule can have the path, returns why and leaves it as
// it is.
[[nodiscard]] std::optional<std::string> normalize_rule_path(std::string& path);

}  // namespace patronus::api
