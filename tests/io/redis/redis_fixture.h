// A Redis server on top of a node that leads alone, with a client that is authenticated as an operator.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/state/accounts/api_token.h"
#include "io/auth/api_token_text.h"
#include "io/redis/server.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/driver/idle_ports.h"

namespace patronus::redis::fixture {

inline constexpr ConnId kConn{1};
inline const std::string kNil = "$-1\r\n";
inline const std::string kOk = "+OK\r\n";

inline std::string number(int64_t value) { return ":" + std::to_string(value) + "\r\n"; }
inline std::string text(const std::string& value) {
  return "$" + std::to_string(value.size()) + "\r\n" + value + "\r\n";
}
inline std::string error(const std::string& what) { return "-" + what + "\r\n"; }

class RedisFixture : public ::testing::Test, private Gateway::Core, private test::IdlePorts {
 protected:
  RedisFixture() {
    secret_ = make_token("app", UserRole::kOperator);
    connect(kConn);
    EXPECT_EQ(say("AUTH app " + secret_), kOk);
  }

  std::string make_token(const std::string& name, UserRole role, std::vector<std::string> namespaces = {},
                         const std::string& own_databases = "") {
    const std::string secret = auth::new_api_token(crypto_);
    const std::string key = auth::api_token_id(secret, crypto_);
    const ApiToken token{name, role, std::move(namespaces), 0, 0, "u", own_databases};
    EXPECT_TRUE(node_.write(
        BatchOp{std::string(kApiTokenNamespace), {}, {{StepKind::kPut, key, Blob(encode(token)), ""}}, {}}));
    return secret;
  }
  void revoke(const std::string& secret) {
    (void)node_.write(BatchOp{std::string(kApiTokenNamespace),
                              {},
                              {{StepKind::kDelete, auth::api_token_id(secret, crypto_), {}, ""}},
                              {}});
  }
  void connect(ConnId conn) { server_.accept(conn, {"192.0.2.7", true}); }

  // Sends lines as people type them, and returns all replies.
  std::string say(const std::string& lines, ConnId conn = kConn) { return send(lines + "\r\n", conn); }
  std::string send(const std::string& bytes, ConnId conn = kConn) {
    server_.received(conn, bytes, node_.now());
    do {
      std::vector<CoreRequest> asked = std::exchange(asked_, {});
      for (CoreRequest& request : asked) answer(std::move(request));
      server_.flush(node_.now());
    } while (!asked_.empty() || server_.deadline() == Instant{});
    return std::exchange(output_[conn], {});
  }

 private:
  void on_session_used(const std::string&) override {}
  void on_request(CoreRequest&& request) override { asked_.push_back(std::move(request)); }
  void answer(CoreRequest&& request) {
    ++core_requests_;
    if (auto* write = std::get_if<ClientWrite>(&request)) {
      gateway_.answered(write->request, failure_ ? *failure_ : node_.write(std::move(write->op)).value(),
                        node_.now());
    } else if (const auto* read = std::get_if<ClientRead>(&request)) {
      consistency_ = read->consistency;
      ReadResult result;
      result.lease_ms = (*node_).cluster_stamp(node_.now()).lease_ms;
      if (failure_) result.failure = ReadFailure::kNoLeader;
      gateway_.answered(read->request, result, node_.now());
    }
  }
  size_t write(ConnId conn, std::string&& bytes) override {
    output_[conn] += bytes;
    return bytes.size();
  }
  void close(ConnId conn) override { closed_.push_back(conn); }
  Now now() override { return node_.now(); }

 protected:
  test::LoneNode node_;
  sim::SimCrypto crypto_{"secret", 1};
  Metrics metrics_;
  Gateway gateway_{{std::chrono::seconds(1)}, *node_, crypto_, *this};
  Server server_{{"1"}, gateway_, *this, metrics_};
  std::string secret_;
  std::map<ConnId, std::string> output_;
  std::vector<ConnId> closed_;
  std::vector<CoreRequest> asked_;
  std::optional<WriteResult> failure_;
  size_t core_requests_ = 0;
  std::optional<Consistency> consistency_;  // of the last read
};

}  // namespace patronus::redis::fixture
