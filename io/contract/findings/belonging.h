// Findings about who belongs to the cluster. Used only in io/contract/findings.
#pragma once

#include <string>
#include <vector>

#include "io/contract/findings/findings.h"

namespace patronus::findings {

// Nodes whose logs contradict each other, by the full status of the node `self`. Returns true if that node
// itself is the one that serves nobody.
bool look_at_contradictions(const std::string& self, const picojson::value& status,
                            std::vector<Finding>& findings);

// For a node whose component "log" fails, if no status tells more.
void look_at_log(const std::string& node, const picojson::value& component, std::vector<Finding>& findings);

// Removed nodes whose certificates are still valid.
void look_at_removed_nodes(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
