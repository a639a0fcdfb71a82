#include "io/programs/agents/postgres/metrics.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <memory>
#include <string_view>
#include <system_error>

#include "io/programs/agents/postgres/failure.h"
#include "io/programs/agents/postgres/limits.h"
#include "io/programs/patronusctl/base/exit_codes.h"

namespace patronus::ctl::postgres {
namespace {

int listen_at(const Address& address) {
  const auto failure = [&](const std::string& cause) {
    return Failure::lasting("--metrics-addr: can't listen on " + address.text() + ": " + cause, kError);
  };
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error =
          ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found))
    throw failure(::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  const int socket = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const int on = 1;
  if (socket >= 0 && ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
      ::bind(socket, found->ai_addr, found->ai_addrlen) == 0 && ::listen(socket, SOMAXCONN) == 0)
    return socket;
  const std::string cause = std::generic_category().message(errno);
  if (socket >= 0) ::close(socket);
  throw failure(cause);
}

// Empty if the request's header doesn't arrive in time, or is too long.
std::string read_request_head(int client) {
  const auto deadline = std::chrono::steady_clock::now() + limits::kExportScrapeTimeout;
  std::string head;
  while (!head.contains("\r\n\r\n")) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    pollfd readable{client, POLLIN, 0};
    if (left.count() <= 0 || ::poll(&readable, 1, static_cast<int>(left.count())) <= 0) return "";
    std::array<char, 1024> buffer{};
    const ssize_t size = ::recv(client, buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size <= 0 || head.size() >= limits::kExportScrapeBytesMax) return "";
    head.append(buffer.data(), static_cast<size_t>(size));
  }
  return head;
}

std::string response_to(std::string_view head, const ExportMetrics& metrics) {
  const bool is_scrape = head.starts_with("GET /metrics ") || head.starts_with("GET /metrics?");
  const std::string body =
      is_scrape ? metrics.text(std::chrono::steady_clock::now()) : "only GET /metrics is supported\n";
  return std::string(is_scrape ? "HTTP/1.1 200 OK" : "HTTP/1.1 404 Not Found") +
         "\r\nContent-Type: text/plain; version=0.0.4\r\nConnection: close\r\nContent-Length: " +
         std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace

std::string ExportMetrics::text(Time now) const {
  std::string out;
  const auto add = [&out](std::string_view suffix, const char* type, const char* help, auto value) {
    const std::string name = std::string("patronus_export_").append(suffix);
    out += "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n" + name + " " +
           std::to_string(value) + "\n";
  };
  add("lag_seconds", "gauge", "Export lag in seconds. All older changes are in PostgreSQL.",
      std::chrono::duration<double>(now - complete_at.load()).count());
  add("active", "gauge", "1 if this exporter is active, 0 if it is on standby or failing.",
      is_active ? 1 : 0);
  add("revision", "gauge", "Latest revision exported to PostgreSQL.", revision.load());
  add("copies_total", "counter", "Total number of full namespace copies.", copies.load());
  add("failures_total", "counter", "Total number of failed export attempts.", failures.load());
  return out;
}

MetricsListener::MetricsListener(const Address& address, const ExportMetrics& metrics)
    : metrics_(metrics),
      socket_(listen_at(address)),
      thread_([this](const std::stop_token& stop) { serve(stop); }) {}

MetricsListener::~MetricsListener() {
  thread_.request_stop();
  ::shutdown(socket_, SHUT_RDWR);  // ends accept()
  thread_.join();
  ::close(socket_);
}

void MetricsListener::serve(const std::stop_token& stop) const {
  while (!stop.stop_requested()) {
    const int client = ::accept4(socket_, nullptr, nullptr, SOCK_CLOEXEC);
    if (client < 0) {
      // For example, no descriptor is free.
      if (!stop.stop_requested()) std::this_thread::sleep_for(limits::kExportRetry);
      continue;
    }
    if (const std::string head = read_request_head(client); !head.empty()) {
      // One send() is enough: the response fits into the socket's buffer.
      const std::string response = response_to(head, metrics_);
      (void)::send(client, response.data(), response.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    }
    ::close(client);
  }
}

}  // namespace patronus::ctl::postgres
