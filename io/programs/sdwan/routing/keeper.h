// Turns the wanted state into batches for a target, and their results into an outcome for each pair. It has
// no thread and no clock.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "io/programs/sdwan/routing/layout.h"
#include "io/programs/sdwan/routing/outcome.h"
#include "io/programs/sdwan/routing/target.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

// Spaces the checks, so that they take a small share of the time. Only the quickest of the recent ones
// counts: a machine that stalls once must not leave a deleted route missing for a minute.
class CheckPace {
 public:
  using Duration = std::chrono::steady_clock::duration;
  static constexpr Duration kIntervalMin = std::chrono::seconds(3);
  static constexpr Duration kIntervalMax = std::chrono::seconds(60);
  static constexpr size_t kRecentChecks = 5;

  [[nodiscard]] Duration interval_after(Duration check_time);

 private:
  std::array<Duration, kRecentChecks> recent_{};
  size_t checks_ = 0;
};

class RouteKeeper {
 public:
  RouteKeeper(RoutingMode mode, RouteTarget& target) : mode_(mode), target_(target) {}

  // These four only note what the next apply() has to do.
  void follow(Wanted desired, MachineNetworks machine);
  // Returns true if the pair needs its block in the guard table from now on.
  bool switch_path(const PairKey& pair, PathInUse path);
  void set_machine(MachineNetworks machine);
  // Repeats what has failed, and lets the target repair.
  void check();

  // Before a follow(): the next apply() reports all pairs as new.
  void forget_outcomes() { told_.clear(); }

  // Gives the target at most one batch.
  [[nodiscard]] RouterProgress apply();
  [[nodiscard]] const Wanted& wanted() const { return wanted_; }
  [[nodiscard]] const RouteLayout& layout() const { return layout_; }
  [[nodiscard]] bool has_unresolved_name() const;

 private:
  void take_layout(RouteLayout layout, const Wanted& desired);
  [[nodiscard]] RouteBatch next_batch() const;
  [[nodiscard]] Outcome outcome_of(size_t pair) const;

  const RoutingMode mode_;
  RouteTarget& target_;
  Wanted wanted_;
  MachineNetworks machine_;
  RouteLayout layout_;
  std::map<PairKey, size_t> index_;  // into wanted_.pairs
  std::set<size_t> switched_;        // since the last apply()
  bool needs_complete_ = true;
  bool needs_all_outcomes_ = false;
  bool has_kept_exceptions_ = false;  // in the last complete batch
  std::string error_;                 // as in BatchResult
  std::map<Network, std::string> route_errors_;
  std::map<PairKey, Outcome> told_;
};

}  // namespace patronus::ctl::routing
