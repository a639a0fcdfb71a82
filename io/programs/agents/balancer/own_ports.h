// This load balancer's side of the probes: where it listens, whether clients come, and how it gives up the
// virtual IP address when nobody reaches it.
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
  // Sets all but the results of the probes.
  void fill(contract::BalancerProbes& report) const;
  // Call it in each turn. Lowers the VRRP priority from when it is demanded until the address has moved.
  // Throws Stop.
  void yield_if(bool is_demanded, bool holds_address);

 private:
  using Clock = std::chrono::steady_clock;
  struct Frontend {
    uint16_t port = 0;  // 0: it doesn't listen at the enrolled address
    std::optional<Clock::time_point> accepted_at;
  };

  std::array<Frontend, limits::kBalancerPortsMax> frontends_{};  // as in HaproxyState::accepts
  Clock::time_point next_look_;
  std::optional<uint64_t> connections_;
  std::optional<Clock::time_point> yields_until_;
};

}  // namespace patronus::ctl::balancer
