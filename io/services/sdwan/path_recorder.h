// Collects what a node measures of paths, as records for its history.
#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "core/state/sdwan/tables.h"
#include "io/services/sdwan/probes/samples.h"
#include "io/storage/history/limits.h"
#include "io/storage/history/point.h"

namespace patronus::sdwan {

// As a point of a path's track.
[[nodiscard]] history::Point point_of(const Sample& sample);

class PathRecorder {
 public:
  // Call it once a second. Each path is recorded once a minute, so that no turn of the event loop takes long.
  void add(WallTime now, const Tables& tables, const Samples& samples, std::vector<history::Record>& records);

 private:
  size_t turn_ = 0;
  PathKey last_path_;                                             // of the last turn
  std::array<int64_t, limits::kHistoryPathTurns> recorded_ms_{};  // by turn: up to when paths are recorded
};

}  // namespace patronus::sdwan
