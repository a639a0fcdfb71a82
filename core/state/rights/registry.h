// A decoded cache of the system keys that most requests need: applications, tokens, groups, and the settings
// of namespaces and of the cluster. It is updated when these keys change, and has no rows of its own. It
// decides who may use a namespace, both on the node that receives a request and again in apply().
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/accounts/api_token.h"
#include "core/state/etcd/numbering.h"
#include "core/state/kv/leases/lease_ops.h"
#include "core/state/rights/application.h"
#include "core/state/rights/cluster_settings.h"
#include "core/state/rights/namespace_settings.h"
#include "core/state/rights/role.h"

namespace patronus {

// An authenticated user or API token. Valid until the next entry.
struct Principal {
  std::string_view id;
  UserRole role = UserRole::kMember;
  const ApiToken* token = nullptr;  // null for a user

  [[nodiscard]] bool is_limited() const { return token != nullptr && token->is_limited(); }
};

enum class Permission : uint8_t {
  kGiven,
  kNeedsRole,     // viewer to read, operator to write
  kOutsideToken,  // the token is limited to other namespaces
  kPrivate,
};

// The only key of kCapacityNamespace. Its value is a decimal number.
inline constexpr std::string_view kCapacityKey = "quota";

// The cluster's quota; nullopt: the default one.
[[nodiscard]] std::optional<size_t> quota_set_in(const ClusterSettings& settings);

// A quota and its eviction policy, for one namespace or for several namespaces of an application together.
// Valid until the next entry, and as long as the name passed to budget_of().
struct Budget {
  std::string_view name;             // of the namespace or application
  std::optional<size_t> quota = {};  // nullopt: only the cluster's quota limits it
  Eviction eviction = Eviction::kNone;
  std::span<const std::string> namespaces = {};  // in ascending order; empty if it is a namespace's own
  // Bytes beyond the quota that are not evicted: when a lack of memory lowers the quota, no keys are deleted
  // for that.
  size_t tolerated = 0;

  [[nodiscard]] bool is_shared() const { return !namespaces.empty(); }
  [[nodiscard]] bool covers(std::string_view ns) const {
    return is_shared() ? std::binary_search(namespaces.begin(), namespaces.end(), ns) : ns == name;
  }
};

class Registry {
 public:
  template <typename T>
  using ByName = std::map<std::string, T, std::less<>>;

  // Call this when a system key changes; `value` is nullopt if the key was deleted. An invalid value counts
  // as deleted.
  void note(std::string_view ns, std::string_view key, std::optional<std::string_view> value);

  // Returns the name of the application that a token or user belongs to, for sharing resources fairly. Tokens
  // with the same Redis name or etcd namespace form one application, together with tokens that are limited to
  // one of its namespaces. Any other token or user is its own application, named by its id. The result is
  // valid as long as `id`, and until the next entry.
  [[nodiscard]] std::string_view application_of(std::string_view id) const;
  // Returns an empty name for a token that is its own application.
  [[nodiscard]] std::string_view application_of(const ApiToken& token) const;
  // Returns the ids of the application's tokens, in ascending order. It scans all tokens.
  [[nodiscard]] std::vector<std::string> tokens_of(std::string_view application) const;
  // The ids of the tokens that this user has created, also through other tokens that still exist. It looks at
  // all tokens.
  [[nodiscard]] std::vector<std::string> tokens_created_by(std::string_view user) const;
  // The id of the user on whose behalf this user or token acts; empty for a token of the system.
  [[nodiscard]] std::string_view user_behind(std::string_view id) const;
  // These know only applications that are stored, and not those that consist of tokens alone. They return
  // null or an empty name if there is none.
  [[nodiscard]] const ByName<Application>& applications() const { return applications_; }
  [[nodiscard]] const Application* application(std::string_view name) const;
  [[nodiscard]] std::string_view owner_of(std::string_view ns) const;
  [[nodiscard]] const ByName<std::string>& hosts() const { return hosts_; }  // with their applications
  [[nodiscard]] std::string_view application_at(std::string_view host) const;
  [[nodiscard]] const LoginHost* login_host(std::string_view host) const;

