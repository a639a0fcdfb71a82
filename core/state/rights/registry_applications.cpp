// What follows from the applications: who owns a namespace or host, and which settings are in effect.
#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/archive.h"
#include "core/base/assert.h"
#include "core/base/mutant.h"
#include "core/state/rights/registry.h"

namespace patronus {
namespace {

// While the keys of a restore follow the present ones, two applications can claim a name for a moment.
void release(Registry::ByName<std::string>& owners, const std::string& claimed, std::string_view name) {
  if (const auto at = owners.find(claimed); at != owners.end() && at->second == name) owners.erase(at);
}

std::string_view owner_in(const Registry::ByName<std::string>& owners, std::string_view claimed) {
  const auto at = owners.find(claimed);
  return at == owners.end() ? std::string_view() : at->second;
}

bool has_own_budget(const NamespaceSettings& own) {
  return own.quota_bytes || own.eviction == Eviction::kExpiring || own.eviction == Eviction::kOldest;
}

}  // namespace

void Registry::note_application(std::string_view name, std::optional<std::string_view> value) {
  if (const auto at = applications_.find(name); at != applications_.end()) {
    const Application former = std::move(at->second);
    applications_.erase(at);
    for (const LoginHost& login : former.hosts) release(hosts_, login.host, name);
    for (const std::string& ns : former.namespaces(name)) {
      release(owners_, ns, name);
      if (!owners_.contains(ns)) derive(ns, nullptr, nullptr);
    }
  }
  std::optional<Application> decoded = value ? deserialized<Application>(*value) : std::nullopt;
  if (!decoded) return;
  for (const LoginHost& login : decoded->hosts) hosts_[login.host] = name;
  for (const std::string& ns : decoded->namespaces(name)) owners_[ns] = name;
  applications_.emplace(name, std::move(*decoded));
  derive_application(name);
}

void Registry::derive_settings(std::string_view ns) {
  const std::string_view owner = owner_of(ns);
  owner.empty() ? derive(ns, nullptr, nullptr) : derive_application(owner);
}

void Registry::derive_application(std::string_view name) {
  PATRONUS_INVARIANT(application(name) != nullptr, "the owner of a namespace is a stored application");
  const Application& owner = *application(name);
  const auto pool = std::make_shared<Pool>(Pool{std::string(name), owner.quota_bytes, owner.eviction, {}});
  const bool has_budget = owner.quota_bytes || owner.eviction != Eviction::kNone;
  for (const std::string& ns : owner.namespaces(name)) {
    if (owner_of(ns) != name) continue;
    const auto own = settings_.find(ns);
    const bool joins = has_budget && (own == settings_.end() || !has_own_budget(own->second));
    if (joins) pool->namespaces.push_back(ns);
    derive(ns, &owner, joins ? pool : nullptr);
  }
}

void Registry::derive(std::string_view ns, const Application* owner, std::shared_ptr<const Pool> pool) {
  const auto own = settings_.find(ns);
  if (own == settings_.end() && owner == nullptr) return void(in_effect_.erase(std::string(ns)));
  NamespaceSettings settings =
      own != settings_.end() ? own->second : NamespaceSettings{.is_private = !MUTANT(kOpenApplications)};
  if (owner != nullptr && !settings.history_bytes) settings.history_bytes = owner->history_bytes;
  if (settings.eviction == Eviction::kNever) {
    settings.eviction = Eviction::kNone;
  } else if (pool != nullptr) {
    settings.eviction = pool->eviction;
  }
  in_effect_.insert_or_assign(std::string(ns), InEffect{std::move(settings), std::move(pool)});
}

Budget Registry::budget_of(std::string_view ns) const {
  const auto at = in_effect_.find(ns);
  if (at == in_effect_.end()) return {ns};
  const auto& [settings, pool] = at->second;
  Budget budget = pool == nullptr
                      ? Budget{ns, settings.quota_bytes, settings.eviction}
                      : Budget{pool->application, pool->quota_bytes, pool->eviction, pool->namespaces};
  if (budget.quota || budget.eviction == Eviction::kNone) return budget;
  budget.quota = quota_of({.eviction = budget.eviction});
  budget.tolerated = configured_quota() / limits::kEvictingShare - *budget.quota;
  return budget;
}

std::string_view Registry::owner_of(std::string_view ns) const { return owner_in(owners_, ns); }

std::string_view Registry::application_at(std::string_view host) const { return owner_in(hosts_, host); }

const LoginHost* Registry::login_host(std::string_view host) const {
  const Application* owner = application(application_at(host));
  return owner == nullptr ? nullptr : &*std::ranges::find(owner->hosts, host, &LoginHost::host);
}

std::string_view Registry::application_of(const ApiToken& token) const {
  if (!token.redis_namespace.empty()) return token.redis_namespace;
  if (token.etcd_namespace.empty())
    return token.namespaces.size() == 1 ? owner_of(token.namespaces.front()) : std::string_view();
  const std::string_view owner = owner_of(token.etcd_namespace);
  return owner.empty() ? token.etcd_namespace : owner;
}

std::string_view Registry::application_of(std::string_view id) const {
  const ApiToken* found = token(id);
  const std::string_view name = found == nullptr ? std::string_view() : application_of(*found);
  return name.empty() ? id : name;
}

std::vector<std::string> Registry::tokens_of(std::string_view application) const {
  std::vector<std::string> ids;
  for (const auto& [id, token] : tokens_) {
    if (application_of(token) == application) ids.push_back(id);
  }
  return ids;
}

}  // namespace patronus
