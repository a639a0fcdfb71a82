#include <set>

#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

Help help_for_state(const std::string& code, const std::string& node) {
  const std::string reinit = "patronusctl node reinit " + node;
  if (code == "rebuilds")
    return {
        "wait: it is rebuilt by itself. Its old data stays in aside-N in its data directory; keep that for a "
        "bug report, or delete it"};
  if (code == "waits")
    return {
        "start the nodes that are down. It is rebuilt by itself once all are present, no other node is being "
        "rebuilt, added or removed, and the quota has room for a record of it"};
  if (code == "mixed_programs" || code == "disputed_before")
    return {std::string(code == "mixed_programs"
                            ? "the nodes run different programs; once they don't, it is rebuilt by itself"
                            : "the majority may have copied its state from one node") +
                ". This node may be the right one, so stop it and copy its data directory first. If it is "
                "right, see 'States differ' in reference/runbooks.md of the manual. If the majority is "
                "right, start this node again, and run",
            reinit, true};
  if (code == "again")
    return {
        "this node has differed before, so it is not rebuilt by itself. Check its memory, its disk and its "
        "patronusd; then",
        reinit};
  return {
      "start the nodes that are down, and upgrade those that don't compare states: a majority then shows "
      "which "
      "node differs. Else save a snapshot at each node, and decide which is right. If this one is wrong",
      reinit, true};
}

}  // namespace

void look_at_state(const std::string& node, const contract::ComponentReport& component,
                   std::vector<Finding>& findings) {
  const std::string& code = component.code;
  const bool is_disputed = code == "no_majority";
  findings.push_back(finding_of(
      code == "rebuilds" ? Severity::kWarning : Severity::kCritical,
      is_disputed ? "state_disputed" : "state_diverged", node,
      "node " + node + (is_disputed ? " may give wrong answers: " : " is not ready: ") + component.reason,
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
                   "the nodes run " + std::to_string(programs.size()) + " versions of the program",
                   {"upgrade the remaining nodes; until then, new features may be refused"}));
  } else if (status.upgrade_held && status.protocol != status.cluster_version) {
    findings.push_back(finding_of(
        Severity::kOk, "upgrade_held", "",
        "all nodes are upgraded, but the cluster is held at version " +
            std::to_string(status.cluster_version.value_or(0)),
        {"once you are sure that you won't downgrade the nodes", "patronusctl upgrade finish", true}));
  }
}

}  // namespace patronus::findings
