#pragma once

#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "bench/load/protocol.h"

namespace patronus::bench {

using Clock = std::chrono::steady_clock;

// A target's resolved address.
struct Address {
  sockaddr_storage storage{};
  socklen_t length = 0;
  int family = 0;
};

// Throws if the name can't be resolved.
Address resolve(const Target& target);

// One connection in a closed loop, with at most one outstanding request. It reconnects when the next
// operation starts. If a connection breaks, its request counts as failed and is never repeated.
class Client {
 public:
  enum class Event : std::uint8_t { kNothing, kReply };

  Client(int epoll, std::uint32_t index, const Address& address, std::unique_ptr<Protocol> protocol);
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client();

  bool busy() const { return busy_; }
  const Operation& operation() const { return operation_; }
  Clock::time_point issued() const { return issued_; }

  // Both return kReply and fill `reply` when the current operation is over.
  Event start(const Operation& operation, Clock::time_point now, Reply& reply);
  Event on_ready(std::uint32_t epoll_events, Reply& reply);
  // Abandons the current operation and closes its connection.
  void abandon();

 private:
  bool open();
  void close();
  Event flush(Reply& reply);
  Event receive(Reply& reply);
  Event fail(const std::string& why, Reply& reply);
  void watch(bool writable);

  int epoll_;
  std::uint32_t index_;
  Address address_;
  std::unique_ptr<Protocol> protocol_;
  int fd_ = -1;
  bool connecting_ = false;
  bool watching_writable_ = false;
  bool busy_ = false;
  Operation operation_;
  Clock::time_point issued_;
  std::string out_;
  std::size_t sent_ = 0;
};

}  // namespace patronus::bench
