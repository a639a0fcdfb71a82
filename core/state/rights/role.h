// The roles of users and tokens.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/protocol.h"

namespace patronus {

namespace protocol {
// Programs' namespaces are private, and access ends with what it derives from (rights/consequences.h).
inline constexpr Version kClosedAccess = 5;
}  // namespace protocol

// A member may log in to applications, and use what grants give it. Viewers, operators and administrators
// each may do everything that the role before may do.
enum class UserRole : uint8_t { kViewer = 1, kOperator = 2, kAdmin = 3, kMember = 4 };

[[nodiscard]] constexpr bool includes(UserRole role, UserRole needed) {
  if (needed == UserRole::kMember) return true;
  return role != UserRole::kMember && static_cast<uint8_t>(role) >= static_cast<uint8_t>(needed);
}
// The numbers are those of the formats, and not in the order of rights.
bool operator<(UserRole, UserRole) = delete;
bool operator<=(UserRole, UserRole) = delete;
bool operator>(UserRole, UserRole) = delete;
bool operator>=(UserRole, UserRole) = delete;

[[nodiscard]] inline std::string_view role_text(UserRole role) {
  static constexpr std::string_view kTexts[] = {"", "viewer", "operator", "admin", "member"};
  return kTexts[static_cast<size_t>(role)];
}

[[nodiscard]] UserRole last_role_of(const auto& ar) {
  return ar.has(protocol::kNamespaces) ? UserRole::kMember : UserRole::kAdmin;
}
void serialize_role(auto& ar, UserRole& role) {
  ar(role, last_role_of(ar));
  if (role == UserRole::kMember) ar.needs(protocol::kNamespaces);
}

}  // namespace patronus
