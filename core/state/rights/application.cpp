#include "core/state/rights/application.h"

#include <algorithm>

#include "core/base/archive.h"
#include "core/state/accounts/api_token.h"

namespace patronus {

std::vector<std::string> Application::namespaces(std::string_view name) const {
  std::vector<std::string> all;
  const int64_t databases = has_redis ? limits::kRedisDatabases : 1;
  all.reserve(static_cast<size_t>(databases) + 1);
  for (int64_t number = 0; number < databases; ++number) all.push_back(redis_database(name, number));
  if (!etcd_namespace.empty() && std::ranges::count(all, etcd_namespace) == 0) all.push_back(etcd_namespace);
  std::ranges::sort(all);
  return all;
}

std::vector<std::string> namespaces_of_application(std::string_view name, std::string_view value) {
  const std::optional<Application> application = deserialized<Application>(value);
  return application ? application->namespaces(name) : std::vector<std::string>();
}

bool closes_namespaces(std::string_view ns) { return ns == kApplicationNamespace || ns == kClosureNamespace; }

std::vector<std::string> namespaces_closed_by(std::string_view ns, std::string_view key,
                                              std::string_view value) {
  if (ns == kApplicationNamespace) return namespaces_of_application(key, value);
  const std::optional<Closure> closure =
      ns == kClosureNamespace ? deserialized<Closure>(value) : std::nullopt;
  return closure ? Application{closure->has_databases}.namespaces(key) : std::vector<std::string>();
}

}  // namespace patronus
