// Limits on the connections and memory that one client can use, so that others aren't affected.
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "io/auth/openssl_crypto.h"
#include "io/driver/driver.h"
#include "io/limits.h"
#include "tests/io/driver/idle_ports.h"

namespace patronus::driver_clients_test {
namespace {

using namespace std::chrono_literals;

const std::string kFlood = "192.0.2.66";

// A node that bootstraps its cluster alone. Clients read everything that is sent to them, unless they are in
// `stuck`.
class Served : private test::IdlePorts {
 public:
  explicit Served(ClientLimits clients) {
    DriverOptions options;
    options.boot.id = "a";
    options.boot.incarnation = Incarnation{7};
    options.boot.peer_address = "10.0.0.1:7443";
    options.boot.api_address = "10.0.0.1:8443";
    options.boot.election_timeout = 1s;
    options.boot.heartbeat_interval = 100ms;
    options.boot.founding_nodes = 1;
    options.boot.seed = 1;
    options.request_timeout = 1s;
    options.crypto = std::make_unique<auth::OpensslCrypto>("a cluster secret of enough bytes");
    options.clients = clients;
    driver_ = std::make_unique<Driver>(std::move(options), static_cast<Ports&>(*this));
    driver_->start();
    for (int i = 0; i < 100; ++i) pass(100ms);
  }

  ConnId connect(const std::string& ip) {
    const ConnId conn = driver_->accepted(ListenPort::kHttp, {ip, true});
    open_.insert(conn);
    keep_up();
    return conn;
  }
  // Returns what the node has sent on this connection since the last call.
  std::string send(ConnId conn, const std::string& bytes) {
    driver_->received(conn, bytes);
    keep_up();
    return std::exchange(output_[conn], {});
  }
  std::string get(ConnId conn, const std::string& path) {
    return send(conn, "GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n");
  }
  bool is_open(ConnId conn) const { return open_.contains(conn); }
  void pass(Duration time) {
    now_.mono = now_.mono + time;
    driver_->wake();
    keep_up();
  }
  void set_descriptors(double open, double most) {
    ProcessFigures figures;
    figures.open_fds = open;
    figures.max_fds = most;
    driver_->set_process_figures(figures);
  }
  void drain(Duration grace) { driver_->drain(grace); }
  std::set<ConnId> stuck;  // these read nothing
  bool has_stopped = false;

 private:
  void keep_up() {
    driver_->flush();
    while (std::exchange(writes_, false)) {
      driver_->log_written(1ms);
      driver_->flush();
    }
  }

  Now now() override { return now_; }
  size_t write(ConnId conn, std::string&& bytes) override {
    output_[conn] += bytes;
    return stuck.contains(conn) ? 0 : bytes.size();
  }
  void close(ConnId conn) override { open_.erase(conn); }
  void drained() override { has_stopped = true; }
  void write_log(wal::Write&&) override { writes_ = true; }

