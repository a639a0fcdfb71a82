// A node's report on its own health, for load balancers and for the other nodes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/node/health/health.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/cluster/experience.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct ComponentReport : ComponentView {
  BODY("Component");
  ROW("name", name);
  ROW("ok", ok);
  ROW("reason", reason);
  ROW("since", since, kTime);
  bool FIELD(excluded, kOptional, "Whether the component is excluded from this check.");
  ROW("tolerated", tolerated, kOptional, "True if the component is failing but the node is still ready.");
  ROW("code", code, kOptional,
      "For the state component: rebuilds, waits, mixed_programs, disputed_before, again or "
      "no_majority.");
};

struct NodeTraffic {
  BODY();
  uint64_t FIELD(requests, "Requests since the process started, excluding health checks and metrics.");
  uint64_t FIELD(errors, "Requests that returned status 500 or higher, except 507.");
  std::vector<uint64_t> FIELD(
      latency,
      "Number of successful requests in each bucket of the request histogram, excluding blocking "
      "requests.");
};

struct MemoryUse {
  BODY("MemoryUse");
  std::map<std::string, uint64_t> FIELD(pools,
                                        "Bytes per pool, as in the patronus_memory_pool_bytes metric.");
  uint64_t FIELD(needed_bytes, "The minimum memory limit that the node needs to serve its current data.");
  uint64_t FIELD(unclaimed_bytes, "Memory available for a restore.");

  [[nodiscard]] uint64_t used_bytes() const {
    uint64_t bytes = 0;
    for (const auto& [name, own] : pools) bytes += own;
    return bytes;
  }
};

// What the uploading node has stored at a backup target. With it, the other nodes need not list the target's
// objects.
struct UploadReport {
  BODY();
  std::string FIELD(target, "A hash of the target's location.");
  Index FIELD(through);
  Index FIELD(first_base);
  Index FIELD(last_base);
  Time FIELD(verified_at, kOptional, "Time of the archive's last verification, if it passed.");
  int64_t FIELD(verified_lease_ms, kOptional, "Lease time of the last verification, whatever its result.");
};

// The part of a replica's report that the leader passes on, since replicas have no links to each other.
struct ShortReport {
  BODY();
  std::string FIELD(zone, kOptional);
  bool FIELD(draining, kOptional);
  std::optional<Index> FIELD(applied_index, kOptional);
  std::optional<uint64_t> FIELD(lag_entries, kOptional);
  std::vector<std::string> FIELD(secrets, kDefaulted,
                                 "Fingerprints of the cluster secrets configured on the node.");
};

struct AuthorityEnd {
  BODY();
  std::string FIELD(name);
  int64_t FIELD(days, "Whole days until it expires; negative once it has expired.");
};

struct Restarts {
  BODY("Restarts");
  uint64_t FIELD(count, "The number of consecutive restarts after a crash.");
  int64_t FIELD(period_seconds, "The time from the first of these restarts to the last.");
};

