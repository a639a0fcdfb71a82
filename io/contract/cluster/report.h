// What a node says about its own health: to load balancers, and to the other nodes.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/types.h"
#include "core/node/health/health.h"
#include "io/contract/cluster/balancer_views.h"
#include "io/contract/route.h"

namespace patronus::contract {

struct ComponentReport : ComponentView {
  bool excluded = false;

  Object table() {
    return {
        "Component",
        {{"name", name},
         {"ok", ok},
         {"reason", reason},
         {"since", since, kTime},
         {"excluded", excluded, kOptional, "Whether the component is excluded from this check."},
         {"tolerated", tolerated, kOptional, "True if the component is failing but the node is still ready."},
         {"code", code, kOptional,
          "For the state component: rebuilds, waits, mixed_programs, disputed_before, again or "
          "no_majority."}}};
  }
};

struct NodeTraffic {
  uint64_t requests = 0;
  uint64_t errors = 0;
  std::vector<uint64_t> latency = {};

  Object table() {
    return {
        {"requests", requests, "Requests since the process started, excluding health checks and metrics."},
        {"errors", errors, "Requests that returned status 500 or higher, except 507."},
        {"latency", latency,
         "Number of successful requests in each bucket of the request histogram, excluding blocking "
         "requests."}};
  }
};

struct MemoryUse {
  std::map<std::string, uint64_t> pools = {};
  uint64_t needed_bytes = 0;
  uint64_t unclaimed_bytes = 0;

  [[nodiscard]] uint64_t used_bytes() const {
    uint64_t bytes = 0;
    for (const auto& [name, own] : pools) bytes += own;
    return bytes;
  }
  Object table() {
    return {"MemoryUse",
            {{"pools", pools, "Bytes per pool, as in the patronus_memory_pool_bytes metric."},
             {"needed_bytes", needed_bytes,
              "The minimum memory limit that the node needs to serve its current data."},
             {"unclaimed_bytes", unclaimed_bytes, "Memory available for a restore."}}};
  }
};

// What the uploading node has stored at a backup target. It spares the other nodes their lists.
struct UploadReport {
  std::string target = {};
  Index through = {};
  Index first_base = {};
  Index last_base = {};
  Time verified_at = {};
  int64_t verified_lease_ms = 0;

  Object table() {
    return {{"target", target, "A hash of the target's location."},
            {"through", through},
            {"first_base", first_base},
            {"last_base", last_base},
            {"verified_at", verified_at, kOptional, "Time of the archive's last verification, if it passed."},
            {"verified_lease_ms", verified_lease_ms, kOptional,
             "Lease time of the last verification, whatever its result."}};
  }
};

// The part of a replica's report that the leader passes on, since replicas have no links to each other.
struct ShortReport {
  std::string zone = {};
  bool draining = false;
  std::optional<Index> applied_index = {};
  std::optional<uint64_t> lag_entries = {};
  std::vector<std::string> secrets = {};

  Object table() {
    return {{"zone", zone, kOptional},
            {"draining", draining, kOptional},
            {"applied_index", applied_index, kOptional},
            {"lag_entries", lag_entries, kOptional},
            {"secrets", secrets, kDefaulted, "Fingerprints of the cluster secrets configured on the node."}};
  }
};

struct AuthorityEnd {
  std::string name = {};
  int64_t days = 0;

