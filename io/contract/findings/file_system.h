// File systems on which a node's data isn't safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace patronus::findings {

// `type` is f_type of statfs(2). Returns "other" for an unknown type.
[[nodiscard]] std::string_view file_system_name(int64_t type);

struct FileSystemRisk {
  std::string text;  // continues "the data directory …"
  std::string remedy;
  bool is_unsafe = false;  // acknowledged writes can be lost, so a new cluster is refused
};
[[nodiscard]] std::optional<FileSystemRisk> risk_of_file_system(std::string_view name);

}  // namespace patronus::findings
