// The engine's counters, for metrics.
#pragma once

#include <cstddef>
#include <cstdint>

namespace patronus::sdwan {

struct Figures {
  // Since the process started:
  uint64_t sent = 0;
  uint64_t answers = 0;   // in time
  uint64_t lost = 0;      // not answered in time, or the target can't be reached
  uint64_t late = 0;      // answers that arrived after the timeout
  uint64_t forged = 0;    // made with a wrong key, or no answers at all
  uint64_t replayed = 0;  // authentic, but already answered or too old to tell
  uint64_t malformed = 0;
  uint64_t unsent = 0;    // the kernel had no space for them
  uint64_t verdicts = 0;  // proposed by this node as leader
  // Current values, as this node sees them:
  size_t endpoints = 0;
  size_t endpoints_reachable = 0;
  size_t paths = 0;
  size_t paths_up = 0;
  size_t paths_degraded = 0;
  size_t paths_down = 0;
  bool is_cut_off = false;
  double interval_seconds = 0;  // between probes of one target; 0: no probes

  friend bool operator==(const Figures&, const Figures&) = default;
};

}  // namespace patronus::sdwan
