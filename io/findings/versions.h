// Findings about upgrades, and about nodes whose states differ. Used only in io/findings.
#pragma once

#include <string>
#include <vector>

#include "io/findings/findings.h"
#include "io/json/value.h"

namespace patronus::findings {

// `component` is the node's component "state", which fails.
void look_at_state(const std::string& node, const picojson::value& component, std::vector<Finding>& findings);

void look_at_upgrade(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
