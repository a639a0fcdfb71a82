// Findings about upgrades, and about nodes whose states differ. Used only in io/contract/findings.
#pragma once

#include <string>
#include <vector>

#include "io/base/json/value.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

// `component` is the node's component "state", which fails.
void look_at_state(const std::string& node, const picojson::value& component, std::vector<Finding>& findings);

void look_at_upgrade(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
