#include "io/services/keys/namespace_survey.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/limits.h"
#include "core/state/accounts/api_token.h"
#include "io/contract/findings/quotas.h"
#include "io/contract/limits.h"

namespace patronus::api {
namespace {

NamespaceFigures namespace_stats(const StateView& store, const std::string& name) {
  const Budget budget = store.registry().budget_of(name);
  const Space& space = store.kv().space(name);
  return {.name = name,
          .keys = space.count(),
          .bytes = space.used_bytes(),
          .quota_bytes = budget.is_shared() ? std::nullopt : budget.quota,
          .history_bytes = store.change_log().bytes(name),
          .evicts = budget.eviction != Eviction::kNone,
          .evicted = store.kv().evicted(name)};
}

ApplicationSize size_of_application(const StateView& store, const std::string& name,
                                    const Application& application) {
  const Registry& registry = store.registry();
  ApplicationSize size{
      name, 0, registry.quota_of({.quota_bytes = application.quota_bytes, .eviction = application.eviction}),
      application.eviction != Eviction::kNone};
  store.meter().add(3 * limits::kRedisFindWork);
  if (const Budget budget = registry.budget_of(name); budget.is_shared()) {
    size.bytes = store.kv().used_bytes(budget);
    return size;
  }
  for (const std::string& ns : application.namespaces(name)) {
    store.meter().add(limits::kRedisFindWork);
    const size_t bytes = store.kv().space(ns).used_bytes();
    if (bytes > 0 && (!size.quota_bytes || registry.budget_of(ns).is_shared())) size.bytes += bytes;
  }
  return size;
}

// Whether any non-administrator can read namespaces by role alone, without a grant.
struct RoleReaders {
  bool of_open = false;
  bool of_earlier = false;  // see NamespaceSettings::admits_earlier_tokens
};

RoleReaders role_readers(const StateView& store) {
  const auto reads_by_role = [](UserRole role) {
    return role == UserRole::kViewer || role == UserRole::kOperator;
  };
  const Accounts& accounts = store.accounts();
  store.meter().add(accounts.user_count() * limits::kLookedKeyWork);
  RoleReaders readers{
      std::ranges::any_of(accounts.users_after("", accounts.user_count()),
                          [&](const User* user) { return reads_by_role(user->role) && !user->disabled; })};
  for (const auto& [id, token] : store.registry().tokens()) {
    if (reads_by_role(token.role) && !token.is_limited() && is_usable(token, store.base().stamp))
      readers = {true, readers.of_earlier || token.is_earlier};
  }
  return readers;
}

}  // namespace

std::vector<NamespaceFigures> measured_namespaces(const StateView& store) {
  const auto& configured = store.registry().configured();
  std::vector<const Keys::Spaces::value_type*> others;
  size_t scanned = 0;
  for (const auto& space : store.kv().spaces()) {
    if (++scanned > limits::kNamespacesSurveyed) break;
    if (!is_system_namespace(space.first) && space.second.count() > 0 && !configured.contains(space.first))
      others.push_back(&space);
  }
  store.meter().add((scanned + configured.size()) * limits::kRedisFindWork);
  const auto end =
      others.begin() + static_cast<ptrdiff_t>(std::min(others.size(), limits::kMeasuredNamespaces));
  // Break ties by name, so that successive scrapes select the same namespaces.
  std::partial_sort(others.begin(), end, others.end(), [](const auto* a, const auto* b) {
    const size_t first = a->second.used_bytes();
    const size_t second = b->second.used_bytes();
    return first != second ? first > second : a->first < b->first;
  });
  std::vector<NamespaceFigures> all;
  for (const auto& [name, settings] : configured) all.push_back(namespace_stats(store, name));
  for (auto at = others.begin(); at != end; ++at) all.push_back(namespace_stats(store, (*at)->first));
  return all;
}

std::vector<NamespaceFigures> namespaces_near_quota(const StateView& store) {
  std::vector<NamespaceFigures> found;
  store.meter().add(store.registry().configured().size() * limits::kLookedKeyWork);
  for (const auto& [name, settings] : store.registry().configured()) {
    if (found.size() == limits::kNamespacesInStatusMax) break;
    if (settings.quota_bytes && store.registry().settings(name).eviction == Eviction::kNone &&
        findings::is_quota_near(store.kv().space(name).used_bytes(), *settings.quota_bytes))
      found.push_back(namespace_stats(store, name));
  }
  return found;
}

std::vector<ApplicationSize> application_sizes(const StateView& store) {
  std::vector<ApplicationSize> all;
  for (const auto& [name, application] : store.registry().applications())
    all.push_back(size_of_application(store, name, application));
  return all;
}

std::vector<ApplicationSize> applications_near_quota(const StateView& store) {
  std::vector<ApplicationSize> found;
  for (const auto& [name, application] : store.registry().applications()) {
    if (found.size() == limits::kNamespacesInStatusMax) break;
    if (!application.quota_bytes || application.eviction != Eviction::kNone) continue;
    ApplicationSize size = size_of_application(store, name, application);
    if (findings::is_quota_near(size.bytes, *application.quota_bytes)) found.push_back(std::move(size));
  }
  return found;
}

std::vector<std::string> exposed_namespaces(const StateView& store) {
  std::set<std::string> found;
  std::optional<RoleReaders> readers;
  const auto check_namespace = [&](std::string name) {
    store.meter().add(limits::kLookedKeyWork);
    const NamespaceSettings& settings = store.registry().settings(name);
    if (store.kv().count(name) == 0 || (settings.is_private && !settings.admits_earlier_tokens)) return;
    if (!readers) readers = role_readers(store);
    const bool is_exposed = settings.is_private ? readers->of_earlier : readers->of_open;
    if (is_exposed && found.size() < limits::kNamespacesInStatusMax) found.insert(std::move(name));
  };
  const auto check_databases = [&](std::string_view first) {
    for (int64_t number = 0; number < limits::kRedisDatabases; ++number)
      check_namespace(redis_database(first, number));
  };
  check_namespace(std::string(kSharedEtcdNamespace));
  check_databases(kSharedRedisName);
  for (const auto& [id, token] : store.registry().tokens()) {
    if (!token.redis_namespace.empty()) check_databases(token.redis_namespace);
    if (!token.etcd_namespace.empty()) check_namespace(token.etcd_namespace);
  }
  return {found.begin(), found.end()};
}

std::set<std::string> overlapping_names(const StateView& store, const ApiToken& more) {
  std::set<std::string_view> of_redis{kSharedRedisName, more.redis_namespace};
  std::set<std::string_view> all{more.redis_namespace, more.etcd_namespace};
  for (const auto& [id, token] : store.registry().tokens()) {
    store.meter().add(limits::kRedisFindWork);
    of_redis.insert(token.redis_namespace);
    all.insert({token.redis_namespace, token.etcd_namespace});
  }
  std::set<std::string> found;
  for (const std::string_view name : all) {
    if (const std::string first(first_database_of(name)); !first.empty() && of_redis.contains(first))
      found.insert(std::string(name) + " is also Redis database " +
                   std::string(name.substr(first.size() + 1)) + " of " + first);
  }
  return found;
}

std::vector<std::string> tokens_without_hosts(const StateView& store) {
  std::vector<std::string> names;
  for (const auto& [id, token] : store.registry().tokens()) {
    if (token.role == UserRole::kMember && !token.cap && !token.hosts && !token.is_limited() &&
        !has_expired(token, store.base().stamp))
      names.push_back(token.name);
  }
  return names;
}

}  // namespace patronus::api
