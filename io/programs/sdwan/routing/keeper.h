// Turns the desired routes into batches for a RouteTarget, and the results of the batches into an outcome for
// each pair (wanted.h). It has no thread and no clock.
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

// Chooses the interval between route checks, so that checking takes about 2% of the time. Only the fastest
// recent check counts, so that a single stall doesn't delay the repair of a deleted route by a minute.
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

  // follow(), switch_path(), set_machine() and check() only record work for the next apply().
  void follow(Wanted desired, MachineNetworks machine);
  // Returns true if the pair needs its block in the guard table from now on.
  bool switch_path(const PairKey& pair, PathInUse path);
  void set_machine(MachineNetworks machine);
  // Schedules a retry of failed routes, and a repair of routes that other programs have changed.
  void check();

  // Call this before follow() to make the next apply() report the outcomes of all pairs.
  void forget_outcomes() { reported_.clear(); }

  // Sends the pending changes to the target in at most one batch. Returns the outcomes that have changed.
  [[nodiscard]] RouterProgress apply();
  [[nodiscard]] const Wanted& wanted() const { return desired_; }
  [[nodiscard]] const RouteLayout& layout() const { return layout_; }
  [[nodiscard]] bool has_unresolved_name() const;

 private:
  void take_layout(RouteLayout layout, const Wanted& desired);
  [[nodiscard]] RouteBatch next_batch() const;
  [[nodiscard]] Outcome outcome_of(size_t pair) const;

  const RoutingMode mode_;
  RouteTarget& target_;
  Wanted desired_;
  MachineNetworks machine_;
  RouteLayout layout_;
  std::map<PairKey, size_t> index_;  // positions in desired_.pairs
  std::set<size_t> switched_;        // the pairs whose path has changed since the last apply()
  bool needs_complete_ = true;
  bool needs_all_outcomes_ = false;
  bool has_kept_exceptions_ = false;  // the last complete batch had keeps_address_exceptions set
  std::string error_;                 // BatchResult::error of the last batch
  std::map<Network, std::string> route_errors_;
  std::map<PairKey, Outcome> reported_;
};

}  // namespace patronus::ctl::routing
