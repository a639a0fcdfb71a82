// An IPv4 or IPv6 prefix as a value.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace patronus {

// In their order, the networks that one contains follow it directly.
struct Network {
  static constexpr size_t kEncodedBytes = 18;
  bool is_v6 = false;
  std::array<uint8_t, 16> bytes = {};  // IPv4 has the first four
  uint8_t length = 0;                  // in bits

  // "10.1.0.0/16" or "2001:db8::/32"; an address alone has the full length. Bits beyond the length are kept,
  // so compare the result with masked(). nullopt for anything else, also for spaces or "010.0.0.0".
  [[nodiscard]] static std::optional<Network> parse(std::string_view text);
  // The same, but only an address without a length.
  [[nodiscard]] static std::optional<Network> parse_address(std::string_view text);
  // With the length; IPv6 as in RFC 5952.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] std::string address_text() const;
  [[nodiscard]] uint8_t full_length() const { return is_v6 ? 128 : 32; }
  // Without the bits beyond its length. Sites and policies have only such networks.
  [[nodiscard]] Network masked() const;
  // Also true for an equal one; never across families.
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

// Such as "10.1.0.0/16, 10.2.0.0/16"; empty if there are none.
[[nodiscard]] std::string networks_text(const std::vector<Network>& networks);

}  // namespace patronus
