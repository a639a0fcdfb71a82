// Incoming connections over real sockets on loopback: how many are accepted, and how fast.
#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <cerrno>
#include <optional>
#include <utility>
#include <vector>

#include "io/base/limits.h"
#include "io/programs/uv/limits.h"
#include "io/programs/uv/net/tcp.h"

namespace patronus::uv::tcp_accept_test {
namespace {

constexpr uint64_t kPatienceMs = 60'000;  // only a hang takes this long

struct Accepting : TcpStreams::Listener {
  ConnId on_accepted(ListenPort, const Remote&) override {
    accepted.push_back(1'000'000 + accepted.size());
    return accepted.back();
  }
  void on_dialled(ConnId) override {}
  void on_bytes(ConnId, std::string_view) override {}
  void on_end_of_input(ConnId) override {}
  void on_ended(ConnId conn, LinkEnd) override { ended.push_back(conn); }
  void on_written(ConnId, size_t) override {}

  std::vector<ConnId> accepted;
  std::vector<ConnId> ended;
};

class Accepts : public ::testing::Test {
 protected:
  Accepts() {
    uv_loop_init(&loop_);
    uv_timer_init(&loop_, &hangs_);
    uv_timer_start(&hangs_, [](uv_timer_t* timer) { uv_stop(timer->loop); }, kPatienceMs, 0);
    uv_unref(reinterpret_cast<uv_handle_t*>(&hangs_));
    names_.emplace(&loop_, "", [](const std::string&) {});
    streams.emplace(&loop_, ends, *names_);
  }
  ~Accepts() override {
    streams->shut_down();
    names_.reset();
    uv_close(reinterpret_cast<uv_handle_t*>(&hangs_), nullptr);
    uv_run(&loop_, UV_RUN_DEFAULT);
    streams.reset();
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }
  // Runs the event loop until the condition holds.
  template <typename Condition>
  void run_until(Condition&& condition) {
    while (!condition() && uv_run(&loop_, UV_RUN_ONCE) != 0 &&
           uv_is_active(reinterpret_cast<uv_handle_t*>(&hangs_))) {
    }
    ASSERT_TRUE(condition());
  }
  void run_once() { uv_run(&loop_, UV_RUN_NOWAIT); }
  // libuv keeps one for the case that no other is free. It can lose it to another thread.
  void lose_spare_descriptor() { ::close(std::exchange(loop_.emfile_fd, -1)); }

  Accepting ends;
  std::optional<TcpStreams> streams;

 private:
  uv_loop_t loop_{};
  std::optional<AddressBook> names_;
  uv_timer_t hangs_{};
};

uint16_t free_port() {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in at{};
  socklen_t size = sizeof(at);
  uv_ip4_addr("127.0.0.1", 0, &at);
  EXPECT_EQ(::bind(fd, reinterpret_cast<sockaddr*>(&at), size), 0);
  EXPECT_EQ(::getsockname(fd, reinterpret_cast<sockaddr*>(&at), &size), 0);
  ::close(fd);
  return ntohs(at.sin_port);
}

class Clients {
 public:
  explicit Clients(uint16_t port) : port_(port) {}
  ~Clients() {
    for (const int fd : sockets) ::close(fd);
  }
  Clients(const Clients&) = delete;
  Clients& operator=(const Clients&) = delete;
  void connect() {
    sockets.push_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in where{};
    uv_ip4_addr("127.0.0.1", port_, &where);
    ASSERT_EQ(::connect(sockets.back(), reinterpret_cast<const sockaddr*>(&where), sizeof(where)), 0);
  }
  std::vector<int> sockets;

 private:
  uint16_t port_;
};

// However fast clients connect, the event loop also handles other events.
TEST_F(Accepts, AFloodOfConnectionsIsAcceptedBitByBit) {
  constexpr size_t kFlood = 5 * limits::kAcceptsPerTurn;
  const uint16_t port = free_port();
  ASSERT_EQ(streams->listen(ListenPort::kHttp, {"127.0.0.1", port}).message(), "");
  Clients flood(port);
  for (size_t i = 0; i < kFlood; ++i) flood.connect();
  run_once();
  EXPECT_LE(ends.accepted.size(), limits::kAcceptsPerTurn);
  run_until([&] { return ends.accepted.size() == kFlood; });
}

// Closed connections that still wait for the other end to read the last bytes are dropped first.
TEST_F(Accepts, ThereAreNeverMoreClientsThanMayBe) {
  constexpr size_t kMost = 10;
  const uint16_t port = free_port();
  ASSERT_EQ(streams->listen(ListenPort::kHttp, {"127.0.0.1", port}).message(), "");
  streams->limit_clients(kMost);
  Clients clients(port);
  for (size_t i = 0; i < kMost; ++i) clients.connect();
  run_until([&] { return ends.accepted.size() == kMost; });
  clients.connect();
  char byte = 0;
  run_until(
      [&] { return ::recv(clients.sockets.back(), &byte, 1, MSG_DONTWAIT) == 0 || errno == ECONNRESET; });
  EXPECT_EQ(ends.accepted.size(), kMost) << "it is refused";
  streams->close(ends.accepted.front());
  clients.connect();
  run_until([&] { return ends.accepted.size() == kMost + 1; });
}

// Opens files until the process may have no more.
class NoFreeDescriptor {
 public:
  NoFreeDescriptor() {
    EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &before_), 0);
    const rlimit few{200, before_.rlim_max};
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &few), 0);
    for (int fd = ::dup(0); fd >= 0; fd = ::dup(0)) taken_.push_back(fd);
    EXPECT_EQ(errno, EMFILE);
  }
  ~NoFreeDescriptor() {
    for (const int fd : taken_) ::close(fd);
    (void)::setrlimit(RLIMIT_NOFILE, &before_);
  }
  NoFreeDescriptor(const NoFreeDescriptor&) = delete;
  NoFreeDescriptor& operator=(const NoFreeDescriptor&) = delete;

 private:
  rlimit before_{};
  std::vector<int> taken_;
};

// accept() needs a free descriptor even to find out that nobody waits, so the new client is disconnected too.
TEST_F(Accepts, WithoutAFreeDescriptorTheNewestClientsMakeRoom) {
  const uint16_t port = free_port();
  ASSERT_EQ(streams->listen(ListenPort::kHttp, {"127.0.0.1", port}).message(), "");
  Clients clients(port);
  clients.connect();
  run_until([&] { return ends.accepted.size() == 1; });
  clients.connect();
  run_until([&] { return ends.accepted.size() == 2; });
  clients.connect();
  lose_spare_descriptor();
  const NoFreeDescriptor none;
  run_until([&] { return ends.accepted.size() == 3; });
  EXPECT_EQ(ends.ended, (std::vector<ConnId>{ends.accepted[1], ends.accepted[2]}));
}

}  // namespace
}  // namespace patronus::uv::tcp_accept_test
