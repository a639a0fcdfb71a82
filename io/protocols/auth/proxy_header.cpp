#include "io/protocols/auth/proxy_header.h"

namespace patronus::auth {
namespace {

using Status = ProxyHeader::Status;

constexpr std::string_view kSignature{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr size_t kFixedBytes = 16;  // the signature, the command, the family, and the length of the rest
constexpr char kLocalCommand = 0x20;
constexpr char kProxyCommand = 0x21;
constexpr char kTcpOverIpv4 = 0x11;
constexpr char kTcpOverIpv6 = 0x21;

uint16_t number_at(std::string_view bytes, size_t at) {
  return static_cast<uint16_t>((static_cast<uint8_t>(bytes[at]) * 256U) +
                               static_cast<uint8_t>(bytes[at + 1]));
}

}  // namespace

ProxyHeader read_proxy_header(std::string_view first_bytes) {
  if (!kSignature.starts_with(first_bytes.substr(0, kSignature.size()))) return {Status::kAbsent};
  if (first_bytes.size() < kFixedBytes) return {Status::kIncomplete};
  const char command = first_bytes[kSignature.size()];
  const char family = first_bytes[kSignature.size() + 1];
  const size_t bytes = kFixedBytes + number_at(first_bytes, kSignature.size() + 2);
  if ((command != kLocalCommand && command != kProxyCommand) || bytes > kProxyHeaderBytesMax)
    return {Status::kInvalid};
  if (first_bytes.size() < bytes) return {Status::kIncomplete};
  if (command == kLocalCommand || (family != kTcpOverIpv4 && family != kTcpOverIpv6))
    return {Status::kComplete, bytes};

  // The addresses of the client and of the balancer, and then their ports.
  const size_t address_bytes = family == kTcpOverIpv4 ? 4 : 16;
  if (bytes < kFixedBytes + (2 * address_bytes) + 4) return {Status::kInvalid};
  const Network client = Network::from_bytes(first_bytes.substr(kFixedBytes, address_bytes))->unmapped();
  return {Status::kComplete, bytes, client, number_at(first_bytes, kFixedBytes + (2 * address_bytes))};
}

}  // namespace patronus::auth
