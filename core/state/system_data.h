// The namespaces in which the system keeps its own keys, and what backups, forks and the audit log do with
// each. Clients can't read or write them. Only BatchOp and apply() itself write them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "core/base/protocol.h"

namespace patronus {

[[nodiscard]] constexpr bool is_system_namespace(std::string_view ns) { return ns.starts_with('_'); }

struct SystemData {
  enum class Holds : uint8_t {
    kNoSecrets,
    kCredentials,     // what a token or a code is checked against
    kWrappedSecrets,  // encrypted with the cluster secret; io/services/settings/wrapped_secrets.cpp lists
                      // them
  };
  // Where this data comes from when a lost cluster is restored from Litestream's copies. A restore into a
  // running cluster changes no system data, except the settings of the namespaces that it restores.
  enum class Restore : uint8_t {
    kFromDatabase,  // it decides who has access, so it must be as recent as the users (kv/access_keys.h)
    kFromSnapshot,
  };
  enum class Fork : uint8_t { kForked, kNotForked };
  enum class Audit : uint8_t { kAudited, kNotAudited };  // its batches; audit_batch() describes them

  // No parameter has a default, so the author of a new row must choose each value.
  consteval SystemData(std::string_view ns, protocol::Version first, Holds content, Restore on_restore,
                       Fork on_fork, Audit in_audit)
      : name(ns), since(first), holds(content), restore(on_restore), fork(on_fork), audit(in_audit) {}

