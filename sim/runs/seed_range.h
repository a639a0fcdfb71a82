// Runs a range of seeds on several threads.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "sim/runs/totals.h"
#include "sim/world/tape.h"

namespace patronus::sim {

struct SeedRange {
  uint64_t first = 1;
  uint64_t last = 1;
  // Runs one tape: a drawn world, unless there is a scenario file. The flags are those of run_world().
  std::function<Outcome(Tape, bool keep_trace, bool replays)> run = [](Tape tape, bool keep_trace,
                                                                       bool replays) {
    return run_world(std::move(tape), keep_trace, {}, replays);
  };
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
