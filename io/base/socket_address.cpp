#include "io/base/socket_address.h"

#include <netinet/in.h>

#include <cstring>

namespace patronus {

std::optional<Network> ip_of(const sockaddr* address) {
  if (address == nullptr || (address->sa_family != AF_INET && address->sa_family != AF_INET6))
    return std::nullopt;
  if (address->sa_family == AF_INET)
    return Network::from_bytes(
        {reinterpret_cast<const char*>(&reinterpret_cast<const sockaddr_in*>(address)->sin_addr), 4});
  return Network::from_bytes(
      {reinterpret_cast<const char*>(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr), 16});
}

// sockaddr_in and sockaddr_in6 have the port at the same offset.
uint16_t port_of(const sockaddr* address) {
  return ntohs(reinterpret_cast<const sockaddr_in*>(address)->sin_port);
}

sockaddr_storage socket_address(const Network& ip, uint16_t port) {
  sockaddr_storage address{};
  address.ss_family = ip.is_v6 ? AF_INET6 : AF_INET;
  auto* const v4 = reinterpret_cast<sockaddr_in*>(&address);
  v4->sin_port = htons(port);
  void* const to =
      ip.is_v6 ? static_cast<void*>(&reinterpret_cast<sockaddr_in6*>(&address)->sin6_addr) : &v4->sin_addr;
  std::memcpy(to, ip.bytes.data(), ip.address_bytes().size());
  return address;
}

}  // namespace patronus
