// New connections to the virtual IP address during a planned failover. The machine drops their SYN packets,
// and a client would retransmit only after a second. So this captures the packets and forwards them to the
// next load balancer, which responds to the clients directly.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "core/base/network.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {

// The IP packet with a valid TCP checksum if it is a SYN for this address, or else nullopt. A captured packet
// may lack the checksum, which virtual machines leave to a network card.
[[nodiscard]] std::optional<std::string> syn_to_send_again(std::string packet, const Network& address);

class HeldConnections {
 public:
  // Begins to capture. Without the capability CAP_NET_RAW it keeps nothing.
  explicit HeldConnections(const Network& address);

  // Forwards the captured SYN packets, and returns their number. Call it once another machine has the
  // address.
  size_t pass_on();

 private:
  Network address_;
  File capture_;
};

}  // namespace patronus::ctl::balancer
