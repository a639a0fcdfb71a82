// The paths of applications' login rules.
#pragma once

#include <optional>
#include <string>

namespace patronus::api {

// Whether some programs give this character a meaning in a decoded path: "/", "\", ";", "?", "#", "%" and
// control characters.
[[nodiscard]] bool is_path_syntax(char c);

// Normalizes the path: percent-decoded, with a leading slash and no trailing slash. "admin/", "/admin/*" and
// "/%61dmin" all become "/admin". If the path is invalid, leaves it unchanged and returns an error message.
[[nodiscard]] std::optional<std::string> normalize_rule_path(std::string& path);

}  // namespace patronus::api
