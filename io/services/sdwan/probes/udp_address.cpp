#include "io/services/sdwan/probes/udp_address.h"

#include "io/base/values/address.h"

namespace patronus::sdwan {

std::string UdpAddress::text() const { return Address{ip.address_text(), port}.text(); }

std::optional<UdpAddress> parse_udp_address(std::string_view text) {
  const std::optional<Address> address = parse_address(text);
  const std::optional<Network> ip = address ? Network::parse_address(address->host) : std::nullopt;
  return ip ? std::optional(UdpAddress{*ip, address->port}) : std::nullopt;
}

}  // namespace patronus::sdwan
