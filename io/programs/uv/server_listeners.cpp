// The server's part that opens its ports.
#include <optional>
#include <string>

#include "io/programs/uv/log.h"
#include "io/programs/uv/server.h"

namespace patronus::uv {

// Opens every listener and logs errors.
bool Server::listen() {
  bool all = true;
  std::string listen_ports;
  const auto open = [&](ListenPort listen_port, const Address& address, bool secure, const char* name,
                        const char* what) {
    listen_ports += std::string(listen_ports.empty() ? "" : ", ") + what + " on " + address.text();
    if (const std::optional<std::string> error = streams_->listen(listen_port, address, secure)) {
      log_line(LogLevel::kError, "listen", std::string(name) + "=" + *error);
      all = false;
    }
  };
  if (config_.listen_https)
    open(ListenPort::kHttp, *config_.listen_https, true, "PATRONUS_NODE_ADDR", "HTTPS");
  if (config_.listen_plain)
    open(ListenPort::kHttp, *config_.listen_plain, false, "PATRONUS_LISTEN_PLAIN", "HTTP");
  if (config_.listen_redis) {
    const bool plain = config_.listen_redis->is_loopback();
    open(ListenPort::kRedis, *config_.listen_redis, !plain, "PATRONUS_REDIS_ADDR",
         plain ? "the Redis protocol" : "the Redis protocol with TLS");
  }
  if (config_.listen_etcd)
    open(ListenPort::kEtcd, *config_.listen_etcd, config_.https_tls.has_value(), "PATRONUS_ETCD_ADDR",
         "etcd's gRPC API");
  const bool secure = config_.peer_tls.has_value();
  open(ListenPort::kPeer, config_.peer_address, secure, "PATRONUS_PEER_ADDR",
       secure ? "peers with TLS" : "peers without TLS");
  if (all) {
    log_line(LogLevel::kInfo, "start", "serves " + listen_ports + ", keeps its log in " + directory_.path);
  }
  return all;
}

}  // namespace patronus::uv
