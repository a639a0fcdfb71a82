// An address in the form "host:port".
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/types.h"

namespace patronus {

struct Address {
  std::string host;  // a name, an IPv4 address, or an IPv6 address without brackets
  uint16_t port = 0;

  std::string text() const;
  // True for localhost, 127.x.x.x and ::1. Doesn't resolve other names.
  bool is_loopback() const;

  friend bool operator==(const Address&, const Address&) = default;
};

struct PeerAddress {
  NodeId id;  // empty if not known in advance
  std::string address;
};

// The result of a DNS look-up.
struct NameAnswer {
  std::vector<std::string> addresses;  // "ip:port"
  std::string failure;                 // why the look-up failed; then the addresses are remembered ones
};

[[nodiscard]] std::optional<Address> parse_address(std::string_view text);
// The same, but ":8443" and "8443" are that port of `usual_host`.
[[nodiscard]] std::optional<Address> parse_address(std::string_view text, std::string_view usual_host);

// The host as browsers write it in a URL: in lower case, without the usual port. nullopt if it is invalid.
[[nodiscard]] std::optional<std::string> host_in_url(std::string_view text);
// For host:port with a host such as 10.0.0.010 or 10.1: what name lookups make of it. Otherwise nullopt.
[[nodiscard]] std::optional<std::string> misread_address(std::string_view text);

}  // namespace patronus
