// Whether the cluster survives the loss of a zone, and what would help.
#pragma once

#include <string>
#include <vector>

#include "io/base/json/value.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

// `status` is a complete one. The sentence is empty if no voter has a zone, or if nobody can write anyway.
[[nodiscard]] std::string zone_sentence(const picojson::value& status);
void look_at_zones(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
