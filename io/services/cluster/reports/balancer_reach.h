// Judges by the load balancers' probes whether clients reach each of them, and the virtual IP address. The
// agents keep the history, so a node that has just started comes to the same result as the others.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "io/contract/cluster/balancer_probes.h"
#include "io/contract/cluster/balancer_views.h"

namespace patronus::api {

// An enrolled load balancer whose agent reports probes, and whose HAProxy runs.
struct ProbingBalancer {
  std::string name;
  std::string address;
  bool holds_address = false;
  bool has_ready_node = false;
  contract::BalancerProbes probes = {};
};

class BalancerReach {
 public:
  explicit BalancerReach(std::vector<ProbingBalancer> all) : all_(std::move(all)) {}

  // `virtual_ip` may be empty.
  [[nodiscard]] std::vector<contract::ProbeTarget> targets_for(const std::string& name,
                                                               const std::string& virtual_ip) const;
  [[nodiscard]] contract::Reach of_balancer(const std::string& name) const;
  [[nodiscard]] contract::Reach of_virtual_address() const;
  // The load balancers whose VRRP probes don't get to this one, or don't get its probes.
  [[nodiscard]] std::vector<std::string> without_vrrp(const std::string& name) const;
  // True if this load balancer holds the virtual IP address, and should let another one take it.
  [[nodiscard]] bool must_yield(const std::string& name) const;

 private:
  // What the others have found at one port of a load balancer, or of the address that it holds.
  struct PortEvidence {
    bool is_closed = false;    // for all of them, and for long enough
    bool is_open = false;      // for one of them
    size_t were_admitted = 0;  // so many have reached it earlier
    bool has_clients = false;  // HAProxy has accepted a connection since it is closed for them
  };

  [[nodiscard]] const ProbingBalancer* named(const std::string& name) const;
  // Null unless exactly one holds it.
  [[nodiscard]] const ProbingBalancer* holder() const;
  [[nodiscard]] PortEvidence evidence(const ProbingBalancer& owner, const std::string& target,
                                      const contract::ServedPort& port) const;
  [[nodiscard]] bool is_fault(uint64_t port, const PortEvidence& found) const;
  [[nodiscard]] contract::Reach judged(const ProbingBalancer& owner, const std::string& target) const;

  std::vector<ProbingBalancer> all_;
};

}  // namespace patronus::api
