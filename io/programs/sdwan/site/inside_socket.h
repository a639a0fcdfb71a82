// The UDP sockets for inside probes, which take the same route as the traffic. In the agent's tunnels they
// use link-local addresses. Otherwise they use addresses in the sites' own networks, and a firewall mark
// selects the route.
#pragma once

#include <uv.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "core/base/network.h"
#include "core/base/result.h"
#include "io/programs/uv/loop.h"
#include "io/storage/file.h"

namespace patronus::ctl::agent {

class InsideSocket {
 public:
  struct Route {
    Network own;
    Network peer;
    unsigned device = 0;  // the interface index, for link-local addresses
    uint32_t mark = 0;
  };
  using OnDatagram = std::function<void(const Network& from, unsigned device, std::string_view datagram)>;

  InsideSocket(uv_loop_t* loop, OnDatagram take) : loop_(loop), take_(std::move(take)) {}

  // Opens the IPv4 and IPv6 sockets. A machine without IPv6 is not an error.
  Result<> open();
  // A datagram that can't be sent is lost.
  void send(const Route& route, std::string_view datagram);

 private:
  struct Family {
    File socket;
    std::unique_ptr<uv::Handle<uv_poll_t>> poll;
  };

  Result<> open_family(bool is_v6);
  void receive(int socket);

  uv_loop_t* loop_;
  OnDatagram take_;
  std::array<Family, 2> families_;  // by is_v6
};

}  // namespace patronus::ctl::agent
