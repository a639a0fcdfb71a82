// Connections to the whole server: however requests are written, split and pipelined, each is answered in
// order.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <vector>

#include "io/contract/limits.h"
#include "io/node/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::api::pipelining_test {
namespace {

using test::ApiAnswer;

constexpr const char* kKey = " /api/v1/state/app/key";

// A request without its common headers, and its response.
struct Exchange {
  std::string line;
  int status = 0;
  std::string shown = {};     // a part of the response
  std::string rest = "\r\n";  // more headers, the empty line, and the body
};

std::vector<Exchange> life_of_a_key(const std::string& value) {
  const std::string key = kKey;
  const std::string size = std::to_string(value.size());
  return {
      {"PUT" + key, 201, "", "Content-Type: image/svg+xml\r\nContent-Length: " + size + "\r\n\r\n" + value},
      {"PUT" + key, 412, "", "If-None-Match: *\r\nContent-Length: 1\r\n\r\nx"},
      {"GET http://other:8443/api/v1/state/app/%6Bey", 200, "\r\n\r\n" + value},
      {"GET" + key, 200, "Content-Type: image/svg+xml\r\n"},
      {"GET" + key, 200, "Content-Security-Policy: default-src 'none'"},  // browsers run no script in it
      {"HEAD" + key, 200, "Content-Length: " + size + "\r\n"},
      {"PUT" + key, 200, "",
       "Transfer-Encoding: Chunked\r\n\r\n002;a=b\r\nin\r\n7\r\n chunks\r\n0\r\nA:\r\n\r\n"},
      {"GET /health/live?unknown=1", 400},
      {"GET" + key, 200, "\r\n\r\nin chunks"},
      {"OPTIONS" + key, 405, "Allow: GET, HEAD, PUT, DELETE\r\n"},
      {"PROPFIND /api/v1/sites", 405, "Allow: GET, HEAD, POST\r\n"},
      {"HEAD /api/v1/auth/login", 405, "Allow: POST\r\n"},
      {"DELETE" + key, 204},
      {"GET" + key, 404}};
}

class Pipelining : public ::testing::Test {
 protected:
  std::string head(const std::string& line) const {
    const std::string login = api_.token.empty() ? "" : "Authorization: Bearer " + api_.token + "\r\n";
    return line + " HTTP/1.1\r\nHost: a\r\n" + login;
  }
  void connect() { api_.server().accept(++conn_, api_.remote, api_.node.now()); }
  // The responses since the last call. No body may contain a status line.
  std::vector<ApiAnswer> responses() {
    std::string text;
    for (int turn = 0; turn < 20; ++turn) text += api_.output(conn_);
    std::vector<ApiAnswer> all;
    for (size_t at = 0, next = 0; at < text.size(); at = next) {
      const size_t end = text.find("\r\n\r\n", at);
      next = text.find("HTTP/1.1 ", end);
      all.push_back({std::stoi(text.substr(at + 9, 3)), text.substr(at, end + 2 - at),
                     text.substr(end + 4, next - end - 4)});
    }
    return all;
  }
  void expect_common_headers(const ApiAnswer& response) {
    EXPECT_EQ(response.header("X-Patronus-Node"), "a");
    EXPECT_EQ(response.header("X-Patronus-Leader"), "a");
    EXPECT_EQ(response.header("Cache-Control"), "no-store");
    EXPECT_EQ(response.header("X-Content-Type-Options"), "nosniff");
    EXPECT_TRUE(response.header("Date").starts_with("Tue, 14 Nov 2023 22:13:2")) << "the clock of LoneNode";
    const uint64_t revision = std::stoull(response.header("X-Patronus-Revision"));
    EXPECT_LE(std::exchange(revision_, revision), revision);
    if (response.status < 400 || response.body.empty()) return;
    EXPECT_EQ(response.header("Content-Type"), "application/problem+json");
    EXPECT_EQ(response.text("status"), std::to_string(response.status));
    EXPECT_EQ(response.text("request_id"), response.header("X-Request-Id"));
  }

  test::ApiNode api_;
  ConnId conn_ = 1'000;

