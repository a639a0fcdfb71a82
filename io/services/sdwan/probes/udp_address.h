// The source or destination of a datagram: an IPv4 or IPv6 address with a port, in binary form.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/network.h"

namespace patronus::sdwan {

struct UdpAddress {
  Network ip;
  uint16_t port = 0;

  // "ip:port", or "[ip]:port".
  std::string text() const;
  friend auto operator<=>(const UdpAddress&, const UdpAddress&) = default;
};

// Parses a numeric address; nullopt if `text` is a name or invalid.
[[nodiscard]] std::optional<UdpAddress> parse_udp_address(std::string_view text);

// The result of sending a datagram.
enum class Sent : uint8_t {
  kLeft,
  kNotNow,  // the kernel has no space for it at the moment
  kNever,   // the address can't be reached
};

}  // namespace patronus::sdwan
