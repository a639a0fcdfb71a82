// Keeps the agent's WireGuard devices as they are wanted. It runs wg and ip, and wireguard-go if the kernel
// has no WireGuard.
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

// Such as patronus21, from a site's second line to the first lines of its peers. Later slots add a letter.
[[nodiscard]] std::string tunnel_device(size_t line, size_t peer_line, size_t slot);

class Tunnels {
 public:
  Tunnels(const RoutingOptions& options, const IpProgram& ip, RunProgram run)
      : options_(options), ip_(ip), run_(std::move(run)) {}

  // Removes the devices that aren't wanted. Returns the first error.
  Result<> apply(const Wanted& desired, std::vector<TunnelState>& states);

 private:
  struct Peer {
    std::string endpoint;
    std::vector<Network> allowed;
    int64_t handshake = 0;  // in seconds since 1970; 0: none
    bool keeps_alive = false;
  };
  struct Device {
    std::string settings;  // its port and mark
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
  bool has_set_key_ = false;  // the file may have another key than the devices of an earlier process
};

}  // namespace patronus::ctl::routing
