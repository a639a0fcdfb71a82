#include "io/programs/patronusctl/balancer/network.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <bit>
#include <charconv>
#include <memory>

#include "io/base/values/address.h"
#include "io/storage/file.h"

namespace patronus::ctl::balancer {
namespace {

// Empty for another family than IPv4 and IPv6.
std::string bytes_of(const sockaddr* address) {
  if (address != nullptr && address->sa_family == AF_INET)
    return {reinterpret_cast<const char*>(&reinterpret_cast<const sockaddr_in*>(address)->sin_addr), 4};
  if (address != nullptr && address->sa_family == AF_INET6)
    return {reinterpret_cast<const char*>(&reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr), 16};
  return "";
}

}  // namespace

std::optional<IpAddress> IpAddress::parse(const std::string& text) {
  const size_t slash = text.find('/');
  const std::string host = text.substr(0, slash);
  const bool has_colon = host.find(':') != std::string::npos;
  IpAddress address{std::string(has_colon ? 16 : 4, '\0'), std::nullopt};
  if (host.find('\0') != std::string::npos ||
      inet_pton(has_colon ? AF_INET6 : AF_INET, host.c_str(), address.bytes.data()) != 1)
    return std::nullopt;
  if (slash == std::string::npos) return address;
  size_t bits = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data() + slash + 1, end, bits);
  if (read.ec != std::errc() || read.ptr != end || bits == 0 || bits > 8 * address.bytes.size())
    return std::nullopt;
  address.prefix = bits;
  return address;
}

std::string IpAddress::text() const {
  std::array<char, INET6_ADDRSTRLEN> written{};
  inet_ntop(is_v6() ? AF_INET6 : AF_INET, bytes.data(), written.data(), written.size());
  return written.data();
}

bool IpAddress::contains(const IpAddress& other) const {
  if (bytes.size() != other.bytes.size()) return false;
  for (size_t bit = 0; bit < prefix.value_or(8 * bytes.size()); ++bit) {
    if (((bytes[bit / 8] ^ other.bytes[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

std::vector<Interface> interfaces_here() {
  std::vector<Interface> all;
  ifaddrs* first = nullptr;
  if (getifaddrs(&first) != 0) return all;
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> list(first, freeifaddrs);
  for (const ifaddrs* one = first; one != nullptr; one = one->ifa_next) {
    IpAddress address{bytes_of(one->ifa_addr), 0};
    if (address.bytes.empty()) continue;
    for (const char byte : bytes_of(one->ifa_netmask))
      *address.prefix += static_cast<size_t>(std::popcount(static_cast<unsigned char>(byte)));
    // An address may have a label, such as eth0:1.
    const std::string name = one->ifa_name;
    all.push_back({name.substr(0, name.find(':')), address});
  }
  return all;
}

const Interface* interface_with(const std::vector<Interface>& all, const std::string& address) {
  const std::optional<IpAddress> wanted = IpAddress::parse(address);
  if (!wanted) return nullptr;
  const auto found =
      std::ranges::find_if(all, [&](const Interface& one) { return one.address.bytes == wanted->bytes; });
  return found == all.end() ? nullptr : &*found;
}

const Interface* interface_beside(const std::vector<Interface>& all, const IpAddress& address) {
  const auto found = std::ranges::find_if(all, [&](const Interface& one) {
    return one.address.bytes != address.bytes && one.address.contains(address);
  });
  return found == all.end() ? nullptr : &*found;
}

std::string source_towards(const std::string& endpoint) {
  const std::optional<Address> address = parse_address(endpoint);
  addrinfo hints{};
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* first = nullptr;
  if (!address ||
      getaddrinfo(address->host.c_str(), std::to_string(address->port).c_str(), &hints, &first) != 0)
    return "";
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> list(first, freeaddrinfo);
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    const File socket(::socket(one->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0), endpoint);
    sockaddr_storage own{};
    socklen_t size = sizeof(own);
    if (::connect(socket.fd(), one->ai_addr, one->ai_addrlen) == 0 &&
        getsockname(socket.fd(), reinterpret_cast<sockaddr*>(&own), &size) == 0)
      return IpAddress{bytes_of(reinterpret_cast<sockaddr*>(&own)), std::nullopt}.text();
  }
  return "";
}

}  // namespace patronus::ctl::balancer
