#include "io/programs/dev/loopback.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <memory>
#include <utility>

namespace patronus::dev {
namespace {

constexpr int kPortsTried = 100;
constexpr auto kResponseTimeMax = std::chrono::seconds(15);  // longer than a node takes to respond with 503
constexpr size_t kResponseBytesMax = size_t{1} << 20U;

// A new socket after bind(); not open if that failed.
File socket_at(const Address& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0)
    return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(found, ::freeaddrinfo);
  for (const addrinfo* info = all.get(); info != nullptr; info = info->ai_next) {
    File socket(::socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0), address.text());
    // As on the node's listeners: connections of an earlier process don't keep a port in use.
    const int on = 1;
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (::bind(socket.fd(), info->ai_addr, info->ai_addrlen) == 0) return socket;
  }
  return {};
}

// The claim is a name in the abstract namespace of Unix sockets, which the kernel frees with the process.
File claim_of(uint16_t port) {
  const std::string name = "patronusd-dev-" + std::to_string(port);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(&address.sun_path[1], sizeof(address.sun_path) - 1);
  File claim(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0), name);
  if (::bind(claim.fd(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) claim.close();
  return claim;
}

}  // namespace

bool is_free(const Address& address) { return socket_at(address).is_open(); }

std::optional<Address> PortClaims::claim(uint16_t first) {
  for (int tried = 0; tried < kPortsTried; ++tried) {
    Address address{"127.0.0.1", static_cast<uint16_t>(first + tried)};
    File claim = claim_of(address.port);
    if (!claim.is_open() || !is_free(address)) continue;
    claims_.push_back(std::move(claim));
    return address;
  }
  return std::nullopt;
}

curl::Reply send_request(const Address& node, std::string_view path, const std::string& authorization,
                         std::optional<std::string_view> json, const std::string& method) {
  curl::Request request{.method = method,
                        .url = "http://" + node.text() + std::string(path),
                        .user_agent = "patronusd --dev",
                        .body = json,
                        .timeout = kResponseTimeMax,
                        .reply_bytes_max = kResponseBytesMax};
  if (json) request.headers.emplace_back("Content-Type: application/json");
  if (!authorization.empty()) request.headers.push_back("Authorization: " + authorization);
  return curl::Client().ask(request);
}

}  // namespace patronus::dev
