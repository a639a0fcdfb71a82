#include "io/base/link_local.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <span>

namespace patronus {
namespace {

bool begins_with_octets(std::span<const uint8_t> octets, std::initializer_list<uint8_t> prefix) {
  return std::ranges::equal(octets.first(prefix.size()), prefix);
}

// The second is the metadata service of Alibaba Cloud.
bool is_link_local_v4(std::span<const uint8_t> octets) {
  return begins_with_octets(octets, {169, 254}) || begins_with_octets(octets, {100, 100, 100, 200});
}

bool is_link_local_address(const in_addr& address) {
  return is_link_local_v4(std::bit_cast<std::array<uint8_t, 4>>(address));
}

bool is_link_local_address(const in6_addr& address) {
  const auto all = std::bit_cast<std::array<uint8_t, 16>>(address);
  const std::span<const uint8_t> octets(all);
  if (all[0] == 0xfe && (all[1] & 0xc0U) == 0x80U) return true;
  // The metadata services of AWS and Google Cloud.
  if (begins_with_octets(octets, {0xfd, 0x00, 0x0e, 0xc2, 0, 0}) ||
      begins_with_octets(octets, {0xfd, 0x20, 0x00, 0xce, 0, 0}))
    return true;
  if (begins_with_octets(octets, {0x20, 0x02})) return is_link_local_v4(octets.subspan(2));  // 6to4
  // Mapped, compatible and translated addresses; then those of NAT64.
  const bool embeds = begins_with_octets(octets, {0, 0, 0, 0, 0, 0, 0, 0}) ||
                      begins_with_octets(octets, {0, 0x64, 0xff, 0x9b});
  return embeds && is_link_local_v4(octets.subspan(12));
}

}  // namespace

bool is_link_local(const sockaddr& address) {
  if (address.sa_family == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &address, sizeof v4);
    return is_link_local_address(v4.sin_addr);
  }
  if (address.sa_family != AF_INET6) return false;
  sockaddr_in6 v6{};
  std::memcpy(&v6, &address, sizeof v6);
  return is_link_local_address(v6.sin6_addr);
}

bool is_link_local_host(const std::string& host) {
  std::string number = host.substr(0, host.find('%'));  // without the zone
  if (number.ends_with('.')) number.pop_back();
  if (in_addr v4{}; inet_aton(number.c_str(), &v4) != 0) return is_link_local_address(v4);
  in6_addr v6{};
  return inet_pton(AF_INET6, number.c_str(), &v6) == 1 && is_link_local_address(v6);
}

}  // namespace patronus
