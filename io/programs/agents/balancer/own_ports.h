// This load balancer's own state for the probes: on which ports it listens, and whether clients connect. It
// also releases ("yields") the virtual IP address when the other load balancers can't reach this machine.
#pragma once

#include <array>
#include <chrono>
#include <optional>

#include "io/contract/cluster/balancer_probes.h"
#include "io/programs/patronusctl/installer/balancer/enrolment.h"
#include "io/programs/patronusctl/installer/balancer/haproxy.h"
#include "io/programs/patronusctl/installer/balancer/plan.h"

namespace patronus::ctl::balancer {

class OwnPorts {
 public:
  // Call it in each turn while HAProxy runs.
  void observe(const Enrolment& self, const Wanted& cluster, const HaproxyState& haproxy);
  // Sets all fields of the report except the results of probing other machines.
  void fill(contract::BalancerProbes& report) const;
  // Call it in each turn. If the cluster demands it, lowers the VRRP priority until the address has moved.
  // Throws Stop.
  void yield_if(bool is_demanded, bool holds_address);

 private:
  using Clock = std::chrono::steady_clock;
  struct Frontend {
    uint16_t port = 0;  // 0: it doesn't listen at the enrolled address
    std::optional<Clock::time_point> accepted_at;
  };

  std::array<Frontend, limits::kBalancerPortsMax> frontends_{};  // as in HaproxyState::accepts
  Clock::time_point next_check_;
  std::optional<uint64_t> connections_;
  std::optional<Clock::time_point> yields_until_;
};

}  // namespace patronus::ctl::balancer
