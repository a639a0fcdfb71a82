#include "io/services/cluster/reports/balancer_reach.h"

#include <algorithm>

namespace patronus::api {
namespace {

using contract::ProbeResult;
using contract::ReachState;
using contract::ServedPort;

constexpr uint64_t whole_ms(Duration duration) { return static_cast<uint64_t>(in_ms(duration)); }

const ProbeResult* result_for(const ProbingBalancer& prober, const std::string& target) {
  const auto found = std::ranges::find(prober.probes.results, target, &ProbeResult::name);
  return found == prober.probes.results.end() ? nullptr : &*found;
}

}  // namespace

const ProbingBalancer* BalancerReach::named(const std::string& name) const {
  const auto found = std::ranges::find(all_, name, &ProbingBalancer::name);
  return found == all_.end() ? nullptr : &*found;
}

const ProbingBalancer* BalancerReach::holder() const {
  if (std::ranges::count(all_, true, &ProbingBalancer::holds_address) != 1) return nullptr;
  return &*std::ranges::find(all_, true, &ProbingBalancer::holds_address);
}

std::vector<contract::ProbeTarget> BalancerReach::targets_for(const std::string& name,
                                                              const std::string& virtual_ip) const {
  std::vector<contract::ProbeTarget> targets;
  for (const ProbingBalancer& other : all_) {
    if (other.name == name) continue;
    std::vector<uint64_t> ports;
    ports.reserve(other.probes.ports.size());
    for (const ServedPort& served : other.probes.ports) ports.push_back(served.port);
    targets.push_back({other.name, other.address, ports, other.probes.sends_vrrp});
    if (&other == holder() && !virtual_ip.empty()) targets.push_back({"", virtual_ip, ports});
  }
  return targets;
}

BalancerReach::PortEvidence BalancerReach::evidence(const ProbingBalancer& owner, const std::string& target,
                                                    const ServedPort& port) const {
  PortEvidence found;
  std::optional<uint64_t> closed_ms;
  for (const ProbingBalancer& prober : all_) {
    const ProbeResult* result = &prober == &owner ? nullptr : result_for(prober, target);
    if (result == nullptr) continue;
    const auto closed = std::ranges::find(result->closed, port.port, &contract::ClosedPort::port);
    if (closed == result->closed.end()) return {.is_open = true};
    closed_ms = std::min(closed_ms.value_or(UINT64_MAX), closed->closed_ms);
    if (closed->was_open) ++found.were_admitted;
  }
  found.is_closed = closed_ms >= whole_ms(limits::kBalancerClosedLasts);
  found.has_clients =
      found.is_closed && port.idle_ms && *port.idle_ms < *closed_ms - whole_ms(limits::kBalancerAcceptDelay);
  return found;
}

// Decides whether a closed port is a failure, or a firewall that admits clients but not other load balancers.
// Only the holder of the virtual IP address gets clients, so its evidence also applies to the same port of
// the others.
bool BalancerReach::is_fault(uint64_t port, const PortEvidence& found) const {
  if (!found.is_closed || found.has_clients) return false;
  bool is_open_elsewhere = false;
  bool admits_only_clients = false;
  for (const ProbingBalancer& balancer : all_) {
    const auto served = std::ranges::find(balancer.probes.ports, port, &ServedPort::port);
    if (served == balancer.probes.ports.end()) continue;
    const PortEvidence there = evidence(balancer, balancer.name, *served);
    is_open_elsewhere = is_open_elsewhere || there.is_open;
    admits_only_clients = admits_only_clients || there.has_clients;
  }
  return is_open_elsewhere || (found.were_admitted > 0 && !admits_only_clients);
}

contract::Reach BalancerReach::judged(const ProbingBalancer& owner, const std::string& target) const {
  const auto finds_another = [&](const ProbingBalancer& prober) {
    const ProbeResult* result = result_for(prober, target);
    return result != nullptr && result->is_foreign;
  };
  if (std::ranges::any_of(all_, finds_another)) return {ReachState::kForeign};
  contract::Reach faulty{ReachState::kUnreachable};
  contract::Reach filtered{ReachState::kUnverified};
  bool are_all_open = !owner.probes.ports.empty();
  for (const ServedPort& port : owner.probes.ports) {
    const PortEvidence found = evidence(owner, target, port);
    are_all_open = are_all_open && found.is_open;
    if (!found.is_closed) continue;
    // Probes of the holder's own address look like client connections. In that case, only a port that was
    // open before proves a failure.
    const bool is_faulty = target.empty() && evidence(owner, owner.name, port).is_open
                               ? found.were_admitted > 0
                               : is_fault(port.port, found);
    (is_faulty ? faulty : filtered).ports.push_back(port.port);
  }
  if (!faulty.ports.empty()) return faulty;
  if (!filtered.ports.empty()) return filtered;
  return {are_all_open ? ReachState::kReached : ReachState::kUnknown};
}

contract::Reach BalancerReach::of_balancer(const std::string& name) const {
  const ProbingBalancer* balancer = named(name);
  return balancer == nullptr ? contract::Reach{} : judged(*balancer, name);
}

contract::Reach BalancerReach::of_virtual_address() const {
  return holder() == nullptr ? contract::Reach{} : judged(*holder(), "");
}

std::vector<std::string> BalancerReach::without_vrrp(const std::string& name) const {
  const auto misses = [](const ProbingBalancer& receiver, const ProbingBalancer& sender) {
    const ProbeResult* result = result_for(receiver, sender.name);
    return result != nullptr && result->lacks_vrrp;
  };
  std::vector<std::string> names;
  const ProbingBalancer* self = named(name);
  for (const ProbingBalancer& other : all_) {
    if (self != nullptr && (misses(*self, other) || misses(other, *self))) names.push_back(other.name);
  }
  return names;
}

bool BalancerReach::must_yield(const std::string& name) const {
  const ProbingBalancer* self = holder();
  if (self == nullptr || self->name != name || self->probes.connections != 0U) return false;
  const auto is_lost = [&](const ServedPort& port) {
    const PortEvidence own = evidence(*self, name, port);
    return own.is_closed && !own.has_clients && own.were_admitted == all_.size() - 1 &&
           evidence(*self, "", port).is_closed;
  };
  // A successor must receive VRRP packets, or it won't notice that the holder has lowered its priority.
  const auto can_succeed = [&](const ProbingBalancer& other) {
    return other.has_ready_node && of_balancer(other.name).state == ReachState::kReached &&
           without_vrrp(other.name).empty();
  };
  const auto has_yielded = [](const ProbingBalancer& balancer) {
    return balancer.probes.yielded_ms.value_or(UINT64_MAX) < whole_ms(limits::kBalancerYieldPause);
  };
  return std::ranges::any_of(self->probes.ports, is_lost) && std::ranges::any_of(all_, can_succeed) &&
         std::ranges::none_of(all_, has_yielded);
}

}  // namespace patronus::api
