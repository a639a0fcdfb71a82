// The checks that find() runs. A finding is a problem with its severity and remedy, as `patronusctl doctor`
// prints it. Each look_at_ function appends to `findings`. An Examined is what was learned from one node, and
// a `status` is the full one that viewers get. Used only in io/contract/findings.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::findings {

// How to fix a problem: advice, optionally followed by a command. `is_last_resort` marks a risky command.
struct Help {
  std::string advice;
  std::string command{};
  bool is_last_resort = false;
};

[[nodiscard]] inline Finding finding_of(Severity severity, std::string code, const std::string& node,
                                        std::string text, Help help) {
  std::string remedy = help.advice + (help.command.empty() ? "" : ": " + help.command);
  return {severity,           std::move(code),   node,
          std::move(text),    std::move(remedy), std::move(help.command),
          help.is_last_resort};
}

[[nodiscard]] inline std::string plural(uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

// The most serious first, and causes before their symptoms.
void sort_by_urgency(std::vector<Finding>& findings);

// ---- access.cpp: access that is wider than a new cluster would allow.

void look_at_open_access(const contract::OpenAccess& open, std::vector<Finding>& findings);
// Uses the node's report.
void look_at_safeguards(const Examined& member, std::vector<Finding>& findings);

// ---- belonging.cpp: who belongs to the cluster.

// Reports nodes whose logs conflict, according to the status of the node `self`. Returns true if `self` is
// the node that has stopped serving because of the conflict.
bool look_at_contradictions(const std::string& self, const contract::ClusterStatus& status,
                            std::vector<Finding>& findings);
// Reports a node whose health component "log" fails. Used if no status has more details.
void look_at_log(const std::string& node, const contract::ComponentReport& component,
                 std::vector<Finding>& findings);
// Removed nodes whose certificates are still valid.
void look_at_removed_nodes(const contract::ClusterStatus& status, std::vector<Finding>& findings);

// ---- certificates.cpp: certificates that expire. `status` is null if no node has returned its full status.

[[nodiscard]] bool signs_certificates(const contract::ClusterStatus* status);
// How to renew the node's certificate. `node` is empty if it is unknown.
[[nodiscard]] Help renewal_of(const contract::ClusterStatus* status, const std::string& node,
                              bool has_expired);
// Whole days until the node's first certificate expires; nullopt if unknown.
[[nodiscard]] std::optional<int64_t> certificate_days(const contract::NodeReport& report, int64_t now_s);
void look_at_certificates(const Examined& member, const contract::ClusterStatus* status, int64_t now_s,
                          std::vector<Finding>& findings);
// Reports the CA that expires first, if it expires soon or has expired.
void look_at_authorities(const std::vector<Examined>& examined, std::vector<Finding>& findings);
// Reports a certificate revocation list that expires soon or has expired, and the nodes that have it.
void look_at_revocations(const std::vector<Examined>& examined, int64_t now_s,
                         std::vector<Finding>& findings);

// ---- experience.cpp: what clients have experienced, except for the cluster's quota and slow disks.

void look_at_clients(const contract::ClusterStatus& status, std::vector<Finding>& findings);

// ---- exports.cpp: exports to PostgreSQL that have stopped.

void look_at_exports(const contract::ClusterStatus& status, std::vector<Finding>& findings);

// ---- failover.cpp: links, disks and settings that are too slow for `failover fast`.

void look_at_failover(const std::vector<Examined>& examined, const contract::ClusterStatus& status,
                      std::vector<Finding>& findings);

// ---- failures.cpp: nodes that keep crashing, send no reports, or have lasting errors.

void look_at_restarts(const contract::ClusterStatus& status, std::vector<Finding>& findings);
void look_at_missing_reports(const contract::ClusterStatus& status, std::vector<Finding>& findings);
// `lacks_space`: another finding says that the node's disk is full or nearly full.
void look_at_errors(const Examined& member, bool lacks_space, std::vector<Finding>& findings);

// ---- network.cpp: broken and slow links, and slow disks, by the link matrix.

void look_at_network(const contract::ClusterStatus& status, std::vector<Finding>& findings);
// For a node that the leader can't reach: true if the node is running and a network finding explains the
// silence.
[[nodiscard]] bool is_unheard_because_of_network(const contract::ClusterStatus& status,
                                                 const contract::NodeView& node);

// ---- notifications.cpp: targets that get no notifications.

void look_at_notifications(const contract::ClusterStatus& status, std::vector<Finding>& findings);

// ---- quotas.cpp

// The command that sets the quota of an application or namespace to twice these bytes.
[[nodiscard]] std::string command_to_raise_quota(bool is_application, const std::string& name,
                                                 uint64_t bytes);

// ---- resources.cpp: what a node needs of its machine, and the quota.

inline constexpr const char* kMakeRoom =
    "free up space or expand the disk; the node detects the change automatically. The aside-N directories in "
    "its data directory contain old data and can be deleted";
[[nodiscard]] bool is_disk_nearly_full(const contract::NodeReport& report);
void look_at_files(const Examined& member, std::vector<Finding>& findings);
void look_at_disk(const Examined& member, bool is_full, std::vector<Finding>& findings);
void look_at_backups(const std::vector<Examined>& examined, std::vector<Finding>& findings);
void look_at_quota(const contract::ClusterStatus& status, std::vector<Finding>& findings);

// ---- settings.cpp: settings that differ between a node and its cluster, cluster secrets, and weights.

// Uses the node's report.
void look_at_settings(const Examined& member, std::vector<Finding>& findings);
void look_at_secrets(const std::vector<Examined>& examined, const contract::ClusterStatus& status,
                     std::vector<Finding>& findings);
void look_at_weights(const contract::ClusterStatus& status, std::vector<Finding>& findings);

// ---- versions.cpp: upgrades, and nodes whose states differ.

// `component` is the node's component "state", which fails.
void look_at_state(const std::string& node, const contract::ComponentReport& component,
                   std::vector<Finding>& findings);
void look_at_upgrade(const contract::ClusterStatus& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
