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
          " lost because disks were rolled back or cloned. These writes may have been acknowledged to "
          "clients. The node keeps its data but serves no requests until you resolve the conflict",
      {"to keep these writes and discard everything the other nodes have written since, run `patronusctl "
       "node recover --node " +
           node + "` and follow the instructions. To discard these writes instead, run",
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
  findings.push_back(finding_of(
      Severity::kCritical, "log_contradicted", is_about_other ? "" : node,
      is_about_other ? reason : "node " + node + " is not serving requests: " + reason,
      {"to discard these writes, stop that node, move its data directory aside and restart it. To keep them, "
       "run `patronusctl doctor` with the cluster secret and with --endpoint set to that node"}));
}

void look_at_removed_nodes(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  for (const NodeId& id : status.removed_with_certificate) {
    findings.push_back(finding_of(
        Severity::kOk, "certificate_not_revoked", id,
        "node " + id + " was removed, but its certificate is still valid, so its host can rejoin the cluster",
        {"revoke the certificate unless you expect the host to rejoin", "patronusctl node remove " + id,
         true}));
  }
}

}  // namespace patronus::findings
