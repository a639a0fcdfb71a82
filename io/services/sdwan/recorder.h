// Collects what a node measures, as records for its history.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/state/tables/tables.h"
#include "io/contract/cluster/status.h"
#include "io/services/sdwan/probes/samples.h"
#include "io/storage/history/limits.h"
#include "io/storage/history/point.h"

namespace patronus::history {

// As a point of a path's track.
[[nodiscard]] Point point_of(const sdwan::Sample& sample);

class Recorder {
 public:
  void wrote_log(Duration took);
  // Call it whenever the leader may have changed. A pause ends when this node knows the next leader.
  void follow_leader(bool is_known, Instant now);

  struct Totals {
    uint64_t requests = 0;  // since the process started
    double cpu_seconds = 0;
    Duration loop_delay{};        // how late the event loop was this time
    uint64_t timed_requests = 0;  // those whose time says something about the node
    double request_seconds = 0;   // of these
  };
  // Call it once a second. Each path is recorded once a minute, so that no turn of the event loop takes long.
  // `now.wall` is the cluster's time, as in the samples; `samples` is null if this node doesn't probe.
  [[nodiscard]] std::vector<Record> take(Now now, const Status& status, const Totals& totals,
                                         const Tables& tables, const sdwan::Samples* samples);

 private:
  Point node_point(Now now, const Status& status, const Totals& totals);
  void add_paths(WallTime now, const Tables& tables, const sdwan::Samples& samples,
                 std::vector<Record>& records);

  Summary disk_;
  std::optional<Instant> pause_since_;
  Duration longest_pause_{};  // of those that ended since the last call
  std::optional<Totals> former_;
  Instant former_at_;
  size_t turn_ = 0;
  PathKey last_path_;                                             // of the last turn
  std::array<int64_t, limits::kHistoryPathTurns> recorded_ms_{};  // by turn: up to when paths are recorded
};

}  // namespace patronus::history
