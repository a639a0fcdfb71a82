#include "io/contract/findings/findings.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "io/contract/findings/balancers.h"
#include "io/contract/findings/help.h"
#include "io/contract/findings/quotas.h"
#include "io/contract/findings/zones.h"

namespace patronus::findings {
namespace {

constexpr const char* kRecover = "patronusctl node recover --skip-unreachable";

// These mostly follow from another finding, so they come after the others of their severity.
constexpr auto kSymptoms =
    std::to_array<std::string_view>({"no_quorum", "not_ready", "impaired", "no_spare", "degraded"});

std::pair<Severity, bool> urgency_of(const Finding& finding) {
  return {finding.severity, std::ranges::count(kSymptoms, finding.code) == 0};
}

// What helps if a component of a node fails.
std::string component_remedy(const std::string& component, const std::string& node) {
  static const std::map<std::string, std::string> kRemedies{
      {"leader", "check that the node can reach its peers (port 7443 by default)"},
      {"replication", "wait for the node to catch up; if it doesn't, its disk or network is too slow"},
      {"wal", "the node's disk is slow or failing; check it and replace the machine if necessary"},
      {"database",
       "the node rebuilds the database automatically; if that fails, check its log for the cause"},
      {"keys",
       "set PATRONUS_CLUSTER_SECRET to the same value as on the other nodes, then reload or restart the "
       "node"},
      {"admission", "check that the voters can reach the node's peer address"},
      {"clients",
       "investigate the client's high usage (for an application, `patronusctl app clients NAME` lists its "
       "connections), or raise the reported limit, if any"}};
  const auto at = kRemedies.find(component);
  return at != kRemedies.end() ? at->second : "restart node " + node + " and check its log for details";
}

class Diagnosis {
 public:
  Diagnosis(const std::vector<Examined>& examined, int64_t now_s) : examined_(examined), now_s_(now_s) {
    if (const Examined* source = best_informed(examined); source != nullptr && source->status)
      status_ = &*source->status;
  }

  std::vector<Finding> run() {
    look_at_places();
    look_at_clusters();
    for (const Examined& one : examined_) {
      if (one.status && &*one.status == status_)
        is_contradicted_ = look_at_contradictions(one.node, *status_, findings_);
    }
    look_at_leadership();
    if (status_ != nullptr) look_at_restarts(*status_, findings_);
    for (const Examined& one : examined_) {
      if (one.certificate_expired || certificate_days(one.report, now_s_).value_or(0) < 0)
        expired_.insert(one.node.empty() ? one.member : one.node);
      look_at_components(one);
      look_at_settings(one, findings_);
      look_at_safeguards(one, findings_);
      look_at_certificates(one, status_, now_s_, findings_);
      const contract::NodeView* member = listed(one.node);
      const bool is_full = member != nullptr && member->has_full_disk();
      look_at_files(one, findings_);
      look_at_disk(one, is_full, findings_);
      look_at_errors(one, is_full || is_disk_nearly_full(one.report), findings_);
    }
    look_at_authorities(examined_, findings_);
    look_at_revocations(examined_, now_s_, findings_);
    if (status_ != nullptr) {
      look_at_network(*status_, findings_);
      look_at_failover(examined_, *status_, findings_);
      look_at_members();
      look_at_missing_reports(*status_, findings_);
      look_at_outlook();
      look_at_quota(*status_, findings_);
      look_at_clients(*status_, findings_);
      look_at_memory(examined_, *status_, findings_);
      look_at_namespaces(*status_, findings_);
      look_at_removed_nodes(*status_, findings_);
      look_at_zones(*status_, findings_);
      look_at_weights(*status_, findings_);
      look_at_exports(*status_, findings_);
      look_at_notifications(*status_, findings_);
      look_at_secrets(examined_, *status_, findings_);
    }
    if (status_ == nullptr && has_leader_) look_at_public_status();
    look_at_backups(examined_, findings_);
    look_at_balancers(examined_, findings_);
    sort_by_urgency(findings_);
    return std::move(findings_);
  }

 private:
  void add(Severity severity, std::string code, const std::string& node, std::string text, Help help) {
    findings_.push_back(finding_of(severity, std::move(code), node, std::move(text), std::move(help)));
  }

  // What the status says about a node; null if nothing.
  const contract::NodeView* listed(const std::string& id) const {
    return status_ == nullptr ? nullptr : status_->node(id);
  }

