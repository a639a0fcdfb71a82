#include <set>

#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

Help help_for_state(const std::string& code, const std::string& node) {
  const std::string reinit = "patronusctl node reinit " + node;
  if (code == "rebuilds")
    return {
        "wait for the node to be rebuilt automatically. Its old data is kept in aside-N in the data "
        "directory; save it for a bug report or delete it"};
  if (code == "waits")
    return {
        "start the nodes that are down. The node is rebuilt automatically once all nodes are online, no "
        "other node is being rebuilt, added or removed, and there is enough quota to record the rebuild"};
  if (code == "mixed_programs" || code == "disputed_before")
    return {
        std::string(
            code == "mixed_programs"
                ? "the nodes are running different builds; once they match, the node is rebuilt automatically"
                : "the majority may have copied their state from a single node") +
            ". This node's state may be the correct one, so first stop the node and back up its data "
            "directory. If its state is correct, see 'States differ' in reference/runbooks.md in the manual. "
            "If the majority is correct, restart this node and run",
        reinit, true};
  if (code == "again")
    return {
        "this node has diverged before, so it is not rebuilt automatically. Check its memory, disk and "
        "patronusd binary, then run",
        reinit};
  return {
      "start the nodes that are down, so that a majority "
      "can identify the diverged node. Otherwise, save a snapshot on each node and decide which is correct. "
      "If this node is wrong, run",
      reinit, true};
}

}  // namespace

void look_at_state(const std::string& node, const contract::ComponentReport& component,
                   std::vector<Finding>& findings) {
  const std::string& code = component.code;
  const bool is_disputed = code == "no_majority";
  findings.push_back(finding_of(code == "rebuilds" ? Severity::kWarning : Severity::kCritical,
                                is_disputed ? "state_disputed" : "state_diverged", node,
                                "node " + node +
                                    (is_disputed ? " may return incorrect results: " : " is not ready: ") +
                                    component.reason,
                                help_for_state(code, node)));
}

void look_at_upgrade(const contract::ClusterStatus& status, std::vector<Finding>& findings) {
  std::set<std::string> programs;
  for (const contract::NodeView& node : status.nodes) {
    if (!node.version.empty()) programs.insert(node.version);
  }
  if (programs.size() > 1) {
    findings.push_back(
        finding_of(Severity::kOk, "mixed_versions", "",
                   "the nodes are running " + std::to_string(programs.size()) + " different versions",
                   {"upgrade the remaining nodes; new features may be unavailable until then"}));
  } else if (status.upgrade_held && status.protocol != status.cluster_version) {
    findings.push_back(finding_of(
        Severity::kOk, "upgrade_held", "",
        "all nodes have been upgraded, but the cluster is held at version " +
            std::to_string(status.cluster_version.value_or(0)),
        {"once you are sure that you won't need to downgrade, run", "patronusctl upgrade finish", true}));
  }
}

}  // namespace patronus::findings
