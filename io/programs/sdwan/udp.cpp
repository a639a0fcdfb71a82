#include "io/programs/sdwan/udp.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "io/base/socket_address.h"
#include "io/services/sdwan/probes/limits.h"

namespace patronus::uv {
namespace {

using sdwan::Sent;
using sdwan::UdpAddress;

// The device is set before the address, so that sockets on different devices can share a port. Returns
// libuv's error code. uv_udp_open() sets SO_REUSEADDR, with which a port that is in use would go unnoticed.
int open_on_device(uv_udp_t* udp, int family, const std::string& device) {
  const int fd = ::socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return uv_translate_sys_error(errno);
  if (const int code = uv_udp_open(udp, fd); code != 0) {
    ::close(fd);
    return code;
  }
  const int off = 0;
  const bool is_set =
      setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &off, sizeof(off)) == 0 &&
      setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, device.data(), static_cast<socklen_t>(device.size())) == 0;
  return is_set ? 0 : uv_translate_sys_error(errno);
}

}  // namespace

struct UdpSocket::Socket {
  uv_udp_t udp{};
  OnDatagram on_datagram;
  bool is_open = false;
  bool is_v6 = false;
  std::array<char, limits::kProbeDatagramBytesMax> buffer{};  // each is handed on before the next
};

UdpSocket::UdpSocket(uv_loop_t* loop, OnDatagram on_datagram) : socket_(new Socket) {
  uv_udp_init(loop, &socket_->udp);
  socket_->udp.data = socket_;
  socket_->on_datagram = std::move(on_datagram);
}

UdpSocket::~UdpSocket() {
  socket_->on_datagram = nullptr;
  uv_close(reinterpret_cast<uv_handle_t*>(&socket_->udp),
           [](uv_handle_t* handle) { delete static_cast<Socket*>(handle->data); });
}

Result<> UdpSocket::open(const Address& address, const std::string& device) {
  sockaddr_storage where{};
  const std::string host = address.host == "localhost" ? "127.0.0.1" : address.host;
  const bool is_v4 = uv_ip4_addr(host.c_str(), address.port, reinterpret_cast<sockaddr_in*>(&where)) == 0;
  if (!is_v4 && uv_ip6_addr(host.c_str(), address.port, reinterpret_cast<sockaddr_in6*>(&where)) != 0)
    return Error::failed(address.text() + ": must be a numeric address");
  socket_->is_v6 = !is_v4;
  int code = device.empty() ? 0 : open_on_device(&socket_->udp, where.ss_family, device);
  if (code == 0) code = uv_udp_bind(&socket_->udp, reinterpret_cast<const sockaddr*>(&where), 0);
  if (code != 0) return Error::failed(address.text() + ": " + uv_strerror(code));
  // Responses come in bursts while the loop may be busy. The kernel caps SO_RCVBUF.
  int bytes = limits::kProbeSocketBytes;
  uv_recv_buffer_size(reinterpret_cast<uv_handle_t*>(&socket_->udp), &bytes);
  const auto lend = [](uv_handle_t* handle, size_t, uv_buf_t* buffer) {
    auto* socket = static_cast<Socket*>(handle->data);
    *buffer = uv_buf_init(socket->buffer.data(), static_cast<unsigned>(socket->buffer.size()));
  };
  const auto received = [](uv_udp_t* udp, ssize_t size, const uv_buf_t* buffer, const sockaddr* from,
                           unsigned) {
    auto* socket = static_cast<Socket*>(udp->data);
    if (size < 0 || from == nullptr || !socket->on_datagram) return;
    socket->on_datagram({ip_of(from).value_or(Network{}).unmapped(), port_of(from)},
                        {buffer->base, static_cast<size_t>(size)});
  };
  code = uv_udp_recv_start(&socket_->udp, lend, received);
  if (code != 0) return Error::failed(address.text() + ": " + uv_strerror(code));
  socket_->is_open = true;
  return {};
}

Address UdpSocket::bound() const {
  sockaddr_storage where{};
  int size = sizeof(where);
  if (!socket_->is_open || uv_udp_getsockname(&socket_->udp, reinterpret_cast<sockaddr*>(&where), &size) != 0)
    return {};
  const auto* own = reinterpret_cast<const sockaddr*>(&where);
  return {ip_of(own).value_or(Network{}).address_text(), port_of(own)};
}

Sent UdpSocket::send(const UdpAddress& to, std::string_view datagram) {
  if (!socket_->is_open || (to.ip.is_v6 && !socket_->is_v6)) return Sent::kNever;
  const sockaddr_storage where = socket_address(socket_->is_v6 ? to.ip.mapped() : to.ip, to.port);
  const uv_buf_t buffer =
      uv_buf_init(const_cast<char*>(datagram.data()), static_cast<unsigned>(datagram.size()));
  const int code = uv_udp_try_send(&socket_->udp, &buffer, 1, reinterpret_cast<const sockaddr*>(&where));
  if (code >= 0) return Sent::kLeft;
  return code == UV_EAGAIN || code == UV_ENOBUFS || code == UV_ENOMEM ? Sent::kNotNow : Sent::kNever;
}

}  // namespace patronus::uv