  void look_at_places() {
    const bool nobody_answers =
        std::all_of(examined_.begin(), examined_.end(), [](const Examined& one) { return one.node.empty(); });
    for (const Examined& one : examined_) {
      if (one.certificate_expired) {
        const std::string whose = one.member.empty() ? one.place : "node " + one.member;
        add(nobody_answers ? Severity::kCritical : Severity::kWarning, "certificate_expired", one.member,
            "the certificate for " + whose + " has expired, so connections to it fail",
            renewal_of(status_, one.member, true));
        continue;
      }
      const contract::NodeView* member = listed(one.member);
      const bool is_silent = member != nullptr && !member->healthy;  // reported as that
      if (one.node.empty() && !is_silent) {
        add(nobody_answers ? Severity::kCritical : Severity::kWarning, "unreachable", one.member,
            one.place + " is unreachable: " + one.error,
            {"check that patronusd is running on that host and that the address and --ca are correct"});
      }
    }
  }

  static bool has_cluster(const Examined& one) { return one.status && !one.status->cluster_id.empty(); }

  // If one name leads to nodes of several clusters, clients see different states.
  void look_at_clusters() {
    std::map<std::string, std::string> clusters;
    for (const Examined& one : examined_) {
      if (!has_cluster(one)) continue;
      std::string& nodes = clusters[one.status->cluster_id];
      nodes += (nodes.empty() ? "" : ", ") + one.node;
    }
    for (const Examined& one : examined_) {
      if (!one.status || has_cluster(one)) continue;
      if (const contract::NodeView* member = listed(one.node); member != nullptr && member->has_other_disk())
        continue;
      const std::string& waits = one.status->waits_for;
      add(clusters.empty() ? Severity::kCritical : Severity::kWarning, "no_cluster", one.node,
          "node " + one.node + " has not joined a cluster yet" + (waits.empty() ? "" : ": " + waits),
          {"start the missing nodes. On each node, PATRONUS_PEERS must list all nodes or be a dns: name that "
           "resolves to all of them"});
    }
    if (clusters.size() < 2) return;
    const std::string all =
        join(clusters, "; ", [](const auto& entry) { return entry.second + " in cluster " + entry.first; });
    add(Severity::kCritical, "several_clusters", "", "these nodes belong to different clusters: " + all,
        {"decide which cluster to keep. On each node of the other cluster, stop patronusd, move its data "
         "directory aside and restart it; it then joins the nodes listed in PATRONUS_PEERS"});
  }

  void look_at_leadership() {
    uint64_t answering = 0;
    bool healthy = false;
    for (const Examined& one : examined_) {
      if (!has_cluster(one)) continue;
      ++answering;
      healthy = healthy || one.status->healthy;
    }
    if (healthy || answering == 0) return;
    for (const Examined& one : examined_) {
      if (!one.status || one.status->writes != contract::WriteService::kUpgradePending) continue;
      return add(Severity::kCritical, "upgrade_pending", "",
                 "the cluster serves no clients until its upgrade is finished",
                 {"start every member with this release, or remove the lost ones with `patronusctl node "
                  "remove NODE`. To see what the upgrade is waiting for, run",
                  "patronusctl upgrade status"});
    }
    has_leader_ = false;
    if (is_contradicted_) return;
    const bool is_full = std::any_of(examined_.begin(), examined_.end(), [](const Examined& one) {
      return one.status && one.status->writes == contract::WriteService::kDisksFull;
    });
    if (is_full) {
      add(Severity::kCritical, "disks_full", "",
          "writes are unavailable because a majority of the nodes are out of disk space",
          {"free up space on the affected disks or expand them; no restart is required"});
      return;
    }
    uint64_t quorum = 0;      // 0: unknown
    uint64_t with_disks = 0;  // voters that have theirs, as far as anybody knows
    if (status_ != nullptr) {
      quorum = status_->quorum.value_or(0);
      uint64_t heard = 0;
      for (const contract::NodeView& node : status_->nodes) {
        if (!node.voter || node.has_other_disk()) continue;
        ++with_disks;
        if (node.healthy) ++heard;
      }
      answering = std::max(answering, heard);
    }
    if (with_disks < quorum) {
      add(Severity::kCritical, "no_quorum", "",
          "writes are unavailable and no leader can be elected: an election requires " +
              plural(quorum, "node") + " with intact data, but at most " + std::to_string(with_disks) +
              " can still provide it",
          {"restore the nodes' data directories. If they are permanently lost, start a new cluster from a "
           "surviving node. To preview the data loss and the next steps without changing anything, run",
           kRecover, true});
      return;
    }
    const std::string text =
        "writes are unavailable because there is no leader: " + plural(answering, "node") +
        (answering == 1 ? " is reachable" : " are reachable");
    if (quorum != 0 && answering >= quorum) {
      add(Severity::kCritical, "no_quorum", "", text + ", which is enough for an election",
          {"wait a few seconds. If there is still no leader, check that the nodes can reach each other (port "
           "7443 by default). If they can, their data directories are incompatible, and you must start a new "
           "cluster from one node. To preview the data loss and the next steps without changing anything, "
           "run",
           kRecover, true});
      return;
    }
    add(Severity::kCritical, "no_quorum", "",
        text + (quorum == 0 ? "" : ", but " + std::to_string(quorum) + " are required"),
        {"start the nodes that are down and check the network between them. Start a new cluster from a "
         "surviving node only if their disks are permanently lost. To preview the data loss and the next "
         "steps without changing anything, run",
         kRecover, true});
  }

