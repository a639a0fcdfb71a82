// One trial of the experiment in the Raft paper (extended version, section 9.3 and figure 16). There are five
// servers with logs of different lengths, so that two of the four survivors can't become leader. The leader
// sends heartbeats to all at the same moment and then crashes. The result is the time without a leader.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace patronus::sim {

struct ElectionTrial {
  Duration election_timeout{};
  // As in the paper: timeouts are drawn from a window of this width, there is no pre-vote, and the heartbeat
  // interval is half a timeout. If nullopt: this program's own elections, with a heartbeat interval of a
  // fifth of a timeout.
  std::optional<Duration> paper_window;
  // True: only the process crashes, and its machine refuses connections. False: the machine falls silent.
  bool is_told = false;
  // A message to each of the others, a write to disk and the last answer take about 15 ms together. That is
  // the paper's broadcast time; the paper doesn't say how much of it the disk takes.
  Duration latency_min = std::chrono::microseconds(500);
  Duration latency_max = std::chrono::milliseconds(9);
  Duration sync_min = std::chrono::microseconds(500);
  Duration sync_max = std::chrono::milliseconds(2);
};

// The time from the crash until a node leads; nullopt if that takes longer than `patience`. Deterministic for
// a seed.
[[nodiscard]] std::optional<Duration> time_without_leader(const ElectionTrial& trial, uint64_t seed,
                                                          Duration patience);

}  // namespace patronus::sim
