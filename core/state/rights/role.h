// The roles of users and tokens.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/protocol.h"

namespace patronus {

namespace protocol {
// From this version on, the namespaces of API tokens are private, and access ends with the user or group that
// it derives from (rights/consequences.h).
inline constexpr Version kClosedAccess = 5;
}  // namespace protocol

// The order of rights is kMember, kViewer, kOperator, kAdmin; each role includes the previous roles. A member
// may only log in to applications and use what grants allow.
enum class UserRole : uint8_t { kViewer = 1, kOperator = 2, kAdmin = 3, kMember = 4 };

[[nodiscard]] constexpr bool includes(UserRole role, UserRole needed) {
  if (needed == UserRole::kMember) return true;
  return role != UserRole::kMember && static_cast<uint8_t>(role) >= static_cast<uint8_t>(needed);
}
// The numbers are fixed by the stored formats and don't follow the order of rights. Use includes() to compare
// roles.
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
