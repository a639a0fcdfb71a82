#include "io/programs/patronusctl/installer/balancer/address_conflict.h"

#include <arpa/inet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstring>
#include <functional>
#include <string_view>

#include "core/base/text.h"
#include "core/base/time.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {
namespace {

using namespace std::string_view_literals;

constexpr int kAddressProbes = 3;
constexpr std::chrono::milliseconds kAddressProbeWait{500};
constexpr int kNeighbourHopLimit = 255;

// Ethernet, IPv4, their lengths, and "request". The addresses of the sender and the target follow.
constexpr std::string_view kArpRequest = "\0\1\x08\0\6\4\0\1"sv;
constexpr size_t kArpSenderIp = kArpRequest.size() + ETH_ALEN;
constexpr size_t kNeighbourTarget = 8;
constexpr size_t kNeighbourOptions = 24;

using ReadOwner = std::function<std::optional<std::string>(std::string_view packet)>;

std::string hardware_text(std::string_view bytes) {
  return join(bytes, ":", [](char byte) { return hex_encoded({&byte, 1}); });
}

template <typename SocketAddress>
std::optional<std::string> solicit(const File& socket, const SocketAddress& to, const std::string& probe,
                                   const ReadOwner& owner_in) {
  for (int i = 0; i < kAddressProbes; ++i) {
    if (::sendto(socket.fd(), probe.data(), probe.size(), 0, reinterpret_cast<const sockaddr*>(&to),
                 sizeof(to)) < 0)
      return std::nullopt;
    const auto end = std::chrono::steady_clock::now() + kAddressProbeWait;
    for (Duration left = kAddressProbeWait; in_ms(left) > 0; left = end - std::chrono::steady_clock::now()) {
      pollfd readable{socket.fd(), POLLIN, 0};
      if (::poll(&readable, 1, static_cast<int>(in_ms(left))) != 1) continue;
      std::array<char, 256> packet{};
      const ssize_t size = ::recv(socket.fd(), packet.data(), packet.size(), MSG_DONTWAIT);
      if (auto owner = owner_in({packet.data(), static_cast<size_t>(std::max<ssize_t>(size, 0))}))
        return owner;
    }
  }
  return std::nullopt;
}

// The probe has no sender's IP address, so it changes no machine's ARP cache.
std::optional<std::string> by_arp(const Network& address, unsigned interface) {
  const File socket(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, htons(ETH_P_ARP)), "a socket for ARP");
  sockaddr_ll link{};
  link.sll_family = AF_PACKET;
  link.sll_protocol = htons(ETH_P_ARP);
  link.sll_ifindex = static_cast<int>(interface);
  socklen_t size = sizeof(link);
  if (::bind(socket.fd(), reinterpret_cast<sockaddr*>(&link), size) != 0 ||
      ::getsockname(socket.fd(), reinterpret_cast<sockaddr*>(&link), &size) != 0 ||
      link.sll_hatype != ARPHRD_ETHER)
    return std::nullopt;
  const std::string_view target = address.address_bytes();
  std::string probe(kArpRequest);
  probe.append(reinterpret_cast<const char*>(link.sll_addr), ETH_ALEN);
  probe.append(target.size() + ETH_ALEN, '\0').append(target);
  std::memset(link.sll_addr, 0xff, ETH_ALEN);
  return solicit(socket, link, probe, [&](std::string_view packet) -> std::optional<std::string> {
    if (packet.size() < probe.size() || packet.substr(kArpSenderIp, target.size()) != target)
      return std::nullopt;
    return hardware_text(packet.substr(kArpRequest.size(), ETH_ALEN));
  });
}

std::optional<std::string> by_solicitation(const Network& address, unsigned interface) {
  const File socket(::socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6), "a socket for ICMPv6");
  if (::setsockopt(socket.fd(), IPPROTO_IPV6, IPV6_MULTICAST_HOPS, &kNeighbourHopLimit, sizeof(int)) != 0)
    return std::nullopt;
  const std::string_view target = address.address_bytes();
  // The solicited-node multicast address ends with the last three bytes of the target address.
  const std::string group = std::string("\xff\2\0\0\0\0\0\0\0\0\0\1\xff"sv).append(target.substr(13));
  sockaddr_in6 to{};
  to.sin6_family = AF_INET6;
  to.sin6_scope_id = interface;
  std::memcpy(&to.sin6_addr, group.data(), group.size());
  std::string probe(kNeighbourTarget, '\0');
  probe.front() = static_cast<char>(ND_NEIGHBOR_SOLICIT);
  probe.append(target);
  return solicit(socket, to, probe, [&](std::string_view packet) -> std::optional<std::string> {
    if (packet.size() < kNeighbourOptions || packet.front() != static_cast<char>(ND_NEIGHBOR_ADVERT) ||
        packet.substr(kNeighbourTarget, target.size()) != target)
      return std::nullopt;
    const std::string_view option = packet.substr(kNeighbourOptions);
    return option.starts_with("\2\1"sv) ? hardware_text(option.substr(2, ETH_ALEN)) : "";
  });
}

}  // namespace

std::optional<std::string> machine_with(const Network& address, const std::string& interface) {
  const unsigned index = ::if_nametoindex(interface.c_str());
  if (index == 0) return std::nullopt;
  return address.is_v6 ? by_solicitation(address, index) : by_arp(address, index);
}

}  // namespace patronus::ctl::balancer
