// Takes the header of the PROXY protocol off the streams of Redis and etcd clients.
#include <memory>
#include <string>
#include <utility>

#include "io/programs/uv/net/tcp_stream.h"
#include "io/protocols/auth/proxy_header.h"

namespace patronus::uv {

// The header is optional, so that a trusted address can itself be a client. A header from an untrusted
// address is stripped and ignored: a load balancer that isn't in PATRONUS_TRUSTED_PROXIES still works, but
// counts as the client.
void TcpStreams::read_first_bytes(Stream* stream, std::string_view bytes) {
  using Status = auth::ProxyHeader::Status;
  std::string& kept = stream->beginning->bytes;
  if (!kept.empty()) bytes = kept.append(bytes);
  const auth::ProxyHeader header = auth::read_proxy_header(bytes);
  if (header.status == Status::kInvalid) return ended(stream, LinkEnd::kProtocol);
  if (header.status == Status::kIncomplete) {
    if (kept.empty()) kept = bytes;
    return;
  }
  const std::unique_ptr<Stream::Beginning> beginning = std::move(stream->beginning);
  const std::optional<Network> peer = parse_ip(beginning->remote.ip);
  if (header.client && peer && proxies_.contains(*peer)) {
    listener_.on_proxied(
        stream->conn, stream->listen_port,
        {.ip = header.client->address_text(), .secure = beginning->remote.secure, .port = header.port});
  }
  if (!stream->closing && !stream->finishing && bytes.size() > header.bytes)
    listener_.on_bytes(stream->conn, bytes.substr(header.bytes));
}

}  // namespace patronus::uv
