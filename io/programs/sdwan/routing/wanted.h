// What a site's agent wants routed. All of it comes from the cluster, and is treated as data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/network.h"

namespace patronus::ctl::routing {

// A policy with the site at its other end.
struct PairKey {
  std::string policy;  // ids
  std::string peer;

  friend auto operator<=>(const PairKey&, const PairKey&) = default;
};

// A path, seen from this site.
struct PathInUse {
  std::string id = {};
  std::string line = {};       // this site's endpoint, as host:port
  std::string line_type = {};  // such as fiber
  std::string gateway = {};    // of that endpoint; either may be empty
  std::string interface = {};
  std::string peer_line = {};     // the peer's endpoint, as host:port
  std::string peer_address = {};  // its IP address, without a port; empty while its name isn't resolved
  std::string tunnel = {};        // a device of the agent's own, which then is the whole next hop
  bool is_blocked = false;        // it would carry the traffic unencrypted

  friend bool operator==(const PathInUse&, const PathInUse&) = default;
};

// Where networks overlap, it counts before the priority.
enum class Trouble : uint8_t { kNone, kBeyondLimits, kNoPath };

struct DesiredPair {
  PairKey key = {};
  std::string policy_name = {};
  std::string peer_name = {};
  uint32_t priority = 0;               // 0: none
  std::vector<Network> networks = {};  // behind the peer
  std::optional<PathInUse> path = {};  // nullopt: none is usable, so the pair keeps its last route
  Trouble trouble = Trouble::kNone;
  bool uses_tunnels = false;  // of the operator; then its networks are blocked while their route is missing
};

// In the order of the site's lines.
struct DesiredUplink {
  bool is_open = false;
  std::string device = {};   // empty: that of the default route
  std::string gateway = {};  // empty: that of the device's default route
};

struct TunnelPeer {
  std::string key = {};
  std::string name = {};
  std::vector<Network> allowed = {};  // ascending
  std::string endpoint = {};          // ip:port; empty: the peer must call
  bool keeps_alive = false;
};

// A WireGuard device, which sends through one uplink to one line of each of its peers.
struct DesiredTunnel {
  size_t uplink = 0;
  uint16_t port = 0;
  std::vector<TunnelPeer> peers = {};
};

// The route of a path's traffic, for the probes that carry the mark of these two lines.
struct ProbeRoute {
  size_t line = 0;
  size_t peer_line = 0;
  Network address = {};
  PathInUse path = {};
};

struct Wanted {
  std::string site = {};  // its id
  std::string site_name = {};
  std::vector<Network> own_networks = {};
  // The routes to these two stay as they are.
  std::vector<std::string> cluster_hosts = {};   // names or IP addresses, without ports
  std::vector<std::string> peer_addresses = {};  // IP addresses of all lines of all peers
  bool has_unresolved_peer = false;              // a line's name has no address in peer_addresses
  std::vector<DesiredPair> pairs = {};
  std::vector<DesiredUplink> uplinks = {};  // empty if no gateway has to be learned, and there are no tunnels
  std::map<std::string, DesiredTunnel> tunnels = {};  // by device
  std::vector<Network> tunnel_addresses = {};         // each device has them all
  std::string key_file = {};
  std::vector<ProbeRoute> probe_routes = {};
};

}  // namespace patronus::ctl::routing
