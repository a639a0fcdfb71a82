// Reports the service's state to systemd with the protocol of sd_notify(3): datagrams with lines
// VARIABLE=value, sent to the socket in $NOTIFY_SOCKET. Does nothing if that isn't set.
#pragma once

#include <optional>
#include <string>

#include "core/base/time.h"
#include "core/node/node.h"
#include "io/services/cluster/status/node_status.h"

namespace patronus::uv {

// Sending never blocks. Each message contains the whole state, so the next one replaces a lost one.
class ServiceNotifier {
 public:
  // Reads NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID. They stay in the environment, since the program
  // needs them again when the process restarts itself with exec.
  ServiceNotifier();

  // The service is running. Also ends a reload, and turns the watchdog on again after before_restart().
  void ready();
  void reloading();
  // The service is stopping and needs at most this long.
  void stopping(Duration at_most, const std::string& why);
  // The process will run its program again with exec. Turns systemd's watchdog off until the new program
  // calls ready().
  void before_restart(const std::string& why);
  // Sets the status line for people. Sent only if it has changed or the last message was lost.
  void status(const std::string& line);
  // Call this several times in each watchdog_timeout(), since a message can be lost.
  void heartbeat();
  // Nullopt if systemd expects no heartbeats from this process.
  std::optional<Duration> watchdog_timeout() const { return watchdog_timeout_; }

 private:
  // `once` contains lines that later messages don't repeat.
  void send_state(const std::string& once = "");
  bool send(const std::string& message) const;

  std::string socket_;  // empty if systemd isn't there
  std::optional<Duration> watchdog_timeout_;
  std::string state_;  // lines VARIABLE=value
  std::string status_;
  bool is_unsent_ = false;
};

// Whether the node is ready, and the reasons if it isn't.
[[nodiscard]] std::string service_status(const Status& status);

}  // namespace patronus::uv
