// What the site's machine must provide for routing: its addresses, its kernel's settings and its WireGuard
// key.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "core/base/network.h"

namespace patronus::ctl::agent {

struct MachineState {
  std::vector<Network> inside = {};            // its first address of each family in the site's networks
  std::array<std::string, 2> forwarding = {};  // by is_v6: why it doesn't forward for the site's hosts
  std::string filter = {};                     // why its reverse path filter would break a failover

  [[nodiscard]] const Network* inside_of(bool is_v6) const;
  [[nodiscard]] std::vector<std::string> problems() const;
  friend bool operator==(const MachineState&, const MachineState&) = default;
};

// `devices` are those through which the site's paths arrive.
[[nodiscard]] MachineState look_at_machine(const std::vector<Network>& own_networks,
                                           const std::vector<std::string>& devices);

// These throw Stop. The file has the private key as wg reads it.
void create_tunnel_key(const std::string& file);
[[nodiscard]] std::string public_tunnel_key(const std::string& file);

}  // namespace patronus::ctl::agent
