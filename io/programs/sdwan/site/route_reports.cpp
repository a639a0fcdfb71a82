#include "io/programs/sdwan/site/route_reports.h"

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

void RouteReports::take(const PairId& id, Proof proof) {
  Proof& known = routes_[id].proof;
  if (known != proof) to_compare_.insert(id);
  known = std::move(proof);
}

std::optional<contract::RouteView> RouteReports::view_of(const PairId& id) const {
  const auto planned = plan_.pairs().find(id);
  const auto route = routes_.find(id);
  if (planned == plan_.pairs().end() || route == routes_.end() || !route->second.outcome) return std::nullopt;
  const routing::Outcome& outcome = *route->second.outcome;
  if (!outcome.path.empty() && outcome.path != route->second.expected) return std::nullopt;
  contract::RouteView view{outcome.state, outcome.path, outcome.message};
  if (view.state != RouteState::kApplied) return view;
  const Proof& proof = route->second.proof;
  if (proof.state == Proof::State::kPending) return std::nullopt;
  const std::string& selected = planned->second.selected_path;
  if (!selected.empty() && view.path != selected) view.state = RouteState::kLeftDeadLine;
  if (proof.state == Proof::State::kMissing)
    view.state = plan_.site().takes_reach ? RouteState::kUnconfirmed : RouteState::kFailed;
  const bool has_both = !proof.text.empty() && !view.message.empty();
  view.message = routing::as_agent_message(proof.text + (has_both ? "; " : "") + view.message);
  return view;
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
    if (planned == plan_.pairs().end()) continue;
    std::optional<contract::RouteView> applied = view_of(id);
    if (applied && planned->second.recorded == applied) continue;
    if (applied) report.routes.push_back({id.first, id.second, std::move(*applied)});
    unconfirmed_.insert(id);
  }
  return report;
}

}  // namespace patronus::ctl::agent