  // Null if there is none. Valid until the next entry.
  [[nodiscard]] const ApiToken* token(std::string_view id) const;
  // The application of a token that was deleted; empty if this process doesn't remember one. It is only for
  // diagnosis, since it differs between processes.
  [[nodiscard]] std::string_view application_of_deleted(std::string_view id) const;
  [[nodiscard]] const Group* group(std::string_view name) const;
  // The namespace's effective settings: its own, those inherited from its application, or the defaults. The
  // quota is never inherited; see budget_of().
  [[nodiscard]] const NamespaceSettings& settings(std::string_view ns) const;
  // Null if no closure covers the namespace.
  [[nodiscard]] const Closure* closure_of(std::string_view ns) const;
  // True if the namespace has its own settings or belongs to an application.
  [[nodiscard]] bool has_settings(std::string_view ns) const { return in_effect_.contains(ns); }
  // Calls `visit` with the name and the settings in effect of each such namespace.
  void for_each_settings(const auto& visit) const {
    for (const auto& [ns, effective] : in_effect_) visit(ns, effective.settings);
  }
  // Valid until the next entry.
  [[nodiscard]] const EtcdNumbering& etcd_numbering(std::string_view ns) const;
  // The budget that the namespace's keys count against.
  [[nodiscard]] Budget budget_of(std::string_view ns) const;
  [[nodiscard]] const ByName<ApiToken>& tokens() const { return tokens_; }
  [[nodiscard]] const ByName<Group>& groups() const { return groups_; }
  // The namespaces' own settings, as they are stored.
  [[nodiscard]] const ByName<NamespaceSettings>& configured() const { return settings_; }
  // The cluster's quota: the setting, or what the voters' memory can serve if that is less.
  [[nodiscard]] size_t quota() const { return std::min(configured_quota(), capacity_); }
  [[nodiscard]] size_t configured_quota() const;
  [[nodiscard]] const ClusterSettings& cluster_settings() const { return cluster_settings_; }
  // Rises whenever a key of kConfigNamespace changes. It differs between processes.
  [[nodiscard]] uint64_t config_changes() const { return config_changes_; }
  // The quota that follows from these settings; nullopt if only the cluster's quota applies.
  [[nodiscard]] std::optional<size_t> quota_of(const NamespaceSettings& settings) const;

  [[nodiscard]] bool is_in_group(std::string_view user, std::string_view group) const;
  // The names of the user's groups, in ascending order.
  [[nodiscard]] std::vector<std::string_view> groups_of(std::string_view user) const;

  // Checks access to a client namespace (not to a system namespace).
  [[nodiscard]] Permission permission(const Principal& who, Action action, std::string_view ns) const;
  [[nodiscard]] bool permits(const Principal& who, Action action, std::string_view ns) const {
    return permission(who, action, ns) == Permission::kGiven;
  }
  // Like permission(), but ignores grants.
  [[nodiscard]] Permission permission_by_role(const Principal& who, Action action, std::string_view ns) const;
  // True if the role or any grant allows the action somewhere. Operations on leases need this, since leases
  // belong to no namespace.
  [[nodiscard]] bool permits_anywhere(const Principal& who, Action action) const;
  [[nodiscard]] LeaseScope scope_of(const Principal& who) const;
  [[nodiscard]] bool covers(const Principal& who, const LeaseScope& scope) const;

 private:
  // The namespaces that share their application's budget, because they have no quota or eviction policy of
  // their own.
  struct Pool {
    std::string application;
    std::optional<uint64_t> quota_bytes;
    Eviction eviction = Eviction::kNone;
    std::vector<std::string> namespaces;
  };
  struct InEffect {
    NamespaceSettings settings;
    std::shared_ptr<const Pool> pool;
  };

  // registry_applications.cpp
  void note_application(std::string_view name, std::optional<std::string_view> value);
  // These update `in_effect_`.
  void derive_settings(std::string_view ns);
  void derive_application(std::string_view name);
  void derive(std::string_view ns, const Application* owner, std::shared_ptr<const Pool> pool);

  [[nodiscard]] bool is_granted(const Principal& who, Action action, const NamespaceSettings& settings) const;
  [[nodiscard]] static Permission by_role(const Principal& who, Action action, std::string_view ns,
                                          const NamespaceSettings& settings);

  ByName<ApiToken> tokens_;
  std::deque<std::pair<std::string, std::string>> deleted_tokens_;  // ids and applications, the oldest first
  ByName<Group> groups_;
  ByName<NamespaceSettings> settings_;
  ByName<Closure> closures_;
  ByName<Application> applications_;
  ByName<std::string> owners_;  // applications, by namespace
  ByName<std::string> hosts_;   // applications, by host
  ByName<InEffect> in_effect_;
  ByName<EtcdNumbering> etcd_numberings_;
  ClusterSettings cluster_settings_;
  std::optional<size_t> quota_;
  size_t capacity_ = SIZE_MAX;
  uint64_t config_changes_ = 0;
};

}  // namespace patronus
