// A scripted object storage service for tests.
#pragma once

#include <gtest/gtest.h>

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace patronus::backup::object_service {

inline constexpr char kCut = '\0';  // is not sent

// A server on loopback that sends these answers and records the requests. It keeps the connection unless an
// answer has "Connection: close", or ends with kCut. For an empty answer it stays silent until the client
// leaves.
class Service {
 public:
  explicit Service(std::vector<std::string> answers) : answers_(std::move(answers)) {
    listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(at);
    EXPECT_EQ(::bind(listener_, reinterpret_cast<sockaddr*>(&at), size), 0);
    EXPECT_EQ(::listen(listener_, 8), 0);
    EXPECT_EQ(::getsockname(listener_, reinterpret_cast<sockaddr*>(&at), &size), 0);
    port_ = ntohs(at.sin_port);
    thread_ = std::thread([this] { serve(); });
  }
  ~Service() {
    if (thread_.joinable()) thread_.join();
    ::close(listener_);
  }
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  std::string endpoint() const { return "http://127.0.0.1:" + std::to_string(port_); }
  // The requests; waits until all answers have been sent.
  const std::vector<std::string>& asked() {
    if (thread_.joinable()) thread_.join();
    return asked_;
  }

 private:
  void serve() {
    int fd = -1;
    for (const std::string& answer : answers_) {
      pollfd ready{fd < 0 ? listener_ : fd, POLLIN, 0};
      if (::poll(&ready, 1, 10'000) != 1) break;
      if (fd < 0) fd = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
      asked_.push_back(request_from(fd));
      if (answer.empty()) (void)request_from(fd);
      if (!answer.empty()) {
        const size_t size = answer.size() - (answer.ends_with(kCut) ? 1 : 0);
        EXPECT_EQ(::send(fd, answer.data(), size, MSG_NOSIGNAL), static_cast<ssize_t>(size));
      }
      if (answer.contains("Connection: close") || answer.ends_with(kCut)) ::close(std::exchange(fd, -1));
    }
    if (fd >= 0) ::close(fd);
  }

  static std::string request_from(int fd) {
    std::string text;
    std::array<char, 4096> piece{};
    size_t whole = std::string::npos;
    while (text.size() < whole) {
      const ssize_t n = ::recv(fd, piece.data(), piece.size(), 0);
      if (n <= 0) break;
      text.append(piece.data(), static_cast<size_t>(n));
      const size_t end = text.find("\r\n\r\n");
      if (end == std::string::npos) continue;
      if (whole == std::string::npos && text.find("Expect: 100-continue\r\n") < end) {
        constexpr std::string_view kGoOn = "HTTP/1.1 100 Continue\r\n\r\n";
        EXPECT_GT(::send(fd, kGoOn.data(), kGoOn.size(), MSG_NOSIGNAL), 0);
      }
      const size_t length = text.find("Content-Length: ");
      whole = end + 4 + (length < end ? std::stoul(text.substr(length + 16)) : 0);
    }
    return text;
  }

  std::vector<std::string> answers_;
  std::vector<std::string> asked_;
  int listener_ = -1;
  uint16_t port_ = 0;
  std::thread thread_;
};

inline std::string answer_of(const std::string& status, const std::string& body,
                             const std::string& more = "") {
  return "HTTP/1.1 " + status + "\r\n" + more +
         "Connection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

inline std::string header_of(const std::string& request, const std::string& name) {
  const size_t at = request.find("\r\n" + name + ": ");
  if (at == std::string::npos) return "";
  const size_t begin = at + name.size() + 4;
  return request.substr(begin, request.find("\r\n", begin) - begin);
}

}  // namespace patronus::backup::object_service
