#include "io/contract/findings/failures.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>

#include "io/base/values/duration.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

constexpr size_t kRestartsMin = 3;
constexpr int64_t kRestartGapMaxMs = 3'600'000;
// More than two, because supervisors such as Kubernetes double the pause before each restart.
constexpr int64_t kStableGaps = 3;
constexpr int64_t kStableMinMs = 10'000;

struct ErrorHelp {
  std::string_view code;
  const char* summary;  // continues "node NAME "
  const char* advice;
  bool may_lack_space = false;  // a full disk causes this error
};

constexpr auto kErrorHelp = std::to_array<ErrorHelp>({
    {kListenerFailed, "can't open a port for clients",
     "stop the program that uses the port, or choose another port with `patronusctl config set NAME PORT`; "
     "the node retries every second"},
    {kCertificateRejected, "has rejected its new certificate files",
     "replace the files with valid ones before the node restarts; it reloads them automatically"},
    {kCertificateRevoked, "is using a revoked certificate",
     "issue a new certificate for the node, or remove the node from the cluster"},
    {kRevocationsRejected, "has rejected its new certificate revocation list",
     "replace the file with the CA's latest ca.crl; the node reloads it automatically"},
    {kAuthorityStalled, "can't complete the current step of the CA replacement",
     "fix the cause on the node's host, then repeat `patronusctl tls replace`"},
    {kPeersUnresolved, "can't find the other nodes by name",
     "check DNS on the node's host, and the name in PATRONUS_PEERS"},
    {kCheckpointFailing, "can't write a checkpoint", kMakeRoom, true},
    {kSnapshotFailing, "can't write a snapshot for a node that needs to catch up",
     "check the node's disk; it needs free space for a copy of the state", true},
    {kHistoryFailing, "is not recording measurements for the dashboard's charts",
     "check the disk and the permissions of history.db in the node's data directory", true},
});

// For a code that only a later release knows.
constexpr ErrorHelp kUnknownErrorHelp{"", "reports an error", "check the node's log for details"};

}  // namespace

std::optional<contract::Restarts> repeated_restarts(std::span<const int64_t> starts_ms, int64_t now_ms) {
  if (starts_ms.size() <= kRestartsMin) return std::nullopt;
  const std::span<const int64_t> restarts = starts_ms.subspan(1);
  const auto gap_before = [&](size_t index) { return restarts[index] - restarts[index - 1]; };
  const size_t last = restarts.size() - 1;
  const int64_t gap_ms = std::max(gap_before(last), gap_before(last - 1));
  const int64_t stable_ms = std::max(kStableGaps * gap_ms, kStableMinMs);
  // The times mean nothing if the clock was set back in between.
  if (gap_ms > kRestartGapMaxMs || now_ms < restarts[last] || now_ms - restarts[last] >= stable_ms)
    return std::nullopt;
  size_t first = last;
  while (first > 0 && gap_before(first) >= 0 && gap_before(first) < stable_ms) --first;
  if (last - first + 1 < kRestartsMin) return std::nullopt;
  return contract::Restarts{.count = last - first + 1,
                            .period_seconds = (restarts[last] - restarts[first]) / 1'000 + 1};
}

void look_at_restarts(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const contract::NodeView& node : status.nodes) {
    if (!node.restarts) continue;
    findings.push_back(finding_of(
        Severity::kWarning, "restarts", node.id,
        "node " + node.id + " keeps crashing: it restarted " + plural(node.restarts->count, "time") +
            " within " + spell_duration(std::chrono::seconds(node.restarts->period_seconds)) + ", and is " +
            (node.healthy ? "running" : "down") + " now",
        {"read the end of the node's log before each restart (`journalctl -u patronusd`, or `kubectl logs "
         "--previous`). If it shows no error, check whether the node ran out of memory (`journalctl -k`). "
         "This warning clears once the node stays up"}));
  }
}

void look_at_missing_reports(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  // A faulty link explains a missing report, and is a warning by itself.
  const auto has_faulty_link = [](const contract::NodeView& node) {
    return node.link_down || node.slow_network;
  };
  if (!status.healthy || std::ranges::any_of(status.nodes, has_faulty_link)) return;
  for (const contract::NodeView& node : status.nodes) {
    if (!node.healthy || !node.report_missing) continue;
    findings.push_back(finding_of(
        Severity::kWarning, "report_missing", node.id,
        "node " + node.id +
            " is running, but its health report is missing, so its disk, certificates and backups can't be "
            "checked",
        {"check the node's log. To see the links between the nodes, run", "patronusctl doctor --network"}));
  }
}

void look_at_errors(const Examined& member, bool lacks_space, std::vector<Finding>& findings) {
  for (const auto& [code, message] : member.report.errors) {
    const auto known = std::ranges::find(kErrorHelp, std::string_view(code), &ErrorHelp::code);
    const ErrorHelp& help = known != kErrorHelp.end() ? *known : kUnknownErrorHelp;
    if (help.may_lack_space && lacks_space) continue;
    findings.push_back(finding_of(Severity::kWarning, code, member.node,
                                  "node " + member.node + " " + help.summary + ": " + message,
                                  {help.advice}));
  }
}

}  // namespace patronus::findings