 private:
  uint64_t revision_ = 0;
};

TEST_F(Pipelining, EachRequestSeesWhatThoseBeforeItHaveDone) {
  std::vector<Exchange> exchanges;
  while (exchanges.size() < 2 * limits::kHttpPipelineMax) {
    for (const Exchange& step : life_of_a_key("value " + std::to_string(exchanges.size())))
      exchanges.push_back(step);
  }
  std::string text;
  for (size_t i = 0; i < exchanges.size(); ++i)
    text +=
        head(exchanges[i].line) + "X-Request-ID: \tR_" + std::to_string(i) + ".x-9 \r\n" + exchanges[i].rest;
  for (const size_t piece : {size_t{7}, size_t{900}, text.size()}) {
    connect();
    for (size_t at = 0; at < text.size(); at += piece) {
      api_.receive(conn_, text.substr(at, piece));
      api_.work();
    }
    const std::vector<ApiAnswer> all = responses();
    ASSERT_EQ(all.size(), exchanges.size());
    for (size_t i = 0; i < all.size(); ++i) {
      const std::string response = all[i].head + "\r\n" + all[i].body;
      SCOPED_TRACE(exchanges[i].line + ": " + response);
      EXPECT_EQ(all[i].status, exchanges[i].status);
      EXPECT_EQ(all[i].header("X-Request-Id"), "R_" + std::to_string(i) + ".x-9");
      EXPECT_NE(response.find(exchanges[i].shown), std::string::npos);
      EXPECT_TRUE(all[i].body.empty() || !exchanges[i].line.starts_with("HEAD"));
      expect_common_headers(all[i]);
    }
    EXPECT_TRUE(api_.server().owns(conn_));
  }
}

TEST_F(Pipelining, AClientThatSendsNoMoreGetsAllItsResponses) {
  connect();
  const size_t count = 2 * limits::kHttpPipelineMax;
  for (size_t i = 0; i < count; ++i)
    api_.receive(conn_, head(std::string("PUT") + kKey) + "Content-Length: 0\r\n\r\n");
  api_.server().end_of_input(conn_, api_.node.now());
  EXPECT_EQ(responses().size(), count);
  EXPECT_FALSE(api_.server().owns(conn_));
}

// Otherwise a request could be hidden from a load balancer that parses the text differently.
TEST_F(Pipelining, NothingBehindAMalformedOrLastRequestIsExecuted) {
  const std::string get = head("GET /health/live");
  for (const auto& [last, status] :
       {std::pair{get + "Connection: x , Close\r\n\r\n", 200},
        {"GET /health/live HTTP/1.0\r\n\r\n", 200},
        {head("BREW /") + "\r\n", 501},
        {get + "A : b\r\n\r\n", 400},
        {head("POST /api/v1/auth/login") + "Transfer-Encoding: chunked\r\n\r\n-5\r\n", 400}}) {
    SCOPED_TRACE(last);
    connect();
    api_.receive(conn_, get + "\r\n" + last + head(std::string("PUT") + kKey) + "Content-Length: 0\r\n\r\n");
    const std::vector<ApiAnswer> all = responses();
    ASSERT_EQ(all.size(), 2U);
    EXPECT_EQ(all[0].status, 200);
    EXPECT_EQ(all[1].status, status);
    EXPECT_EQ(all[1].header("Connection"), "close");
    expect_common_headers(all[1]);
    EXPECT_FALSE(api_.server().owns(conn_));
    EXPECT_EQ(api_.ask(std::string("GET") + kKey).status, 404);
  }
}

TEST_F(Pipelining, ABodyIsAskedForOnlyIfItCanBeAccepted) {
  api_.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "stored", false});
  api_.write(OpenSessionOp{"sv", "v", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  const std::string admin = api_.token;
  const std::string put = std::string("PUT") + kKey;
  constexpr size_t kSmall = limits::kAccountBodyBytesMax;
  const std::tuple<std::string, std::string, size_t, int> cases[] = {
      {put, "", kSmall + 1, 401},
      {put, api_.token_of("v", "sv", "viewer"), kSmall + 1, 403},
      {"PUT /api/v1/nothing", admin, kSmall + 1, 404},
      {"POST /health", admin, kSmall + 1, 405},
      {"GET /health", "", kSmall + 1, 413},
      {"POST /api/v1/auth/login", "", kSmall + 1, 413},
      {"POST /api/v1/auth/login", "", kSmall, 100},
      {put, admin, kSmall + 1, 100}};
  for (const auto& [line, token, size, status] : cases) {
    api_.token = token;
    connect();
    api_.receive(conn_,
                 head(line) + "Expect: 100-Continue\r\nContent-Length: " + std::to_string(size) + "\r\n\r\n");
    const ApiAnswer response = responses().at(0);
    EXPECT_EQ(response.status, status) << line;
    EXPECT_EQ(api_.server().owns(conn_), status == 100) << line;
    if (status != 100) expect_common_headers(response);
  }
  const std::string body(kSmall + 1, 'b');
  api_.receive(conn_, body);
  EXPECT_EQ(responses().at(0).status, 201);
  EXPECT_EQ(api_.ask(std::string("GET") + kKey).body, body);
}

}  // namespace
}  // namespace patronus::api::pipelining_test
