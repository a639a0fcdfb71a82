// Decides whether clients can reach each load balancer and the virtual IP address, from the probes that the
// load balancers send to each other. The agents keep the history, so a node that has just started reaches the
// same result as the other nodes.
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
  // The load balancers with which `name` can't exchange VRRP probes, in either direction.
  [[nodiscard]] std::vector<std::string> without_vrrp(const std::string& name) const;
  // True if this load balancer holds the virtual IP address, and should let another one take it.
  [[nodiscard]] bool must_yield(const std::string& name) const;

 private:
  // The other load balancers' probe results for one port of a load balancer, or of the virtual IP address.
  struct PortEvidence {
    bool is_closed = false;    // closed for all probers, for long enough
    bool is_open = false;      // open for at least one prober
    size_t were_admitted = 0;  // how many probers could connect earlier
    bool has_clients = false;  // HAProxy has accepted a connection since the probes began to fail
  };

  [[nodiscard]] const ProbingBalancer* named(const std::string& name) const;
  // The load balancer that holds the virtual IP address; null unless there is exactly one.
  [[nodiscard]] const ProbingBalancer* holder() const;
  [[nodiscard]] PortEvidence evidence(const ProbingBalancer& owner, const std::string& target,
                                      const contract::ServedPort& port) const;
  [[nodiscard]] bool is_fault(uint64_t port, const PortEvidence& found) const;
  [[nodiscard]] contract::Reach judged(const ProbingBalancer& owner, const std::string& target) const;

  std::vector<ProbingBalancer> all_;
};

}  // namespace patronus::api
