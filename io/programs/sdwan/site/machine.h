// Checks what routing needs from the site's machine: an address in the site's networks, kernel settings and a
// WireGuard key.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "core/base/network.h"

namespace patronus::ctl::agent {

struct MachineState {
  std::vector<Network> inside = {};            // its first address of each family in the site's networks
  std::array<std::string, 2> forwarding = {};  // a warning for IPv4 and for IPv6 if forwarding is disabled
  std::string filter = {};                     // a warning if the reverse path filter would break a failover

  [[nodiscard]] const Network* inside_of(bool is_v6) const;
  [[nodiscard]] std::vector<std::string> problems() const;
  friend bool operator==(const MachineState&, const MachineState&) = default;
};

// Reads the machine's addresses and kernel settings. `devices` are the interfaces that the site's paths use.
[[nodiscard]] MachineState read_machine_state(const std::vector<Network>& own_networks,
                                              const std::vector<std::string>& devices);

// Both throw Stop on an error. `file` holds the private key in the format that wg reads.
void create_tunnel_key(const std::string& file);
[[nodiscard]] std::string public_tunnel_key(const std::string& file);

}  // namespace patronus::ctl::agent
