#include "core/state/rights/registry.h"

#include <algorithm>
#include <utility>

#include "core/base/archive.h"
#include "core/base/ceiling.h"
#include "core/base/limits.h"
#include "core/base/mutant.h"
#include "core/base/number_text.h"

namespace patronus {
namespace {

template <typename T>
void follow(Registry::ByName<T>& all, std::string_view key, std::optional<std::string_view> value) {
  if (std::optional<T> decoded = value ? deserialized<T>(*value) : std::nullopt) {
    all.insert_or_assign(std::string(key), std::move(*decoded));
  } else {
    all.erase(std::string(key));
  }
}

template <typename T>
const T* find_in(const Registry::ByName<T>& all, std::string_view name) {
  const auto at = all.find(name);
  return at == all.end() ? nullptr : &at->second;
}

bool role_permits(const Principal& who, Action action) {
  return includes(who.role, action == Action::kRead ? UserRole::kViewer : UserRole::kOperator);
}

}  // namespace

void Registry::note(std::string_view ns, std::string_view key, std::optional<std::string_view> value) {
  if (const ApiToken* deleted = ns == kApiTokenNamespace && !value ? token(key) : nullptr) {
    constexpr size_t kDeletedTokensKept = 256;
    if (deleted_tokens_.size() == kDeletedTokensKept) deleted_tokens_.pop_front();
    deleted_tokens_.emplace_back(key, application_of(*deleted));
  }
  if (ns == kApiTokenNamespace) follow(tokens_, key, value);
  if (ns == kClosureNamespace) follow(closures_, key, value);
  if (ns == kGroupNamespace) follow(groups_, key, value);
  if (ns == kEtcdNumberingNamespace) follow(etcd_numberings_, key, value);
  if (ns == kCapacityNamespace && key == kCapacityKey) {
    const int64_t bytes = exact_number(value.value_or("")).value_or(0);
    capacity_ = bytes > 0 ? static_cast<size_t>(bytes) : SIZE_MAX;
  }
  if (ns == kApplicationNamespace) note_application(key, value);
  if (ns == kSettingsNamespace) {
    follow(settings_, key, value);
    derive_settings(key);
  }
  if (ns != kConfigNamespace) return;
  ++config_changes_;
  if (key != kClusterSettingsKey) return;
  cluster_settings_ = deserialized<ClusterSettings>(value.value_or("")).value_or(ClusterSettings{});
  quota_ = quota_set_in(cluster_settings_);
}

std::string_view Registry::application_of_deleted(std::string_view id) const {
  const auto found =
      std::ranges::find_if(deleted_tokens_, [&](const auto& entry) { return entry.first == id; });
  return found == deleted_tokens_.end() ? std::string_view() : found->second;
}

std::optional<size_t> quota_set_in(const ClusterSettings& settings) {
  const std::string* text = settings.find(kQuotaSetting);
  const auto bytes = static_cast<size_t>(text == nullptr ? 0 : exact_number(*text).value_or(0));
  return bytes > 0 && bytes <= limits::kQuotaBytesMax ? std::optional(bytes) : std::nullopt;
}

const ApiToken* Registry::token(std::string_view id) const { return find_in(tokens_, id); }

std::vector<std::string> Registry::tokens_created_by(std::string_view user) const {
  std::map<std::string_view, std::vector<std::string>> by_creator;
  for (const auto& [id, stored] : tokens_) by_creator[stored.created_by].push_back(id);
  std::vector<std::string> ids = std::exchange(by_creator[user], {});
  for (size_t at = 0; at < ids.size(); ++at) {
    const auto made = by_creator.find(ids[at]);
    if (made == by_creator.end()) continue;
    ids.insert(ids.end(), made->second.begin(), made->second.end());
    by_creator.erase(made);
  }
  return ids;
}

std::string_view Registry::user_behind(std::string_view id) const {
  for (size_t left = tokens_.size(); left > 0 && token(id) != nullptr; --left) id = token(id)->created_by;
  return id;
}

const Application* Registry::application(std::string_view name) const { return find_in(applications_, name); }

const Group* Registry::group(std::string_view name) const { return find_in(groups_, name); }

const NamespaceSettings& Registry::settings(std::string_view ns) const {
  static const NamespaceSettings kOpen;
  static const NamespaceSettings kClosed{.is_private = true};
  static const NamespaceSettings kClosedByUpgrade{.is_private = true, .admits_earlier_tokens = true};
  if (const InEffect* found = find_in(in_effect_, ns)) return found->settings;
  const Closure* closure = closure_of(ns);
  return closure == nullptr ? kOpen : closure->admits_earlier_tokens ? kClosedByUpgrade : kClosed;
}

const Closure* Registry::closure_of(std::string_view ns) const {
  if (const Closure* own = find_in(closures_, ns)) return own;
  const std::string_view first = first_database_of(ns);
  const Closure* shared = first.empty() ? nullptr : find_in(closures_, first);
  return shared != nullptr && shared->has_databases ? shared : nullptr;
}

const EtcdNumbering& Registry::etcd_numbering(std::string_view ns) const {
  static const EtcdNumbering kPlain;
  const EtcdNumbering* found = find_in(etcd_numberings_, ns);
  return found == nullptr ? kPlain : *found;
}

size_t Registry::configured_quota() const {
  return quota_.value_or(CEILING(kStateBytes, limits::kStateBytesMax));
}

// A namespace that evicts is always full. Without a quota of its own, it gets a fixed share of the cluster's
// quota, so it can't take all the space.
std::optional<size_t> Registry::quota_of(const NamespaceSettings& settings) const {
  if (settings.quota_bytes || settings.eviction == Eviction::kNone) return settings.quota_bytes;
  return quota() / limits::kEvictingShare;
}

bool Registry::is_in_group(std::string_view user, std::string_view name) const {
  const Group* found = group(name);
  return found != nullptr && std::binary_search(found->users.begin(), found->users.end(), user);
}

std::vector<std::string_view> Registry::groups_of(std::string_view user) const {
  std::vector<std::string_view> names;
  for (const auto& [name, members] : groups_) {
    if (std::binary_search(members.users.begin(), members.users.end(), user)) names.emplace_back(name);
  }
  return names;
}

bool Registry::is_granted(const Principal& who, Action action, const NamespaceSettings& settings) const {
  // A grant gives a token no more than its creator has.
  if (who.token != nullptr && who.token->cap) {
    if (who.token->is_suspended()) return false;
    const Principal creator{who.token->created_by, *who.token->cap->creator_role};
    if (!is_granted(creator, action, settings) &&
        by_role(creator, action, "", settings) != Permission::kGiven)
      return false;
  }
  return std::ranges::any_of(settings.grants, [&](const Grant& grant) {
    if (grant.access < action && !MUTANT(kGrantWritesToReaders)) return false;
    if (who.token != nullptr) return grant.kind == Grantee::kToken && grant.name == who.id;
    return grant.kind == Grantee::kGroup ? is_in_group(who.id, grant.name)
                                         : grant.kind == Grantee::kUser && grant.name == who.id;
  });
}

Permission Registry::permission(const Principal& who, Action action, std::string_view ns) const {
  const NamespaceSettings& own = settings(ns);
  return is_granted(who, action, own) ? Permission::kGiven : by_role(who, action, ns, own);
}

Permission Registry::permission_by_role(const Principal& who, Action action, std::string_view ns) const {
  return by_role(who, action, ns, settings(ns));
}

Permission Registry::by_role(const Principal& who, Action action, std::string_view ns,
                             const NamespaceSettings& settings) {
  const bool is_admitted = who.is_limited() || who.role == UserRole::kAdmin ||
                           (settings.admits_earlier_tokens && who.token != nullptr && who.token->is_earlier);
  if (settings.is_private && !is_admitted && !MUTANT(kIgnorePrivate)) return Permission::kPrivate;
  if (!role_permits(who, action)) return Permission::kNeedsRole;
  return !who.is_limited() || who.token->names(ns) ? Permission::kGiven : Permission::kOutsideToken;
}

bool Registry::permits_anywhere(const Principal& who, Action action) const {
  return role_permits(who, action) || std::ranges::any_of(settings_, [&](const auto& pair) {
           return is_granted(who, action, pair.second);
         });
}

LeaseScope Registry::scope_of(const Principal& who) const {
  LeaseScope scope{std::string(who.id), false, {}};
  if (!role_permits(who, Action::kWrite)) {
    const auto first = std::ranges::find_if(
        settings_, [&](const auto& pair) { return is_granted(who, Action::kWrite, pair.second); });
    if (first != settings_.end()) scope.owner = first->first;
    return scope;
  }
  scope.is_open = !who.is_limited();
  if (scope.is_open) return scope;
  scope.namespaces = who.token->namespaces;
  if (!who.token->redis_namespace.empty()) scope.namespaces.push_back(who.token->redis_namespace);
  if (!who.token->etcd_namespace.empty()) scope.namespaces.push_back(who.token->etcd_namespace);
  scope.owner = scope.namespaces.front();
  return scope;
}

bool Registry::covers(const Principal& who, const LeaseScope& scope) const {
  if (who.id == scope.creator || MUTANT(kIgnoreLeaseScope)) return true;
  if (scope.namespaces.empty())
    return !who.is_limited() && includes(who.role, scope.is_open ? UserRole::kOperator : UserRole::kAdmin);
  return std::ranges::all_of(scope.namespaces,
                             [&](const std::string& ns) { return permits(who, Action::kWrite, ns); });
}

}  // namespace patronus
