// Reduces a failing run until people can understand it: as few non-zero decisions as possible, with as small
// values as possible, so that the same checker still fails (delta debugging: Zeller and Hildebrandt, 2002).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sim/world/tape.h"

namespace patronus::sim {

class Minimiser {
 public:
  // Runs these decisions. Returns those that the run used if it failed in the same way, otherwise nullopt.
  using Run = std::function<std::optional<Decisions>(const Decisions&)>;
  // Called after each attempt.
  using Progress = std::function<void(uint64_t runs, size_t decisions)>;
  // `decisions` must be of a run that failed. Makes at most `runs_max` runs.
  Minimiser(Decisions decisions, Run run, uint64_t runs_max, Progress progress);

  // Returns the reduced tape.
  [[nodiscard]] Decisions run();
  // Makes run() return the smallest tape so far, without another attempt. `progress` may call it.
  void stop() { runs_max_ = 0; }
  uint64_t runs() const { return runs_; }

 private:
  struct Place {
    std::string track;
    size_t at = 0;
  };

  [[nodiscard]] bool still_fails();
  bool is_there(const Place& place) const;
  // Sets these decisions. Keeps the change if the run still fails, otherwise undoes it.
  bool attempt(const std::vector<Place>& places, uint32_t decision);
  std::vector<Place> places() const;
  bool empty_tracks();
  // Both go from the end to the beginning, since the last decisions are often irrelevant for the failure. The
  // pieces grow after each success and shrink after each failure, so that each decision that must stay costs
  // some runs, and the many others cost next to none.
  bool drop_places();
  bool cut_out();
  bool cut_out(const std::string& track);
  // Removes the decisions from `begin` to `end`, so that later ones move forward. Keeps the change if the run
  // still fails with fewer decisions.
  bool attempt_cut(const std::string& track, size_t begin, size_t end);
  bool lower_values();
  bool is_spent() const { return runs_ >= runs_max_; }

  Decisions decisions_;
  Run run_;
  uint64_t runs_max_;
  Progress progress_;
  uint64_t runs_ = 0;
};

}  // namespace patronus::sim
