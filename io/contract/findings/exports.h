// Exports to PostgreSQL that have stopped.
#pragma once

#include <vector>

#include "io/base/json/value.h"
#include "io/contract/findings/findings.h"

namespace patronus::findings {

void look_at_exports(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
