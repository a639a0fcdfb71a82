#include "io/programs/dev/loopback.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>

#include <array>
#include <charconv>
#include <memory>
#include <string_view>
#include <utility>

namespace patronus::dev {
namespace {

constexpr int kPortsTried = 100;
constexpr timeval kSilenceMax{.tv_sec = 15, .tv_usec = 0};  // longer than a node takes to respond with 503
constexpr size_t kResponseBytesMax = size_t{1} << 20U;

// A new socket after bind() or connect(); not open if that failed.
File socket_at(const Address& address, int (*bind_or_connect)(int, const sockaddr*, socklen_t)) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found) != 0)
    return {};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(found, ::freeaddrinfo);
  for (const addrinfo* one = all.get(); one != nullptr; one = one->ai_next) {
    File socket(::socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0), address.text());
    // As on the node's listeners: connections of an earlier process don't keep a port in use.
    const int on = 1;
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    ::setsockopt(socket.fd(), SOL_SOCKET, SO_RCVTIMEO, &kSilenceMax, sizeof(kSilenceMax));
    if (bind_or_connect(socket.fd(), one->ai_addr, one->ai_addrlen) == 0) return socket;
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

std::string request_text(const Address& node, const LoopbackRequest& request) {
  std::string text = request.method + " " + request.path + " HTTP/1.1\r\nHost: " + node.text() +
                     "\r\nUser-Agent: patronusd --dev\r\nConnection: close\r\n";
  if (!request.authorization.empty()) text += "Authorization: " + request.authorization + "\r\n";
  if (!request.json.empty()) text += "Content-Type: application/json\r\n";
  return text + "Content-Length: " + std::to_string(request.json.size()) + "\r\n\r\n" + request.json;
}

}  // namespace

bool is_free(const Address& address) { return socket_at(address, ::bind).is_open(); }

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

LoopbackResponse send_request(const Address& node, const LoopbackRequest& request) {
  const File socket = socket_at(node, ::connect);
  const std::string sent = request_text(node, request);
  if (!socket.is_open() ||
      std::cmp_not_equal(::send(socket.fd(), sent.data(), sent.size(), MSG_NOSIGNAL), sent.size()))
    return {};
  std::string received;
  std::array<char, 4096> part{};
  while (received.size() < kResponseBytesMax) {
    const ssize_t bytes = ::recv(socket.fd(), part.data(), part.size(), 0);
    if (bytes <= 0) break;
    received.append(part.data(), static_cast<size_t>(bytes));
  }
  constexpr std::string_view kVersion = "HTTP/1.1 ";
  constexpr std::string_view kEndOfHead = "\r\n\r\n";
  const size_t head = received.find(kEndOfHead);
  if (!received.starts_with(kVersion) || head == std::string::npos) return {};
  LoopbackResponse response;
  std::from_chars(received.data() + kVersion.size(), received.data() + head, response.status);
  response.body = received.substr(head + kEndOfHead.size());
  return response;
}

}  // namespace patronus::dev