// Nodes of different releases exchange this report, so a field must never change its meaning.
struct NodeReport : ShortReport {
  BODY("", extends<ShortReport>());
  std::vector<ComponentReport> FIELD(components);
  std::vector<int64_t> FIELD(certificate_ends, "Certificate expiry times, in Unix seconds.");
  std::optional<AuthorityEnd> FIELD(authority, kOptional,
                                    "The first CA in its certificate chains to expire.");
  std::optional<Index> FIELD(authority_step, kOptional, "The revision of its last CA replacement step.");
  std::string FIELD(authority_problem, kOptional, "Why it can't complete the current step.");
  std::string FIELD(lost_files, kOptional, "Data files that disappeared while it was running.");
  std::string FIELD(rebuilt_files, kOptional,
                    "How and why the node rebuilt its data directory within the last hour.");
  std::vector<std::string> FIELD(
      missing_files, kOptional,
      "Configuration, key and secret files that the node read at startup and that no longer exist.");
  std::optional<int64_t> FIELD(revocations_end, kOptional,
                               "When the node's certificate revocation list expires, in Unix seconds.");
  std::optional<int64_t> FIELD(disk_free_bytes, kOptional,
                               "Free space on the disk that holds the data directory.");
  std::optional<int64_t> FIELD(disk_size_bytes, kOptional);
  std::string FIELD(file_system, kOptional, "File system of the data disk, such as ext4.");
  // 0: unknown
  uint64_t FIELD(memory_bytes, kOptional,
                 "The node's memory limit: PATRONUS_MEMORY_LIMIT if set, otherwise the cgroup limit or total "
                 "system memory.");
  std::optional<MemoryUse> FIELD(memory, kOptional);
  bool FIELD(addresses_limited, kOptional,
             "True if the node can't reserve enough address space for more than the default quota; "
             "otherwise omitted.");
  bool FIELD(scripts_unconfined, kOptional,
             "True if the node runs Lua scripts without seccomp because it did so before an upgrade; "
             "otherwise omitted.");
  bool FIELD(scripts_refused, kOptional,
             "True if the node refuses Lua scripts because it lacks seccomp; otherwise omitted.");
  std::vector<std::string> FIELD(
      outdated_proxies, kOptional,
      "Application hosts for which a proxy with outdated configuration files sent a check within the "
      "last hour.");
  bool FIELD(probes_cut_off, kOptional);
  bool FIELD(replica, kOptional);
  std::map<NodeId, ShortReport> FIELD(replicas, kOptional,
                                      "Leader only: part of each replica's report, keyed by replica ID.");
  std::optional<Index> FIELD(compared_index, kOptional,
                             "The index at which the node's state was last compared with the majority.");
  std::string FIELD(process, kOptional, "Changes on every restart.");
  std::optional<int64_t> FIELD(uptime_seconds, kOptional, "Time since the process started.");
  std::optional<Restarts> FIELD(restarts, kOptional, "Present only while the node keeps crashing.");
  std::map<std::string, std::string> FIELD(
      errors, kOptional, "Errors that persist until an operator acts, keyed by the code of their finding.");
  std::optional<NodeTraffic> FIELD(traffic, kOptional);
  ClientExperience FIELD(clients, kLater, "What the node's own clients have experienced lately.");
  bool FIELD(has_retired_secret, kOptional);
  bool FIELD_AS("first_node", is_first_node, kOptional,
                "True if the node has the PATRONUS_NODE_CA file, as the machine that created the CA does; "
                "otherwise omitted.");
  std::map<std::string, std::string> FIELD(own_settings, kOptional,
                                           "Live settings configured locally on the node, keyed by name.");
  std::optional<std::vector<std::string>> FIELD(differing_settings, kOptional,
                                                "Local settings whose values differ from the cluster's.");
  std::map<std::string, std::string> FIELD(
      ignored_settings, kOptional,
      "Cluster settings that the node can't apply, keyed by name, with the reason for each.");
  std::vector<std::string> FIELD(needs_restart, kOptional,
                                 "Variables that had changed at the last reload and require a restart.");
  std::string FIELD(reload_error, kOptional, "The reason the last reload was not applied.");
  std::optional<bool> FIELD(has_backups, kOptional);
  std::string FIELD(backup_problem, kOrNull);
  std::string FIELD(backup_advice, kOptional, "The reason one of the node's backup targets has no archive.");
  std::string FIELD(archive_gap, kOptional,
                    "Identifies an archive that lost log entries within the last hour.");
  std::string FIELD(archive_alarm, kOptional,
                    "Reports data lost from an archive, or another writer using it.");
  std::string FIELD(outdated_kit, kOptional, "The reason the recovery kit is not sufficient for a restore.");
  std::vector<UploadReport> FIELD(uploads, kOptional, "One entry for each archive that the node uploads to.");
  std::optional<BalancerList> FIELD(
      balancers, kOptional,
      "Load balancer status as observed by this node. Omitted if it knows of no load balancers.");
};

}  // namespace patronus::contract
