#include "io/contract/accounts/group_name.h"

#include "core/base/limits.h"
#include "core/base/types.h"

namespace patronus::api {

std::optional<std::string> group_name_fault(std::string_view name) {
  const bool fits = !name.empty() && name.size() <= limits::kGroupNameBytesMax;
  if (fits && is_alphanumeric(name, "-_.") && is_alphanumeric(name.substr(0, 1), "")) return std::nullopt;
  return "a group name must consist of 1 to " + std::to_string(limits::kGroupNameBytesMax) +
         " letters, digits, '-', '_' or '.', and must start with a letter or digit";
}

}  // namespace patronus::api
