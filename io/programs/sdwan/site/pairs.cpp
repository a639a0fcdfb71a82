#include "io/programs/sdwan/site/pairs.h"

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include "io/base/values/address.h"
#include "io/protocols/curl/client.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/probes/udp_address.h"

namespace patronus::ctl::agent {
namespace {

constexpr size_t kPairsLoggedAtStart = 100;
constexpr std::string_view kAsSelected = "as selected by the cluster";

bool has_same_routes(const contract::PlannedPair& a, const contract::PlannedPair& b) {
  const auto lasting = [](const contract::PlannedPair& pair) {
    return std::tie(pair.policy_name, pair.peer_name, pair.peer_key, pair.priority, pair.networks,
                    pair.peer_agent, pair.needs_private_uplink);
  };
  const auto measures = [](const contract::PlannedPair& pair) {
    return pair.verdicts && pair.verdicts->is_own;
  };
  return lasting(a) == lasting(b) && measures(a) == measures(b) &&
         std::ranges::is_permutation(a.paths, b.paths);
}

}  // namespace

Pairs::Pairs(uv_loop_t* loop, const Enrolment& self, const contract::PlanCopy& plan, Lines& lines,
             Carriers& carriers, const RunState& before)
    : self_(self),
      plan_(plan),
      lines_(lines),
      carriers_(carriers),
      silent_before_(before.silent_pairs.begin(), before.silent_pairs.end()),
      probes_(loop, plan, lines, carriers,
              [this](const probe::Head& head, std::string_view datagram) { on_peer_answer(head, datagram); }),
      reports_(plan),
      next_probes_(loop, [this] { send_probes(); }),
      progress_(loop, [this] { take_progress(); }),
      router_(self.routing, [this] { progress_.ring(); }) {
  for (const Detour& detour : before.detours) detours_.emplace(detour.pair, detour.path);
}

void Pairs::follow(const contract::PlanCopy::Difference& difference) {
  if (!plan_.is_complete()) return;
  reports_.follow(difference);
  const bool is_done = has_begun_ && !difference.has_site && difference.removed.empty() &&
                       std::ranges::all_of(difference.changed, [this](const PairId& id) {
                         return follow_one(plan_.pairs().at(id));
                       });
  if (!is_done) follow_all();
  next_probes_.start(0);
}

bool Pairs::follow_one(const contract::PlannedPair& planned) {
  const auto at = positions_.find({planned.policy, planned.peer});
  if (at == positions_.end() || !has_same_routes(entries_[at->second].planned, planned)) return false;
  const size_t index = at->second;
  entries_[index].planned = planned;
  liveness_.update(index, watched(entries_[index]), monotonic_now());
  if (take_path(index, kAsSelected))
    router_.switch_path({planned.policy, planned.peer},
                        carriers_.in_use(planned, planned.paths[*path_in_use(index)]));
  schedule_probes(index, monotonic_now());
  return true;
}

void Pairs::follow_all() {
  const Instant now = monotonic_now();
  carriers_.follow_plan();
  (void)carriers_.refresh();
  std::vector<Entry> before = std::exchange(entries_, {});
  const std::map<PairId, size_t> positions_before = std::exchange(positions_, {});
  std::vector<WatchedPair> all;
  std::set<uint32_t> priorities;
  path_count_ = 0;
  for (const auto& [id, planned] : plan_.pairs()) {
    const auto old = positions_before.find(id);
    positions_.emplace_hint(positions_.end(), id, entries_.size());
    Entry& entry =
        entries_.emplace_back(old == positions_before.end() ? Entry{} : std::move(before[old->second]));
    entry.planned = planned;
    entry.key = sdwan::read_probe_key(planned.peer_key, planned.peer).value_or("");
    if (silent_before_.erase(entry.name()) > 0) entry.is_silent = true;
    all.push_back(watched(entry));
    priorities.insert(planned.priority);
    path_count_ += planned.paths.size();
  }
  has_priorities_ = priorities.size() > 1;
  liveness_.follow(all, now);
  scan_.keep_only([this](uint64_t token) { return liveness_.find(token).has_value(); });
  if (!has_begun_ || entries_.size() != before.size())
    log_line("monitoring " + std::to_string(entries_.size()) +
             (entries_.size() == 1 ? " site pair" : " site pairs"));
  detours_.clear();
  const bool is_quiet = !std::exchange(has_begun_, true) && entries_.size() > kPairsLoggedAtStart;
  for (size_t index = 0; index < entries_.size(); ++index) {
    const std::optional<size_t> path = path_in_use(index);
    const bool is_selected = path && all[index].paths[*path].id == all[index].selected;
    take_path(index, is_quiet ? "" : is_selected ? kAsSelected : "as before the restart");
    (void)update_health(index, now);
    schedule_probes(index, now);
  }
  route_all();
}

void Pairs::route_all() {
  const contract::PlannedSite& site = plan_.site();
  routing::Wanted desired{
      .site = site.id, .site_name = site.name, .own_networks = planned_networks(site.networks)};
  carriers_.describe(desired);
  for (const std::string& endpoint : self_.endpoints) {
    const Address host{curl::host_of(endpoint), 1};
    desired.cluster_hosts.push_back(host.host);
    if (sdwan::parse_udp_address(host.text())) continue;
    // The agent connects to this address, which the router's own look-up may not return.
    if (std::string ip = carriers_.ip_of(host.text()); !ip.empty())
      desired.cluster_hosts.push_back(std::move(ip));
  }
  const bool uses_tunnels = std::ranges::any_of(site.lines, [](const contract::PlannedLine& line) {
    return line.gateway.empty() && !line.interface.empty();
  });
  for (size_t index = 0; index < entries_.size(); ++index) {
    const contract::PlannedPair& planned = entries_[index].planned;
    const std::optional<size_t> path = path_in_use(index);
    desired.pairs.push_back(
        {{planned.policy, planned.peer},
         planned.policy_name,
         planned.peer_name,
         planned.priority,
         planned_networks(planned.networks),
         path ? std::optional(carriers_.in_use(planned, planned.paths[*path])) : std::nullopt,
         has_priorities_ ? entries_[index].trouble : routing::Trouble::kNone,
         uses_tunnels || planned.needs_private_uplink});
  }
  router_.follow(std::move(desired));
}

void Pairs::review() {
  socket_problem_ = probes_.open();
  bool has_changed = carriers_.refresh();
  if (!has_begun_) return;
  has_changed = carriers_.has_new_address() || has_changed;
  const Instant now = monotonic_now();
  for (size_t index = 0; index < entries_.size(); ++index) {
    if (update_health(index, now) && has_priorities_) has_changed = true;
    schedule_probes(index, now);
  }
  if (has_changed) route_all();
  next_probes_.start(0);
}

WatchedPair Pairs::watched(const Entry& entry) const {
  WatchedPair pair{entry.name(), {}, entry.planned.selected_path};
  pair.paths.reserve(entry.planned.paths.size());
  for (const contract::PlannedPath& path : entry.planned.paths) pair.paths.push_back({path.id, path.line});
  if (const auto at = detours_.find(pair.key); at != detours_.end()) pair.used_before = at->second;
  return pair;
}

std::optional<size_t> Pairs::path_in_use(size_t index) const {
  if (const std::optional<size_t> usable = liveness_.in_use(index)) return usable;
  const contract::PlannedPair& pair = entries_[index].planned;
  for (size_t position = 0; position < pair.paths.size(); ++position) {
    if (carriers_.is_blocked(pair, pair.paths[position])) return position;
  }
  return std::nullopt;
}

bool Pairs::take_path(size_t index, std::string_view why) {
  Entry& entry = entries_[index];
  const contract::PlannedPair& planned = entry.planned;
  const std::optional<size_t> position = path_in_use(index);
  if (!position) {
    entry.path.clear();
    return false;
  }
  const contract::PlannedPath& path = planned.paths[*position];
  if (path.id == planned.selected_path)
    detours_.erase(entry.name());
  else
    detours_[entry.name()] = path.id;
  if (std::exchange(entry.path, path.id) == path.id) return false;
  entry.taken_at = monotonic_now();
  entry.confirmed = {};
  reports_.expect(entry.id(), path.id);
  reports_.take(entry.id(), proof_of(index, entry.taken_at));
  if (!why.empty())
    log_line(
        "policy " + planned.policy_name + " to " + planned.peer_name + " uses " + path.line + " > " +
        path.peer_line + ", " +
        std::string(carriers_.is_blocked(planned, path) ? "but blocks it, since it is not encrypted" : why));
  return true;
}

void Pairs::take_switches() {
  for (const Liveness::Switch& change : liveness_.take_switches()) {
    const contract::PlannedPair& planned = entries_[change.pair].planned;
    const contract::PlannedPath& left = planned.paths[change.from];
    const std::string why = change.is_return ? "the selected path, which is up"
                                             : "because " + left.line + " > " + left.peer_line + " is down";
    if (take_path(change.pair, why))
      router_.switch_path({planned.policy, planned.peer},
                          carriers_.in_use(planned, planned.paths[change.to]));
  }
}

void Pairs::send_probe(Liveness::Place position, Instant now) {
  const Entry& entry = entries_[position.pair];
  const PeerProbes::Target target{entry.planned, entry.planned.paths[position.path], entry.key,
                                  liveness_.token_of(position)};
  scan_.sent(target.token, now);
  // Send nothing over a blocked path. It then counts as down, and a private path is used instead.
  if (carriers_.is_blocked(target.pair, target.path)) return;
  if (entry.inside_targets > 0) probes_.send(target, ProbeMode::kInside, now);
  if (entry.inside_targets > 1 && target.path.id == entry.path)
    probes_.send(target, ProbeMode::kInsideSecond, now);
  if (!entry.has_answered_inside && carriers_.tunnel_of(entry.planned) == nullptr)
    probes_.send(target, ProbeMode::kOutside, now);
}

void Pairs::send_probes() {
  const Instant now = monotonic_now();
  for (const Liveness::Probe& due : liveness_.due(now)) send_probe(due.place, now);
  for (const uint64_t token : scan_.due(now)) {
    const Liveness::Place position = *liveness_.find(token);
    liveness_.note_probe(position, now);
    send_probe(position, now);
  }
  take_switches();
  if (const Instant next = std::min(liveness_.deadline(), scan_.deadline()); next != Instant::never())
    next_probes_.start(static_cast<uint64_t>(in_ms(std::max(next - now, limits::kProbeTurn))));
}

void Pairs::on_peer_answer(const probe::Head& head, std::string_view datagram) {
  const std::optional<Liveness::Place> position = liveness_.find(head.sequence);
  if (!position) return;
  Entry& entry = entries_[position->pair];
  const std::optional<ProbeMode> mode = probes_.mode_of_answer(head, datagram, entry.key);
  const Instant sent{static_cast<int64_t>(head.stamp)};
  const Instant now = monotonic_now();
  if (!mode || now - sent > limits::kProbeTimeout ||
      (mode == ProbeMode::kOutside && entry.has_answered_inside))
    return;
  const contract::PlannedPath& path = entry.planned.paths[position->path];
  lines_.note_heard(path.line, now);
  if (mode != ProbeMode::kInsideSecond) {
    entry.has_answered = true;
    entry.has_answered_inside = entry.has_answered_inside || mode == ProbeMode::kInside;
    scan_.answered(head.sequence, sent, now);
    liveness_.answered(head.sequence, sent, now);
    take_switches();
  }
  if (mode == ProbeMode::kOutside || path.id != entry.path) return;
  if (!std::exchange(entry.confirmed[mode == ProbeMode::kInside ? 0 : 1], now))
    reports_.take(entry.id(), proof_of(position->pair, now));
}

void Pairs::take_progress() {
  routing::RouterProgress progress = router_.take_progress();
  for (const std::string& line : progress.log) log_line(line);
  for (routing::PairOutcome& result : progress.outcomes)
    reports_.take({result.pair.policy, result.pair.peer}, std::move(result.outcome));
  if (progress.underlay && carriers_.take(std::move(*progress.underlay))) route_all();
}

}  // namespace patronus::ctl::agent
