// Exports to PostgreSQL that have stopped.
#pragma once

#include <vector>

#include "io/findings/findings.h"
#include "io/json/value.h"

namespace patronus::findings {

void look_at_exports(const picojson::value& status, std::vector<Finding>& findings);

}  // namespace patronus::findings
