// Findings from what clients have experienced: refused, slow and interrupted writes, and old tokens.
#include <algorithm>
#include <string>
#include <utility>

#include "io/base/values/size.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

// An operator who checks once that an old token no longer works raises no alarm.
constexpr uint64_t kOldTokenUsesMin = 3;
// Long pipelines and distant nodes make writes slow in a healthy cluster too.
constexpr double kAdvisedLatencyMs = 100;
constexpr double kWarnedLatencyMs = 500;

void look_at_refusals(const contract::RefusedWrites& refused, std::vector<Finding>& findings) {
  const bool is_application = refused.scope == contract::QuotaScope::kApplication;
  findings.push_back(finding_of(
      Severity::kWarning, "writes_refused", "",
      (is_application ? "application " : "namespace ") + refused.name + " has had " +
          plural(refused.count, "write") + " refused for lack of space: it uses " +
          rounded_size(refused.bytes) + " of its " + rounded_size(refused.quota_bytes) + " quota" +
          (refused.evicts ? ", and can't evict enough" : ""),
      {refused.evicts
           ? "with --eviction expiring, only keys that have a TTL are evicted. Set TTLs, use --eviction "
             "oldest, write smaller values, or raise the quota"
           : "delete unneeded keys, write smaller values, or raise the quota",
       command_to_raise_quota(is_application, refused.name, std::max(refused.bytes, refused.quota_bytes))}));
  findings.back().subject = {
      is_application ? contract::SubjectKind::kApplication : contract::SubjectKind::kNamespace, refused.name};
}

void look_at_old_token(const contract::OldTokenUse& use, std::vector<Finding>& findings) {
  constexpr std::string_view kLoneToken = "token:";
  const bool is_application = !use.application.starts_with(kLoneToken);
  findings.push_back(finding_of(
      Severity::kWarning, "old_token", "",
      (is_application
           ? "a client of application " + use.application + " is still using a token that is no longer valid"
           : "a client is still using token " + use.application.substr(kLoneToken.size()) +
                 ", which is no longer valid") +
          "; it was refused " + plural(use.count, "time"),
      {"give the client a current token, or stop it. This warning clears 10 minutes after its last attempt. "
       "To see its address, run",
       "patronusctl app errors" +
           (is_application && !use.application.starts_with('-') ? " " + use.application : "")}));
  if (is_application) findings.back().subject = {contract::SubjectKind::kApplication, use.application};
}

void look_at_slow_writes(const contract::LatencySplit& slow, std::vector<Finding>& findings) {
  const bool is_replication = 2 * slow.replication_ms > slow.total_ms();
  const bool is_execution = 2 * slow.execution_ms > slow.total_ms();
  const char* cause = is_replication ? "because they wait for the network or for other nodes"
                      : is_execution ? "because their commands or scripts take long to run"
                                     : "because they queue behind other requests, or wait for a load limit";
  findings.push_back(finding_of(
      slow.total_ms() < kWarnedLatencyMs ? Severity::kOk : Severity::kWarning, "slow_writes", "",
      std::string("writes are slow ") + cause + ". They take " + slow.text(),
      is_replication
          ? Help{"check the round-trip times between the nodes, and whether a node is short of CPU",
                 "patronusctl doctor --network"}
          : Help{"check whether the nodes are short of CPU, and which application causes the load",
                 "patronusctl app top"}));
}

}  // namespace

void look_at_clients(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  const contract::ClientExperience& clients = status.clients;
  for (const contract::RefusedWrites& refused : clients.refused_writes) {
    if (refused.scope != contract::QuotaScope::kCluster) look_at_refusals(refused, findings);
  }
  for (const contract::OldTokenUse& use : clients.old_tokens) {
    if (use.count >= kOldTokenUsesMin) look_at_old_token(use, findings);
  }
  if (status.healthy && status.leader_timeouts > 0) {
    findings.push_back(finding_of(Severity::kOk, "leader_timeouts", "",
                                  "writes keep pausing for elections: the leader has stopped responding " +
                                      plural(status.leader_timeouts, "time") + " lately",
                                  {"check whether the nodes' machines are paused, swapping or short of CPU, "
                                   "and whether the network drops out. To see the former leaders, run",
                                   "patronusctl history"}));
  }
  // Each of these has a finding that names the node.
  const auto is_cause = [](const contract::NodeView& node) {
    return node.slow_disk || node.slow_network || node.link_down;
  };
  if (status.healthy && clients.slow_writes && clients.slow_writes->total_ms() >= kAdvisedLatencyMs &&
      std::ranges::none_of(status.nodes, is_cause))
    look_at_slow_writes(*clients.slow_writes, findings);
}

}  // namespace patronus::findings