  void look_at_public_status() {
    const auto says_degraded = [](const Examined& one) {
      return one.status && one.status->healthy && one.status->degraded == true;
    };
    if (std::any_of(examined_.begin(), examined_.end(), says_degraded))
      add(Severity::kWarning, "degraded", "",
          "the cluster is accepting writes but is degraded: a node may be down",
          {"run `patronusctl login` to see details"});
  }

  void look_at_components(const Examined& one) {
    for (const contract::ComponentReport& component : one.report.components) {
      const std::string& name = component.name;
      const std::string& reason = component.reason;
      if (component.ok || is_reported_otherwise(one, name)) continue;
      if (name == "clock") {
        add(Severity::kWarning, "clock", one.node, "node " + one.node + ": " + reason,
            {"correct the system clock and keep it synchronised with chrony or systemd-timesyncd; the node "
             "detects the change automatically"});
      } else if (name == "log") {
        look_at_log(one.node, component, findings_);
      } else if (name == "state") {
        look_at_state(one.node, component, findings_);
      } else if (name == "identity") {
        // Several nodes may notice it.
        if (namesakes_.insert(reason).second)
          add(Severity::kWarning, "same_id", "", reason.substr(0, reason.find(';')),
              {"stop the duplicate node and restart it with a unique PATRONUS_NODE_ID and an empty data "
               "directory. To turn cloned machines into a separate cluster, use `patronusctl node fork`"});
      } else if (component.tolerated) {
        add(Severity::kWarning, "impaired", one.node,
            "node " + one.node + " is serving clients, but its " + name + " component is failing: " + reason,
            {component_remedy(name, one.node)});
      } else {
        add(Severity::kWarning, "not_ready", one.node,
            "node " + one.node + " is not ready and receives no traffic from load balancers: " + name + ": " +
                reason,
            {component_remedy(name, one.node)});
      }
    }
  }

  // For these causes there is a finding with more details.
  bool is_reported_otherwise(const Examined& one, const std::string& component) const {
    const bool is_named =
        std::ranges::any_of(findings_, [](const Finding& found) { return found.code == "log_contradicted"; });
    if (is_named && (component == "log" || component == "leader")) return true;
    if (component == "version") return true;
    if (component == "leader" && (!has_leader_ || (one.status && !has_cluster(one)))) return true;
    const contract::NodeView* member = listed(one.node);
    if (member == nullptr) return false;
    if (component == "vote") return !member->voter;
    // After a restart, a node fills its database only once it has heard from the leader.
    if (component == "database" && !member->healthy) return true;
    const bool needs_disk = component == "wal" || component == "database" || component == "replication";
    if (needs_disk && (member->has_full_disk() || member->slow_disk)) return true;
    const bool needs_network = component == "leader" || component == "replication";
    return needs_network && (member->slow_network || is_unheard_because_of_network(*status_, *member));
  }

  void look_at_members() {
    for (const contract::NodeView& node : status_->nodes) look_at_member(node);
    if (const std::string& user = status_->keyed_writes_refused_to; !user.empty())
      add(Severity::kWarning, "keyed_writes_refused", "",
          "writes by user " + user +
              " with an Idempotency-Key are being rejected because the cluster can't retain that many keys "
              "for ten minutes",
          {"reduce the client's write rate or omit the key. Run `patronusctl user list` to identify the "
           "user"});
  }

