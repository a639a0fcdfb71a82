// Collects what a node measures, as records for its history.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "io/contract/cluster/status.h"
#include "io/storage/history/point.h"

namespace patronus::history {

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
  // Call it once a second. `now.wall` is the cluster's time.
  [[nodiscard]] std::vector<Record> take(Now now, const Status& status, const Totals& totals);

 private:
  Point node_point(Now now, const Status& status, const Totals& totals);

  Summary disk_;
  std::optional<Instant> pause_since_;
  Duration longest_pause_{};  // of those that ended since the last call
  std::optional<Totals> former_;
  Instant former_at_;
};

}  // namespace patronus::history
