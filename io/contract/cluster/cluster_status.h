// The cluster as one node sees it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/experience.h"
#include "io/contract/cluster/network.h"
#include "io/contract/cluster/nodes.h"
#include "io/contract/cluster/open_access.h"

namespace patronus::contract {

// Whether a write would be accepted now, and if not, why.
enum class WriteService : uint8_t { kServed, kNoLeader, kNoQuorum, kDisksFull, kUpgradePending };

struct ZoneView {
  BODY();
  std::string FIELD(name);
  size_t FIELD(voters);
  IfLost FIELD_OR(if_lost, IfLost::kStops, kIfLost,
                  "Same meaning as for a node. Voters without a zone are also counted as lost.");
};

struct NearQuota {
  BODY();
  std::string FIELD(name);
  uint64_t FIELD(bytes);
  uint64_t FIELD(quota_bytes);
};

struct ExportStatus {
  BODY();
  std::string FIELD(key, "The key of the export's record in the postgres-export namespace.");
  std::string FIELD(place);
  int64_t FIELD(revision, "The revision in PostgreSQL as of the last report.");
  uint64_t FIELD(age_seconds, "Age of the last report, excluding time without a leader.");
  bool FIELD(lags, "Whether the next report is overdue.");
};

// The part of the status that needs no login.
struct PublicStatus {
  BODY();
  std::string FIELD(cluster_id, kOrNull);
  NodeId FIELD(leader, kOrNull);
  bool FIELD(healthy, "Whether the cluster is accepting writes.");
  std::optional<bool> FIELD(
      degraded, kOptional,
      "True if a node is down, draining, diverged or not yet a voter, or has a full or slow disk or "
      "faulty links; if no further node failure can be tolerated; or if the quota is exhausted.");
  WriteService FIELD_OR(writes, WriteService::kNoLeader,
                        one_of("served no_leader no_quorum disks_full upgrade_pending"),
                        "Whether writes are available and, if not, why.");
  Term FIELD(term);
  std::string FIELD(waits_for, kOptional);
  bool FIELD(needs_admin, kOptional,
             "True if no users exist yet (see POST /api/v1/auth/init-admin); otherwise omitted.");
  std::string FIELD(
      ctl_command, kOptional,
      "The command used to run patronusctl, if configured on the node. Shown to viewers, and to "
      "anyone while login is unavailable.");
};

// The full status, for viewers and higher roles. For other callers, the fields that it adds are unset.
struct ClusterStatus : PublicStatus {
  BODY("ClusterStatus", includes<PublicStatus>("degraded"));
  static constexpr Schema kSome = optional(at_most(limits::kNamespacesInStatusMax));
  std::optional<uint64_t> FIELD(protocol, kOptional, "The protocol version supported by all nodes.");
  std::optional<uint64_t> FIELD(
      cluster_version, kOptional,
      "The version at which the cluster is operating; see /api/v1/cluster/upgrade.");
  bool FIELD(upgrade_held, kOptional,
             "True if an operator has put the cluster version on hold; otherwise omitted.");
  bool FIELD(signs_certificates, kOptional,
             "True if the cluster signs its own node certificates, as it does after patronusctl setup; "
             "otherwise omitted.");
  std::vector<NodeId> FIELD(removed_with_certificate, kOptional,
                            "Removed nodes whose certificates are still valid. Omitted if there are none.");
  std::optional<uint64_t> FIELD(quorum, kOptional);
  std::optional<uint64_t> FIELD(
      failure_tolerance, kOptional,
      "Number of additional voter failures that the cluster can currently tolerate in the worst case and "
      "still keep or elect a leader over the working links.");
  std::optional<uint64_t> FIELD(
      zone_tolerance, kDefaulted,
      "Number of zone failures that the cluster can currently tolerate in the worst case, or null if no "
      "voter has a zone.");
  bool FIELD(fast_failover, kOptional, "True if this node's failover setting is fast; otherwise omitted.");
  std::string FIELD(leader_zone, kOptional, "The preferred leader zone. Omitted if not set.");
  std::vector<ZoneView> FIELD(zones, kOptional, "The voters' zones. Omitted if no voter has a zone.");
  bool FIELD(previous_secret_accepted, kOptional,
             "True if the cluster secret has been switched and the previous secret has not been retired; "
             "otherwise omitted.");
  std::optional<Index> FIELD(commit_index, kOptional);
  std::optional<Index> FIELD(applied_index, kOptional);
  std::optional<uint64_t> FIELD(state_bytes, kOptional);
  std::optional<uint64_t> FIELD(state_quota_bytes, kOptional, "The quota in effect.");
  std::optional<uint64_t> FIELD(
      configured_quota_bytes, kOptional,
      "The quota_bytes setting. Omitted unless the voters' memory limits the quota to a lower value.");
  std::string FIELD(
      keyed_writes_refused_to, kOptional,
      "The ID of a user who sends more writes with an Idempotency-Key than the cluster can retain for "
      "ten minutes. Omitted if no such write was rejected in the last minute.");
  std::optional<uint64_t> FIELD(memory_needed_bytes, kOptional,
                                "Memory required on each node to use all of the configured quota.");
  std::vector<NearQuota> FIELD(
      namespaces_near_quota, kSome,
      "Namespaces without eviction that have less than 10% of their quota left. Omitted if there are "
      "none.");
  std::vector<NearQuota> FIELD(
      applications_near_quota, kSome,
      "Like namespaces_near_quota, but for applications and the quota shared by their namespaces.");
  std::vector<std::string> FIELD(
      exposed_namespaces, kSome,
      "Redis or etcd client namespaces that non-administrator accounts can read. Omitted if there are "
      "none.");
  std::vector<std::string> FIELD(
      overlapping_names, kSome,
      "One message for each application whose keys are accessible to another application. Omitted if "
      "there are none.");
  std::vector<std::string> FIELD(
      tokens_without_hosts, kSome,
      "Names of tokens with the member role that are not restricted to hosts. Omitted if there are "
      "none.");
  std::optional<OpenAccess> FIELD(
      open_access, kOptional,
      "Access that an administrator should close or confirm. Omitted if there is none.");
  std::vector<ExportStatus> FIELD(exports, kOptional,
                                  "PostgreSQL exports that use --follow. Omitted if there are none.");
  std::vector<std::string> FIELD(
      failing_notifications, kOptional,
      "Names of notification targets to which delivery has been failing for several minutes. Omitted if "
      "there are none.");
  bool FIELD(notifications_unconfirmed, kOptional,
             "True if the cluster was restored or forked and notifications to its previous targets are "
             "suspended; otherwise omitted.");
  uint64_t FIELD(leader_timeouts, kOptional,
                 "How often the leader has stopped responding lately. Omitted unless that keeps happening.");
  ClientExperience FIELD(clients, kLater, "What the clients of all nodes have experienced lately.");
  std::vector<NodeView> FIELD(nodes, kDefaulted);
  std::vector<NodeLinks> FIELD(network, kOptional,
                               "The link matrix, excluding members for which this node has no measurements.");

  bool is_complete() const { return quorum || !nodes.empty(); }
  // Null if no node has this ID.
  const NodeView* node(const NodeId& id) const;
  // The link as the node `from` measures it; null if it is unknown.
  const LinkView* link(const NodeId& from, const NodeId& to) const;
};

[[nodiscard]] size_t count_voters(const std::vector<NodeView>& nodes);
// True if a node has a problem, or if a cluster with several voters can't tolerate another failure.
[[nodiscard]] bool are_degraded(const std::vector<NodeView>& nodes,
                                std::optional<uint64_t> failure_tolerance);

constexpr Route<ClusterStatus> kGetStatus{"/api/v1/cluster/status"};

}  // namespace patronus::contract