  Object table() {
    return {{"name", name}, {"days", days, "Whole days until it expires; negative once it has expired."}};
  }
};

// It travels between nodes of different releases, so a field never changes its meaning.
struct NodeReport : ShortReport {
  std::vector<ComponentReport> components = {};
  std::vector<int64_t> certificate_ends = {};
  std::optional<AuthorityEnd> authority = {};
  std::optional<Index> authority_step = {};
  std::string authority_problem = {};
  std::optional<int64_t> revocations_end = {};
  std::string lost_files = {};
  std::string rebuilt_files = {};
  std::vector<std::string> missing_files = {};
  std::optional<int64_t> disk_free_bytes = {};
  std::optional<int64_t> disk_size_bytes = {};
  std::string file_system = {};
  uint64_t memory_bytes = 0;  // 0: unknown
  std::optional<MemoryUse> memory = {};
  bool addresses_limited = false;
  bool scripts_unconfined = false;
  bool scripts_refused = false;
  std::vector<std::string> outdated_proxies = {};
  bool probes_cut_off = false;
  bool replica = false;
  std::map<NodeId, ShortReport> replicas = {};
  std::optional<Index> compared_index = {};
  std::string process = {};
  std::optional<int64_t> uptime_seconds = {};
  std::optional<NodeTraffic> traffic = {};
  bool has_retired_secret = false;
  bool is_first_node = false;
  std::map<std::string, std::string> own_settings = {};
  std::optional<std::vector<std::string>> differing_settings = {};
  std::map<std::string, std::string> ignored_settings = {};
  std::vector<std::string> needs_restart = {};
  std::string reload_error = {};
  std::optional<bool> has_backups = {};
  std::string backup_problem = {};
  std::string backup_advice = {};
  std::string archive_gap = {};
  std::string archive_alarm = {};
  std::string outdated_kit = {};
  std::vector<UploadReport> uploads = {};
  std::optional<BalancerList> balancers = {};

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    return {"",
            {{"components", components},
             {"certificate_ends", certificate_ends, "Certificate expiry times, in Unix seconds."},
             {"authority", authority, kOptional, "The first CA in its certificate chains to expire."},
             {"authority_step", authority_step, kOptional, "The revision of its last CA replacement step."},
             {"authority_problem", authority_problem, kOptional, "Why it can't complete the current step."},
             {"lost_files", lost_files, kOptional, "Data files that disappeared while it was running."},
             {"rebuilt_files", rebuilt_files, kOptional,
              "How and why the node rebuilt its data directory within the last hour."},
             {"missing_files", missing_files, kOptional,
              "Configuration, key and secret files that the node read at startup and that no longer exist."},
             {"revocations_end", revocations_end, kOptional,
              "When the node's certificate revocation list expires, in Unix seconds."},
             {"disk_free_bytes", disk_free_bytes, kOptional,
              "Free space on the disk that holds the data directory."},
             {"disk_size_bytes", disk_size_bytes, kOptional},
             {"file_system", file_system, kOptional, "File system of the data disk, such as ext4."},
             {"memory_bytes", memory_bytes, kOptional,
              "The node's memory limit: PATRONUS_MEMORY_LIMIT if set, otherwise the cgroup limit or total "
              "system memory."},
             {"memory", memory, kOptional},
             {"addresses_limited", addresses_limited, kOptional,
              "True if the node can't reserve enough address space for more than the default quota; "
              "otherwise omitted."},
             {"scripts_unconfined", scripts_unconfined, kOptional,
              "True if the node runs Lua scripts without seccomp because it did so before an upgrade; "
              "otherwise omitted."},
             {"scripts_refused", scripts_refused, kOptional,
              "True if the node refuses Lua scripts because it lacks seccomp; otherwise omitted."},
             {"outdated_proxies", outdated_proxies, kOptional,
              "Application hosts for which a proxy with outdated configuration files sent a check within the "
              "last hour."},
             {"probes_cut_off", probes_cut_off, kOptional},
             {"replica", replica, kOptional},
             {"replicas", replicas, kOptional,
              "Leader only: part of each replica's report, keyed by replica ID."},
             {"compared_index", compared_index, kOptional,
              "The index at which the node's state was last compared with the majority."},
             {"process", process, kOptional, "Changes on every restart."},
             {"uptime_seconds", uptime_seconds, kOptional, "Time since the process started."},
             {"traffic", traffic, kOptional},
             {"has_retired_secret", has_retired_secret, kOptional},
             {"first_node", is_first_node, kOptional,
              "True if the node has the PATRONUS_NODE_CA file, as the machine that created the CA does; "
              "otherwise omitted."},
             {"own_settings", own_settings, kOptional,
              "Live settings configured locally on the node, keyed by name."},
             {"differing_settings", differing_settings, kOptional,
              "Local settings whose values differ from the cluster's."},
             {"ignored_settings", ignored_settings, kOptional,
              "Cluster settings that the node can't apply, keyed by name, with the reason for each."},
             {"needs_restart", needs_restart, kOptional,
              "Variables that had changed at the last reload and require a restart."},
             {"reload_error", reload_error, kOptional, "The reason the last reload was not applied."},
             {"has_backups", has_backups, kOptional},
             {"backup_problem", backup_problem, kOrNull},
             {"backup_advice", backup_advice, kOptional,
              "The reason one of the node's backup targets has no archive."},
             {"archive_gap", archive_gap, kOptional,
              "Identifies an archive that lost log entries within the last hour."},
             {"archive_alarm", archive_alarm, kOptional,
              "Reports data lost from an archive, or another writer using it."},
             {"outdated_kit", outdated_kit, kOptional,
              "The reason the recovery kit is not sufficient for a restore."},
             {"uploads", uploads, kOptional, "One entry for each archive that the node uploads to."},
             {"balancers", balancers, kOptional,
              "Load balancer status as observed by this node. Omitted if it knows of no load balancers."}},
            &table_of<ShortReport>()};
  }
};

}  // namespace patronus::contract
