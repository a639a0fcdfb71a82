// The header of the PROXY protocol, version 2, with which a load balancer names the client of a TCP
// connection: https://www.haproxy.org/download/2.6/doc/proxy-protocol.txt, section 2.2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/network.h"

namespace patronus::auth {

// HAProxy sends 28 or 52 bytes. Cloud load balancers add about 100 bytes of extra fields.
inline constexpr size_t kProxyHeaderBytesMax = 1024;

struct ProxyHeader {
  enum class Status : uint8_t {
    kIncomplete,  // more bytes are needed to decide
    kAbsent,      // no header; no Redis command, HTTP request or TLS record begins like one
    kInvalid,
    kComplete,
  };
  Status status = Status::kIncomplete;
  size_t bytes = 0;  // the length of a complete header; the client's data follows it
  // Not set for the balancer's own health checks, and for clients without TCP.
  std::optional<Network> client = {};
  uint16_t port = 0;

  friend bool operator==(const ProxyHeader&, const ProxyHeader&) = default;
};

// `first_bytes` is all that a connection has sent so far.
[[nodiscard]] ProxyHeader read_proxy_header(std::string_view first_bytes);

}  // namespace patronus::auth
