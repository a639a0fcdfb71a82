// The keys of the system that most requests depend on, decoded: tokens, groups, the settings of namespaces,
// and those of the cluster. It follows these keys and has no rows of its own. It decides who may use a
// namespace, for the node that takes a request and again for apply().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/accounts/api_token.h"
#include "core/state/kv/lease_ops.h"
#include "core/state/rights/cluster_settings.h"
#include "core/state/rights/namespace_settings.h"
#include "core/state/rights/role.h"

namespace patronus {

[[nodiscard]] inline bool is_in_registry(std::string_view ns) {
  return ns == kApiTokenNamespace || ns == kGroupNamespace || ns == kSettingsNamespace ||
         ns == kConfigNamespace;
}

// A user or program that is known. Valid until the next entry.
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

class Registry {
 public:
  template <typename T>
  using ByName = std::map<std::string, T, std::less<>>;

  // A key of the system has this value; nullopt: it is deleted. A value that makes no sense counts as none.
  void note(std::string_view ns, std::string_view key, std::optional<std::string_view> value);

  // What is scarce is shared among applications: tokens with the same Redis name or etcd namespace are one,
  // and any other token or user is one by itself. Valid as long as the id, and until the next entry.
  [[nodiscard]] std::string_view application_of(std::string_view id) const;
  // Null if there is none. Valid until the next entry.
  [[nodiscard]] const ApiToken* token(std::string_view id) const;
  [[nodiscard]] const Group* group(std::string_view name) const;
  // The defaults for a namespace that has no settings.
  [[nodiscard]] const NamespaceSettings& settings(std::string_view ns) const;
  [[nodiscard]] const ByName<ApiToken>& tokens() const { return tokens_; }
  [[nodiscard]] const ByName<Group>& groups() const { return groups_; }
  [[nodiscard]] const ByName<NamespaceSettings>& configured() const { return settings_; }
  // The cluster's quota.
  [[nodiscard]] size_t quota() const;
  [[nodiscard]] const ClusterSettings& cluster_settings() const { return cluster_settings_; }
  // Rises whenever a key of kConfigNamespace changes. It differs between processes.
  [[nodiscard]] uint64_t config_changes() const { return config_changes_; }
  // What the namespace may use; nullopt: only the cluster's quota limits it.
  [[nodiscard]] std::optional<size_t> quota_of(const NamespaceSettings& settings) const;

  [[nodiscard]] bool is_in_group(std::string_view user, std::string_view group) const;
  // In ascending order.
  [[nodiscard]] std::vector<std::string_view> groups_of(std::string_view user) const;

  // For a namespace of clients.
  [[nodiscard]] Permission permission(const Principal& who, Action action, std::string_view ns) const;
  [[nodiscard]] bool permits(const Principal& who, Action action, std::string_view ns) const {
    return permission(who, action, ns) == Permission::kGiven;
  }
  // By its role or by any grant. Leases belong to no namespace, and need this.
  [[nodiscard]] bool permits_anywhere(const Principal& who, Action action) const;
  [[nodiscard]] LeaseScope scope_of(const Principal& who) const;
  [[nodiscard]] bool covers(const Principal& who, const LeaseScope& scope) const;

 private:
  [[nodiscard]] bool is_granted(const Principal& who, Action action, const NamespaceSettings& settings) const;

  ByName<ApiToken> tokens_;
  ByName<Group> groups_;
  ByName<NamespaceSettings> settings_;
  ClusterSettings cluster_settings_;
  std::optional<size_t> quota_;
  uint64_t config_changes_ = 0;
};

}  // namespace patronus
