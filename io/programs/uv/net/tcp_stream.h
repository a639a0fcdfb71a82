// The data of a TCP stream. Private to tcp.cpp and the files tcp_*.cpp.
#pragma once

#include <sys/socket.h>
#include <uv.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/programs/uv/net/tcp.h"

namespace patronus::uv {

// What libuv's error code says about the other end.
LinkEnd end_of(int code);
// Sets the socket options of a connected stream.
void tune(uv_tcp_t* tcp, ListenPort listen_port);
std::string ip_text(const sockaddr_storage& address);

// Exists until libuv has closed its handles. Once `closing` is set, the listener gets no more events.
struct TcpStreams::Stream {
  uv_tcp_t tcp{};
  uv_timer_t linger{};
  uv_connect_t connecting{};
  uv_shutdown_t shutting{};
  TcpStreams* owner = nullptr;
  ConnId conn = 0;
  ListenPort listen_port = ListenPort::kPeer;
  size_t backlog = 0;
  bool reading = false;
  bool paused = false;
  bool input_ended = false;
  bool finishing = false;  // the driver has closed it; only the last bytes are awaited
  uint64_t finishing_number = 0;
  bool closing = false;
  LinkEnd failure = LinkEnd::kReset;
  int handles = 2;
  // Of a Redis or etcd client, for as long as its bytes may be a header of the PROXY protocol.
  struct Beginning {
    Remote remote;
    std::string bytes = {};
  };
  std::unique_ptr<Beginning> beginning;
  // Only for streams that this node dials.
  std::vector<Address> places;  // addresses to try, the next one last
  Address place;                // the one that is tried, or connected
  std::optional<Address> name;  // that they belong to
  bool reopening = false;       // the socket is being closed and will be opened again for the next address
  std::string progress;         // results of the addresses tried before
  std::optional<LinkEnd> failures;  // combined result of these
};

struct TcpStreams::Listening {
  uv_tcp_t tcp{};
  uv_timer_t resume{};
  uint64_t turn = 0;  // when it last accepted, and how many in that turn
  size_t accepted = 0;
  int handles = 2;
  TcpStreams* owner = nullptr;
  ListenPort listen_port = ListenPort::kPeer;
  uint16_t port = 0;
  bool secure = false;
};

struct TcpStreams::Writing {
  uv_write_t request{};
  Stream* stream = nullptr;
  std::string bytes;
};

}  // namespace patronus::uv
