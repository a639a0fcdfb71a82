#include "io/programs/uv/service_notifier.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdlib>
#include <ctime>

namespace patronus::uv {
namespace {

std::string variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::optional<int64_t> number(const std::string& text) {
  int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value <= 0) return std::nullopt;
  return value;
}

// A line end would start another variable.
std::string in_one_line(std::string text) {
  std::replace(text.begin(), text.end(), '\n', ' ');
  return text;
}

std::string in_us(Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::microseconds>(duration).count());
}

std::string monotonic_us() {
  timespec now{};
  clock_gettime(CLOCK_MONOTONIC, &now);
  return std::to_string(int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1000);
}

}  // namespace

ServiceNotifier::ServiceNotifier() : socket_(variable("NOTIFY_SOCKET")) {
  const std::string pid = variable("WATCHDOG_PID");
  const std::optional<int64_t> timeout_us = number(variable("WATCHDOG_USEC"));
  // With another process id the variables were meant for a parent process.
  if (timeout_us && (pid.empty() || number(pid) == ::getpid()))
    watchdog_timeout_ = std::chrono::microseconds(*timeout_us);
}

void ServiceNotifier::ready() {
  state_ = "READY=1\n";
  if (watchdog_timeout_) state_ += "WATCHDOG_USEC=" + in_us(*watchdog_timeout_) + "\n";
  send_state();
}

void ServiceNotifier::reloading() {
  state_ = "RELOADING=1\nMONOTONIC_USEC=" + monotonic_us() + "\n";
  send_state();
}

void ServiceNotifier::stopping(Duration at_most, const std::string& why) {
  state_ = "STOPPING=1\n";
  status_ = in_one_line(why);
  send_state("EXTEND_TIMEOUT_USEC=" + in_us(at_most) + "\n");
}

void ServiceNotifier::before_restart(const std::string& why) {
  state_ = "WATCHDOG_USEC=0\n";
  status_ = in_one_line(why);
  send_state();
}

void ServiceNotifier::status(const std::string& line) {
  std::string one_line = in_one_line(line);
  if (one_line == status_ && !is_unsent_) return;
  status_ = std::move(one_line);
  send_state();
}

void ServiceNotifier::heartbeat() { (void)send("WATCHDOG=1\n"); }

void ServiceNotifier::send_state(const std::string& once) {
  is_unsent_ = !send(state_ + once + "STATUS=" + status_ + "\n");
}

bool ServiceNotifier::send(const std::string& message) const {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const bool is_supported = socket_.starts_with('/') || socket_.starts_with('@');
  if (!is_supported || socket_.size() >= sizeof address.sun_path) return true;
  socket_.copy(address.sun_path, socket_.size());
  // The name of an abstract socket begins with a zero byte.
  if (socket_.front() == '@') address.sun_path[0] = '\0';
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + socket_.size());
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return false;
  const ssize_t sent = ::sendto(fd, message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL,
                                reinterpret_cast<const sockaddr*>(&address), length);
  ::close(fd);
  return sent >= 0;
}

std::string service_status(const Status& status) {
  if (status.draining) return "draining: load balancers are sending new clients to other nodes";
  if (status.ready) return status.leader == status.id ? "ready, leader" : "ready, following " + status.leader;
  std::string why;
  for (const ComponentView& component : status.components) {
    if (component.allows_ready()) continue;
    why += (why.empty() ? "" : "; ") + component.name + ": " + component.reason;
  }
  return "not ready: " + why;
}

}  // namespace patronus::uv
