// New connections to the virtual address during a planned move. The machine drops their SYN packets, and a
// client would send the next one only after a second. So this keeps copies, and sends them to the next
// holder, which responds to the clients directly.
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

  // Call it once another machine has the address. Returns how many packets it has sent.
  size_t pass_on();

 private:
  Network address_;
  File capture_;
};

}  // namespace patronus::ctl::balancer