  void look_at_member(const contract::NodeView& node) {
    const std::string& id = node.id;
    const std::string& state = node.state;
    if (state == "expected") {
      if (!has_leader_) return;  // nothing can be done about it now
      add(Severity::kOk, "expected", id, "node " + id + " was added but has not joined yet",
          {"start the node with an empty data directory, or remove it if it is no longer needed",
           "patronusctl node remove " + id});
      return;
    }
    if (state == "replica") {
      if (!node.healthy)
        add(Severity::kOk, "replica_silent", id, "replica " + id + " is unreachable",
            {"no action is required: the replica is removed automatically and readmitted if it comes back"});
      return;
    }
    if (node.contradiction) return;
    if (node.has_other_disk())
      add(Severity::kWarning, "other_disk", id,
          "node " + id + " is using a different data directory from the one registered with the cluster",
          has_leader_ ? Help{"the node joins automatically if the directory is empty and PATRONUS_AUTO_JOIN "
                             "is on. Otherwise, reattach its original disk. Only if that disk is lost, "
                             "remove the node and then re-add it with `patronusctl node add NODE --address "
                             "HOST:PORT`",
                             "patronusctl node remove " + id + " --allow-rejoin", true}
                      : Help{"reattach the node's original disk; with an empty disk, it can't join until "
                             "there is a leader"});
    // For an expired certificate there is a finding already.
    else if (!node.healthy && !expired_.contains(id) && !is_unheard_because_of_network(*status_, node))
      look_at_silent_member(id);
    // A node drains before it stops.
    if (node.draining && node.healthy)
      add(Severity::kWarning, "drains", id,
          "node " + id + " is draining and receives no new clients from load balancers",
          {"when maintenance is complete, run", "patronusctl node undrain " + id});
    const auto has_lost_files = [&](const Examined& one) {
      return one.node == id && !one.report.lost_files.empty();
    };
    if (node.has_full_disk() && std::ranges::none_of(examined_, has_lost_files))
      add(Severity::kWarning, "disk_full", id,
          "the disk on node " + id + " is full, so the node can't accept writes", {kMakeRoom});
    if (node.awaits_vote())
      add(Severity::kOk, "no_vote", id,
          "node " + id + " is not a voter yet: it is still catching up (" + std::to_string(node.lag_entries) +
              " entries remaining)",
          {"wait until it becomes a voter before stopping another node"});
  }

  void look_at_silent_member(const std::string& id) {
    const auto has_responded = [&](const Examined& one) { return one.node == id && !one.place.empty(); };
    if (std::ranges::any_of(examined_, has_responded)) {
      add(Severity::kWarning, "silent", id,
          "node " + id + " is running, but is unreachable from the other nodes",
          {"check that the firewalls allow TCP connections between the nodes in both directions (port 7443 "
           "by "
           "default), and check the node's log"});
      return;
    }
    add(Severity::kWarning, "silent", id, "node " + id + " is down or unreachable from the other nodes",
        // Without a leader no node can be removed.
        has_leader_
            ? Help{"start the node or, if it is already running, run `patronusctl doctor` on its host. If "
                   "the host is permanently lost, join a new host under the same name, or remove the node",
                   "patronusctl node remove " + id, true}
            : Help{"start the node or, if it is already running, run `patronusctl doctor` on its host"});
  }

  // What the whole cluster can bear.
  void look_at_outlook() {
    const size_t voters = contract::count_voters(status_->nodes);
    std::string draining;
    bool takes_clients = false;
    for (const contract::NodeView& node : status_->nodes) {
      const bool drains = node.draining;
      takes_clients = takes_clients || (node.healthy && !drains);
      if (drains && node.healthy) draining = node.id;
    }
    look_at_upgrade(*status_, findings_);
    if (!status_->healthy) return;
    if (!takes_clients)
      add(Severity::kCritical, "all_drain", "",
          "all healthy nodes are draining, so load balancers have nowhere to send new clients",
          {"return a node to service", "patronusctl node undrain " + draining});
    if (voters > 1 && status_->failure_tolerance == 0U)
      add(Severity::kWarning, "no_spare", "", "one more node failure will make writes unavailable",
          {"fix any other reported problems first; if there are none, add a node"});
    if (voters == 1)
      add(Severity::kOk, "one_voter", "",
          "the cluster has only one voter; if it fails, writes become unavailable",
          {"add two nodes" + how_to_add()});
    if (voters > 1 && voters % 2 == 0)
      add(Severity::kOk, "even_voters", "",
          std::to_string(voters) + " voters tolerate no more failures than " + std::to_string(voters - 1),
          {"add a node" + how_to_add() + "; alternatively, remove one"});
  }

  std::string how_to_add() const {
    return signs_certificates(status_) ? " using a token from `patronusctl node invite` for each new node"
                                       : " with an empty data directory";
  }

  const std::vector<Examined>& examined_;
  int64_t now_s_;
  const contract::ClusterStatus* status_ = nullptr;  // null if no node has told everything
  bool has_leader_ = true;
  bool is_contradicted_ = false;
  std::set<std::string> expired_;    // nodes with expired certificates
  std::set<std::string> namesakes_;  // what was said about nodes with the same id
  std::vector<Finding> findings_;
};

}  // namespace

void sort_by_urgency(std::vector<Finding>& findings) {
  std::stable_sort(findings.begin(), findings.end(),
                   [](const Finding& a, const Finding& b) { return urgency_of(a) > urgency_of(b); });
}

std::vector<Finding> with_alarms(std::vector<Finding> found, const std::vector<Finding>& alarms) {
  found.insert(std::ranges::find(found, Severity::kOk, &Finding::severity), alarms.begin(), alarms.end());
  return found;
}

std::vector<Finding> find(const std::vector<Examined>& examined, int64_t now_s) {
  return Diagnosis(examined, now_s).run();
}

}  // namespace patronus::findings
