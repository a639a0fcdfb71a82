// What a site's agent wants routed. All of it comes from the cluster, and is treated as data.
#pragma once

#include <cstdint>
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

  friend bool operator==(const PathInUse&, const PathInUse&) = default;
};

struct WantedPair {
  PairKey key = {};
  std::string policy_name = {};
  std::string peer_name = {};
  uint32_t priority = 0;               // 0: none
  std::vector<Network> networks = {};  // behind the peer
  std::optional<PathInUse> path = {};  // nullopt: none is usable, so the pair keeps its last route
};

struct Wanted {
  std::string site = {};  // its id
  std::string site_name = {};
  std::vector<Network> own_networks = {};
  // The routes to these two stay as they are.
  std::vector<std::string> cluster_hosts = {};   // names or IP addresses, without ports
  std::vector<std::string> peer_addresses = {};  // IP addresses of all lines of all peers
  bool has_unresolved_peer = false;              // a line's name has no address in peer_addresses
  std::vector<WantedPair> pairs = {};
};

}  // namespace patronus::ctl::routing