  std::string_view name;
  protocol::Version since;  // the highest cluster version of the first release that wrote it
  Holds holds;
  Restore restore;
  Fork fork;
  Audit audit;
};

// In ascending order.
inline constexpr auto kSystemData = [] {
  using enum SystemData::Holds;
  using enum SystemData::Restore;
  using enum SystemData::Fork;
  using enum SystemData::Audit;
  return std::to_array<SystemData>({
      // Applications.
      {"_apps", 3, kNoSecrets, kFromDatabase, kNotForked, kAudited},
      // What each backup target should hold, and the fingerprint of the recovery kit.
      {"_archives", 4, kNoSecrets, kFromSnapshot, kNotForked, kNotAudited},
      // The address at which the load balancer serves Redis clients.
      {"_balancer", 3, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The quota that the voters' memory can serve, while that is less than the setting.
      {"_capacity", 5, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // Namespaces that are private without settings (Closure).
      {"_closed", 5, kNoSecrets, kFromDatabase, kNotForked, kNotAudited},
      // The cluster's settings, its secret's record, its identity provider and its backup targets.
      {"_config", 2, kWrappedSecrets, kFromDatabase, kNotForked, kAudited},
      // Nodes whose log contradicts the leader (members/contradictions.h).
      {"_contradictions", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // A login of a device for each code, until that expires.
      {"_device-codes", 2, kCredentials, kFromSnapshot, kForked, kNotAudited},
      // Nodes whose state differs from that of the others (members/divergences.h).
      {"_divergences", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // Where etcd's clients reach each member, by its id.
      {"_etcd_addresses", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The revisions and lease ids that etcd's clients see after an import, by namespace.
      {"_etcd_numbering", 4, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The history of findings and alarms.
      {"_events", 3, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // Groups of users.
      {"_groups", 2, kNoSecrets, kFromDatabase, kNotForked, kAudited},
      // Tokens of machines that join, the authority that signs their certificates, and the load balancers'
      // keys.
      {"_join", 1, kWrappedSecrets, kFromDatabase, kNotForked, kNotAudited},
      // Leases.
      {"_leases", 1, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // Locks with their waiters.
      {"_locks", 1, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The codes that logins to applications have used, and the logout tokens of the provider.
      {"_login-codes", 1, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The settings of namespaces.
      {"_namespaces", 2, kNoSecrets, kFromDatabase, kNotForked, kAudited},
      // Targets of notifications, and what they have received. A fork lists them, and sends nothing.
      {"_notifications", 3, kWrappedSecrets, kFromSnapshot, kForked, kNotAudited},
      // Where Redis clients reach each voter, by its id.
      {"_redis_addresses", 3, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // For each application of Redis clients, the letters of notify-keyspace-events.
      {"_redis_events", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // What processes hold for Redis clients (redis/holdings.h).
      {"_redis_held", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The processes that hold data for Redis clients.
      {"_redis_holders", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // An index of `_redis_held`.
      {"_redis_index", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The scripts of Redis clients.
      {"_redis_scripts", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // Where each member has its Sentinel port, by its id.
      {"_sentinel_addresses", 4, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // The ids of the tickets that WebSockets have used.
      {"_socket-tickets", 1, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // For each token that was used, the time in milliseconds, in decimal digits.
      {"_token_uses", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // API tokens.
      {"_tokens", 1, kCredentials, kFromDatabase, kNotForked, kAudited},
      // An operator's hold of an upgrade, and what an upgrade has exempted (rights/exemptions.h).
      {"_upgrade", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
      // All usernames that were ever given (accounts/usernames.h).
      {"_usernames", 4, kNoSecrets, kFromDatabase, kNotForked, kNotAudited},
      // Each member's zone, by its id, so that it is known while the member is down.
      {"_zones", 2, kNoSecrets, kFromSnapshot, kForked, kNotAudited},
  });
}();

// Null for a client's namespace, and for one that only a later release knows.
[[nodiscard]] constexpr const SystemData* system_data(std::string_view ns) {
  if (!is_system_namespace(ns)) return nullptr;
  for (const SystemData& row : kSystemData) {
    if (row.name == ns) return &row;
  }
  return nullptr;
}

// A name without a row doesn't compile.
consteval std::string_view listed_namespace(std::string_view ns) { return system_data(ns)->name; }

inline constexpr std::string_view kApplicationNamespace = listed_namespace("_apps");
inline constexpr std::string_view kArchiveNamespace = listed_namespace("_archives");
inline constexpr std::string_view kBalancerNamespace = listed_namespace("_balancer");
inline constexpr std::string_view kCapacityNamespace = listed_namespace("_capacity");
inline constexpr std::string_view kClosureNamespace = listed_namespace("_closed");
inline constexpr std::string_view kConfigNamespace = listed_namespace("_config");
inline constexpr std::string_view kContradictionNamespace = listed_namespace("_contradictions");
inline constexpr std::string_view kDeviceCodes = listed_namespace("_device-codes");
inline constexpr std::string_view kDivergenceNamespace = listed_namespace("_divergences");
inline constexpr std::string_view kEtcdAddressNamespace = listed_namespace("_etcd_addresses");
inline constexpr std::string_view kEtcdNumberingNamespace = listed_namespace("_etcd_numbering");
inline constexpr std::string_view kEventNamespace = listed_namespace("_events");
inline constexpr std::string_view kGroupNamespace = listed_namespace("_groups");
inline constexpr std::string_view kJoinNamespace = listed_namespace("_join");
inline constexpr std::string_view kLeaseNamespace = listed_namespace("_leases");
inline constexpr std::string_view kLockNamespace = listed_namespace("_locks");
inline constexpr std::string_view kUsedCodes = listed_namespace("_login-codes");
inline constexpr std::string_view kSettingsNamespace = listed_namespace("_namespaces");
inline constexpr std::string_view kNotificationNamespace = listed_namespace("_notifications");
inline constexpr std::string_view kRedisAddressNamespace = listed_namespace("_redis_addresses");
inline constexpr std::string_view kKeyEventsNamespace = listed_namespace("_redis_events");
inline constexpr std::string_view kHeldNamespace = listed_namespace("_redis_held");
inline constexpr std::string_view kHoldersNamespace = listed_namespace("_redis_holders");
inline constexpr std::string_view kIndexNamespace = listed_namespace("_redis_index");
inline constexpr std::string_view kScriptsNamespace = listed_namespace("_redis_scripts");
inline constexpr std::string_view kSentinelAddressNamespace = listed_namespace("_sentinel_addresses");
inline constexpr std::string_view kUsedTickets = listed_namespace("_socket-tickets");
inline constexpr std::string_view kTokenUseNamespace = listed_namespace("_token_uses");
inline constexpr std::string_view kApiTokenNamespace = listed_namespace("_tokens");
inline constexpr std::string_view kUpgradeNamespace = listed_namespace("_upgrade");
inline constexpr std::string_view kUsernameNamespace = listed_namespace("_usernames");
inline constexpr std::string_view kZoneNamespace = listed_namespace("_zones");

}  // namespace patronus
