// Which WireGuard device carries which path. Both ends derive the same ports and addresses from their plans.
// It does no I/O.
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

// Of the device that leaves through `line` for the peers' line `peer_line`.
[[nodiscard]] uint16_t tunnel_port(size_t line, size_t peer_line, size_t slot);
// A site's link-local address in all its tunnels.
[[nodiscard]] Network tunnel_address(std::string_view site);
[[nodiscard]] std::vector<Network> planned_networks(const std::vector<std::string>& texts);

// A peer that has no agent has a tunnel without a far end, so that its networks stay blocked.
[[nodiscard]] bool takes_tunnels(const contract::PlannedPair& pair);

struct TunnelPlan {
  struct Peer {
    size_t slot = 0;
    std::vector<Network> networks = {};  // ascending; of all its pairs
    std::string obstacle = {};           // why it gets no tunnel
  };
  std::map<std::string, Peer> peers;  // by id
  std::vector<std::string> apart;     // the peers in the slots from 1 on
};

// A device gives each address to one peer. So a peer whose networks overlap those of another policy's peer,
// as a second hub's do, gets devices of its own: a slot.
[[nodiscard]] TunnelPlan plan_tunnels(const contract::PlanCopy& plan);

}  // namespace patronus::ctl::agent
