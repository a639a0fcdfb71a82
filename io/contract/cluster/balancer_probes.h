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
  std::string name = {};
  std::string address = {};
  std::vector<uint64_t> ports = {};
  bool sends_vrrp = false;

  Object table() {
    return {
        {"name", name, kOptional, "The load balancer's name. Omitted for the virtual IP address."},
        {"address", address},
        {"ports", ports, "The HTTPS port is listed first."},
        {"sends_vrrp", sends_vrrp, kOptional, "Whether the target sends probes using the VRRP IP protocol."}};
  }
};

struct ClosedPort {
  uint64_t port = 0;
  uint64_t closed_ms = 0;
  bool was_open = false;

  Object table() {
    return {{"port", port, integer(1, UINT16_MAX)},
            {"closed_ms", closed_ms, integer(0, INT64_MAX), "Time since the first failed probe."},
            {"was_open", was_open, kOptional, "Whether an earlier probe succeeded."}};
  }
};

struct ProbeResult {
  std::string name = {};
  std::vector<ClosedPort> closed = {};
  bool is_foreign = false;
  bool lacks_vrrp = false;

  Object table() {
    return {
        {"name", name, optional(text(limits::kNodeIdBytesMax)), "The name of the probe target."},
        {"closed", closed, optional(at_most(limits::kBalancerPortsMax))},
        {"foreign", is_foreign, kOptional,
         "True if the response on the HTTPS port did not come from this cluster."},
        {"lacks_vrrp", lacks_vrrp, kOptional, "True if the target's VRRP probes are not being received."}};
  }
};

struct ServedPort {
  uint64_t port = 0;
  std::optional<uint64_t> idle_ms = {};

  Object table() {
    return {{"port", port, integer(1, UINT16_MAX)},
            {"idle_ms", idle_ms, optional(integer(0, INT64_MAX)),
             "Time since HAProxy last accepted a connection on this port."}};
  }
};

struct BalancerProbes {
  std::vector<ServedPort> ports = {};
  std::optional<uint64_t> connections = {};
  bool sends_vrrp = false;
  std::optional<uint64_t> yielded_ms = {};
  std::vector<ProbeResult> results = {};

  Object table() {
    return {{"ports", ports, at_most(limits::kBalancerPortsMax),
             "The ports on which HAProxy listens for clients, HTTPS first."},
            {"connections", connections, optional(integer(0, INT64_MAX)),
             "Number of client connections across all ports."},
            {"sends_vrrp", sends_vrrp, kOptional},
            {"yielded_ms", yielded_ms, optional(integer(0, INT64_MAX)),
             "Time since the load balancer last released the virtual IP address because it was unreachable."},
            {"results", results, at_most(limits::kBalancersMax)}};
  }
};

}  // namespace patronus::contract