  Now now_{Instant{1'000'000'000}, WallTime{1'700'000'000'000}};
  std::map<ConnId, std::string> output_;
  std::set<ConnId> open_;
  bool writes_ = false;
  std::unique_ptr<Driver> driver_;
};

TEST(DriverClients, AClientWithTooManyConnectionsLosesItsOwn) {
  Served node({.connections = 20});
  const ConnId other = node.connect("192.0.2.1");
  EXPECT_EQ(node.get(other, "/health/ready?verbose").find("connections"), std::string::npos);
  for (int i = 0; i < 100; ++i) node.connect(kFlood);
  EXPECT_TRUE(node.is_open(other));
  const ConnId newcomer = node.connect("192.0.2.2");
  EXPECT_TRUE(node.get(newcomer, "/health/live").starts_with("HTTP/1.1 200 "));
  const std::string ready = node.get(other, "/health/ready?verbose");
  EXPECT_TRUE(ready.starts_with("HTTP/1.1 200 ")) << "whoever is served is served well: " << ready;
  EXPECT_NE(ready.find("all 20 connections for clients are in use"), std::string::npos) << ready;
  node.pass(limits::kShortageShown);
  node.pass(1s);
  EXPECT_EQ(node.get(newcomer, "/health/ready?verbose").find("in use"), std::string::npos);
}

TEST(DriverClients, BodiesWithoutPermissionAreRefusedEarly) {
  Served node({});
  const auto begin = [&](const std::string& head) {
    const ConnId conn = node.connect(kFlood);
    std::string answer = node.send(conn, head + " HTTP/1.1\r\nHost: h\r\nContent-Length: 1000000\r\n\r\nx");
    EXPECT_NE(answer.find("Connection: close\r\n"), std::string::npos) << answer;
    EXPECT_NE(answer.find("X-Request-Id: "), std::string::npos) << answer;
    EXPECT_FALSE(node.is_open(conn));
    return answer.substr(0, 12);
  };
  EXPECT_EQ(begin("PUT /api/v1/state/a/b"), "HTTP/1.1 401");
  EXPECT_EQ(begin("PUT /api/v1/state/a/b?x=1"), "HTTP/1.1 401");
  EXPECT_EQ(begin("POST /api/v1/auth/login"), "HTTP/1.1 413");
  EXPECT_EQ(begin("POST /nowhere"), "HTTP/1.1 404");
  EXPECT_EQ(begin("POST /health"), "HTTP/1.1 405");
  EXPECT_EQ(begin("GET /health"), "HTTP/1.1 413");
}

TEST(DriverClients, TheClientWithTheMostUnfinishedBodiesLosesThem) {
  constexpr size_t kBody = 10'000;
  const std::string unfinished =
      "POST /api/v1/auth/refresh HTTP/1.1\r\nHost: h\r\nContent-Length: 16000\r\n\r\n" +
      std::string(kBody, ' ');
  Served node({.input_bytes = 20 * kBody});
  const ConnId other = node.connect("192.0.2.1");
  EXPECT_EQ(node.send(other, unfinished), "");
  ConnId first = 0;
  for (int i = 0; i < 100; ++i) {
    const ConnId conn = node.connect(kFlood);
    if (first == 0) first = conn;
    node.send(conn, unfinished);
  }
  EXPECT_FALSE(node.is_open(first)) << "the oldest of his goes first";
  EXPECT_TRUE(node.is_open(other));
  EXPECT_TRUE(node.send(other, std::string(6'000, ' ')).starts_with("HTTP/1.1 4"))
      << "it is heard to its end";
  EXPECT_NE(node.get(other, "/health/ready?verbose").find("have not arrived in full"), std::string::npos);
}

// Through a proxy, all clients have the same source address.
TEST(DriverClients, ClientsBehindAProxyAreDistinguished) {
  const auto unfinished = [](const std::string& client) {
    return "POST /api/v1/auth/login HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: " + client +
           "\r\nContent-Length: 16000\r\n\r\n" + std::string(10'000, ' ');
  };
  Served node({.input_bytes = 200'000});
  const ConnId other = node.connect("127.0.0.1");
  node.send(other, unfinished("192.0.2.1"));
  for (int i = 0; i < 100; ++i) node.send(node.connect("127.0.0.1"), unfinished(kFlood));
  EXPECT_TRUE(node.is_open(other));
}

TEST(DriverClients, AClientThatReadsNothingLosesItsResponses) {
  Served node({.unwritten_bytes = 200'000});
  const ConnId other = node.connect("192.0.2.1");
  node.stuck.insert(other);
  EXPECT_NE(node.get(other, "/api/v1/openapi.json"), "");
  for (int i = 0; i < 100; ++i) {
    const ConnId conn = node.connect(kFlood);
    node.stuck.insert(conn);
    node.get(conn, "/api/v1/openapi.json");
  }
  EXPECT_TRUE(node.is_open(other));
  EXPECT_TRUE(node.get(node.connect("192.0.2.2"), "/health").starts_with("HTTP/1.1 200 "));
}

TEST(DriverClients, TooManyOpenFilesAreReported) {
  Served node({});
  const ConnId conn = node.connect("192.0.2.1");
  node.set_descriptors(1'020, 1'024);
  const std::string ready = node.get(conn, "/health/ready?verbose");
  EXPECT_TRUE(ready.starts_with("HTTP/1.1 200 ")) << ready;
  EXPECT_NE(ready.find("1020 of 1024 files"), std::string::npos) << ready;
  node.set_descriptors(100, 1'024);
  EXPECT_EQ(node.get(conn, "/health/ready?verbose").find("1024 files"), std::string::npos);
}

TEST(DriverClients, NeitherAnUnfinishedRequestNorASecondSignalKeepsANodeFromStopping) {
  for (const bool has_request : {false, true}) {
    Served node({});
    node.drain(3s);
    node.pass(2900ms);
    EXPECT_FALSE(node.has_stopped) << "its load balancer may not know yet";
    if (has_request)
      node.send(node.connect(kFlood),
                "POST /api/v1/auth/refresh HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\n{");
    node.drain(1h);
    node.pass(100ms + limits::kDrainCheckpointPatience);
    EXPECT_EQ(node.has_stopped, !has_request);
    node.pass(limits::kDrainTimeout);
    EXPECT_TRUE(node.has_stopped);
  }
}

}  // namespace
}  // namespace patronus::driver_clients_test
