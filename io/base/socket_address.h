// Between the socket addresses of the system and IP addresses as values.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <optional>

#include "core/base/network.h"

namespace patronus {

// nullopt for a null pointer, and for another family than IPv4 and IPv6.
[[nodiscard]] std::optional<Network> ip_of(const sockaddr* address);
// Only for IPv4 and IPv6.
[[nodiscard]] uint16_t port_of(const sockaddr* address);
[[nodiscard]] sockaddr_storage socket_address(const Network& ip, uint16_t port);

}  // namespace patronus
