#include "io/programs/agents/site/pairs.h"

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <optional>
#include <tuple>
#include <utility>

#include "core/base/network.h"
#include "io/base/random_word.h"
#include "io/base/values/address.h"
#include "io/protocols/curl/client.h"
#include "io/services/sdwan/probes/limits.h"
#include "io/services/sdwan/probes/probe_key.h"
#include "io/services/sdwan/probes/udp_address.h"

namespace patronus::ctl::agent {
namespace {

constexpr size_t kPairsLoggedAtStart = 100;
constexpr std::string_view kAsSelected = "as the cluster has selected";

std::string key_of_pair(const contract::PlannedPair& pair) { return pair.policy + " " + pair.peer; }

std::vector<Network> planned_networks(const std::vector<std::string>& texts) {
  std::vector<Network> networks;
  for (const std::string& text : texts) {
    if (const std::optional<Network> network = Network::parse(text)) networks.push_back(network->masked());
  }
  return networks;
}

bool has_same_routes(const contract::PlannedPair& a, const contract::PlannedPair& b) {
  const auto lasting = [](const contract::PlannedPair& pair) {
    return std::tie(pair.policy_name, pair.peer_name, pair.peer_key, pair.priority, pair.networks);
  };
  return lasting(a) == lasting(b) && std::ranges::is_permutation(a.paths, b.paths);
}

}  // namespace

Pairs::Pairs(uv_loop_t* loop, const Enrolment& self, const contract::PlanCopy& plan, const Lines& lines,
             Resolver& resolver, const std::vector<Detour>& detours)
    : self_(self),
      plan_(plan),
      lines_(lines),
      resolver_(resolver),
      reports_(plan),
      next_probes_(loop, [this] { send_probes(); }),
      progress_(loop, [this] { take_progress(); }),
      router_(self.routing, [this] { progress_.ring(); }) {
  for (const Detour& detour : detours) detours_.emplace(detour.pair, detour.path);
  const uint64_t random = random_word();
  std::memcpy(nonce_.data(), &random, sizeof(random));
}

void Pairs::follow(const contract::PlanCopy::Difference& difference) {
  if (!plan_.is_complete()) return;
  reports_.follow(difference);
  const bool is_done = has_begun_ && !difference.has_site && difference.removed.empty() &&
                       std::ranges::all_of(difference.changed, [this](const PairId& id) {
                         return follow_one(plan_.pairs().at(id));
                       });
  if (!is_done) follow_all();
  next_probes_.start({});
}

bool Pairs::follow_one(const contract::PlannedPair& planned) {
  const auto at = positions_.find({planned.policy, planned.peer});
  if (at == positions_.end() || !has_same_routes(entries_[at->second].planned, planned)) return false;
  const size_t index = at->second;
  entries_[index].planned = planned;
  liveness_.update(index, watched(planned), monotonic_now());
  if (take_path(index, kAsSelected))
    router_.switch_path({planned.policy, planned.peer}, in_use(planned.paths[*liveness_.in_use(index)]));
  return true;
}

void Pairs::follow_all() {
  std::vector<Entry> before = std::exchange(entries_, {});
  const std::map<PairId, size_t> positions_before = std::exchange(positions_, {});
  std::vector<WatchedPair> all;
  for (const auto& [id, planned] : plan_.pairs()) {
    const auto old = positions_before.find(id);
    positions_.emplace_hint(positions_.end(), id, entries_.size());
    entries_.push_back({planned, sdwan::read_probe_key(planned.peer_key, planned.peer).value_or(""),
                        old == positions_before.end() ? "" : std::move(before[old->second].path)});
    all.push_back(watched(planned));
  }
  liveness_.follow(all, monotonic_now());
  if (!has_begun_ || entries_.size() != before.size())
    log_line("follows " + std::to_string(entries_.size()) + (entries_.size() == 1 ? " pair" : " pairs") +
             " of sites");
  detours_.clear();
  const bool is_quiet = !std::exchange(has_begun_, true) && entries_.size() > kPairsLoggedAtStart;
  for (size_t index = 0; index < entries_.size(); ++index) {
    const std::optional<size_t> path = liveness_.in_use(index);
    const bool is_selected = path && all[index].paths[*path].id == all[index].selected;
    take_path(index, is_quiet ? "" : is_selected ? kAsSelected : "as before the restart");
  }
  route_all();
}

void Pairs::route_all() {
  const contract::PlannedSite& site = plan_.site();
  routing::Wanted wanted{
      .site = site.id, .site_name = site.name, .own_networks = planned_networks(site.networks)};
  named_ips_.clear();
  for (const std::string& endpoint : self_.endpoints) {
    const Address host{curl::host_of(endpoint), 1};
    wanted.cluster_hosts.push_back(host.host);
    if (sdwan::parse_udp_address(host.text())) continue;
    // The agent connects to this address, which the router's own look-up may not return.
    const std::string& ip = named_ips_[host.text()] = resolver_.ip_of(host.text());
    if (!ip.empty()) wanted.cluster_hosts.push_back(ip);
  }
  std::map<std::string, std::string> ips;
  for (size_t index = 0; index < entries_.size(); ++index) {
    const contract::PlannedPair& planned = entries_[index].planned;
    const std::optional<size_t> path = liveness_.in_use(index);
    wanted.pairs.push_back({{planned.policy, planned.peer},
                            planned.policy_name,
                            planned.peer_name,
                            planned.priority,
                            planned_networks(planned.networks),
                            path ? std::optional(in_use(planned.paths[*path])) : std::nullopt});
    for (const contract::PlannedPath& one : planned.paths) ips.try_emplace(one.peer_line);
  }
  for (auto& [address, ip] : ips) {
    ip = resolver_.ip_of(address);
    if (ip.empty())
      wanted.has_unresolved_peer = true;
    else
      wanted.peer_addresses.push_back(ip);
    if (!sdwan::parse_udp_address(address)) named_ips_.emplace(address, ip);
  }
  router_.follow(std::move(wanted));
}

void Pairs::follow_names() {
  bool has_changed = false;
  for (const auto& [address, ip] : named_ips_) has_changed = resolver_.ip_of(address) != ip || has_changed;
  if (has_changed) route_all();
}

WatchedPair Pairs::watched(const contract::PlannedPair& planned) const {
  WatchedPair pair{key_of_pair(planned), {}, planned.selected_path};
  pair.paths.reserve(planned.paths.size());
  for (const contract::PlannedPath& path : planned.paths) pair.paths.push_back({path.id, path.line});
  if (const auto at = detours_.find(pair.key); at != detours_.end()) pair.used_before = at->second;
  return pair;
}

routing::PathInUse Pairs::in_use(const contract::PlannedPath& path) {
  const std::vector<contract::PlannedLine>& lines = plan_.site().lines;
  const auto at = std::ranges::find(lines, path.line, &contract::PlannedLine::address);
  const contract::PlannedLine line = at == lines.end() ? contract::PlannedLine{} : *at;
  return {path.id,
          path.line,
          line.interface_type,
          line.gateway,
          line.interface,
          path.peer_line,
          resolver_.ip_of(path.peer_line)};
}

bool Pairs::take_path(size_t index, std::string_view why) {
  Entry& entry = entries_[index];
  const contract::PlannedPair& planned = entry.planned;
  const std::optional<size_t> position = liveness_.in_use(index);
  if (!position) return false;
  const contract::PlannedPath& path = planned.paths[*position];
  if (path.id == planned.selected_path)
    detours_.erase(key_of_pair(planned));
  else
    detours_[key_of_pair(planned)] = path.id;
  if (std::exchange(entry.path, path.id) == path.id) return false;
  reports_.expect({planned.policy, planned.peer}, path.id);
  if (!why.empty())
    log_line("policy " + planned.policy_name + " to " + planned.peer_name + " uses " + path.line + " > " +
             path.peer_line + ", " + std::string(why));
  return true;
}

void Pairs::take_switches() {
  for (const Liveness::Switch& change : liveness_.take_switches()) {
    const contract::PlannedPair& planned = entries_[change.pair].planned;
    const contract::PlannedPath& left = planned.paths[change.from];
    const std::string why = change.is_return
                                ? "which is selected and answers"
                                : "since " + left.line + " > " + left.peer_line + " doesn't answer";
    if (take_path(change.pair, why))
      router_.switch_path({planned.policy, planned.peer}, in_use(planned.paths[change.to]));
  }
}

void Pairs::send_probes() {
  const Instant now = monotonic_now();
  for (const Liveness::Probe& due : liveness_.due(now)) {
    const Entry& entry = entries_[due.place.pair];
    const contract::PlannedPath& path = entry.planned.paths[due.place.path];
    ResponderSocket* socket = lines_.socket_of(path.line);
    if (socket == nullptr || entry.key.empty()) continue;
    const probe::Head head{
        .site = self_.site, .nonce = nonce_, .sequence = due.token, .stamp = static_cast<uint64_t>(now.ns)};
    if (const std::optional<sdwan::UdpAddress> to = socket->responder().find(path.peer_line).address)
      (void)socket->send_directly(*to, probe::make_peer_probe(head, entry.key, hmac_));
  }
  take_switches();
  if (liveness_.deadline() != Instant::never())
    next_probes_.start(std::max(liveness_.deadline() - now, limits::kProbeTurn));
}

void Pairs::on_peer_answer(const probe::Head& head, std::string_view datagram) {
  const std::optional<Liveness::Place> place = liveness_.find(head.sequence);
  if (!place || head.nonce != nonce_) return;
  const std::string& key = entries_[place->pair].key;
  if (key.empty() || !probe::is_authentic(datagram, key, hmac_)) return;
  liveness_.answered(head.sequence, Instant{static_cast<int64_t>(head.stamp)}, monotonic_now());
  take_switches();
}

void Pairs::take_progress() {
  routing::RouterProgress progress = router_.take_progress();
  for (const std::string& line : progress.log) log_line(line);
  for (routing::PairOutcome& one : progress.outcomes)
    reports_.take({one.pair.policy, one.pair.peer}, std::move(one.outcome));
}

std::vector<Detour> Pairs::detours() const {
  std::vector<Detour> all;
  all.reserve(detours_.size());
  for (const auto& [pair, path] : detours_) all.push_back({pair, path});
  return all;
}

}  // namespace patronus::ctl::agent
