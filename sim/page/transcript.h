// A run in words: leaders, cuts, crashes and losses, requests and their answers, and the checker that failed.
#pragma once

#include <string>
#include <vector>

#include "sim/world/world.h"

namespace patronus::sim {

// The complete transcript: one line with its time for each fact. Messages and commits between two facts are
// summarised in one line. `outcome` must be of a run that kept its trace.
[[nodiscard]] std::vector<std::string> transcript_of(const Outcome& outcome, const std::string& title);

// The short form: leaders, cuts and losses. Returns the last `lines_max` lines, and the verdict.
[[nodiscard]] std::vector<std::string> story_of(const Outcome& outcome, size_t lines_max);

}  // namespace patronus::sim
