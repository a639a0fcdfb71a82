// Dials: resolves names and tries their addresses one after the other.
#include <algorithm>
#include <optional>
#include <utility>

#include "io/base/limits.h"
#include "io/programs/uv/loop.h"
#include "io/programs/uv/net/tcp_stream.h"

namespace patronus::uv {
namespace {

// Combines the results of two addresses of a node. Its process has ended only if neither says otherwise.
LinkEnd both(LinkEnd one, LinkEnd other) {
  if (one == LinkEnd::kTimeout || other == LinkEnd::kTimeout) return LinkEnd::kTimeout;
  return one == LinkEnd::kRefused || other == LinkEnd::kRefused ? LinkEnd::kRefused : LinkEnd::kReset;
}

// Nullopt for a name.
std::optional<sockaddr_storage> socket_address(const Address& address) {
  sockaddr_storage where{};
  if (uv_ip4_addr(address.host.c_str(), address.port, reinterpret_cast<sockaddr_in*>(&where)) == 0 ||
      uv_ip6_addr(address.host.c_str(), address.port, reinterpret_cast<sockaddr_in6*>(&where)) == 0)
    return where;
  return std::nullopt;
}

}  // namespace

void TcpStreams::dial(ConnId conn, const std::string& text, size_t attempt) {
  Stream* stream = add(conn, ListenPort::kPeer);
  const std::optional<Address> address = parse_address(text);
  if (!address) {
    fail_later(stream, LinkEnd::kRefused);
    return;
  }
  if (socket_address(*address)) {
    stream->places.push_back(*address);
    connect_next(stream);
  } else {
    look_up(stream, *address, attempt);
  }
}

void TcpStreams::look_up(Stream* stream, const Address& name, size_t attempt) {
  listener_.on_dial_progress(stream->conn, "still resolving " + name.host);
  stream->name = name;
  names_.find(name, [this, conn = stream->conn, attempt](const NameAnswer& answer) {
    // The stream is gone if the driver has stopped waiting.
    if (Stream* waiting = find(conn)) resolved(waiting, answer, attempt);
  });
}

void TcpStreams::resolved(Stream* stream, const NameAnswer& answer, size_t attempt) {
  std::vector<Address>& places = stream->places;
  for (const std::string& text : answer.addresses) {
    const std::optional<Address> place = parse_address(text);
    if (place && socket_address(*place) && places.size() < limits::kNameAddressesMax)
      places.push_back(*place);
  }
  if (places.empty()) {
    listener_.on_dial_progress(stream->conn, "DNS lookup failed: " + answer.failure);
    return ended(stream, LinkEnd::kTimeout);
  }
  if (!answer.failure.empty()) {
    stream->progress = "DNS lookup failed (" + answer.failure + "), using the last known address";
  }
  std::rotate(places.begin(), places.begin() + static_cast<std::ptrdiff_t>(attempt % places.size()),
              places.end());
  std::reverse(places.begin(), places.end());
  connect_next(stream);
}

void TcpStreams::confirm(ConnId conn) {
  const Stream* stream = find(conn);
  if (stream != nullptr && stream->name) names_.reached(*stream->name, stream->place.text());
}

void TcpStreams::connect_next(Stream* stream) {
  stream->place = stream->places.back();
  stream->places.pop_back();
  const sockaddr_storage place = socket_address(stream->place).value_or(sockaddr_storage{});
  if (stream->name) {
    stream->progress += (stream->progress.empty() ? "" : ", ") + stream->place.host + ": ";
    listener_.on_dial_progress(stream->conn, stream->progress + "no response");
  }
  stream->connecting.data = stream;
  const int code =
      uv_tcp_connect(&stream->connecting, &stream->tcp, reinterpret_cast<const sockaddr*>(&place),
                     [](uv_connect_t* request, int status) {
                       auto* dialled = static_cast<Stream*>(request->data);
                       if (dialled->closing || dialled->finishing) return;
                       if (status != 0) {
                         dialled->owner->connect_failed(dialled, status, true);
                         return;
                       }
                       tune(&dialled->tcp, ListenPort::kPeer);
                       dialled->owner->start_reading(dialled);
                       dialled->owner->listener_.on_dialled(dialled->conn);
                     });
  if (code != 0) connect_failed(stream, code, false);
}

void TcpStreams::connect_failed(Stream* stream, int code, bool from_loop) {
  stream->progress += error_name(code);
  listener_.on_dial_progress(stream->conn, stream->progress);
  const LinkEnd how = end_of(code);
  stream->failures = stream->failures ? both(*stream->failures, how) : how;
  if (stream->places.empty()) {
    if (from_loop) {
      ended(stream, *stream->failures);
    } else {
      fail_later(stream, *stream->failures);
    }
    return;
  }
  // A socket can't be used again after a failed connect.
  stream->reopening = true;
  uv_close(reinterpret_cast<uv_handle_t*>(&stream->tcp), [](uv_handle_t* handle) {
    auto* closed = static_cast<Stream*>(handle->data);
    closed->reopening = false;
    if (closed->closing) {
      if (--closed->handles == 0) delete closed;
      return;
    }
    uv_tcp_init(closed->owner->loop_, &closed->tcp);
    closed->owner->connect_next(closed);
  });
}

}  // namespace patronus::uv
