// Decides which routes the agent reports: those of the pairs (routing/wanted.h) for which the cluster's
// record differs from what the router has applied. It has no socket and no clock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/base/time.h"
#include "io/contract/sdwan/plan_copy.h"
#include "io/programs/sdwan/routing/outcome.h"

namespace patronus::ctl::agent {

// Whether the agent's own probes confirm that traffic passes over an installed route: confirmed (kGiven), not
// known yet (kPending), or failed (kMissing).
struct Proof {
  enum class State : uint8_t { kGiven, kPending, kMissing };
  State state = State::kGiven;
  std::string text = {};  // the reason for kMissing; otherwise an optional remark

  friend bool operator==(const Proof&, const Proof&) = default;
};

class RouteReports {
 public:
  using PairId = contract::PlanCopy::PairId;
  explicit RouteReports(const contract::PlanCopy& plan) : plan_(plan) {}

  void follow(const contract::PlanCopy::Difference& difference);
  // Records the path that the router was asked to use. Outcomes for other paths are outdated and aren't
  // reported.
  void expect(const PairId& id, const std::string& path) { routes_[id].expected = path; }
  void take(const PairId& id, routing::Outcome outcome);
  void take(const PairId& id, Proof proof);
  // Returns the route's state as it is reported, or nullopt while the route is being set or confirmed.
  [[nodiscard]] std::optional<contract::RouteView> view_of(const PairId& id) const;

  // Returns the next report, which may be empty. A route is reported again if the plan doesn't show it after
  // five seconds.
  [[nodiscard]] contract::RouteReport next(Instant now);

 private:
  struct Route {
    std::string expected;
    std::optional<routing::Outcome> outcome;
    Proof proof;
  };

  const contract::PlanCopy& plan_;
  std::map<PairId, Route> routes_;
  std::set<PairId> to_compare_;
  std::set<PairId> unconfirmed_;  // to be compared again at repeat_at_
  Instant repeat_at_;
};

}  // namespace patronus::ctl::agent
