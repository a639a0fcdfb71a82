// The authority of a URI and of the Host header: host[:port] (RFC 3986 section 3.2, RFC 9110 section 7.2).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace patronus::http {

struct Authority {
  std::string_view host;  // an IPv6 address with its brackets; may be empty
  std::optional<uint16_t> port;
};

// nullopt if `text` isn't an authority. User information is refused too (RFC 9110 section 4.2.4).
[[nodiscard]] std::optional<Authority> parse_authority(std::string_view text);

}  // namespace patronus::http
