// What load balancers find out about each other and about the virtual IP address, by connecting as clients
// do.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/base/limits.h"
#include "io/contract/cluster/balancer_limits.h"
#include "io/contract/fields.h"

namespace patronus::contract {

struct ProbeTarget {
  BODY();
  std::string FIELD(name, kOptional, "The load balancer's name. Omitted for the virtual IP address.");
  std::string FIELD(address);
  std::vector<uint64_t> FIELD(ports, "The HTTPS port is listed first.");
  bool FIELD(sends_vrrp, kOptional, "Whether the target sends probes using the VRRP IP protocol.");
};

struct ClosedPort {
  BODY();
  uint64_t FIELD(port, integer(1, UINT16_MAX));
  uint64_t FIELD(closed_ms, integer(0, INT64_MAX), "Time since the first failed probe.");
  bool FIELD(was_open, kOptional, "Whether an earlier probe succeeded.");
};

struct ProbeResult {
  BODY();
  std::string FIELD(name, optional(text(limits::kNodeIdBytesMax)), "The name of the probe target.");
  std::vector<ClosedPort> FIELD(closed, optional(at_most(limits::kBalancerPortsMax)));
  bool FIELD_AS("foreign", is_foreign, kOptional,
                "True if the response on the HTTPS port did not come from this cluster.");
  bool FIELD(lacks_vrrp, kOptional, "True if the target's VRRP probes are not being received.");
};

struct ServedPort {
  BODY();
  uint64_t FIELD(port, integer(1, UINT16_MAX));
  std::optional<uint64_t> FIELD(idle_ms, optional(integer(0, INT64_MAX)),
                                "Time since HAProxy last accepted a connection on this port.");
};

struct BalancerProbes {
  BODY();
  std::vector<ServedPort> FIELD(ports, at_most(limits::kBalancerPortsMax),
                                "The ports on which HAProxy listens for clients, HTTPS first.");
  std::optional<uint64_t> FIELD(connections, optional(integer(0, INT64_MAX)),
                                "Number of client connections across all ports.");
  bool FIELD(sends_vrrp, kOptional);
  std::optional<uint64_t> FIELD(
      yielded_ms, optional(integer(0, INT64_MAX)),
      "Time since the load balancer last released the virtual IP address because it was unreachable.");
  std::vector<ProbeResult> FIELD(results, at_most(limits::kBalancersMax));
};

}  // namespace patronus::contract
