#include "io/programs/agents/site/route_reports.h"

#include <chrono>
#include <utility>

namespace patronus::ctl::agent {
namespace {

constexpr Duration kReportAgainAfter = std::chrono::seconds(5);

}  // namespace

void RouteReports::follow(const contract::PlanCopy::Difference& difference) {
  for (const PairId& id : difference.removed) routes_.erase(id);
  to_compare_.insert(difference.changed.begin(), difference.changed.end());
}

void RouteReports::take(const PairId& id, routing::Outcome outcome) {
  if (!plan_.pairs().contains(id)) return;
  routes_[id].outcome = std::move(outcome);
  to_compare_.insert(id);
}

contract::RouteReport RouteReports::next(Instant now) {
  if (unconfirmed_.empty()) repeat_at_ = now + kReportAgainAfter;
  if (now >= repeat_at_ && to_compare_.empty()) {
    to_compare_.swap(unconfirmed_);
    repeat_at_ = now + kReportAgainAfter;
  }
  contract::RouteReport report;
  while (!to_compare_.empty() && report.routes.size() < limits::kRoutesPerReportMax) {
    const PairId id = std::move(to_compare_.extract(to_compare_.begin()).value());
    unconfirmed_.erase(id);
    const auto planned = plan_.pairs().find(id);
    const auto route = routes_.find(id);
    if (planned == plan_.pairs().end() || route == routes_.end() || !route->second.outcome) continue;
    const routing::Outcome& outcome = *route->second.outcome;
    if (!outcome.path.empty() && outcome.path != route->second.expected) {
      unconfirmed_.insert(id);
      continue;
    }
    contract::RouteView applied{outcome.state, outcome.path, outcome.message};
    const std::string& selected = planned->second.selected_path;
    if (applied.state == RouteState::kApplied && !selected.empty() && applied.path != selected)
      applied.state = RouteState::kLeftDeadLine;
    if (planned->second.recorded == applied) continue;
    report.routes.push_back({id.first, id.second, std::move(applied)});
    unconfirmed_.insert(id);
  }
  return report;
}

}  // namespace patronus::ctl::agent
