// The interfaces of this machine.
#pragma once

#include <string>
#include <vector>

#include "core/base/network.h"

namespace patronus::ctl::balancer {

struct Interface {
  std::string name;
  Network address;  // with the length of its network
};
// One for each address, also those of loopback.
[[nodiscard]] std::vector<Interface> interfaces_here();
// The interface that has this address, or null.
[[nodiscard]] const Interface* interface_with(const std::vector<Interface>& all, const std::string& address);
// An interface with another address in the network of this one, or null.
[[nodiscard]] const Interface* interface_beside(const std::vector<Interface>& all, const Network& address);

// The address from which this machine connects to host:port; empty if it has no route. Sends nothing there.
[[nodiscard]] std::string source_towards(const std::string& endpoint);

}  // namespace patronus::ctl::balancer
