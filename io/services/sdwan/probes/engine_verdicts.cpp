// What the engine does every second: it proposes verdicts if this node leads, and reports that it is running.
#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

#include "io/services/sdwan/probes/engine.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::sdwan {

void Engine::each_second(Now now) {
  propose_verdicts(now);
  count();
  world_.turned(remark());
}

void Engine::note_change(const std::shared_ptr<Target>& target) {
  if (!target->is_removed && !std::exchange(target->awaits_verdict, true)) changed_.push_back(target);
}

// Tells the path's judgement what the cluster's state says, and returns that; null if it says nothing.
const PathVerdict* Engine::follow_verdict(Target& path) {
  const auto& paths = world_.tables().paths();
  const auto row = paths.find(path.path);
  const PathVerdict* held = row != paths.end() && row->second ? &row->second->verdict : nullptr;
  path.path_judged.follow(held != nullptr ? std::optional(held->status) : std::nullopt);
  return held;
}

// Returns nullopt if it is too early for a verdict.
std::optional<PathFinding> Engine::finding_of(Target& path) {
  const bool is_first = follow_verdict(path) == nullptr;
  targets_.recount(path);
  const PathFinding down{&path.path, PathStatus::kDown, {0, 0, 1'000'000, 0}, path.is_settled()};
  // The paths of a hub's line would take minutes to find that out one by one.
  if (is_stretched() && path.has_dead_end()) return down;
  const std::optional<PathStatus> status = path.path_judged.status();
  if (!path.path_judged.is_ready() || !status) return std::nullopt;
  if (is_first && !is_stretched() && path.window.size() < limits::kFirstVerdictProbes) return std::nullopt;
  // If the path's first endpoint is down, so is the path, and that is known earlier.
  if (path.source->is_dead_endpoint() || *status == PathStatus::kDown) return down;
  return PathFinding{&path.path, *status, path.figures(), path.is_settled()};
}

void Engine::propose_verdicts(Now now) {
  has_turned_ = false;
  if (options_.interval == Duration{0} || is_cut_off_) return keeper_.rest();
  // A leader may just have entries to apply. Then it goes on where it was.
  if (!world_.may_propose()) return;
  if (now.mono - std::exchange(decided_, now.mono) > limits::kVerdictRetry) deciding_since_ = now.mono;
  const Tables& tables = world_.tables();
  has_turned_ = !changed_.empty();
  if (!keeper_.may_propose(tables, now.mono)) return;
  has_turned_ = changed_.size() > limits::kVerdictsPerEntryMax;
  std::vector<EndpointFinding> endpoints;
  std::vector<PathFinding> paths;
  const auto examine = [&](Target& target) {
    if (target.is_removed) return;
    if (target.is_reported) return examine_reported(target, now, endpoints, paths);
    if (target.is_path) {
      if (const std::optional<PathFinding> found = finding_of(target)) paths.push_back(*found);
      return;
    }
    const std::optional<bool> reachable = target.judged.state();
    // The cluster's time may have been set back since the last answer.
    const int64_t seen_ms = std::min(target.seen_wall_ms, now.wall.unix_ms);
    if (target.judged.is_ready() && reachable) endpoints.push_back({&target.place, *reachable, seen_ms});
  };
  const size_t urgent = std::min(changed_.size(), limits::kVerdictsPerEntryMax);
  for (size_t i = 0; i < urgent; ++i) examine(*changed_[i]);
  for (size_t i = 0; !has_turned_ && i < std::min(targets_.size(), limits::kVerdictScan); ++i) {
    scan_cursor_ = scan_cursor_ >= targets_.size() ? 0 : scan_cursor_;
    Target& target = *targets_.at(scan_cursor_++);
    if (!target.awaits_verdict) examine(target);
  }
  for (size_t i = 0; i < urgent; ++i) {
    changed_.front()->awaits_verdict = false;
    changed_.pop_front();
  }
  std::optional<VerdictsOp> verdicts = keeper_.take(tables, endpoints, paths, now.mono);
  if (!verdicts) return;
  figures_.verdicts += verdicts->endpoints.size() + verdicts->paths.size();
  world_.propose(std::move(*verdicts));
}

void Engine::count() {
  figures_.endpoints = targets_.endpoints();
  figures_.paths = targets_.paths();
  figures_.endpoints_reachable = is_cut_off_ ? 0 : targets_.count(Tally::kEndpointReachable);
  figures_.paths_up = targets_.count(Tally::kPathUp);
  figures_.paths_degraded = targets_.count(Tally::kPathDegraded);
  figures_.paths_down = targets_.count(Tally::kPathDown);
  figures_.is_cut_off = is_cut_off_;
  const bool probes = options_.interval > Duration{0} && targets_.size() > 0;
  figures_.interval_seconds = probes ? static_cast<double>(round().duration.count()) / 1e9 : 0;
}

std::string Engine::remark() const {
  if (options_.interval == Duration{0}) return "probing is disabled";
  if (targets_.size() == 0) return "no sites are configured";
  if (is_cut_off_)
    return "none of the " + std::to_string(targets_.probed_endpoints()) +
           " uplinks is responding; assuming that this node is isolated and suspending status updates";
  if (round().duration > options_.interval) {
    std::array<char, 32> seconds{};
    std::snprintf(seconds.data(), seconds.size(), "%.1f", figures_.interval_seconds);
    return std::string("probe interval increased to ") + seconds.data() + " s to cover " +
           std::to_string(targets_.size()) + " targets";
  }
  return "";
}

}  // namespace patronus::sdwan
