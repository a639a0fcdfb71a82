// Addresses to which a node sends no notification, since clouds serve a machine's credentials there.
#pragma once

#include <sys/socket.h>

#include <string>

namespace patronus {

// True for 169.254.0.0/16, fe80::/10, the IPv6 addresses that embed the former, and the metadata services
// outside these ranges.
[[nodiscard]] bool is_link_local(const sockaddr& address);
// The same for a host in any numeric spelling, without brackets. False for a name, which isn't resolved.
[[nodiscard]] bool is_link_local_host(const std::string& host);

}  // namespace patronus
