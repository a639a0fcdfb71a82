// An IPv4 or IPv6 prefix as a value. A single address is a prefix of the full length.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus {

// When networks are sorted, each network is directly followed by the networks that it contains.
struct Network {
  static constexpr size_t kEncodedBytes = 18;
  bool is_v6 = false;
  std::array<uint8_t, 16> bytes = {};  // IPv4 has the first four
  uint8_t length = 0;                  // in bits

  // "10.1.0.0/16" or "2001:db8::/32"; an address alone has the full length. Bits beyond the length are kept,
  // so compare the result with masked(). nullopt for anything else, also for spaces or "010.0.0.0".
  [[nodiscard]] static std::optional<Network> parse(std::string_view text);
  // Like parse(), but accepts only an address without a prefix length.
  [[nodiscard]] static std::optional<Network> parse_address(std::string_view text);
  // From the 4 or 16 bytes of an address, in network order.
  [[nodiscard]] static std::optional<Network> from_bytes(std::string_view bytes);
  [[nodiscard]] std::string_view address_bytes() const;
  // Formats the network with its prefix length; IPv6 as in RFC 5952.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string address_text() const;
  [[nodiscard]] uint8_t full_length() const { return is_v6 ? 128 : 32; }
  // Returns the network with all host bits cleared. Sites and policies have only such networks.
  [[nodiscard]] Network masked() const;
  // mapped() converts 192.0.2.1 to ::ffff:192.0.2.1 (RFC 4291, section 2.5.5.2), and unmapped() converts it
  // back. Both return any other network unchanged.
  [[nodiscard]] Network mapped() const;
  [[nodiscard]] Network unmapped() const;
  // A network contains itself. An IPv4 network never contains an IPv6 network, nor the reverse.
  [[nodiscard]] bool contains(const Network& other) const;
  [[nodiscard]] bool overlaps(const Network& other) const { return contains(other) || other.contains(*this); }

  void serialize(auto& ar) {
    ar(is_v6);
    for (uint8_t& byte : bytes) ar(byte);
    ar(length);
    ar.check(length <= full_length());
  }
  friend auto operator<=>(const Network&, const Network&) = default;
};

// A host's address, without a port, brackets or a zone. ::ffff:192.0.2.1 gives the same as 192.0.2.1.
[[nodiscard]] std::optional<Network> parse_ip(std::string_view text);

// Such as "10.1.0.0/16, 10.2.0.0/16"; empty if there are none.
[[nodiscard]] std::string networks_text(const std::vector<Network>& networks);

}  // namespace patronus
