// Conversions between the system's sockaddr and an IP address (Network).
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>

#include "core/base/network.h"

namespace patronus {

// nullopt for a null pointer, and for another family than IPv4 and IPv6.
[[nodiscard]] std::optional<Network> ip_of(const sockaddr* address);
// `address` must be an IPv4 or IPv6 address.
[[nodiscard]] uint16_t port_of(const sockaddr* address);
[[nodiscard]] sockaddr_storage socket_address(const Network& ip, uint16_t port);

}  // namespace patronus
