// Creates, configures and removes the agent's WireGuard devices. It runs wg and ip, and wireguard-go if the
// kernel has no WireGuard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/network.h"
#include "core/base/result.h"
#include "io/programs/sdwan/routing/ip_program.h"
#include "io/programs/sdwan/routing/options.h"
#include "io/programs/sdwan/routing/outcome.h"
#include "io/programs/sdwan/routing/program_result.h"
#include "io/programs/sdwan/routing/wanted.h"

namespace patronus::ctl::routing {

// Returns a device name such as patronus21, which connects this site's second uplink to the first uplinks of
// its peers. A slot above 0 (site/tunnel_plan.h) adds a letter.
[[nodiscard]] std::string tunnel_device(size_t line, size_t peer_line, size_t slot);

class Tunnels {
 public:
  Tunnels(const RoutingOptions& options, const IpProgram& ip, RunProgram run)
      : options_(options), ip_(ip), run_(std::move(run)) {}

  // Makes the devices match `desired`, and appends the state of each peer to `states`. Continues after an
  // error, and returns the first error.
  Result<> apply(const Wanted& desired, std::vector<TunnelState>& states);

 private:
  struct Peer {
    std::string endpoint;
    std::vector<Network> allowed;
    int64_t handshake = 0;  // in seconds since 1970; 0: none
    bool keeps_alive = false;
  };
  struct Device {
    std::string settings;  // the listen port and the firewall mark, as wg prints them
    std::map<std::string, Peer> peers;
    bool has_key = false;
  };

  Result<std::map<std::string, Device>> read() const;
  Result<> create(const std::string& name) const;
  Result<> set_links(const Wanted& desired, const std::map<std::string, Device>& present) const;
  Result<> configure(const std::string& name, const Wanted& desired, const Device& present);
  [[nodiscard]] std::vector<std::string> change_of(const std::string& name, const TunnelPeer& peer,
                                                   const Device& present);

  const RoutingOptions& options_;
  const IpProgram& ip_;
  const RunProgram run_;
  std::map<std::pair<std::string, std::string>, std::string> configured_endpoints_;  // by device and key
  bool has_set_key_ = false;  // false at startup, because existing devices may have an outdated key
};

}  // namespace patronus::ctl::routing
