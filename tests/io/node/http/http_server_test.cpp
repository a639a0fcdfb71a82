// How the server handles a request's headers, and which headers every response has, over complete
// connections.
#include "io/node/http/http_server.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/node/limits.h"
#include "io/node/operations/relay.h"
#include "io/protocols/auth/tokens/jwt.h"
#include "io/protocols/auth/tokens/key_ring.h"
#include "io/services/services.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/node/idle_ports.h"

namespace patronus::http_server_test {
namespace {

using test::LoneNode;

constexpr int64_t kHourMs = 3'600'000;

struct Wire : test::IdlePorts {
  size_t write(ConnId, std::string&& bytes) override {
    output += bytes;
    return bytes.size();
  }
  void log(const Notice& notice) override {
    if (notice.kind == NoticeKind::kLoginFailed) failed_logins.push_back(notice.text);
    if (notice.kind == NoticeKind::kFailed || notice.kind == NoticeKind::kSlow)
      failures.push_back(notice.x_request_id + ": " + notice.text);
  }

  std::string output;
  std::vector<std::string> failed_logins;
  std::vector<std::string> failures;
};

class HttpServerTest : public ::testing::Test, private Dispatcher::Listener, private Gateway::Core {
 protected:
  HttpServerTest() {
    table_.trust(services_.settings.values().trusted_proxies);
    auth::KeyRing keys(crypto_);
    EXPECT_EQ(write(keys.make_key((*node_).store().accounts())), Outcome::kOk);
    EXPECT_EQ(write(CreateUserOp{"u", "u@example.org", "U", UserRole::kAdmin, "stored", false}),
              Outcome::kOk);
    EXPECT_EQ(write(OpenSessionOp{"s", "u", 1, kHourMs, kHourMs, "", ""}), Outcome::kOk);
    const auth::KeyRing::Signer* signer = keys.signer((*node_).store().accounts());
    const int64_t now = (*node_).cluster_stamp(node_.now()).wall_ms / 1000;
    token_ = auth::sign_token({LoneNode::kCluster.hex(), "u", "s", now, now + 60, "admin", 1}, signer->kid,
                              signer->private_key, crypto_);
    server_.accept(kConn, {"192.0.2.7", true}, node_.now());
  }

  Outcome write(AccountOp op) { return node_.write(std::move(op)).value().outcome; }

  // Returns the complete response. Requests to the core get `read` as their result.
  std::string ask(const std::string& line, const std::string& headers = {}, const std::string& body = {},
                  const ReadResult& read = {}) {
    wire_.output.clear();
    server_.received(kConn,
                     line + " HTTP/1.1\r\nHost:\r\nAuthorization: Bearer " + token_ + "\r\n" + headers +
                         "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body,
                     node_.now());
    if (asked_) gateway_.answered(*asked_, read, node_.now());
    asked_.reset();
    flush();
    return wire_.output;
  }
  static int status(const std::string& response) { return std::stoi(response.substr(9, 3)); }
  static bool has(const std::string& response, std::string_view text) {
    return response.find(text) != std::string::npos;
  }

 private:
  bool hash_password(auth::PasswordJob&& job) override {
    hashing_ = job.id;
    return true;
  }
  void on_request(CoreRequest&& request) override {
    if (const auto* read = std::get_if<ClientRead>(&request)) asked_ = read->request;
    if (const auto* write = std::get_if<ClientWrite>(&request)) writes_.push_back(write->request);
  }
  Status node_status() const override { return {}; }
  void on_session_used(const std::string&) override {}
  void share_login_failure(LoginFailed&&) override {}
  void hurry_copies() override {}
  bool drain_for_operator(bool, const std::string&) override { return true; }
  bool make_snapshot(uint64_t) override { return false; }
  bool query_snapshots(SnapshotQuery&&) override { return false; }
  RecoveryInfo recovery_info() const override { return {}; }
  void force_new_cluster() override {}
  NodeId leader_id() const override { return "a"; }
  Index applied_index() const override { return Index{9}; }
  ProcessFigures process_figures() const override { return {}; }
  bool relay(const NodeId& to, std::string_view bytes) override {
    relayed_.emplace_back(to, bytes);
    return true;
  }

 protected:
  void flush() {
    server_.prepare(node_.now());
    dispatcher_.serve(node_.now());
    server_.flush(node_.now());
  }

