// The cluster as one node sees it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/network.h"
#include "io/contract/cluster/nodes.h"
#include "io/contract/cluster/open_access.h"

namespace patronus::contract {

// Whether a write would be accepted now, and if not, why.
enum class WriteService : uint8_t { kServed, kNoLeader, kNoQuorum, kDisksFull, kUpgradePending };

struct ZoneView {
  std::string name = {};
  size_t voters = 0;
  IfLost if_lost = IfLost::kStops;

  Object table() {
    return {{"name", name},
            {"voters", voters},
            {"if_lost", if_lost, kIfLost,
             "Same meaning as for a node. Voters without a zone are also counted as lost."}};
  }
};

struct NearQuota {
  std::string name = {};
  uint64_t bytes = 0;
  uint64_t quota_bytes = 0;

  Object table() { return {{"name", name}, {"bytes", bytes}, {"quota_bytes", quota_bytes}}; }
};

struct ExportStatus {
  std::string key = {};
  std::string place = {};
  int64_t revision = 0;
  uint64_t age_seconds = 0;
  bool lags = false;

  Object table() {
    return {{"key", key, "The key of the export's record in the postgres-export namespace."},
            {"place", place},
            {"revision", revision, "The revision in PostgreSQL as of the last report."},
            {"age_seconds", age_seconds, "Age of the last report, excluding time without a leader."},
            {"lags", lags, "Whether the next report is overdue."}};
  }
};

// What everybody may know.
struct PublicStatus {
  std::string cluster_id = {};
  NodeId leader = {};
  bool healthy = false;
  std::optional<bool> degraded = {};
  WriteService writes = WriteService::kNoLeader;
  Term term = {};
  std::string waits_for = {};
  bool needs_admin = false;
  std::string ctl_command = {};

  Object table() {
    return {{"cluster_id", cluster_id, kOrNull},
            {"leader", leader, kOrNull},
            {"healthy", healthy, "Whether the cluster is accepting writes."},
            {"degraded", degraded, kOptional,
             "True if a node is down, draining, diverged or not yet a voter, or has a full or slow disk or "
             "faulty links; if no further node failure can be tolerated; or if the quota is exhausted."},
            {"writes", writes, one_of("served no_leader no_quorum disks_full upgrade_pending"),
             "Whether writes are available and, if not, why."},
            {"term", term},
            {"waits_for", waits_for, kOptional},
            {"needs_admin", needs_admin, kOptional,
             "True if no users exist yet (see POST /api/v1/auth/init-admin); otherwise omitted."},
            {"ctl_command", ctl_command, kOptional,
             "The command used to run patronusctl, if configured on the node. Shown to viewers, and to "
             "anyone while login is unavailable."}};
  }
};

// What a viewer gets. For others, these members are blank.
struct ClusterStatus : PublicStatus {
  std::optional<uint64_t> protocol = {};
  std::optional<uint64_t> cluster_version = {};
  bool upgrade_held = false;
  bool signs_certificates = false;
  std::vector<NodeId> removed_with_certificate = {};
  std::optional<uint64_t> quorum = {};
  std::optional<uint64_t> failure_tolerance = {};
  std::optional<uint64_t> zone_tolerance = {};
  bool fast_failover = false;
  std::string leader_zone = {};
  std::vector<ZoneView> zones = {};
  bool previous_secret_accepted = false;
  std::optional<Index> commit_index = {};
  std::optional<Index> applied_index = {};
  std::optional<uint64_t> state_bytes = {};
  std::optional<uint64_t> state_quota_bytes = {};
  std::optional<uint64_t> configured_quota_bytes = {};
  std::string keyed_writes_refused_to = {};
  std::optional<uint64_t> memory_needed_bytes = {};
  std::vector<NearQuota> namespaces_near_quota = {};
  std::vector<NearQuota> applications_near_quota = {};
  std::vector<std::string> exposed_namespaces = {};
  std::vector<std::string> overlapping_names = {};
  std::vector<std::string> tokens_without_hosts = {};
  std::optional<OpenAccess> open_access = {};
  std::vector<ExportStatus> exports = {};
  std::vector<std::string> failing_notifications = {};
  bool notifications_unconfirmed = false;
  std::vector<NodeView> nodes = {};
  std::vector<NodeLinks> network = {};

  bool is_complete() const { return quorum || !nodes.empty(); }
  // Null if there is none.
  const NodeView* node(const NodeId& id) const;
  // As `from` measures it; null if that isn't known.
  const LinkView* link(const NodeId& from, const NodeId& to) const;

