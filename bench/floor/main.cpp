// patronus-floor: what a replicated write and read cost on this machine before a server does any work of its
// own. See node.h.

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <chrono>
#include <thread>

#include "bench/floor/node.h"
#include "bench/floor/system_call.h"
#include "io/base/short_slice.h"

namespace patronus::floor {
namespace {

constexpr int kDialAttempts = 1'000;
constexpr std::chrono::milliseconds kDialPause{10};

sockaddr_in loopback(uint16_t port) { return {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}}; }

int listen_at(uint16_t port) {
  const int fd = checked(::socket(AF_INET, SOCK_STREAM, 0), "make a socket");
  const sockaddr_in address = loopback(port);
  checked(::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), "bind a port");
  checked(::listen(fd, SOMAXCONN), "listen");
  return fd;
}

// A follower may not listen yet.
int dial(uint16_t port) {
  const int fd = checked(::socket(AF_INET, SOCK_STREAM, 0), "make a socket");
  const sockaddr_in address = loopback(port);
  for (int attempt = 0; attempt < kDialAttempts; ++attempt) {
    if (::connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return fd;
    std::this_thread::sleep_for(kDialPause);
  }
  return checked(-1, "reach a follower");
}

std::array<int, kNodes> connect_peers(size_t id, const std::vector<uint16_t>& follower_ports) {
  if (id == 0) return {-1, dial(follower_ports[0]), dial(follower_ports[1])};
  return {checked(::accept(listen_at(follower_ports[id - 1]), nullptr, nullptr), "accept the leader"), -1,
          -1};
}

}  // namespace
}  // namespace patronus::floor

int main(int argc, char** argv) {
  using namespace patronus::floor;
  size_t id = 0;
  uint16_t port = 0;
  std::vector<uint16_t> follower_ports;
  LogOptions log;
  const std::map<std::string, SyncBy> ways{
      {"thread", SyncBy::kThread}, {"loop", SyncBy::kLoop}, {"uring", SyncBy::kUring}};
  CLI::App app{"One of three nodes that only send and sync what durable writes and linearizable reads need"};
  app.add_option("--id", id, "0 leads, 1 and 2 follow")->required()->check(CLI::Range(kNodes - 1));
  app.add_option("--port", port, "for clients of HTTP and Redis, on 127.0.0.1")->required();
  app.add_option("--follower-ports", follower_ports, "where the leader reaches 1 and 2")
      ->required()
      ->expected(2);
  app.add_option("--dir", log.directory, "on the disk that is measured")->required();
  app.add_option("--sync-by", log.sync_by, "who waits for the disk")
      ->transform(CLI::CheckedTransformer(ways));
  app.add_flag("--direct", log.direct, "write whole blocks with O_DIRECT");
  CLI11_PARSE(app, argc, argv);
  patronus::ask_for_short_slices();
  const std::array<int, kNodes> peers = connect_peers(id, follower_ports);
  Node node(static_cast<uint8_t>(id), listen_at(port), peers, log);
  node.run();
  // The log's thread never ends.
  std::_Exit(0);
}
