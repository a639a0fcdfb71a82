// Limits on the connections and memory that one client can use, so that others aren't affected.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/base/limits.h"
#include "io/node/limits.h"
#include "tests/io/programs/driver/served.h"

namespace patronus::driver_clients_test {
namespace {

using namespace std::chrono_literals;
using test::Served;

const std::string kFlood = "192.0.2.66";

TEST(DriverClients, AClientWithTooManyConnectionsLosesItsOwn) {
  Served node({.http = {20, SIZE_MAX, SIZE_MAX}});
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

// All addresses of an IPv6 network count as one client, and a proxy may have more connections than a client.
TEST(DriverClients, AClientLosesTheIdleConnectionThatItUsedLongestAgo) {
  Served node({.http = {8, SIZE_MAX, SIZE_MAX}});
  std::vector<ConnId> kept;
  for (int i = 0; i < 5; ++i) kept.push_back(node.connect("127.0.0.1"));
  const ConnId waiting = node.connect("2001:db8:1:2::3");
  EXPECT_EQ(node.send(waiting, Served::head("GET /api/v1/state/a/b?min_revision=999", node.bearer())), "");
  const ConnId used = node.connect("2001:db8:1:2:9::4");
  const ConnId idle = node.connect("2001:db8:1:2:9::5");
  node.get(used, "/health");
  EXPECT_TRUE(node.is_open(idle));
  kept.insert(kept.end(), {waiting, used, node.connect("192.0.2.2")});
  EXPECT_FALSE(node.is_open(idle));
  for (const ConnId conn : kept) EXPECT_TRUE(node.is_open(conn)) << conn;
  node.pass(2s);
  EXPECT_TRUE(node.read(waiting).starts_with("HTTP/1.1 503 "));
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
  Served node({.http = {SIZE_MAX, 20 * kBody, SIZE_MAX}});
  const ConnId other = node.connect("192.0.2.1");
  EXPECT_EQ(node.send(other, unfinished), "");
  ConnId first = 0;
  for (int i = 0; i < 100; ++i) {
    const ConnId conn = node.connect(kFlood);
    if (first == 0) first = conn;
    node.send(conn, unfinished);
    EXPECT_LE(node->kept().http_bytes, 20 * kBody);
    EXPECT_TRUE(i < 20 || node->kept().http_bytes > 12 * kBody) << "only a few go at a time";
  }
  EXPECT_FALSE(node.is_open(first)) << "the oldest of his goes first";
  EXPECT_TRUE(node.is_open(other));
  EXPECT_TRUE(node.send(other, std::string(6'000, ' ')).starts_with("HTTP/1.1 4"))
      << "it is heard to its end";
  EXPECT_NE(node.get(other, "/health/ready?verbose").find("are incomplete or queued"), std::string::npos);
}

// Through a proxy, all clients have the same source address.
TEST(DriverClients, ClientsBehindAProxyAreDistinguished) {
  const auto unfinished = [](const std::string& client) {
    return "POST /api/v1/auth/login HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: " + client +
           "\r\nContent-Length: 16000\r\n\r\n" + std::string(10'000, ' ');
  };
  Served node({.http = {SIZE_MAX, 200'000, SIZE_MAX}});
  const ConnId other = node.connect("127.0.0.1");
  node.send(other, unfinished("192.0.2.1"));
  for (int i = 0; i < 100; ++i) node.send(node.connect("127.0.0.1"), unfinished(kFlood));
  EXPECT_TRUE(node.is_open(other));
}

TEST(DriverClients, AClientThatReadsNothingLosesItsResponses) {
  Served unlimited({});
  const size_t size = unlimited.get(unlimited.connect(kFlood), "/api/v1/openapi.json").size();
  Served node({.http = {SIZE_MAX, SIZE_MAX, 8 * size}});
  const ConnId other = node.connect("192.0.2.1");
  node.stuck.insert(other);
  EXPECT_NE(node.get(other, "/api/v1/openapi.json"), "");
  for (int i = 0; i < 100; ++i) {
    const ConnId conn = node.connect(kFlood);
    node.stuck.insert(conn);
    node.get(conn, "/api/v1/openapi.json");
    EXPECT_LE(node->kept().http_bytes, 8 * size);
    EXPECT_TRUE(i < 8 || node->kept().http_bytes > 5 * size) << "only a few go at a time";
  }
  EXPECT_TRUE(node.is_open(other));
  EXPECT_TRUE(node.get(node.connect("192.0.2.2"), "/health").starts_with("HTTP/1.1 200 "));
}

TEST(DriverClients, ASlowReaderGetsOneResponseAtATime) {
  Served node({});
  const ConnId slow = node.connect(kFlood);
  node.stuck.insert(slow);
  const std::string request = Served::head("GET /api/v1/openapi.json");
  const size_t size = node.send(slow, request + request + request).size();
  EXPECT_TRUE(node.get(node.connect("192.0.2.1"), "/health").starts_with("HTTP/1.1 200 "));
  EXPECT_LT(node->kept().http_bytes, size + 1'000);
  EXPECT_EQ(node.read(slow), "");
  for (const size_t next : {size, size, size_t{0}}) EXPECT_EQ(node.read(slow).size(), next);
}

TEST(DriverClients, ASlowWatchTakesLittleMemoryAndLacksNothing) {
  Served node({});
  const std::string bearer = node.bearer();
  const ConnId watch = node.connect(kFlood);
  node.send(watch, Served::head("GET /api/v1/state/a/watch", bearer));
  node.stuck.insert(watch);
  const std::string put = Served::head("PUT /api/v1/state/a/b", bearer + "Content-Length: 4000\r\n");
  const auto value = [](int i) { return std::to_string(1'000 + i) + std::string(3'996, 'w'); };
  for (int i = 0; i < 60; ++i) node.send(node.connect("192.0.2.1"), put + value(i));
  EXPECT_LT(node->kept().http_bytes, 2 * limits::kStreamUnwrittenMax);
  std::string heard;
  for (int i = 0; i < 60; ++i) heard += node.read(watch);
  size_t at = 0;
  for (int i = 0; i < 60; ++i) ASSERT_NE(at = heard.find(value(i), at), std::string::npos) << i;
}

// Later rounds have the same quota. In the first, the clients leave before their responses.
TEST(DriverClients, OneUsersPendingWritesTakeHalfOfTheMemoryForWrites) {
  Served node({.write_bytes = 65'000});
  const std::string greedy = node.bearer();
  const std::string other = node.bearer();
  const auto put = [&](ConnId conn, const std::string& bearer) {
    const std::string head = Served::head("PUT /api/v1/state/a/b", bearer + "Content-Length: 10000\r\n");
    return node.send(conn, head + std::string(10'000, 'v')).substr(0, 12);
  };
  for (int round = 0; round < 3; ++round) {
    node.holds_log = true;
    // Three are pending, and thirteen wait.
    for (int i = 0; i <= 16; ++i) {
      const char* response = i < 16 ? "" : "HTTP/1.1 429";
      const ConnId conn = node.connect(kFlood);
      EXPECT_EQ(put(conn, greedy), response) << round;
      if (round == 0) node->ended(conn, LinkEnd::kEndOfFile);
    }
    const ConnId conn = node.connect(kFlood);
    EXPECT_EQ(put(conn, other), "");
    const Index before = node->node().store().applied();
    EXPECT_EQ(node->node().unanswered(), 4U);
    node.holds_log = false;
    node.pass(1ms);
    EXPECT_TRUE(node.read(conn).starts_with("HTTP/1.1 20"));
    node.pass(10ms);
    EXPECT_EQ(node->node().store().applied().value - before.value, round == 0 ? 4U : 17U);
  }
}

TEST(DriverClients, OnlyConnectionsWithoutProgressTimeOut) {
  struct Idler {
    std::string first, each_second;
    int seconds;           // until the node closes the connection; 0: it doesn't
    std::string response;  // to that
    bool reads = true;
    ConnId conn = 0;
  };
  Served node({});
  const std::string health = Served::head("GET /health");
  Idler idlers[] = {
      {"", "", 10, ""},
      {"GET /health", "a", 10, "HTTP/1.1 408"},
      {Served::head("POST /api/v1/auth/login", "Content-Length: 999\r\n"), " ", 30, "HTTP/1.1 408"},
      {health, "", 30, "", false},
      {health, "", 75, ""},
      {health, health, 0, ""},
      {Served::head("GET /api/v1/state/a/watch", node.bearer()), "", 0, ""}};
  for (Idler& one : idlers) {
    one.conn = node.connect(kFlood);
    if (!one.reads) node.stuck.insert(one.conn);
    node.send(one.conn, one.first);
  }
  for (int second = 1; second <= 77; ++second) {
    node.pass(1s);
    for (const Idler& one : idlers) {
      ASSERT_EQ(node.is_open(one.conn), one.seconds == 0 || second < one.seconds) << second << one.first;
      const std::string heard = node.send(one.conn, one.each_second);
      EXPECT_TRUE(second != one.seconds || heard.substr(0, 12) == one.response) << heard;
    }
  }
}

// The client has connected, or begun its upload or its TLS handshake, when the listener closes.
TEST(DriverClients, ANodeThatStopsServesClientsThatCameInTime) {
  for (const std::string came : {"silent", "uploading", "shaking hands"}) {
    Served node({});
    const std::string put =
        Served::head("PUT /api/v1/state/a/b", node.bearer() + "Content-Length: 2\r\n") + "ab";
    const size_t begun = came == "uploading" ? put.size() - 1 : 0;
    node.finish_checkpoints();
    node->drain(3s);
    EXPECT_NE(node.get(node.connect(kFlood), "/health").find("Connection: close"), std::string::npos);
    node.pass(begun > 0 ? 1s : 2900ms);
    node.shakes_hands = came == "shaking hands";
    ConnId conn = node.shakes_hands ? 0 : node.connect(kFlood);
    if (begun > 0) node.send(conn, put.substr(0, begun));
    EXPECT_TRUE(node.listens);
    node.pass(begun > 0 ? 5s : 700ms);
    EXPECT_FALSE(node.listens || node.has_stopped) << came;
    if (std::exchange(node.shakes_hands, false)) conn = node.connect(kFlood);
    const std::string response = node.send(conn, put.substr(begun));
    EXPECT_TRUE(response.starts_with("HTTP/1.1 201 ")) << came << response;
    EXPECT_NE(response.find("Connection: close"), std::string::npos) << came;
    node.finish_checkpoints();
    node.pass(limits::kDrainCheck);
    EXPECT_TRUE(node.has_stopped && !node.is_open(conn)) << came;
  }
}

TEST(DriverClients, NeitherAnUnfinishedRequestNorASecondSignalKeepsANodeFromStopping) {
  for (const bool has_request : {false, true}) {
    Served node({});
    node->drain(3s);
    node.pass(2900ms);
    EXPECT_FALSE(node.has_stopped) << "its load balancer may not know yet";
    if (has_request)
      node.send(node.connect(kFlood),
                "POST /api/v1/auth/refresh HTTP/1.1\r\nHost: h\r\nContent-Length: 2\r\n\r\n{");
    node->drain(1h);
    node.pass(100ms + limits::kDrainCheckpointPatience);
    EXPECT_EQ(node.has_stopped, !has_request);
    node.pass(limits::kDrainTimeout);
    EXPECT_TRUE(node.has_stopped);
  }
}

}  // namespace
}  // namespace patronus::driver_clients_test
