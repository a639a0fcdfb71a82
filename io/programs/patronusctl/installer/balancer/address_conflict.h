// Finds out whether another machine has an IP address: by ARP probes (RFC 5227), or for IPv6 by neighbour
// solicitations (RFC 4861). Unlike a ping, they get through a host's firewall.
#pragma once

#include <optional>
#include <string>

#include "core/base/network.h"

namespace patronus::ctl::balancer {

// The hardware address of the machine that responds at this interface, which may be empty for IPv6. nullopt
// if none does, or if this process lacks CAP_NET_RAW. Takes up to 1.5 s.
[[nodiscard]] std::optional<std::string> machine_with(const Network& address, const std::string& interface);

}  // namespace patronus::ctl::balancer