  // NOLINTNEXTLINE(bugprone-derived-method-shadowing-base-method): each body has its own
  Object table() {
    constexpr Schema kSome = optional(at_most(limits::kNamespacesInStatusMax));
    Object all = joined_tables(
        PublicStatus::table(),
        {{"protocol", protocol, kOptional, "The protocol version supported by all nodes."},
         {"cluster_version", cluster_version, kOptional,
          "The version at which the cluster is operating; see /api/v1/cluster/upgrade."},
         {"upgrade_held", upgrade_held, kOptional,
          "True if an operator has put the cluster version on hold; otherwise omitted."},
         {"signs_certificates", signs_certificates, kOptional,
          "True if the cluster signs its own node certificates, as it does after patronusctl setup; "
          "otherwise omitted."},
         {"removed_with_certificate", removed_with_certificate, kOptional,
          "Removed nodes whose certificates are still valid. Omitted if there are none."},
         {"quorum", quorum, kOptional},
         {"failure_tolerance", failure_tolerance, kOptional,
          "Number of additional voter failures that the cluster can currently tolerate in the worst case and "
          "still keep or elect a leader over the working links."},
         {"zone_tolerance", zone_tolerance, kDefaulted,
          "Number of zone failures that the cluster can currently tolerate in the worst case, or null if no "
          "voter has a zone."},
         {"fast_failover", fast_failover, kOptional,
          "True if this node's failover setting is fast; otherwise omitted."},
         {"leader_zone", leader_zone, kOptional, "The preferred leader zone. Omitted if not set."},
         {"zones", zones, kOptional, "The voters' zones. Omitted if no voter has a zone."},
         {"previous_secret_accepted", previous_secret_accepted, kOptional,
          "True if the cluster secret has been switched and the previous secret has not been retired; "
          "otherwise omitted."},
         {"commit_index", commit_index, kOptional},
         {"applied_index", applied_index, kOptional},
         {"state_bytes", state_bytes, kOptional},
         {"state_quota_bytes", state_quota_bytes, kOptional, "The quota in effect."},
         {"configured_quota_bytes", configured_quota_bytes, kOptional,
          "The quota_bytes setting. Omitted unless the voters' memory limits the quota to a lower value."},
         {"keyed_writes_refused_to", keyed_writes_refused_to, kOptional,
          "The ID of a user who sends more writes with an Idempotency-Key than the cluster can retain for "
          "ten minutes. Omitted if no such write was rejected in the last minute."},
         {"memory_needed_bytes", memory_needed_bytes, kOptional,
          "Memory required on each node to use all of the configured quota."},
         {"namespaces_near_quota", namespaces_near_quota, kSome,
          "Namespaces without eviction that have less than 10% of their quota left. Omitted if there are "
          "none."},
         {"applications_near_quota", applications_near_quota, kSome,
          "Like namespaces_near_quota, but for applications and the quota shared by their namespaces."},
         {"exposed_namespaces", exposed_namespaces, kSome,
          "Redis or etcd client namespaces that non-administrator accounts can read. Omitted if there are "
          "none."},
         {"overlapping_names", overlapping_names, kSome,
          "One message for each application whose keys are accessible to another application. Omitted if "
          "there are none."},
         {"tokens_without_hosts", tokens_without_hosts, kSome,
          "Names of tokens with the member role that are not restricted to hosts. Omitted if there are "
          "none."},
         {"open_access", open_access, kOptional,
          "Access that an administrator should close or confirm. Omitted if there is none."},
         {"exports", exports, kOptional, "PostgreSQL exports that use --follow. Omitted if there are none."},
         {"failing_notifications", failing_notifications, kOptional,
          "Names of notification targets to which delivery has been failing for several minutes. Omitted if "
          "there are none."},
         {"notifications_unconfirmed", notifications_unconfirmed, kOptional,
          "True if the cluster was restored or forked and notifications to its previous targets are "
          "suspended; otherwise omitted."},
         {"nodes", nodes, kDefaulted},
         {"network", network, kOptional,
          "The link matrix, excluding members for which this node has no measurements."}},
        "degraded");
    all.name = "ClusterStatus";
    return all;
  }
};

[[nodiscard]] size_t count_voters(const std::vector<NodeView>& nodes);
// A node is not well, or none may fail.
[[nodiscard]] bool are_degraded(const std::vector<NodeView>& nodes,
                                std::optional<uint64_t> failure_tolerance);

constexpr Route<ClusterStatus> kGetStatus{"/api/v1/cluster/status"};

}  // namespace patronus::contract
