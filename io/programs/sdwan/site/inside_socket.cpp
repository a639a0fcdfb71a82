#include "io/programs/sdwan/site/inside_socket.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <string>
#include <system_error>

#include "io/base/socket_address.h"
#include "io/programs/sdwan/site/tunnel_plan.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::ctl::agent {
namespace {

template <typename Information>
void attach(msghdr& message, int level, int type, const Information& information) {
  message.msg_controllen = CMSG_SPACE(sizeof(information));
  cmsghdr* header = CMSG_FIRSTHDR(&message);
  header->cmsg_len = CMSG_LEN(sizeof(information));
  header->cmsg_level = level;
  header->cmsg_type = type;
  std::memcpy(CMSG_DATA(header), &information, sizeof(information));
}

}  // namespace

Result<> InsideSocket::open() {
  TRY(open_family(false));
  return open_family(true);
}

Result<> InsideSocket::open_family(bool is_v6) {
  Family& family = families_[is_v6 ? 1 : 0];
  if (family.poll) return {};
  File socket(::socket(is_v6 ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0), "probes");
  if (socket.fd() < 0 && is_v6 && errno == EAFNOSUPPORT) return {};
  const int yes = 1;
  if (is_v6) setsockopt(socket.fd(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof(yes));
  setsockopt(socket.fd(), SOL_SOCKET, SO_RCVBUF, &limits::kProbeSocketBytes,
             sizeof(limits::kProbeSocketBytes));
  const sockaddr_storage any = socket_address({.is_v6 = is_v6}, kInsidePort);
  if (::bind(socket.fd(), reinterpret_cast<const sockaddr*>(&any), sizeof(any)) != 0)
    return Error::failed("can't listen on UDP port " + std::to_string(kInsidePort) + ": " +
                         std::generic_category().message(errno));
  family = {std::move(socket), std::make_unique<uv::Handle<uv_poll_t>>()};
  uv_poll_init(loop_, family.poll->get(), family.socket.fd());
  family.poll->on([this, fd = family.socket.fd()] { receive(fd); });
  uv_poll_start(family.poll->get(), UV_READABLE,
                [](uv_poll_t* raw, int, int) { uv::Handle<uv_poll_t>::call(raw); });
  return {};
}

void InsideSocket::receive(int socket) {
  std::array<char, limits::kProbeDatagramBytesMax> bytes{};
  for (size_t i = 0; i < limits::kProbesPerTurn; ++i) {
    sockaddr_in6 from{};
    socklen_t size = sizeof(from);
    const ssize_t length =
        ::recvfrom(socket, bytes.data(), bytes.size(), 0, reinterpret_cast<sockaddr*>(&from), &size);
    if (length < 0) return;
    if (const std::optional<Network> ip = ip_of(reinterpret_cast<const sockaddr*>(&from)))
      take_(*ip, ip->is_v6 ? from.sin6_scope_id : 0, {bytes.data(), static_cast<size_t>(length)});
  }
}

void InsideSocket::send(const Route& route, std::string_view datagram) {
  const int socket = families_[route.peer.is_v6 ? 1 : 0].socket.fd();
  if (setsockopt(socket, SOL_SOCKET, SO_MARK, &route.mark, sizeof(route.mark)) != 0) return;
  sockaddr_storage to = socket_address(route.peer, kInsidePort);
  std::string bytes(datagram);
  iovec content{bytes.data(), bytes.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control{};
  msghdr message{&to, sizeof(to), &content, 1, control.data(), 0, 0};
  if (route.peer.is_v6) {
    in6_pktinfo from{{}, route.device};
    std::memcpy(&from.ipi6_addr, route.own.bytes.data(), sizeof(from.ipi6_addr));
    attach(message, IPPROTO_IPV6, IPV6_PKTINFO, from);
  } else {
    in_pktinfo from{};
    std::memcpy(&from.ipi_spec_dst, route.own.bytes.data(), sizeof(from.ipi_spec_dst));
    attach(message, IPPROTO_IP, IP_PKTINFO, from);
  }
  (void)::sendmsg(socket, &message, 0);
}

}  // namespace patronus::ctl::agent
