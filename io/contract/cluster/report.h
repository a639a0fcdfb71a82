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
    return {"Component",
            {{"name", name},
             {"ok", ok},
             {"reason", reason},
             {"since", since, kTime},
             {"excluded", excluded, kOptional, "It doesn't count for this request."},
             {"tolerated", tolerated, kOptional, "It fails, but the node is ready."},
             {"code", code, kOptional,
              "Of the component state: rebuilds, waits, mixed_programs, disputed_before, again or "
              "no_majority."}}};
  }
};

struct NodeTraffic {
  uint64_t requests = 0;
  uint64_t errors = 0;
  std::vector<uint64_t> latency = {};

  Object table() {
    return {{"requests", requests, "Since its process started, without health checks and metrics."},
            {"errors", errors, "Of these, with a status from 500 on, except 507."},
            {"latency", latency,
             "How many successful ones fell into each bucket of the request histogram. Without those that "
             "wait by "
             "design."}};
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
            {{"pools", pools, "Bytes by pool, as in the metric patronus_memory_pool_bytes."},
             {"needed_bytes", needed_bytes, "The lowest limit with which it can serve its present data."},
             {"unclaimed_bytes", unclaimed_bytes, "What a restore may take."}}};
  }
};

// What the uploading node has stored at a backup target. It spares the other nodes their lists.
struct UploadReport {
  std::string target = {};
  Index through = {};
  Index first_base = {};
  Index last_base = {};

  Object table() {
    return {{"target", target, "A hash of its place."},
            {"through", through},
            {"first_base", first_base},
            {"last_base", last_base}};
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
            {"secrets", secrets, kDefaulted, "The fingerprints of the cluster secrets in its settings."}};
  }
};

// It travels between nodes of different releases, so a field never changes its meaning.
struct NodeReport : ShortReport {
  std::vector<ComponentReport> components = {};
  std::vector<int64_t> certificate_ends = {};
  std::optional<int64_t> revocations_end = {};
  std::optional<int64_t> disk_free_bytes = {};
  std::optional<int64_t> disk_size_bytes = {};
  std::string file_system = {};
  uint64_t memory_bytes = 0;  // 0: unknown
  std::optional<MemoryUse> memory = {};
  bool addresses_limited = false;
  bool scripts_unconfined = false;
  bool probes_cut_off = false;
  bool replica = false;
  std::map<NodeId, ShortReport> replicas = {};
  std::optional<Index> compared_index = {};
  std::string process = {};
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
    return {
        "",
        {{"components", components},
         {"certificate_ends", certificate_ends, "In Unix seconds."},
         {"revocations_end", revocations_end, kOptional,
          "When its list of revoked certificates expires, in Unix seconds."},
         {"disk_free_bytes", disk_free_bytes, kOptional, "Of the disk with the data directory."},
         {"disk_size_bytes", disk_size_bytes, kOptional},
         {"file_system", file_system, kOptional, "Of that disk, such as ext4."},
         {"memory_bytes", memory_bytes, kOptional,
          "Its limit: PATRONUS_MEMORY_LIMIT, or else that of its control group or machine."},
         {"memory", memory, kOptional},
         {"addresses_limited", addresses_limited, kOptional,
          "It may reserve too few addresses for more than the default quota. Missing otherwise."},
         {"scripts_unconfined", scripts_unconfined, kOptional,
          "It would run Lua scripts without seccomp. Missing otherwise."},
         {"probes_cut_off", probes_cut_off, kOptional},
         {"replica", replica, kOptional},
         {"replicas", replicas, kOptional, "Of the leader: a part of each replica's report, by its id."},
         {"compared_index", compared_index, kOptional,
          "At which its state was last compared with a majority's."},
         {"process", process, kOptional, "Differs after each start."},
         {"traffic", traffic, kOptional},
         {"has_retired_secret", has_retired_secret, kOptional},
         {"first_node", is_first_node, kOptional,
          "It has the file of PATRONUS_NODE_CA, like the machine that created the CA. Missing otherwise."},
         {"own_settings", own_settings, kOptional, "The live settings that are set on the node, by name."},
         {"differing_settings", differing_settings, kOptional,
          "Those of them that the cluster has set otherwise."},
         {"ignored_settings", ignored_settings, kOptional,
          "Why it can't use these settings of the cluster, by name."},
         {"needs_restart", needs_restart, kOptional, "Variables that had changed when it was reloaded."},
         {"reload_error", reload_error, kOptional, "Why its last reload changed nothing."},
         {"has_backups", has_backups, kOptional},
         {"backup_problem", backup_problem, kOrNull},
         {"backup_advice", backup_advice, kOptional, "Why a target of its copies has no archive."},
         {"archive_gap", archive_gap, kOptional,
          "Which archive has lost entries of the log within the last hour."},
         {"archive_alarm", archive_alarm, kOptional, "What an archive has lost, or who else writes there."},
         {"outdated_kit", outdated_kit, kOptional, "Why the recovery kit isn't enough for a restore."},
         {"uploads", uploads, kOptional, "For each archive to which it uploads."},
         {"balancers", balancers, kOptional, "What it has heard itself. Missing if it knows of none."}},
        &table_of<ShortReport>()};
  }
};

}  // namespace patronus::contract
