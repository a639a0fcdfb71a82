// The cluster as one node sees it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/contract/cluster/network.h"
#include "io/contract/cluster/nodes.h"

namespace patronus::contract {

// Whether a write would be accepted now, and if not, why.
enum class WriteService : uint8_t { kServed, kNoLeader, kNoQuorum, kDisksFull };

struct ZoneView {
  std::string name = {};
  size_t voters = 0;
  IfLost if_lost = IfLost::kStops;

  Object table() {
    return {{"name", name},
            {"voters", voters},
            {"if_lost", if_lost, kIfLost, "As for a node. Voters without a zone count as lost too."}};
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
    return {{"key", key, "Of its record in the namespace postgres-export."},
            {"place", place},
            {"revision", revision, "That PostgreSQL had at the last report."},
            {"age_seconds", age_seconds, "Of that report. Time without a leader doesn't count."},
            {"lags", lags, "The next report is overdue."}};
  }
};

// What everybody may know.
struct PublicStatus {
  std::string cluster_id = {};
  NodeId leader = {};
  bool healthy = false;
  std::optional<bool> degraded = {};  // nodes of an earlier release don't say it
  WriteService writes = WriteService::kNoLeader;
  Term term = {};
  std::string waits_for = {};
  bool needs_admin = false;
  std::string ctl_command = {};

  Object table() {
    return {{"cluster_id", cluster_id, kOrNull},
            {"leader", leader, kOrNull},
            {"healthy", healthy, "The cluster accepts writes."},
            {"degraded", degraded, kOptional,
             "A node is down, drains, differs, has a full or slow disk, bad links or no vote yet, none may "
             "fail, or the quota is full."},
            {"writes", writes, one_of("served no_leader no_quorum disks_full"), "Why it doesn't, if so."},
            {"term", term},
            {"waits_for", waits_for, kOptional},
            {"needs_admin", needs_admin, kOptional,
             "There is no user yet: POST /api/v1/auth/init-admin. Missing otherwise."},
            {"ctl_command", ctl_command, kOptional,
             "How patronusctl is run here, if the node was told. For viewers, and while nobody can log in."}};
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
  std::string keyed_writes_refused_to = {};
  std::optional<uint64_t> memory_needed_bytes = {};
  std::vector<NearQuota> namespaces_near_quota = {};
  std::vector<NearQuota> applications_near_quota = {};
  std::vector<std::string> exposed_namespaces = {};
  std::vector<std::string> overlapping_names = {};
  std::vector<std::string> tokens_without_hosts = {};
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
        {{"protocol", protocol, kOptional, "The version that all nodes understand."},
         {"cluster_version", cluster_version, kOptional,
          "The version by which the cluster works: /api/v1/cluster/upgrade."},
         {"upgrade_held", upgrade_held, kOptional,
          "An operator keeps that version from rising. Missing otherwise."},
         {"signs_certificates", signs_certificates, kOptional,
          "The cluster signs the certificates of its nodes itself, after patronusctl setup. Missing "
          "otherwise."},
         {"removed_with_certificate", removed_with_certificate, kOptional,
          "Removed nodes whose certificate is still valid. Missing if there are none."},
         {"quorum", quorum, kOptional},
         {"failure_tolerance", failure_tolerance, kOptional,
          "How many more voters can be lost now, whichever they are, so that the others keep or elect a "
          "leader over the links that work."},
         {"zone_tolerance", zone_tolerance, kDefaulted,
          "How many zones can be lost now, whichever they are. null: no voter has a zone."},
         {"fast_failover", fast_failover, kOptional,
          "This node's setting failover is fast. Missing otherwise."},
         {"leader_zone", leader_zone, kOptional, "Where the leader should be. Missing if that isn't set."},
         {"zones", zones, kOptional, "Of the voters. Missing if none has one."},
         {"previous_secret_accepted", previous_secret_accepted, kOptional,
          "The cluster secret was switched, and the previous one isn't retired. Missing otherwise."},
         {"commit_index", commit_index, kOptional},
         {"applied_index", applied_index, kOptional},
         {"state_bytes", state_bytes, kOptional},
         {"state_quota_bytes", state_quota_bytes, kOptional},
         {"keyed_writes_refused_to", keyed_writes_refused_to, kOptional,
          "The id of a user who writes more with an Idempotency-Key than can be remembered for ten minutes. "
          "Missing if nobody was refused within the last minute."},
         {"memory_needed_bytes", memory_needed_bytes, kOptional, "By each node, when the quota is used up."},
         {"namespaces_near_quota", namespaces_near_quota, kSome,
          "Namespaces that don't evict and have less than a tenth of their quota left. Missing if there are "
          "none."},
         {"applications_near_quota", applications_near_quota, kSome,
          "The same for applications, and the quota that their namespaces share."},
         {"exposed_namespaces", exposed_namespaces, kSome,
          "Namespaces of Redis or etcd clients that accounts below administrator can read. Missing if there "
          "are none."},
         {"overlapping_names", overlapping_names, kSome,
          "A sentence for each application whose keys another one reaches. Missing if there are none."},
         {"tokens_without_hosts", tokens_without_hosts, kSome,
          "Names of members' tokens that pass the login of every application. Missing if there are none."},
         {"exports", exports, kOptional, "To PostgreSQL, with --follow. Missing if there are none."},
         {"failing_notifications", failing_notifications, kOptional,
          "Names of targets that have taken no notification for minutes. Missing if there are none."},
         {"notifications_unconfirmed", notifications_unconfirmed, kOptional,
          "The cluster was restored or forked, and sends nothing to its earlier targets. Missing otherwise."},
         {"nodes", nodes, kDefaulted},
         {"network", network, kOptional,
          "The link matrix, without the members whose measurements this node lacks."}},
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
