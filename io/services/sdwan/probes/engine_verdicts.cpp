// What the engine does every second: it follows changes of the tables, proposes verdicts if this node leads,
// and reports that it is running.
#include <algorithm>
#include <cstdio>

#include "io/services/sdwan/probes/engine.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {

void Engine::each_second(Now now) {
  targets_.follow(world_.tables());
  propose_verdicts(now);
  count();
  world_.turned(remark());
}

// Returns nullopt if it is too early for a verdict.
std::optional<PathFinding> Engine::finding_of(const Target& path) const {
  const std::optional<PathStatus> status = path.path_judged.status();
  if (!path.path_judged.is_ready() || !status) return std::nullopt;
  const bool is_first = !path.path_judged.reachability().held();
  if (is_first && path.window.size() < limits::kFirstVerdictProbes) return std::nullopt;
  // If the path's first endpoint is down, so is the path, and that is known earlier.
  const Target* first = targets_.find(path.place);
  const bool is_cut = first != nullptr && first->judged.is_ready() && first->judged.state() == false;
  if (is_cut || *status == PathStatus::kDown)
    return PathFinding{&path.path, PathStatus::kDown, {0, 0, 1'000'000, 0}, path.is_settled()};
  return PathFinding{&path.path, *status, path.figures(), path.is_settled()};
}

void Engine::propose_verdicts(Now now) {
  has_turned_ = false;
  if (options_.interval == Duration{0} || is_cut_off_) return keeper_.rest();
  // A leader may just have entries to apply. Then it goes on where it was.
  if (!world_.may_propose()) return;
  const Tables& tables = world_.tables();
  if (!keeper_.may_propose(tables, now.mono)) return;
  std::vector<EndpointFinding> endpoints;
  std::vector<PathFinding> paths;
  for (size_t i = 0; i < std::min(targets_.size(), limits::kVerdictScan); ++i) {
    scan_cursor_ = scan_cursor_ >= targets_.size() ? 0 : scan_cursor_;
    const Target& target = *targets_.at(scan_cursor_++);
    if (!target.is_path) {
      const std::optional<bool> reachable = target.judged.state();
      // The cluster's time may have been set back since the last answer.
      const int64_t seen_ms = std::min(target.seen_wall_ms, now.wall.unix_ms);
      if (target.judged.is_ready() && reachable) endpoints.push_back({&target.place, *reachable, seen_ms});
      continue;
    }
    if (const std::optional<PathFinding> found = finding_of(target)) paths.push_back(*found);
  }
  std::optional<VerdictsOp> verdicts = keeper_.take(tables, endpoints, paths, now.mono);
  if (!verdicts) return;
  figures_.verdicts += verdicts->endpoints.size() + verdicts->paths.size();
  world_.propose(std::move(*verdicts));
}

void Engine::count() {
  figures_.endpoints = targets_.endpoints();
  figures_.paths = targets_.size() - targets_.endpoints();
  figures_.endpoints_reachable = 0;
  figures_.paths_up = 0;
  figures_.paths_degraded = 0;
  figures_.paths_down = 0;
  for (size_t i = 0; i < targets_.size(); ++i) {
    const Target& target = *targets_.at(i);
    if (!target.is_path) {
      if (!is_cut_off_ && target.judged.state().value_or(false)) ++figures_.endpoints_reachable;
      continue;
    }
    const std::optional<PathStatus> status = target.path_judged.status();
    if (status == PathStatus::kUp) ++figures_.paths_up;
    if (status == PathStatus::kDegraded) ++figures_.paths_degraded;
    if (status == PathStatus::kDown) ++figures_.paths_down;
  }
  figures_.is_cut_off = is_cut_off_;
  const bool probes = options_.interval > Duration{0} && targets_.size() > 0;
  figures_.interval_seconds = probes ? static_cast<double>(interval().count()) / 1e9 : 0;
}

std::string Engine::remark() const {
  if (options_.interval == Duration{0}) return "probes are off";
  if (targets_.size() == 0) return "there are no sites";
  if (is_cut_off_)
    return "hears none of " + std::to_string(targets_.endpoints()) +
           " endpoints, so that it is taken to be cut off itself; it gives no verdicts";
  if (interval() > options_.interval) {
    std::array<char, 32> seconds{};
    std::snprintf(seconds.data(), seconds.size(), "%.1f", figures_.interval_seconds);
    return std::string("probes each only every ") + seconds.data() + " s, since there are " +
           std::to_string(targets_.size());
  }
  return "";
}

}  // namespace patronus::sdwan
