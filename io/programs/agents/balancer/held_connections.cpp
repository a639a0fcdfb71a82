#include "io/programs/agents/balancer/held_connections.h"

#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "io/base/socket_address.h"

namespace patronus::ctl::balancer {
namespace {

constexpr size_t kHeldPacketsMax = 16'384;
constexpr uint32_t kHeldPacketBytesMax = 2'048;
constexpr int kCaptureBytes = 16 << 20;

// Offsets in the headers of TCP (RFC 9293), IPv4 (RFC 791) and IPv6 (RFC 8200).
constexpr uint32_t kTcpFlagsAt = 13;
constexpr size_t kTcpChecksumAt = 16;
constexpr size_t kTcpHeaderBytes = 20;
constexpr uint32_t kSyn = 0x02;
constexpr uint32_t kSynAndAck = 0x12;
struct IpLayout {
  size_t length_at;
  size_t length_omits;  // header bytes that the length field doesn't count
  uint32_t protocol_at;
  size_t source_at;  // the destination follows it
  uint32_t header_bytes;
};
// A SYN with IP options or extension headers isn't forwarded; its client retransmits it.
constexpr IpLayout kIpv4Layout{2, 0, 9, 12, 20};
constexpr IpLayout kIpv6Layout{4, 40, 6, 8, 40};
constexpr uint8_t kIpv4WithoutOptions = 0x45;

uint32_t byte_at(std::string_view bytes, size_t at) {
  return at < bytes.size() ? static_cast<uint8_t>(bytes[at]) : 0;
}
uint32_t word_at(std::string_view bytes, size_t at) {
  return byte_at(bytes, at) << 8 | byte_at(bytes, at + 1);
}

uint32_t sum_of_words(std::string_view bytes) {
  uint32_t sum = 0;
  for (size_t at = 0; at < bytes.size(); at += 2) sum += word_at(bytes, at);
  return sum;
}

}  // namespace

std::optional<std::string> syn_to_send_again(std::string packet, const Network& address) {
  const IpLayout& ip = address.is_v6 ? kIpv6Layout : kIpv4Layout;
  const size_t length = word_at(packet, ip.length_at) + ip.length_omits;
  if (length > packet.size() || length < ip.header_bytes + kTcpHeaderBytes) return std::nullopt;
  // Ethernet pads short packets.
  packet.resize(length);
  const std::string_view bytes = packet;
  const std::string_view destination = address.address_bytes();
  if ((!address.is_v6 && byte_at(bytes, 0) != kIpv4WithoutOptions) ||
      byte_at(bytes, ip.protocol_at) != IPPROTO_TCP ||
      bytes.substr(ip.source_at + destination.size(), destination.size()) != destination ||
      (byte_at(bytes, ip.header_bytes + kTcpFlagsAt) & kSynAndAck) != kSyn)
    return std::nullopt;
  const size_t checksum_at = ip.header_bytes + kTcpChecksumAt;
  const std::string_view segment = bytes.substr(ip.header_bytes);
  uint32_t sum = sum_of_words(bytes.substr(ip.source_at, 2 * destination.size())) + IPPROTO_TCP +
                 static_cast<uint32_t>(segment.size()) + sum_of_words(segment) - word_at(bytes, checksum_at);
  while (sum > UINT16_MAX) sum = (sum & UINT16_MAX) + (sum >> 16);
  packet[checksum_at] = static_cast<char>(~sum >> 8);
  packet[checksum_at + 1] = static_cast<char>(~sum);
  return packet;
}

HeldConnections::HeldConnections(const Network& address)
    : address_(address),
      capture_(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
                        htons(address.is_v6 ? ETH_P_IPV6 : ETH_P_IP)),
               "a packet capture socket") {
  const IpLayout& ip = address.is_v6 ? kIpv6Layout : kIpv4Layout;
  // Only SYN packets, so that other traffic doesn't fill the buffer.
  std::array<sock_filter, 7> only_syns{{
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, ip.protocol_at},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 4, IPPROTO_TCP},
      {BPF_LD | BPF_B | BPF_ABS, 0, 0, ip.header_bytes + kTcpFlagsAt},
      {BPF_ALU | BPF_AND | BPF_K, 0, 0, kSynAndAck},
      {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, kSyn},
      {BPF_RET | BPF_K, 0, 0, kHeldPacketBytesMax},
      {BPF_RET | BPF_K, 0, 0, 0},
  }};
  const sock_fprog filter{only_syns.size(), only_syns.data()};
  if (::setsockopt(capture_.fd(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) != 0)
    capture_.close();
  // The default buffer holds only a few hundred packets.
  (void)::setsockopt(capture_.fd(), SOL_SOCKET, SO_RCVBUFFORCE, &kCaptureBytes, sizeof(kCaptureBytes));
}

size_t HeldConnections::pass_on() {
  const File out(::socket(address_.is_v6 ? AF_INET6 : AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_RAW),
                 "a raw socket");
  const sockaddr_storage to = socket_address(address_, 0);
  size_t sent = 0;
  for (size_t i = 0; i < kHeldPacketsMax; ++i) {
    std::string packet(kHeldPacketBytesMax, '\0');
    sockaddr_ll from{};
    socklen_t size = sizeof(from);
    const ssize_t length =
        ::recvfrom(capture_.fd(), packet.data(), packet.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
    if (length < 0) break;
    packet.resize(static_cast<size_t>(length));
    const std::optional<std::string> syn =
        from.sll_pkttype == PACKET_HOST ? syn_to_send_again(std::move(packet), address_) : std::nullopt;
    if (syn && ::sendto(out.fd(), syn->data(), syn->size(), 0, reinterpret_cast<const sockaddr*>(&to),
                        sizeof(to)) > 0)
      ++sent;
  }
  capture_.close();
  return sent;
}

}  // namespace patronus::ctl::balancer
