// Decides which WireGuard device carries which path. There is a device for each combination of a local uplink
// (`line`), a peer uplink (`peer_line`) and a slot. Peers share slot 0 unless their networks overlap. Both
// ends derive the same ports and addresses from their plans. The code does no I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/network.h"
#include "io/contract/sdwan/plan_copy.h"

namespace patronus::ctl::agent {

inline constexpr uint16_t kAutomaticLinePort = 7700;
inline constexpr uint16_t kInsidePort = 7701;  // for probes that take the route of the traffic
inline constexpr uint16_t kFirstTunnelPort = 7710;

// Returns the UDP listen port of the device.
[[nodiscard]] uint16_t tunnel_port(size_t line, size_t peer_line, size_t slot);
// A site's link-local address in all its tunnels.
[[nodiscard]] Network tunnel_address(std::string_view site);
[[nodiscard]] std::vector<Network> planned_networks(const std::vector<std::string>& texts);

struct TunnelPlan {
  struct Peer {
    size_t slot = 0;
    std::vector<Network> networks = {};  // the networks of all its pairs, sorted
    std::string obstacle = {};           // why the peer gets no tunnel; empty if it gets one
  };
  std::map<std::string, Peer> peers;  // by id
  std::vector<std::string> apart;     // the ids of the peers in slots 1, 2, ...
};

// A WireGuard device can route an address to only one peer. So a peer gets its own slot if its networks
// overlap those of another policy's peer, as a second hub's networks do.
[[nodiscard]] TunnelPlan plan_tunnels(const contract::PlanCopy& plan);

}  // namespace patronus::ctl::agent
