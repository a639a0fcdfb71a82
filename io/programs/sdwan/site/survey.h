// Scan measures the latency, jitter and loss of paths, for a site whose agent does that instead of the nodes.
// A Watch says how often a path is probed, and a Finding is a result to report to the cluster. Paths are
// identified by Liveness's tokens. The class has no socket and no clock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/services/sdwan/probes/judgement.h"
#include "io/services/sdwan/probes/window.h"

namespace patronus::ctl::agent {

class Scan {
 public:
  struct Watch {
    Duration usual{};                // the probe interval while the path behaves as expected
    Duration quick{};                // the interval while its state or its loss is in doubt
    std::optional<bool> is_up = {};  // the path's state according to the cluster
    bool is_reported = false;

    // True if the path is probed less often than the path in use, whose interval is 2 * quick.
    [[nodiscard]] bool is_idle() const { return usual > 2 * quick; }
    friend bool operator==(const Watch&, const Watch&) = default;
  };
  struct Finding {
    uint64_t token = 0;
    bool is_up = false;
    sdwan::PathFigures figures = {};
  };

  // Begins, changes or (with nullopt) ends the measuring of a path.
  void watch(uint64_t token, const std::optional<Watch>& how, Instant now);
  void keep_only(const std::function<bool(uint64_t)>& exists);

  // Returns the tokens of the paths to probe now. Call sent() for every probe, including those that Liveness
  // requested.
  [[nodiscard]] std::vector<uint64_t> due(Instant now);
  void sent(uint64_t token, Instant now);
  void answered(uint64_t token, Instant sent, Instant now);
  [[nodiscard]] Instant deadline() const;

  // Returns at most `most` results to report. A state is returned again if the cluster doesn't show it after
  // five seconds.
  [[nodiscard]] std::vector<Finding> findings(Instant now, size_t most);
  // nullopt until there are enough results.
  [[nodiscard]] std::optional<bool> is_up(uint64_t token) const;

 private:
  struct Track {
    Watch how;
    sdwan::ProbeWindow window;
    sdwan::Reachability reachability;
    std::optional<bool> is_up;
    bool was_answered = false;     // the latest result
    size_t quick_probes_left = 0;  // to measure its loss once more
    std::vector<Instant> in_flight;
    std::optional<Instant> last_sent;
    Instant next = Instant::never();
    std::optional<Finding> reported;
    Instant reported_at;
  };

  void take_result(uint64_t token, Track& track, bool is_answered, Instant now);
  void schedule(uint64_t token, Track& track, Instant now);
  static bool needs_report(const Track& track, const Finding& found, Instant now);

  std::unordered_map<uint64_t, Track> tracks_;
  std::set<std::pair<Instant, uint64_t>> schedule_;
  std::deque<std::pair<Instant, uint64_t>> sent_;  // the oldest first
  std::set<uint64_t> to_compare_;
};

}  // namespace patronus::ctl::agent
