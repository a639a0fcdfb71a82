// Findings about settings that differ between a node and its cluster, cluster secrets, and weights.
#pragma once

#include <vector>

#include "io/base/json/value.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

// By the node's report.
void look_at_settings(const Examined& one, std::vector<Finding>& findings);
// `status` is a complete one.
void look_at_secrets(const std::vector<Examined>& examined, const picojson::value& status,
                     std::vector<Finding>& findings);
void look_at_weights(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
