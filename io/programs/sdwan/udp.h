// A UDP socket over libuv.
#pragma once

#include <uv.h>

#include <functional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/base/values/address.h"
#include "io/services/sdwan/probes/udp_address.h"

namespace patronus::uv {

class UdpSocket {
 public:
  // Called from the loop for each datagram. Longer ones are truncated to kProbeDatagramBytesMax.
  using OnDatagram = std::function<void(const sdwan::UdpAddress& from, std::string_view datagram)>;
  UdpSocket(uv_loop_t* loop, OnDatagram on_datagram);
  ~UdpSocket();
  UdpSocket(const UdpSocket&) = delete;
  UdpSocket& operator=(const UdpSocket&) = delete;

  // Opens the socket at a numeric address and starts receiving; port 0 selects a free port. An IPv6 socket
  // bound to "::" can also use IPv4. Call it only once. With a `device`, it
  // sends and receives only through that network interface.
  Result<> open(const Address& address, const std::string& device = "");
  // The local address; port 0 if the socket isn't open.
  [[nodiscard]] Address bound() const;

  // Sends the datagram at once or drops it.
  [[nodiscard]] sdwan::Sent send(const sdwan::UdpAddress& to, std::string_view datagram);

 private:
  struct Socket;

  Socket* socket_;  // exists until libuv has closed it
};

}  // namespace patronus::uv
