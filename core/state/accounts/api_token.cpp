#include "core/state/accounts/api_token.h"

#include <algorithm>

#include "core/base/number_text.h"

namespace patronus {

std::string redis_database(std::string_view first, int64_t number) {
  return number == 0 ? std::string(first) : std::string(first) + "-" + std::to_string(number);
}

bool ApiToken::names(std::string_view ns) const {
  if (std::ranges::find(namespaces, ns) != namespaces.end()) return true;
  if (!etcd_namespace.empty() && ns == etcd_namespace) return true;
  if (redis_namespace.empty() || !ns.starts_with(redis_namespace)) return false;
  ns.remove_prefix(redis_namespace.size());
  if (ns.empty()) return true;
  const int64_t database = ns.starts_with('-') ? exact_number(ns.substr(1)).value_or(0) : 0;
  return database > 0 && database < limits::kRedisDatabases;
}

}  // namespace patronus
