// The part of /etc/haproxy/patronus.cfg that opens the ports for Redis and etcd clients.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "io/base/values/address.h"
#include "io/contract/cluster/joins.h"

namespace patronus::ctl {

struct BalancerPorts {
  std::string text;                   // continues the section of haproxy_nodes()
  uint16_t redis_port = 0;            // at which `text` makes HAProxy serve Redis clients; 0: none
  std::vector<std::string> warnings;  // about ports that stay closed
};

// `defaults` is the content of /etc/default/haproxy, whose variables win, and `present` that of patronus.cfg.
// HAProxy doesn't start if one of its ports is in use, so such a port is left out.
[[nodiscard]] BalancerPorts balancer_ports(const contract::JoinAnswer& cluster, const std::string& defaults,
                                           const std::string& present,
                                           const std::function<bool(const Address&)>& is_free);

}  // namespace patronus::ctl
