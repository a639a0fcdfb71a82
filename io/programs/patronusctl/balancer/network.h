// IP addresses, and the interfaces of this machine.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace patronus::ctl::balancer {

// 192.0.2.10 or 192.0.2.10/24.
struct IpAddress {
  std::string bytes;  // 4 or 16
  std::optional<size_t> prefix;

  [[nodiscard]] static std::optional<IpAddress> parse(const std::string& text);
  [[nodiscard]] bool is_v6() const { return bytes.size() == 16; }
  // Without the prefix.
  [[nodiscard]] std::string text() const;
  [[nodiscard]] bool contains(const IpAddress& other) const;
};

struct Interface {
  std::string name;
  IpAddress address;
};
// One for each address, also those of loopback.
[[nodiscard]] std::vector<Interface> interfaces_here();
// The interface that has this address, or null.
[[nodiscard]] const Interface* interface_with(const std::vector<Interface>& all, const std::string& address);
// An interface with another address in the network of this one, or null.
[[nodiscard]] const Interface* interface_beside(const std::vector<Interface>& all, const IpAddress& address);

// The address from which this machine connects to host:port; empty if it has no route. Sends nothing there.
[[nodiscard]] std::string source_towards(const std::string& endpoint);

}  // namespace patronus::ctl::balancer
