// Outgoing connections over real sockets on loopback: which of a name's addresses are tried.
#include <gtest/gtest.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <uv.h>

#include <map>
#include <optional>
#include <string>

#include "io/programs/uv/net/tcp.h"

namespace patronus::uv::tcp_test {
namespace {

constexpr uint64_t kPatienceMs = 60'000;  // only a hang takes this long

struct Ends : TcpStreams::Listener {
  ConnId on_accepted(ListenPort, const Remote&) override { return 0; }
  void on_dialled(ConnId conn) override { how[conn] = std::nullopt; }
  void on_bytes(ConnId, std::string_view) override {}
  void on_end_of_input(ConnId) override {}
  void on_ended(ConnId conn, LinkEnd end) override { how[conn] = end; }
  void on_written(ConnId, size_t) override {}
  void on_dial_progress(ConnId, const std::string& text) override { progress = text; }

  std::string progress;
  std::map<ConnId, std::optional<LinkEnd>> how;  // how each dial ended; nullopt if it succeeded
};

class Streams : public ::testing::Test {
 protected:
  Streams() {
    uv_loop_init(&loop_);
    uv_timer_init(&loop_, &hangs_);
    uv_timer_start(&hangs_, [](uv_timer_t* timer) { uv_stop(timer->loop); }, kPatienceMs, 0);
    uv_unref(reinterpret_cast<uv_handle_t*>(&hangs_));
    names_.emplace(&loop_, "", [](const std::string&) {});
    streams.emplace(&loop_, ends, *names_);
  }
  ~Streams() override {
    streams->shut_down();
    names_.reset();
    uv_close(reinterpret_cast<uv_handle_t*>(&hangs_), nullptr);
    uv_run(&loop_, UV_RUN_DEFAULT);
    streams.reset();
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }
  void run_until_told(size_t count) {
    while (ends.how.size() < count && uv_run(&loop_, UV_RUN_ONCE) != 0 && uv_is_active(handle())) {
    }
    ASSERT_EQ(ends.how.size(), count);
  }

  void run_once() { uv_run(&loop_, UV_RUN_ONCE); }

  // On some machines, localhost resolves only to 127.0.0.1.
  void add_ipv6_address(const std::string& localhost) {
    const Address name = parse_address(localhost).value();
    names_->find(name, [](const NameAnswer&) {});
    names_->reached(name, Address{"::1", name.port}.text());
  }

  Ends ends;
  std::optional<TcpStreams> streams;

 private:
  uv_handle_t* handle() { return reinterpret_cast<uv_handle_t*>(&hangs_); }

  uv_loop_t loop_{};
  std::optional<AddressBook> names_;
  uv_timer_t hangs_{};
};

// A port that accepts connections on only one of localhost's two addresses.
class OneFamily {
 public:
  explicit OneFamily(int family) : fd_(::socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in6 where{};  // this type is larger than an IPv4 address and works for both
    where.sin6_family = static_cast<sa_family_t>(family);
    if (family == AF_INET6) where.sin6_addr = in6addr_loopback;
    if (family == AF_INET) reinterpret_cast<sockaddr_in&>(where).sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(where);
    listens_ = fd_ >= 0 && ::bind(fd_, reinterpret_cast<sockaddr*>(&where), size) == 0 &&
               ::listen(fd_, 8) == 0 && ::getsockname(fd_, reinterpret_cast<sockaddr*>(&where), &size) == 0;
    port_ = ntohs(where.sin6_port);
  }
  ~OneFamily() { ::close(fd_); }
  OneFamily(const OneFamily&) = delete;
  OneFamily& operator=(const OneFamily&) = delete;

  bool listens() const { return listens_; }
  std::string address() const { return "localhost:" + std::to_string(port_); }

 private:
  int fd_;
  bool listens_ = false;
  uint16_t port_ = 0;
};

// Whichever address comes first, in one of the two cases the second one has to be used.
TEST_F(Streams, AllAddressesOfANameAreTried) {
  const OneFamily v4(AF_INET);
  const OneFamily v6(AF_INET6);
  if (!v6.listens()) GTEST_SKIP() << "this machine has no IPv6";
  for (size_t attempt = 0; attempt < 3; ++attempt) {
    ends.how.clear();
    add_ipv6_address(v4.address());
    add_ipv6_address(v6.address());
    streams->dial(10 * attempt + 1, v4.address(), attempt);
    streams->dial(10 * attempt + 2, v6.address(), attempt);
    run_until_told(2);
    for (const auto& [conn, how] : ends.how) EXPECT_EQ(how, std::nullopt) << "stream " << conn;
  }
}

TEST_F(Streams, WhyNoAddressIsReachedIsSaid) {
  streams->dial(1, "localhost:1");
  run_until_told(1);
  EXPECT_EQ(ends.how.at(1), LinkEnd::kRefused);
  EXPECT_NE(ends.progress.find("127.0.0.1: connection refused"), std::string::npos) << ends.progress;
  ends.how.clear();
  streams->dial(2, "no-such-host.invalid:1");
  run_until_told(1);
  EXPECT_EQ(ends.how.at(2), LinkEnd::kTimeout);
  EXPECT_TRUE(ends.progress.starts_with("DNS lookup failed: ")) << ends.progress;
}

TEST_F(Streams, OneThatIsGivenUpBetweenTwoAddressesIsGone) {
  streams->dial(1, "localhost:1");
  while (ends.progress.find("refused") == std::string::npos && ends.how.empty()) run_once();
  streams->close(1);
}

}  // namespace
}  // namespace patronus::uv::tcp_test
