#include "io/contract/findings/belonging.h"

#include "io/base/json/members.h"
#include "io/contract/findings/help.h"

namespace patronus::findings {
namespace {

Finding contradiction_of(const std::string& node, const std::string& others, const std::string& first,
                         const std::string& last) {
  const std::string revisions = first == last ? "revision " + first : "revisions " + first + " to " + last;
  return finding_of(
      Severity::kCritical, "log_contradicted", node,
      "node " + node + " has " + revisions + ", which " + others +
          " lost, because disks were rolled back or copied. Clients may have been told that these "
          "writes were done. The node serves nobody and keeps its data until you choose",
      {"to keep these writes, and give up what the other nodes have written since, run `patronusctl "
       "node recover --node " +
           node + " --yes`. To give up these writes instead",
       "patronusctl node reinit " + node, true});
}

}  // namespace

bool look_at_contradictions(const std::string& self, const picojson::value& status,
                            std::vector<Finding>& findings) {
  const bool has_leader = json::text_of(status, "leader") != "-";
  for (const picojson::value& node : json::array_of(status, "nodes")) {
    if (!node.contains("contradicts")) continue;
    const std::string id = json::text_of(node, "id");
    const picojson::value& range = node.get("contradicts");
    const std::string first = json::text_of(range, "first");
    if (!has_leader && !json::is_true(range, "recorded")) {
      findings.push_back(
          contradiction_of(self, "node " + id + " has", first, json::text_of(range, "own_last")));
      return true;
    }
    findings.push_back(contradiction_of(id, "the other nodes have", first, json::text_of(range, "last")));
  }
  return false;
}

void look_at_log(const std::string& node, const picojson::value& component, std::vector<Finding>& findings) {
  const std::string reason = json::text_of(component, "reason");
  const bool is_about_other = json::is_true(component, "tolerated");
  findings.push_back(
      finding_of(Severity::kCritical, "log_contradicted", is_about_other ? "" : node,
                 is_about_other ? reason : "node " + node + " serves nobody: " + reason,
                 {"to give up these writes, stop that node, move its data directory away and start it again. "
                  "To keep them, run "
                  "`patronusctl doctor` with that node as --endpoint and with the cluster secret"}));
}

void look_at_removed_nodes(const picojson::value& status, std::vector<Finding>& findings) {
  for (const picojson::value& node : json::array_of(status, "removed_with_certificate")) {
    const std::string id = node.to_str();
    findings.push_back(finding_of(
        Severity::kOk, "certificate_not_revoked", id,
        "node " + id + " was removed, but its certificate is still valid, so its machine can join again",
        {"unless it is meant to come back", "patronusctl node remove " + id + " --revoke", true}));
  }
}

}  // namespace patronus::findings
