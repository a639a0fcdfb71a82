// A run as one self-contained HTML page: a timeline for each node with its roles in colours, messages as
// arrows, and notes to step through.
#pragma once

#include <string>

#include "sim/world/world.h"

namespace patronus::sim {

// The index of the note at which the page opens. Of a failure that is the client's operation that the
// violation names; if it names none, the violation itself, which the page adds after the last note.
[[nodiscard]] size_t opening_note(const Outcome& outcome);

// `outcome` must be of a run that kept its trace.
[[nodiscard]] std::string html_of(const Outcome& outcome, const std::string& title);

}  // namespace patronus::sim
