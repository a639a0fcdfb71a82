#include "io/programs/agents/balancer/vrrp_probes.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "io/base/socket_address.h"

namespace patronus::ctl::balancer {
namespace {

constexpr int kVrrpProtocol = 112;
constexpr int kVrrpHopLimit = 255;  // a firewall may demand it, as VRRP does
constexpr size_t kPacketsMax = 1'024;
// Version 3, type 0 and router 0. No router has that number, and an unknown type must be discarded (RFC 5798,
// section 5.2.2).
constexpr std::array<uint8_t, 8> kVrrpProbe{0x30};

}  // namespace

VrrpProbes::VrrpProbes(const Network& own)
    : socket_(
          ::socket(own.is_v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, kVrrpProtocol),
          "a VRRP socket") {
  const sockaddr_storage address = socket_address(own, 0);
  if (::bind(socket_.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      ::setsockopt(socket_.fd(), own.is_v6 ? IPPROTO_IPV6 : IPPROTO_IP,
                   own.is_v6 ? IPV6_UNICAST_HOPS : IP_TTL, &kVrrpHopLimit, sizeof(kVrrpHopLimit)) != 0)
    socket_.close();
}

// Send errors are ignored: the receiver misses the probe and reports that.
void VrrpProbes::send(const Network& peer) const {
  const sockaddr_storage address = socket_address(peer, 0);
  (void)::sendto(socket_.fd(), kVrrpProbe.data(), kVrrpProbe.size(), 0,
                 reinterpret_cast<const sockaddr*>(&address), sizeof(address));
}

std::vector<Network> VrrpProbes::heard() const {
  std::vector<Network> senders;
  for (size_t i = 0; i < kPacketsMax; ++i) {
    sockaddr_storage from{};
    socklen_t size = sizeof(from);
    char first = 0;
    if (::recvfrom(socket_.fd(), &first, 1, 0, reinterpret_cast<sockaddr*>(&from), &size) < 0) break;
    if (const std::optional<Network> ip = ip_of(reinterpret_cast<sockaddr*>(&from))) senders.push_back(*ip);
  }
  return senders;
}

}  // namespace patronus::ctl::balancer
