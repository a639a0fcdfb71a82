// The part of Pairs that evaluates probe results: how often each path is probed, whether traffic passes, and
// what is reported to the cluster and to `site status`.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "io/base/text.h"
#include "io/programs/sdwan/routing/kernel_table.h"
#include "io/programs/sdwan/site/pairs.h"
#include "io/services/sdwan/probes/metering.h"

namespace patronus::ctl::agent {
namespace {

constexpr size_t kScanProbesPerSecond = 1'000;
constexpr Duration kDiscoveryInterval = std::chrono::seconds(3);
constexpr Duration kRecoveryTime = std::chrono::seconds(3);
constexpr Duration kProofTimeout = std::chrono::seconds(8);
// A pair counts as beyond its limits only after this time, because the results for two hubs reach the cluster
// at different moments.
constexpr Duration kBeyondLimitsAfter = std::chrono::seconds(10);
constexpr size_t kPairStatesMax = 256;

std::optional<bool> believed_state(const contract::PlannedPair& pair, const std::string& path) {
  if (!pair.verdicts) return std::nullopt;
  if (std::ranges::contains(pair.verdicts->up, path)) return true;
  return std::ranges::contains(pair.verdicts->down, path) ? std::optional(false) : std::nullopt;
}

}  // namespace

std::optional<Scan::Watch> Pairs::watch_of(size_t index, const contract::PlannedPath& path,
                                           Instant now) const {
  const Entry& entry = entries_[index];
  const contract::PlannedPair& pair = entry.planned;
  const Duration quick = std::max<Duration>(
      kPeerProbeInterval,
      Duration(std::chrono::seconds(1)) * static_cast<int64_t>(path_count_) / int64_t{kScanProbesPerSecond});
  if (!pair.verdicts || !pair.verdicts->is_own) {
    // Probe all paths until one answers inside: the operator may have a tunnel on only one of them.
    if (entry.inside_targets == 0 || entry.has_answered_inside || carriers_.tunnel_of(pair) != nullptr)
      return std::nullopt;
    return Scan::Watch{std::max(quick, kDiscoveryInterval), std::max(quick, kDiscoveryInterval)};
  }
  const std::vector<contract::PlannedLine>& lines = plan_.site().lines;
  const size_t line = carriers_.line_number(path);
  const bool is_own_metered = line < lines.size() && sdwan::is_metered(lines[line].interface_type);
  const bool is_needed =
      !entry.is_silent && pair.peer_agent.has_value() &&
      (pair.is_second_choice || pair.selected_path.empty() || pair.selected_path != entry.path);
  const Duration idle = sdwan::idle_probe_interval(is_own_metered ? path_count_ / lines.size() : 0);
  const bool is_idle =
      (is_own_metered || path.is_peer_metered) && !is_needed && now >= entry.recovering_until;
  // Liveness probes the path in use.
  const Duration usual = is_idle ? idle : path.id == entry.path ? 2 * quick : quick;
  return Scan::Watch{std::max(usual, quick), quick, believed_state(pair, path.id), true};
}

void Pairs::schedule_probes(size_t index, Instant now) {
  Entry& entry = entries_[index];
  const size_t paths_up = entry.planned.verdicts ? entry.planned.verdicts->up.size() : 0;
  if (std::exchange(entry.paths_up, paths_up) < paths_up) entry.recovering_until = now + kRecoveryTime;
  const std::vector<contract::PlannedPath>& paths = entry.planned.paths;
  for (size_t path = 0; path < paths.size(); ++path)
    scan_.watch(liveness_.token_of({index, path}), watch_of(index, paths[path], now), now);
}

bool Pairs::update_health(size_t index, Instant now) {
  Entry& entry = entries_[index];
  const contract::PlannedPair& pair = entry.planned;
  if (const size_t targets = probes_.inside_targets(pair);
      std::exchange(entry.inside_targets, targets) != targets) {
    entry.has_answered_inside = false;
    entry.taken_at = now;
  }
  // A peer without an agent may accept probes only from the nodes.
  const bool should_answer = pair.peer_agent || entry.has_answered;
  if (!entry.is_silent && should_answer && liveness_.is_silent(index, now)) {
    entry.is_silent = true;
    if (entry.has_answered && pair.verdicts && !pair.verdicts->is_own) fallen_silent_.insert(entry.id());
    log_line("policy " + pair.policy_name + " to " + pair.peer_name + ": all paths are down");
  } else if (entry.is_silent && liveness_.is_steady(index)) {
    entry.is_silent = false;
    log_line("policy " + pair.policy_name + " to " + pair.peer_name + ": connectivity restored");
  }
  reports_.take(entry.id(), proof_of(index, now));
  if (!pair.selected_path.empty() && !pair.is_second_choice) entry.within_limits_at = now;
  using enum routing::Trouble;
  const routing::Trouble trouble = entry.is_silent || !liveness_.in_use(index)          ? kNoPath
                                   : now - entry.within_limits_at >= kBeyondLimitsAfter ? kBeyondLimits
                                                                                        : kNone;
  return std::exchange(entry.trouble, trouble) != trouble;
}

Proof Pairs::proof_by_probes(size_t index, Instant now) const {
  using enum Proof::State;
  const Entry& entry = entries_[index];
  const contract::PlannedPair& pair = entry.planned;
  const TunnelPlan::Peer* tunnel = carriers_.tunnel_of(pair);
  if (tunnel != nullptr && !tunnel->obstacle.empty()) return {kMissing, "no tunnel: " + tunnel->obstacle};
  const size_t targets = probes_.inside_targets(pair);
  if (entry.is_silent && liveness_.is_silent(index, now)) return {kMissing, "no probe responses on any path"};
  if (targets == 0)
    return {kGiven,
            "only the uplinks are probed; route probing requires an up-to-date agent at both ends, each with "
            "an address in its site's networks"};
  const Duration timeout = kProofTimeout + 2 * liveness_.interval();
  for (size_t i = 0; i < targets; ++i) {
    if (entry.confirmed[i] && now - *entry.confirmed[i] < timeout) continue;
    if (now - entry.taken_at < timeout) return {kPending};
    if (tunnel != nullptr) return {kMissing, "no probe responses through the tunnel"};
    return {kMissing, "no probe responses from " + carriers_.inside_of(pair)[i].address_text() +
                          ", UDP port " + std::to_string(kInsidePort) + ", over this route"};
  }
  return {};
}

Proof Pairs::proof_of(size_t index, Instant now) {
  if (!self_.routing.uses_kernel()) return {};
  const Entry& entry = entries_[index];
  const contract::PlannedPair& pair = entry.planned;
  const MachineState& machine = carriers_.machine();
  for (const std::string& network : pair.networks) {
    const std::string& problem = machine.forwarding[network.contains(':') ? 1 : 0];
    if (!problem.empty()) return {Proof::State::kMissing, problem};
  }
  const auto path = std::ranges::find(pair.paths, entry.path, &contract::PlannedPath::id);
  if (path != pair.paths.end() && carriers_.is_blocked(pair, *path)) {
    return {Proof::State::kMissing,
            "traffic is blocked because " + (self_.routing.wireguard ? pair.peer_name : "this site") +
                " joined without --wireguard, and uplink " + path->line + " is not declared private"};
  }
  Proof proof = proof_by_probes(index, now);
  const auto remark = [&](const std::string& text) {
    if (!text.empty()) proof.text = text + (proof.text.empty() ? "" : "; ") + proof.text;
  };
  if (self_.routing.wireguard && carriers_.tunnel_of(pair) == nullptr)
    remark("traffic is not encrypted because " + pair.peer_name + " joined without --wireguard");
  remark(machine.filter);
  const std::vector<Network> networks =
      pair.selected_path == entry.path ? std::vector<Network>() : planned_networks(pair.networks);
  if (!networks.empty() && !pair.selected_path.empty() && !pair.paths.empty()) {
    const routing::PathInUse selected = carriers_.in_use(pair, pair.paths.front());
    if (selected.gateway.empty())
      remark(routing::next_hop_of(networks.front(), selected, {})
                 .failure()
                 .value_or(Error::invalid(""))
                 .message);
  }
  return proof;
}

contract::RouteReport Pairs::next_report(Instant now) {
  contract::RouteReport report =
      self_.routing.mode() == RoutingMode::kOff ? contract::RouteReport{} : reports_.next(now);
  for (const Scan::Finding& found : scan_.findings(now, limits::kRoutesPerReportMax / 2)) {
    const Liveness::Place position = *liveness_.find(found.token);
    const contract::PlannedPair& pair = entries_[position.pair].planned;
    report.paths.push_back({pair.policy, pair.peer, pair.paths[position.path].id, found.is_up,
                            found.figures.latency_us, found.figures.jitter_us, found.figures.loss_ppm});
  }
  // Report all paths to a silent peer as down. Normally that peer measures them, but it can't report its own
  // failure.
  while (!fallen_silent_.empty() &&
         report.paths.size() + limits::kSiteEndpointsMax * limits::kSiteEndpointsMax <=
             limits::kRoutesPerReportMax) {
    const auto at = positions_.find(fallen_silent_.extract(fallen_silent_.begin()).value());
    if (at == positions_.end() || !liveness_.is_silent(at->second, now)) continue;
    const contract::PlannedPair& pair = entries_[at->second].planned;
    for (const contract::PlannedPath& path : pair.paths)
      report.paths.push_back({pair.policy, pair.peer, path.id});
  }
  return report;
}

std::vector<std::string> Pairs::problems() const {
  std::vector<std::string> all = carriers_.machine().problems();
  all.push_back(carriers_.underlay().problem);
  all.push_back(socket_problem_);
  std::erase(all, "");
  return all;
}

void Pairs::describe(RunState& state) const {
  state.detours.clear();
  for (const auto& [pair, path] : detours_) state.detours.push_back({pair, path});
  state.silent_pairs.assign(silent_before_.begin(), silent_before_.end());
  state.tunnels = carriers_.underlay().tunnels;
  state.pair_count = entries_.size();
  state.pairs.clear();
  const std::vector<std::string> states = list_items(contract::kRouteState.choices);
  for (const bool is_troubled : {true, false}) {
    for (const Entry& entry : entries_) {
      if (is_troubled && entry.is_silent) state.silent_pairs.push_back(entry.name());
      if ((entry.trouble != routing::Trouble::kNone) != is_troubled || state.pairs.size() == kPairStatesMax)
        continue;
      const contract::PlannedPair& pair = entry.planned;
      PairState& row =
          state.pairs.emplace_back(PairState{pair.policy_name, pair.peer_name, pair.networks, "", "pending"});
      const auto path = std::ranges::find(pair.paths, entry.path, &contract::PlannedPath::id);
      if (path != pair.paths.end()) row.path = path->line + " > " + path->peer_line;
      if (const std::optional<contract::RouteView> view = reports_.view_of(entry.id())) {
        row.state = states[static_cast<size_t>(view->state) - 1];
        row.reason = view->message;
        if (view->state == RouteState::kLeftDeadLine && row.reason.empty())
          row.reason = "the selected path is down";
      }
      if (entry.is_silent && row.state != "unconfirmed")
        row.reason = "all paths are down" + (row.reason.empty() ? "" : "; " + row.reason);
      if (row.reason.empty() && pair.is_second_choice) row.reason = "no path meets the policy's limits";
    }
  }
}

}  // namespace patronus::ctl::agent
