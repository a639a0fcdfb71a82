#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

Finding contradiction_of(const std::string& node, const std::string& others, Index first, Index last) {
  const std::string from = std::to_string(first.value);
  const std::string revisions =
      first == last ? "revision " + from : "revisions " + from + " to " + std::to_string(last.value);
  return finding_of(
      Severity::kCritical, "log_contradicted", node,
      "node " + node + " has " + revisions + ", which " + others +
          " lost, because disks were rolled back or copied. Clients may have been told that these "
          "writes were done. The node serves nobody and keeps its data until you choose",
      {"to keep these writes, and give up what the other nodes have written since, run `patronusctl "
       "node recover --node " +
           node + "`, which shows how to go on. To give up these writes instead",
       "patronusctl node reinit " + node, true});
}

}  // namespace

bool look_at_contradictions(const std::string& self, const contract::ClusterStatus& status,
                            std::vector<Finding>& findings) {
  const bool has_leader = !status.leader.empty();
  for (const contract::NodeView& node : status.nodes) {
    if (!node.contradiction) continue;
    const std::string& id = node.id;
    const contract::ContradictedRange& range = *node.contradiction;
    if (!has_leader && !range.recorded) {
      findings.push_back(contradiction_of(self, "node " + id + " has", range.first, range.own_last));
      return true;
    }
    findings.push_back(contradiction_of(id, "the other nodes have", range.first, range.last));
  }
  return false;
}

void look_at_log(const std::string& node, const contract::ComponentReport& component,
                 std::vector<Finding>& findings) {
  const std::string& reason = component.reason;
  const bool is_about_other = component.tolerated;
  findings.push_back(
      finding_of(Severity::kCritical, "log_contradicted", is_about_other ? "" : node,
                 is_about_other ? reason : "node " + node + " serves nobody: " + reason,
                 {"to give up these writes, stop that node, move its data directory away and start it again. "
                  "To keep them, run "
                  "`patronusctl doctor` with that node as --endpoint and with the cluster secret"}));
}

void look_at_removed_nodes(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const NodeId& id : status.removed_with_certificate) {
    findings.push_back(finding_of(
        Severity::kOk, "certificate_not_revoked", id,
        "node " + id + " was removed, but its certificate is still valid, so its machine can join again",
        {"unless that machine is meant to join again, revoke its certificate",
         "patronusctl node remove " + id + " --revoke", true}));
  }
}

}  // namespace patronus::findings
