#include "io/programs/sdwan/routing/keeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "io/base/unicode.h"

namespace patronus::ctl::routing {

std::string as_agent_message(std::string text) {
  // The cluster stores control characters as spaces. Do the same here, or the stored message would never
  // match and the agent would repeat its report forever.
  std::ranges::replace_if(
      text, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  if (text.size() <= limits::kAgentMessageBytesMax) return text;
  return std::string(whole_characters(text, limits::kAgentMessageBytesMax - 3)) + "...";
}

CheckPace::Duration CheckPace::interval_after(Duration check_time) {
  constexpr int kIntervalPerCheckTime = 50;
  recent_[checks_++ % recent_.size()] = check_time;
  return std::clamp(kIntervalPerCheckTime * std::ranges::min(recent_), kIntervalMin, kIntervalMax);
}

void RouteKeeper::follow(Wanted desired, MachineNetworks machine) {
  std::map<PairKey, size_t> index;
  std::set<size_t> switched;
  for (size_t i = 0; i < desired.pairs.size(); ++i) {
    DesiredPair& pair = desired.pairs[i];
    index.emplace(pair.key, i);
    const auto known = index_.find(pair.key);
    if (known == index_.end()) continue;
    const DesiredPair& before = desired_.pairs[known->second];
    if (!pair.path) pair.path = before.path;
    if (pair.path != before.path || switched_.contains(known->second)) switched.insert(i);
  }
  machine_ = std::move(machine);
  take_layout(lay_out(desired, machine_), desired);
  desired_ = std::move(desired);
  index_ = std::move(index);
  switched_ = std::move(switched);
  std::erase_if(reported_, [&](const auto& previous) { return !index_.contains(previous.first); });
}

// `layout` was computed from `desired`, while index_ still refers to the old layout_.
void RouteKeeper::take_layout(RouteLayout layout, const Wanted& desired) {
  size_t routes = 0;
  for (size_t i = 0; i < desired.pairs.size(); ++i) {
    const std::vector<Network>& networks = layout.shares[i].networks;
    if (networks.empty()) continue;
    routes += networks.size();
    const auto known = index_.find(desired.pairs[i].key);
    if (known == index_.end() || layout_.shares[known->second].networks != networks) needs_complete_ = true;
  }
  size_t routes_before = 0;
  for (const PairShare& share : layout_.shares) routes_before += share.networks.size();
  if (routes != routes_before || layout.exceptions != layout_.exceptions) needs_complete_ = true;
  layout_ = std::move(layout);
  needs_all_outcomes_ = true;
}

bool RouteKeeper::switch_path(const PairKey& pair, PathInUse path) {
  const auto known = index_.find(pair);
  if (known == index_.end() || desired_.pairs[known->second].path == path) return false;
  DesiredPair& switching = desired_.pairs[known->second];
  const bool is_first = !std::exchange(switching.path, std::move(path));
  switched_.insert(known->second);
  return is_first && switching.uses_tunnels;
}

void RouteKeeper::set_machine(MachineNetworks machine) {
  if (machine == machine_) return;
  machine_ = std::move(machine);
  take_layout(lay_out(desired_, machine_), desired_);
}

void RouteKeeper::check() {
  if (target_.repairs() || !error_.empty() || !route_errors_.empty()) needs_complete_ = true;
}

bool RouteKeeper::has_unresolved_name() const {
  return machine_.has_unresolved_cluster || desired_.has_unresolved_peer;
}

RouteBatch RouteKeeper::next_batch() const {
  RouteBatch batch{desired_.site, desired_.site_name,
                   needs_complete_ || (!error_.empty() && !switched_.empty())};
  const auto add = [&](size_t i) {
    for (const Network& network : layout_.shares[i].networks)
      batch.routes.push_back({network, &desired_.pairs[i]});
  };
  if (batch.is_complete) {
    for (size_t i = 0; i < desired_.pairs.size(); ++i) add(i);
    batch.exceptions.assign(layout_.exceptions.begin(), layout_.exceptions.end());
    batch.keeps_address_exceptions = has_unresolved_name() && !batch.routes.empty();
  } else {
    for (const size_t i : switched_) add(i);
  }
  return batch;
}

Outcome RouteKeeper::outcome_of(size_t pair) const {
  if (mode_ == RoutingMode::kOff) return {RouteState::kRoutingOff};
  const PairShare& share = layout_.shares[pair];
  const auto& path = desired_.pairs[pair].path;
  if (share.networks.empty())
    return {share.is_restricted ? RouteState::kNotAllowed : RouteState::kNothingToRoute, "", share.note};
  if (!path) return {RouteState::kNothingToRoute, "", "no usable path; keeping the current routes"};
  if (!error_.empty()) return {RouteState::kFailed, "", error_};
  for (const Network& network : share.networks) {
    const auto error = route_errors_.find(network);
    if (error != route_errors_.end()) return {RouteState::kFailed, "", network.text() + ": " + error->second};
  }
  return {mode_ == RoutingMode::kDryRun ? RouteState::kDryRun : RouteState::kApplied, path->id, share.note};
}

RouterProgress RouteKeeper::apply() {
  RouterProgress progress;
  if (has_kept_exceptions_ && !has_unresolved_name()) needs_complete_ = true;
  const RouteBatch batch = next_batch();
  if (batch.is_complete) has_kept_exceptions_ = batch.keeps_address_exceptions;
  if (mode_ != RoutingMode::kOff && (batch.is_complete || !batch.routes.empty())) {
    BatchResult result = target_.apply(batch);
    progress.log = std::move(result.log);
    if (!result.error.empty() && result.error != error_)
      progress.log.push_back("can't apply routes: " + result.error);
    if (batch.is_complete || result.error != error_) needs_all_outcomes_ = true;
    error_ = std::move(result.error);
    if (batch.is_complete) route_errors_.clear();
    for (const PairRoute& route : batch.routes) route_errors_.erase(route.network);
    route_errors_.merge(result.route_errors);
  }
  const auto report = [&](size_t i) {
    const DesiredPair& pair = desired_.pairs[i];
    Outcome outcome = outcome_of(i);
    outcome.message = as_agent_message(std::move(outcome.message));
    const auto [previous, is_new] = reported_.try_emplace(pair.key, outcome);
    if (!is_new && previous->second == outcome) return;
    const bool is_trouble = outcome.state == RouteState::kFailed
                                ? error_.empty()
                                : layout_.shares[i].is_restricted || layout_.shares[i].hides_route;
    if (is_trouble && mode_ != RoutingMode::kOff && (is_new || previous->second.message != outcome.message))
      progress.log.push_back("policy " + pair.policy_name + " to " + pair.peer_name + ": " + outcome.message);
    previous->second = outcome;
    progress.outcomes.push_back({pair.key, std::move(outcome)});
  };
  if (needs_all_outcomes_) {
    for (size_t i = 0; i < desired_.pairs.size(); ++i) report(i);
  } else {
    for (const size_t i : switched_) report(i);
  }
  needs_complete_ = needs_all_outcomes_ = false;
  switched_.clear();
  return progress;
}

}  // namespace patronus::ctl::routing