  static constexpr ConnId kConn{1};
  LoneNode node_;
  auth::ClusterSecrets crypto_{sim::sim_secrets({"secret"}, 1)};
  Metrics metrics_;
  Wire wire_;
  Gateway gateway_{{std::chrono::seconds(1)}, *node_, crypto_, *this};
  api::Services services_{{"a", "1"}, *node_, gateway_, crypto_, wire_, *this, metrics_};
  ConnectionTable table_{{}, wire_, metrics_};
  activity::Activity activity_{gateway_, node_.now()};
  Dispatcher dispatcher_{services_.view, services_, table_, activity_, *this};
  HttpServer server_{services_.view, table_, dispatcher_};
  std::string token_;
  std::optional<RequestId> asked_;
  std::vector<RequestId> writes_;
  uint64_t hashing_ = 0;
  std::vector<std::pair<NodeId, std::string>> relayed_;
};

ReadResult found(const std::string& value) {
  ReadResult read;
  read.record = Record{Blob(value), "text/plain", Index{5}, Index{5}, 1};
  return read;
}

TEST_F(HttpServerTest, OnlyWhatIsPublicMayBeKept) {
  const std::string value = ask("GET /api/v1/state/app/key", "", "", found("secret"));
  EXPECT_TRUE(value.ends_with("secret"));
  for (const std::string& response :
       {value, ask("GET /health"), ask("GET /api/v1/state/app/key"), ask("GET /none")})
    EXPECT_TRUE(has(response, "Cache-Control: no-store\r\n")) << response;
  const std::string keys = ask("GET /.well-known/jwks.json");
  EXPECT_TRUE(has(keys, "Cache-Control: public") && !has(keys, "no-store")) << keys;
}

TEST_F(HttpServerTest, AReadSaysWhetherTheClientHasIt) {
  const std::string fresh =
      ask("GET /api/v1/state/app/key", "If-None-Match: \"4\", W/\"5\"\r\n", "", found("value"));
  EXPECT_EQ(status(fresh), 304);
  EXPECT_TRUE(has(fresh, "ETag: \"5\"") && fresh.ends_with("\r\n\r\n")) << fresh;
  EXPECT_EQ(status(ask("GET /api/v1/state/app/key", "If-None-Match: \"4\"\r\n", "", found("value"))), 200);
  EXPECT_EQ(status(ask("GET /api/v1/state/app/key", "If-Match: \"4\"\r\n", "", found("value"))), 412);
}

// curl -C 4 -T sends the rest of a file in this way.
TEST_F(HttpServerTest, APartIsNotStoredAsTheWhole) {
  EXPECT_EQ(status(ask("PUT /api/v1/state/app/key", "Content-Range: bytes 4-6/7\r\n", "567")), 400);
  const std::string packed = ask("PUT /api/v1/state/app/key", "Content-Encoding: gzip\r\n", "567");
  EXPECT_EQ(status(packed), 415);
  EXPECT_TRUE(has(packed, "Accept-Encoding: identity\r\n"));
}

TEST_F(HttpServerTest, ACursorNeedsNoEscapes) {
  for (const char* key : {"\xc2\xbe>?\xc3\xbf~", "\xc3\xbf"})
    ASSERT_TRUE(node_.write(PutOp{"app", key, Blob("x"), "", {}}));
  EXPECT_TRUE(has(ask("GET /api/v1/state/app?limit=1", "", "", ReadResult{}), "\"cursor\":\"wr4-P8O_fg\""));
}

TEST_F(HttpServerTest, WhatCannotBeServedIsLoggedWithItsId) {
  ReadResult nobody;
  nobody.failure = ReadFailure::kNoLeader;
  EXPECT_EQ(status(ask("GET /api/v1/state/app/key", "X-Request-Id: r-1\r\n", "", nobody)), 503);
  EXPECT_EQ(
      wire_.failures,
      std::vector<std::string>{
          "r-1: GET /api/v1/state/{namespace}/{key} returned 503 no_leader after 0 ms; a is the leader"});
  for (size_t i = 0; i < 2 * limits::kFailuresToldPerSecond; ++i)
    (void)ask("GET /api/v1/state/app/key", "", "", nobody);
  EXPECT_EQ(wire_.failures.size(), limits::kFailuresToldPerSecond) << "no more within a second";
  (void)ask("GET /api/v1/state/app/none");
  EXPECT_EQ(wire_.failures.size(), limits::kFailuresToldPerSecond);
  node_.pass(std::chrono::seconds(1));
  (void)ask("GET /api/v1/state/app/key", "", "", nobody);
  EXPECT_EQ(wire_.failures.size(), limits::kFailuresToldPerSecond + 1);
}

TEST_F(HttpServerTest, ASlowWriteIsLoggedWithItsId) {
  for (const char* id : {"fast", "slow"}) {
    (void)ask("PUT /api/v1/state/app/key", "X-Request-Id: " + std::string(id) + "\r\n", "value");
    ASSERT_FALSE(writes_.empty());
    node_.pass(limits::kSlowWrite - std::chrono::milliseconds(id == std::string("slow") ? 0 : 1));
    gateway_.answered(writes_.back(), WriteResult{}, node_.now());
    flush();
  }
  ASSERT_EQ(wire_.failures.size(), 1U) << "a line for each write would cost too much";
  EXPECT_TRUE(wire_.failures[0].starts_with("slow: PUT /api/v1/state/{namespace}/{key} returned 200 after "))
      << wire_.failures[0];
}

TEST_F(HttpServerTest, ASlowReadAndARefusalOfTheClientsMistakeAreNotLogged) {
  server_.received(
      kConn, "GET /api/v1/state/app/key HTTP/1.1\r\nHost:\r\nAuthorization: Bearer " + token_ + "\r\n\r\n",
      node_.now());
  node_.pass(limits::kSlowWrite);
  gateway_.answered(asked_.value(), ReadResult{}, node_.now());
  flush();
  EXPECT_EQ(status(wire_.output), 404);
  EXPECT_TRUE(wire_.failures.empty());
}

TEST_F(HttpServerTest, EachLoadBalancerTellsWhenItsCertificateEnds) {
  const std::string header = "X-Patronus-Certificate-End: 270131120000Z\r\n";
  (void)ask("POST /api/v1/auth/login", header, "{}");
  EXPECT_TRUE(metrics_.balancer_certificates.empty()) << "anybody could say that";
  ConnId conn = kConn;
  const auto say = [&](const std::string& text, const std::string& balancer = "127.0.0.1") {
    server_.accept(++conn, {balancer, true}, node_.now());
    server_.received(conn,
                     "POST /api/v1/auth/login HTTP/1.1\r\nHost:\r\n" + text + "Content-Length: 2\r\n\r\n{}",
                     node_.now());
    flush();
  };
  for (const char* wrong :
       {"", "2701311200Z", "271331120000Z", "270229235958Z", "27013112000xZ", "2701311200000"})
    say("X-Patronus-Certificate-End: " + std::string(wrong) + "\r\n");
  server_.accept(++conn, {"127.0.0.1", true}, node_.now());
  server_.received(conn, "GET /health HTTP/1.1\r\nHost:\r\n" + header + "\r\n", node_.now());
  EXPECT_TRUE(metrics_.balancer_certificates.empty()) << "reads don't count";
  say("X-Patronus-Certificate-End: 280229235958Z\r\n");
  EXPECT_TRUE(has(ask("GET /metrics"), "} 1835481598\n"));
  say(header);
  const std::string first = "patronus_balancer_cert_not_after_timestamp_seconds{balancer=\"127.0.0.1\"} ";
  EXPECT_TRUE(has(ask("GET /metrics"), first + "1801396800\n"));

  node_.pass(limits::kBalancerKept);
  say("X-Patronus-Certificate-End: 280131120000Z\r\n", "::1");
  EXPECT_EQ(metrics_.balancer_certificates.size(), 2U);
  EXPECT_TRUE(has(ask("GET /metrics"), first)) << "another one has spoken since";
  node_.pass(std::chrono::seconds(1));
  const std::string later = ask("GET /metrics");
  EXPECT_FALSE(has(later, first)) << "it may have been removed";
  EXPECT_TRUE(has(later, "{balancer=\"::1\"} 1832932800\n"));

  for (size_t i = 1; i < limits::kBalancersMax; ++i)
    metrics_.balancer_certificates["10.0.0." + std::to_string(i)] = {0, node_.now().mono};
  say(header);
  EXPECT_EQ(metrics_.balancer_certificates.size(), limits::kBalancersMax);
  EXPECT_FALSE(metrics_.balancer_certificates.contains("::1")) << "the longest silent";
}

TEST_F(HttpServerTest, AFailedLoginIsLogged) {
  const std::string body = R"({"email":"u@example.org","password":"wrong"})";
  (void)ask("POST /api/v1/auth/login", "Content-Type: application/json\r\n", body);
  ASSERT_NE(hashing_, 0U);
  dispatcher_.password_done({hashing_, auth::PasswordOutcome::kDiffers, {}}, node_.now());
  flush();
  EXPECT_EQ(status(wire_.output), 401);
  EXPECT_EQ(wire_.failed_logins,
            std::vector<std::string>{"login for u@example.org from 192.0.2.7 failed: incorrect password"});
}

TEST_F(HttpServerTest, ARequestNamesThisNodeOrAnotherMember) {
  const std::string own = ask("GET /api/v1/backup/status?node=a");
  EXPECT_EQ(status(own), 200);
  const std::string unknown = ask("GET /api/v1/backup/status?node=z");
  EXPECT_EQ(status(unknown), 404);
  EXPECT_TRUE(has(unknown, "\"unknown_node\""));
  EXPECT_EQ(status(ask("GET /api/v1/sites?node=a")), 400) << "no route about one node";
}

TEST_F(HttpServerTest, AnswersWhomAnotherNodeHasIdentified) {
  const auto answer_to = [&](const std::string& method, const std::string& target, UserRole role) {
    http::Request request;
    request.method_name = method;
    request.target = target;
    relayed_.clear();
    dispatcher_.relayed("b", api::encode_relayed(api::RelayedRequest{5, "t", request, Caller{"v", "", role}}),
                        node_.now());
    const auto message = relayed_.size() == 1 && relayed_[0].first == "b"
                             ? api::decode_relayed(relayed_[0].second)
                             : std::nullopt;
    const auto* response = message ? std::get_if<api::RelayedResponse>(&*message) : nullptr;
    return response != nullptr && response->ticket == 5 ? response->response.status : 0;
  };
  EXPECT_EQ(answer_to("GET", "/api/v1/backup/status?node=a", UserRole::kViewer), 200);
  EXPECT_EQ(answer_to("POST", "/api/v1/backup/now?node=a", UserRole::kViewer), 403);
  EXPECT_EQ(answer_to("GET", "/metrics?node=a", UserRole::kViewer), 200);
}

}  // namespace
}  // namespace patronus::http_server_test
