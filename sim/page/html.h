// A run as one self-contained HTML page: a timeline for each node with its roles in colours, messages as
// arrows, and notes to step through.
#pragma once

#include <string>

#include "sim/world/world.h"

namespace patronus::sim {

// `outcome` must be of a run that kept its trace.
[[nodiscard]] std::string html_of(const Outcome& outcome, const std::string& title);

}  // namespace patronus::sim
