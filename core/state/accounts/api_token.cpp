#include "core/state/accounts/api_token.h"

#include <algorithm>

#include "core/base/number_text.h"

namespace patronus {

std::string redis_database(std::string_view first, int64_t number) {
  return number == 0 ? std::string(first) : std::string(first) + "-" + std::to_string(number);
}

std::string_view first_database_of(std::string_view ns) {
  const size_t dash = ns.rfind('-');
  const int64_t number = dash == std::string_view::npos ? 0 : exact_number(ns.substr(dash + 1)).value_or(0);
  return number > 0 && number < limits::kRedisDatabases ? ns.substr(0, dash) : std::string_view();
}

void ApiToken::follow(std::optional<UserRole> creator_role) {
  role = full_role();
  cap.reset();
  if (creator_role == UserRole::kAdmin) return;
  cap = {role, creator_role};
  is_earlier = false;
  if (const UserRole most = creator_role.value_or(UserRole::kMember); !includes(most, role)) role = most;
}

bool ApiToken::names(std::string_view ns) const {
  if (std::ranges::find(namespaces, ns) != namespaces.end()) return true;
  if (!etcd_namespace.empty() && ns == etcd_namespace) return true;
  return !redis_namespace.empty() && (ns == redis_namespace || first_database_of(ns) == redis_namespace);
}

}  // namespace patronus
