// Short ways to write what a site wants routed.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "io/base/text.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

inline std::vector<Network> networks_in(const std::string& list) {
  std::vector<Network> networks;
  for (const std::string& text : list_items(list)) networks.push_back(Network::parse(text).value());
  return networks;
}

inline PathInUse path_over(const std::string& gateway, const std::string& interface = "") {
  return {"over " + gateway + interface,
          "198.51.100.7:7700",
          "fiber",
          gateway,
          interface,
          "192.0.2.5:7700",
          "192.0.2.5"};
}

// Names are the ids.
inline DesiredPair pair_to(const std::string& policy, const std::string& peer, const std::string& networks,
                           uint32_t priority = 0) {
  return {{policy, peer}, policy, peer, priority, networks_in(networks), path_over("198.51.100.1")};
}

}  // namespace patronus::ctl::routing
