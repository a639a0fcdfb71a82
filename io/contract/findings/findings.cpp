#include "io/contract/findings/findings.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>
#include <utility>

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
      {"leader", "check that it reaches the other nodes, by default on port 7443"},
      {"replication", "wait until it has caught up; if it doesn't, its disk or network is too slow"},
      {"wal", "its disk is slow or broken: check it, and replace the machine if necessary"},
      {"database", "the node creates the database again by itself; if that fails, its log says why"},
      {"keys", "give it the PATRONUS_CLUSTER_SECRET of the other nodes, and reload or restart it"},
      {"admission",
       "check that the voters reach its peer address, and that the cluster's upgrade is finished"},
      {"clients",
       "find out why that client needs so much (for an application, `patronusctl app clients NAME` lists its "
       "connections), or raise the limit if one is named"}};
  const auto at = kRemedies.find(component);
  return at != kRemedies.end() ? at->second : "restart node " + node + "; its log says more";
}

class Diagnosis {
 public:
  explicit Diagnosis(const std::vector<Examined>& examined) : examined_(examined), status_(fullest()) {}

  std::vector<Finding> run() {
    look_at_places();
    look_at_clusters();
    for (const Examined& one : examined_) {
      if (one.status && &*one.status == status_)
        is_contradicted_ = look_at_contradictions(one.node, *status_, findings_);
    }
    look_at_leadership();
    for (const Examined& one : examined_) {
      if (one.certificate_expired || one.certificate_days.value_or(0) < 0)
        expired_.insert(one.node.empty() ? one.member : one.node);
      look_at_components(one);
      look_at_settings(one, findings_);
      look_at_certificates(one, status_, findings_);
      const contract::NodeView* member = listed(one.node);
      look_at_disk(one, member != nullptr && member->has_full_disk(), findings_);
    }
    look_at_revocations(examined_, findings_);
    if (status_ != nullptr) {
      look_at_network(*status_, findings_);
      look_at_failover(examined_, *status_, findings_);
      look_at_members();
      look_at_outlook();
      look_at_quota(*status_, findings_);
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
    std::stable_sort(findings_.begin(), findings_.end(),
                     [](const Finding& a, const Finding& b) { return urgency_of(a) > urgency_of(b); });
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
            "the certificate of " + whose + " has expired, so nobody can connect to it",
            renewal_of(status_, one.member, true));
        continue;
      }
      const contract::NodeView* member = listed(one.member);
      const bool is_silent = member != nullptr && !member->healthy;  // reported as that
      if (one.node.empty() && !is_silent) {
        add(nobody_answers ? Severity::kCritical : Severity::kWarning, "unreachable", one.member,
            one.place + " does not answer: " + one.error,
            {"check that patronusd runs there, and that the address and --ca are right"});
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
          "node " + one.node + " belongs to no cluster yet" + (waits.empty() ? "" : ": " + waits),
          {"start the nodes that it waits for. PATRONUS_PEERS of each must name all of them, or be a dns: "
           "name that leads to all of them"});
    }
    if (clusters.size() < 2) return;
    std::string all;
    for (const auto& [id, nodes] : clusters) all += (all.empty() ? "" : "; ") + nodes + " of cluster " + id;
    add(Severity::kCritical, "several_clusters", "", "these nodes belong to different clusters: " + all,
        {"decide which cluster to keep. On each node of the other one, stop patronusd, move its data "
         "directory away and start it again: it then joins the nodes in its PATRONUS_PEERS"});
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
    has_leader_ = false;
    if (is_contradicted_) return;
    const bool is_full = std::any_of(examined_.begin(), examined_.end(), [](const Examined& one) {
      return one.status && one.status->writes == contract::WriteService::kDisksFull;
    });
    if (is_full) {
      add(Severity::kCritical, "disks_full", "",
          "nobody can write: the disks of a majority of the nodes are full",
          {"free some space on the disks that are named here, or enlarge them; no restart is needed"});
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
          "nobody can write, and no leader can be elected: an election needs " + plural(quorum, "node") +
              " with their data, and only " + std::to_string(with_disks) + " can still have it",
          {"give the nodes their data directories back. If those are lost for good, start a new cluster from "
           "one remaining node. This command changes nothing; it shows what would be lost, and how to go on",
           kRecover, true});
      return;
    }
    const std::string text = "nobody can write, because there is no leader: " + plural(answering, "node") +
                             (answering == 1 ? " answers" : " answer");
    if (quorum != 0 && answering >= quorum) {
      add(Severity::kCritical, "no_quorum", "", text + ", which is enough to elect one",
          {"wait a few seconds. If there is still no leader, check that the nodes reach each other, by "
           "default on port 7443. If they do, their data directories don't belong together: start a new "
           "cluster from one node. This command changes nothing; it shows what would be lost, and how to go "
           "on",
           kRecover, true});
      return;
    }
    add(Severity::kCritical, "no_quorum", "",
        text + (quorum == 0 ? "" : ", and " + std::to_string(quorum) + " are needed"),
        {"start the nodes that are down, and check the network between them. Only if their disks are lost "
         "for good, start a new cluster from one "
         "remaining node. This command changes nothing; it shows what would be lost, and how to go on",
         kRecover, true});
  }

  void look_at_public_status() {
    const auto says_degraded = [](const Examined& one) {
      return one.status && one.status->healthy && one.status->degraded == true;
    };
    if (std::any_of(examined_.begin(), examined_.end(), says_degraded))
      add(Severity::kWarning, "degraded", "",
          "writes are served, but the cluster is degraded: a node may be down",
          {"run `patronusctl login` to see the details"});
  }

  void look_at_components(const Examined& one) {
    for (const contract::ComponentReport& component : one.ready) {
      const std::string& name = component.name;
      std::string reason = component.reason;
      // The report needs a login, so it may say more, such as which client is the cause.
      for (const contract::ComponentReport& reported : one.report.components) {
        if (reported.name == name && reported.reason.starts_with(reason)) reason = reported.reason;
      }
      if (component.ok || is_reported_otherwise(one, name)) continue;
      if (name == "clock") {
        add(Severity::kWarning, "clock", one.node, "node " + one.node + ": " + reason,
            {"set the clock of its machine, and keep it right with chrony or systemd-timesyncd; the node "
             "notices it by itself"});
      } else if (name == "log") {
        look_at_log(one.node, component, findings_);
      } else if (name == "state") {
        look_at_state(one.node, component, findings_);
      } else if (name == "identity") {
        // Several nodes may notice it.
        if (namesakes_.insert(reason).second)
          add(Severity::kWarning, "same_id", "", reason.substr(0, reason.find(';')),
              {"stop the node that shouldn't have this id, and start it again with a PATRONUS_NODE_ID of its "
               "own and an empty data directory. Copies of machines become a cluster of their own with "
               "`patronusctl node fork`"});
      } else if (component.tolerated) {
        add(Severity::kWarning, "impaired", one.node,
            "node " + one.node + " serves clients, but its component " + name + " fails: " + reason,
            {component_remedy(name, one.node)});
      } else {
        add(Severity::kWarning, "not_ready", one.node,
            "node " + one.node + " is not ready, so load balancers send it no clients: " + name + ": " +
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
    if (component == "leader" && (!has_leader_ || (one.status && !has_cluster(one)))) return true;
    const contract::NodeView* member = listed(one.node);
    if (member == nullptr) return false;
    if (component == "vote") return !member->voter;
    const bool needs_disk = component == "wal" || component == "database" || component == "replication";
    if (needs_disk && (member->has_full_disk() || member->slow_disk)) return true;
    const bool needs_network = component == "leader" || component == "replication";
    return needs_network && (member->slow_network || is_unheard_because_of_network(*status_, *member));
  }

  void look_at_members() {
    for (const contract::NodeView& node : status_->nodes) look_at_member(node);
    if (const std::string& user = status_->keyed_writes_refused_to; !user.empty())
      add(Severity::kWarning, "keyed_writes_refused", "",
          "writes of user " + user +
              " with an Idempotency-Key are refused, because the cluster can't remember so many keys for ten "
              "minutes",
          {"let that program write less often, or without the key. `patronusctl user list` shows who it is"});
  }

  void look_at_member(const contract::NodeView& node) {
    const std::string& id = node.id;
    const std::string& state = node.state;
    if (state == "expected") {
      if (!has_leader_) return;  // nothing can be done about it now
      add(Severity::kOk, "expected", id, "node " + id + " was added, but has not joined yet",
          {"start it with an empty data directory; or, if it isn't needed any more",
           "patronusctl node remove " + id});
      return;
    }
    if (state == "replica") {
      if (!node.healthy)
        add(Severity::kOk, "replica_silent", id, "replica " + id + " is not reached",
            {"nothing is needed: the cluster forgets it, and admits it again if it comes back"});
      return;
    }
    if (node.contradiction) return;
    if (node.has_other_disk())
      add(Severity::kWarning, "other_disk", id,
          "node " + id + " has another data directory than the one that the cluster knows",
          has_leader_
              ? Help{"the node joins by itself if that directory is empty and PATRONUS_AUTO_JOIN is on. "
                     "Otherwise give it its own disk back. Only if that disk is lost, remove the node, and "
                     "then add it again with `patronusctl node add`",
                     "patronusctl node remove " + id, true}
              : Help{
                    "give it its own disk back; with an empty disk it can join only once there is a leader"});
    // For an expired certificate there is a finding already.
    else if (!node.healthy && !expired_.contains(id) && !is_unheard_because_of_network(*status_, node))
      add(Severity::kWarning, "silent", id, "node " + id + " is down, or the other nodes can't reach it",
          // Without a leader no node can be removed.
          has_leader_ ? Help{"start it, or if it runs, run `patronusctl doctor` on its machine. If its "
                             "machine is lost for good, let a new machine with the same "
                             "name join, or remove the node",
                             "patronusctl node remove " + id, true}
                      : Help{"start it, or if it runs, run `patronusctl doctor` on its machine"});
    // A node drains before it stops.
    if (node.draining && node.healthy)
      add(Severity::kWarning, "drains", id,
          "node " + id + " is draining, so load balancers send it no new clients",
          {"when the work on it is done", "patronusctl node undrain " + id});
    if (node.has_full_disk())
      add(Severity::kWarning, "disk_full", id,
          "the disk of node " + id + " is full, so it takes no more writes", {kMakeRoom});
    if (node.awaits_vote())
      add(Severity::kOk, "no_vote", id,
          "node " + id + " has no vote yet: it is catching up, " + std::to_string(node.lag_entries) +
              " entries to go",
          {"wait until it has a vote before you stop another node"});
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
          "all nodes that work are draining, so load balancers send new clients to none of them",
          {"put a node back into service", "patronusctl node undrain " + draining});
    if (voters > 1 && status_->failure_tolerance == 0U)
      add(Severity::kWarning, "no_spare", "", "if one more node fails, nobody can write",
          {"solve the other problems that are named here first; if there are none, add a node"});
    if (voters == 1)
      add(Severity::kOk, "one_voter", "", "only one node has a vote: if it fails, nobody can write",
          {"add two nodes" + how_to_add()});
    if (voters > 1 && voters % 2 == 0)
      add(Severity::kOk, "even_voters", "",
          std::to_string(voters) + " nodes with a vote survive no more failures than " +
              std::to_string(voters - 1),
          {"add a node" + how_to_add() + "; or remove one"});
  }

  std::string how_to_add() const {
    return signs_certificates(status_) ? ", each with a token from `patronusctl node invite`"
                                       : ", started with an empty data directory";
  }

  // A complete status, from a node that accepted the login; the leader's if there is one.
  const contract::ClusterStatus* fullest() const {
    const contract::ClusterStatus* found = nullptr;
    for (const Examined& one : examined_) {
      if (!one.status || !one.status->is_complete()) continue;
      if (found == nullptr || one.status->leader == one.node) found = &*one.status;
    }
    return found;
  }

  const std::vector<Examined>& examined_;
  const contract::ClusterStatus* status_;  // null if no node has told everything
  bool has_leader_ = true;
  bool is_contradicted_ = false;
  std::set<std::string> expired_;    // nodes with expired certificates
  std::set<std::string> namesakes_;  // what was said about nodes with the same id
  std::vector<Finding> findings_;
};

}  // namespace

std::vector<Finding> with_alarms(std::vector<Finding> found, const std::vector<Finding>& alarms) {
  found.insert(std::ranges::find(found, Severity::kOk, &Finding::severity), alarms.begin(), alarms.end());
  return found;
}

std::vector<Finding> find(const std::vector<Examined>& examined) { return Diagnosis(examined).run(); }

}  // namespace patronus::findings
