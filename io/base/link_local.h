// Addresses to which a node sends no notification, since clouds serve a machine's credentials there.
#pragma once

#include <sys/socket.h>

#include <string>

namespace patronus {

// True for 169.254.0.0/16, fe80::/10, IPv6 addresses that embed such an IPv4 address, and the cloud metadata
// services outside these ranges.
[[nodiscard]] bool is_link_local(const sockaddr& address);
// Like is_link_local(), for an IP address in any numeric spelling, without brackets. False for a host name,
// which isn't resolved.
[[nodiscard]] bool is_link_local_host(const std::string& host);

}  // namespace patronus
