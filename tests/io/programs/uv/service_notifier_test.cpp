// Notifications as systemd receives them, on real sockets.
#include <gtest/gtest.h>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <string>

#include "io/programs/uv/service_notifier.h"

namespace patronus::uv {
namespace {

using namespace std::chrono_literals;

class ServiceNotifierTest : public ::testing::Test {
 protected:
  ~ServiceNotifierTest() override {
    for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}) ::unsetenv(name);
    if (fd_ >= 0) ::close(fd_);
    std::filesystem::remove(path());
  }

  static std::string path() {
    return std::filesystem::temp_directory_path() / ("patronus-notify-" + std::to_string(::getpid()));
  }
  // A name that begins with '@' is an abstract socket.
  void listen(const std::string& name) {
    fd_ = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    name.copy(address.sun_path, sizeof address.sun_path - 1);
    if (name.front() == '@') address.sun_path[0] = '\0';
    const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    ASSERT_EQ(::bind(fd_, reinterpret_cast<const sockaddr*>(&address), length), 0);
    ::setenv("NOTIFY_SOCKET", name.c_str(), 1);
  }
  // The next message; empty if there is none.
  std::string received() const {
    std::array<char, 4096> bytes{};
    const ssize_t n = ::recv(fd_, bytes.data(), bytes.size(), 0);
    return n > 0 ? std::string(bytes.data(), static_cast<size_t>(n)) : "";
  }

  int fd_ = -1;
};

TEST_F(ServiceNotifierTest, TellsOfALife) {
  listen(path());
  ServiceNotifier service;
  service.status("starting");
  EXPECT_EQ(received(), "STATUS=starting\n");
  service.ready();
  EXPECT_EQ(received(), "READY=1\nSTATUS=starting\n");
  service.status("ready,\nleads");
  EXPECT_EQ(received(), "READY=1\nSTATUS=ready, leads\n");
  service.status("ready,\nleads");
  EXPECT_EQ(received(), "") << "nothing has changed";
  service.reloading();
  const std::string reloading = received();
  EXPECT_TRUE(reloading.starts_with("RELOADING=1\nMONOTONIC_USEC=")) << reloading;
  service.ready();
  EXPECT_EQ(received(), "READY=1\nSTATUS=ready, leads\n");
  service.stopping(18s, "draining");
  EXPECT_EQ(received(), "STOPPING=1\nEXTEND_TIMEOUT_USEC=18000000\nSTATUS=draining\n");
  service.status("drained");
  EXPECT_EQ(received(), "STOPPING=1\nSTATUS=drained\n") << "the time to stop is extended once";
}

TEST_F(ServiceNotifierTest, UsesAbstractSockets) {
  listen("@patronus-notify-" + std::to_string(::getpid()));
  ServiceNotifier().ready();
  EXPECT_EQ(received(), "READY=1\nSTATUS=\n");
}

TEST_F(ServiceNotifierTest, SuspendsTheWatchdogForARestart) {
  listen(path());
  ::setenv("WATCHDOG_USEC", "30000000", 1);
  ::setenv("WATCHDOG_PID", std::to_string(::getpid()).c_str(), 1);
  ServiceNotifier service;
  ASSERT_EQ(service.watchdog_timeout(), Duration(30s));
  service.heartbeat();
  EXPECT_EQ(received(), "WATCHDOG=1\n");
  service.before_restart("starts again");
  EXPECT_EQ(received(), "WATCHDOG_USEC=0\nSTATUS=starts again\n");
  // The program that is executed next does this.
  ServiceNotifier next;
  next.ready();
  EXPECT_EQ(received(), "READY=1\nWATCHDOG_USEC=30000000\nSTATUS=\n");
}

TEST_F(ServiceNotifierTest, LeavesAnothersWatchdogAlone) {
  ::setenv("WATCHDOG_USEC", "30000000", 1);
  ::setenv("WATCHDOG_PID", "1", 1);
  EXPECT_EQ(ServiceNotifier().watchdog_timeout(), std::nullopt);
  ::unsetenv("WATCHDOG_PID");
  EXPECT_EQ(ServiceNotifier().watchdog_timeout(), Duration(30s));
  ::setenv("WATCHDOG_USEC", "soon", 1);
  EXPECT_EQ(ServiceNotifier().watchdog_timeout(), std::nullopt);
}

TEST_F(ServiceNotifierTest, MakesUpForWhatCouldNotBeSent) {
  listen(path());
  ServiceNotifier service;
  // Nobody reads, so the socket's queue fills up. A blocking send would stop the event loop.
  size_t sent = 0;
  const std::string many(1000, 'x');
  for (; sent < 100'000; ++sent) {
    const ssize_t n = [&] {
      sockaddr_un address{};
      address.sun_family = AF_UNIX;
      path().copy(address.sun_path, sizeof address.sun_path - 1);
      return ::sendto(fd_, many.data(), many.size(), MSG_DONTWAIT,
                      reinterpret_cast<const sockaddr*>(&address), sizeof address);
    }();
    if (n < 0) break;
  }
  ASSERT_LT(sent, 100'000U);
  service.ready();
  for (size_t i = 0; i < sent; ++i) ASSERT_EQ(received(), many);
  EXPECT_EQ(received(), "");
  service.status("");
  EXPECT_EQ(received(), "READY=1\nSTATUS=\n");
}

TEST_F(ServiceNotifierTest, IsSilentWhereNobodyAsked) {
  ServiceNotifier service;
  service.ready();
  service.heartbeat();
  for (const std::string& unusable : {std::string("vsock:2:1234"), "/" + std::string(200, 'x')}) {
    ::setenv("NOTIFY_SOCKET", unusable.c_str(), 1);
    ServiceNotifier().ready();
  }
}

TEST(ServiceStatus, SaysWhyANodeIsNotReady) {
  Status status;
  status.id = "a";
  status.components = {
      {"leader", false, "waits for b", {}}, {"clock", false, "is wrong", {}, true}, {"log", true, "", {}}};
  EXPECT_EQ(service_status(status), "not ready: leader: waits for b");
  status.ready = true;
  status.leader = "b";
  EXPECT_EQ(service_status(status), "ready, following b");
  status.leader = "a";
  EXPECT_EQ(service_status(status), "ready, leader");
  status.ready = false;
  status.draining = true;
  EXPECT_TRUE(service_status(status).starts_with("draining")) << service_status(status);
}

}  // namespace
}  // namespace patronus::uv
