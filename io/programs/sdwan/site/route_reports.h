// Finds the pairs for which the cluster's record differs from what the router has applied. It has no socket
// and no clock.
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

// What the agent's own probes and checks say about a route that is set.
struct Proof {
  enum class State : uint8_t { kGiven, kPending, kMissing };
  State state = State::kGiven;
  std::string text = {};  // why it is missing, or else a remark

  friend bool operator==(const Proof&, const Proof&) = default;
};

class RouteReports {
 public:
  using PairId = contract::PlanCopy::PairId;
  explicit RouteReports(const contract::PlanCopy& plan) : plan_(plan) {}

  void follow(const contract::PlanCopy::Difference& difference);
  // The router was asked for this path. Until it has it, an outcome with another path isn't reported.
  void expect(const PairId& id, const std::string& path) { routes_[id].expected = path; }
  void take(const PairId& id, routing::Outcome outcome);
  void take(const PairId& id, Proof proof);
  // nullopt while a route is being set or confirmed.
  [[nodiscard]] std::optional<contract::RouteView> view_of(const PairId& id) const;

  // May be empty. A route that the plan doesn't show after some seconds is reported again.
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
