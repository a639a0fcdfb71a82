#include "io/base/link_local.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <string_view>

#include "io/base/socket_address.h"

namespace patronus {
namespace {

bool is_link_local_address(const Network& ip) {
  const auto is_in = [&](std::string_view block) { return Network::parse(block)->contains(ip); };
  const auto embeds_link_local_at = [&](size_t at) {
    return is_link_local_address(*Network::from_bytes(ip.address_bytes().substr(at, 4)));
  };
  // 100.100.100.200 is the metadata service of Alibaba Cloud.
  if (!ip.is_v6) return is_in("169.254.0.0/16") || is_in("100.100.100.200");
  // The last two are the metadata services of AWS and Google Cloud.
  if (is_in("fe80::/10") || is_in("fd00:ec2::/48") || is_in("fd20:ce::/48")) return true;
  if (is_in("2002::/16")) return embeds_link_local_at(2);  // 6to4
  // IPv4-mapped, IPv4-compatible, IPv4-translated and NAT64 addresses end with an IPv4 address.
  return (is_in("::/64") || is_in("64:ff9b::/32")) && embeds_link_local_at(12);
}

}  // namespace

bool is_link_local(const sockaddr& address) {
  const std::optional<Network> ip = ip_of(&address);
  return ip && is_link_local_address(*ip);
}

bool is_link_local_host(const std::string& host) {
  std::string number = host.substr(0, host.find('%'));  // without the zone
  if (number.ends_with('.')) number.pop_back();
  in_addr v4{};
  const std::optional<Network> ip = inet_aton(number.c_str(), &v4) != 0
                                        ? Network::from_bytes({reinterpret_cast<const char*>(&v4), sizeof v4})
                                        : Network::parse_address(number);
  return ip && is_link_local_address(*ip);
}

}  // namespace patronus
