// Runs a range of seeds on several threads.
#pragma once

#include <cstdint>
#include <string>

#include "sim/runs/totals.h"
#include "sim/world/tape.h"

namespace patronus::sim {

struct SeedRange {
  uint64_t first = 1;
  uint64_t last = 1;
  uint32_t jobs = 1;          // threads
  uint64_t twice_every = 50;  // every how many seeds one is run twice and compared; 0: none
  bool long_worlds = false;
  bool losing_worlds = false;

  // The decisions that make worlds of that kind.
  Decisions shape() const;
  bool stop_at_first = false;  // violation
  std::string keep_failures;   // the directory for the tapes of seeds that fail; empty: none are kept
  // The file that says from which seed an interrupted run of the same program continues; empty: none. It is
  // kept up to date.
  std::string resume;
};

// Prints progress and violations to the standard error output.
[[nodiscard]] Totals run_seeds(SeedRange range);

}  // namespace patronus::sim
