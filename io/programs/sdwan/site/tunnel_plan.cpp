#include "io/programs/sdwan/site/tunnel_plan.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "core/base/hash.h"
#include "core/base/limits.h"

namespace patronus::ctl::agent {
namespace {

struct PeerNetwork {
  Network network;
  const contract::PlannedPair* pair = nullptr;
};

void set_apart(const std::string& id, TunnelPlan& tunnels) {
  TunnelPlan::Peer& peer = tunnels.peers.at(id);
  if (tunnels.apart.size() == AgentReach::kApartMax) {
    peer.obstacle =
        "more than " + std::to_string(AgentReach::kApartMax + 1) + " peers have overlapping networks";
    return;
  }
  tunnels.apart.push_back(id);
  peer.slot = tunnels.apart.size();
}

// Moves peers with overlapping networks to slots of their own. Nested networks within one policy need no
// slot, because both WireGuard and the routes prefer the longest prefix.
void separate_overlaps(std::vector<PeerNetwork>& all, TunnelPlan& tunnels) {
  // For equal networks, the peer with the better priority sorts first, so it keeps its devices when another
  // peer is added or removed.
  std::ranges::sort(all, {}, [](const PeerNetwork& entry) {
    return std::tuple(entry.network, entry.pair->priority == 0, entry.pair->priority,
                      std::string_view(entry.pair->peer));
  });
  const auto is_shared = [&](const PeerNetwork& entry) {
    const TunnelPlan::Peer& peer = tunnels.peers.at(entry.pair->peer);
    return peer.slot == 0 && peer.obstacle.empty();
  };
  std::vector<PeerNetwork> around;
  for (const PeerNetwork& inner : all) {
    while (!around.empty() && !around.back().network.contains(inner.network)) around.pop_back();
    for (const PeerNetwork& outer : around) {
      const bool is_equal = outer.network == inner.network;
      if (outer.pair->peer != inner.pair->peer && (is_equal || outer.pair->policy != inner.pair->policy) &&
          is_shared(outer) && is_shared(inner))
        set_apart((is_equal ? inner : outer).pair->peer, tunnels);
    }
    if (is_shared(inner)) around.push_back(inner);
  }
}

}  // namespace

uint16_t tunnel_port(size_t line, size_t peer_line, size_t slot) {
  return static_cast<uint16_t>(
      kFirstTunnelPort + (slot * limits::kSiteEndpointsMax + line) * limits::kSiteEndpointsMax + peer_line);
}

Network tunnel_address(std::string_view site) {
  Network address{true, {0xfe, 0x80}, 128};
  const uint64_t hash = hash64(site);
  for (size_t i = 0; i < 8; ++i) address.bytes[8 + i] = static_cast<uint8_t>(hash >> (8 * i));
  return address;
}

std::vector<Network> planned_networks(const std::vector<std::string>& texts) {
  std::vector<Network> networks;
  for (const std::string& text : texts) {
    if (const std::optional<Network> network = Network::parse(text)) networks.push_back(network->masked());
  }
  return networks;
}

TunnelPlan plan_tunnels(const contract::PlanCopy& plan) {
  TunnelPlan tunnels;
  std::map<std::string, const contract::PlannedPair*> owners;  // by key
  for (const auto& [id, pair] : plan.pairs()) {
    if (!pair.peer_agent || !contract::is_tunnel_key(pair.peer_agent->tunnel_key)) continue;
    const contract::PlannedPair*& owner = owners[pair.peer_agent->tunnel_key];
    if (owner == nullptr || pair.peer_agent->key_revision < owner->peer_agent->key_revision) owner = &pair;
  }
  std::vector<PeerNetwork> all;
  for (const auto& [id, pair] : plan.pairs()) {
    // A peer without any agent gets a tunnel with no far end, so that its networks stay blocked.
    if (pair.peer_agent && pair.peer_agent->tunnel_key.empty()) continue;
    TunnelPlan::Peer& peer = tunnels.peers[pair.peer];
    const auto owner = pair.peer_agent ? owners.find(pair.peer_agent->tunnel_key) : owners.end();
    if (owner == owners.end()) {
      peer.obstacle = pair.peer_name + " has no agent";
    } else if (owner->second->peer != pair.peer) {
      peer.obstacle = pair.peer_name + " has the same WireGuard key as " + owner->second->peer_name;
    }
    for (const Network& network : planned_networks(pair.networks)) {
      if (!std::ranges::contains(peer.networks, network)) peer.networks.push_back(network);
      all.push_back({network, &pair});
    }
    std::ranges::sort(peer.networks);
  }
  separate_overlaps(all, tunnels);
  return tunnels;
}

}  // namespace patronus::ctl::agent
