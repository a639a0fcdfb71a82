// A Redis server on top of a node that leads alone, with a client that is authenticated as an operator.
#pragma once

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/state/accounts/api_token.h"
#include "io/protocols/auth/tokens/api_token_text.h"
#include "io/services/redis/server.h"
#include "sim/world/script_process.h"
#include "sim/world/sim_crypto.h"
#include "tests/core/node/lone_node.h"
#include "tests/io/node/idle_ports.h"

namespace patronus::redis::fixture {

inline constexpr ConnId kConn{1};
inline const std::string kNil = "$-1\r\n";
inline const std::string kOk = "+OK\r\n";

inline std::string number(int64_t value) { return ":" + std::to_string(value) + "\r\n"; }
inline std::string text(const std::string& value) {
  return "$" + std::to_string(value.size()) + "\r\n" + value + "\r\n";
}
inline std::string array(const std::vector<std::string>& replies) {
  std::string all = "*" + std::to_string(replies.size()) + "\r\n";
  for (const std::string& reply : replies) all += reply;
  return all;
}
inline std::string error(const std::string& what) { return "-" + what + "\r\n"; }

class RedisFixture : public ::testing::Test, private Gateway::Core, private test::IdlePorts {
 protected:
  explicit RedisFixture(protocol::Version version = protocol::kNewest) : node_({}, version) {
    node_.on_effect = [this](const Effect& effect) {
      if (std::holds_alternative<Announce>(effect) || std::holds_alternative<TellScripts>(effect) ||
          std::holds_alternative<Reply>(effect))
        effects_.push_back(effect);
    };
    for (int64_t database = 0; database < limits::kRedisDatabases; ++database)
      open(redis_database(kSharedRedisName, database));
    secret_ = make_token("app", UserRole::kOperator);
    system_keys_at_start_ = (*node_).store().system_keys();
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
  // To all roles.
  void open(const std::string& ns) {
    EXPECT_TRUE(node_.write(BatchOp{std::string(kSettingsNamespace),
                                    {},
                                    {{StepKind::kPut, ns, Blob(serialized(NamespaceSettings{})), ""}},
                                    {}}));
  }
  void revoke(const std::string& secret) {
    (void)node_.write(BatchOp{std::string(kApiTokenNamespace),
                              {},
                              {{StepKind::kDelete, auth::api_token_id(secret, crypto_), {}, ""}},
                              {}});
  }
  void connect(ConnId conn) { server_.accept(conn, {"192.0.2.7", true}, now()); }
  void log_in(ConnId conn, const std::string& secret = "") {
    connect(conn);
    EXPECT_EQ(say("AUTH " + (secret.empty() ? secret_ : secret), conn), kOk);
  }
  // What the client has got without asking again.
  std::string heard(ConnId conn) { return send("", conn); }
  // `serves`: the server runs meanwhile.
  void pass(Duration time, bool serves = true) {
    for (constexpr std::chrono::milliseconds kStep(50); time > Duration{0}; time -= kStep) {
      node_.pass(kStep);
      if (serves) settle();
    }
  }

  // Sends lines as people type them, and returns all replies.
  std::string say(const std::string& lines, ConnId conn = kConn) { return send(lines + "\r\n", conn); }
  std::string send(const std::string& bytes, ConnId conn = kConn) {
    server_.received(conn, bytes, node_.now());
    settle();
    return std::exchange(output_[conn], {});
  }
  void turn() {
    for (CoreRequest& request : std::exchange(asked_, {})) answer(std::move(request));
    for (; !effects_.empty(); effects_.pop_front()) perform(effects_.front());
    activity_.serve(node_.now());
    server_.flush(node_.now());
  }
  void settle() {
    do {
      turn();
    } while (!asked_.empty() || server_.deadline() <= node_.now().mono);
  }

 private:
  void on_session_used(const std::string&) override {}
  void on_request(CoreRequest&& request) override { asked_.push_back(std::move(request)); }
  void answer(CoreRequest&& request) {
    auto* write = std::get_if<ClientWrite>(&request);
    const bool is_holders = write != nullptr && std::holds_alternative<RedisHolderOp>(write->op);
    if (!is_holders) ++core_requests_;
    if (write != nullptr) {
      if (is_holders && drops_holder_writes_) return;
      failure_ ? gateway_.answered(write->request, *failure_, node_.now()) : node_.send(std::move(*write));
    } else if (const auto* read = std::get_if<ClientRead>(&request)) {
      consistency_ = read->consistency;
      ReadResult result;
      result.lease_ms = (*node_).cluster_stamp(node_.now()).lease_ms;
      if (failure_) result.failure = ReadFailure::kNoLeader;
      gateway_.answered(read->request, result, node_.now());
    }
  }
  void perform(const Effect& effect) {
    if (const auto* reply = std::get_if<Reply>(&effect))
      gateway_.answered(reply->request, reply->answer, node_.now());
    if (const auto* announce = std::get_if<Announce>(&effect)) server_.announce(announce->news, node_.now());
    const auto* tell = std::get_if<TellScripts>(&effect);
    if (tell == nullptr || scripts_hang_) return;
    ++script_messages_;
    if (during_script_) std::exchange(during_script_, nullptr)();
    for (std::string& said : scripts_[tell->process].tell(tell->message))
      node_.send(ScriptSaid{tell->process, std::move(said)});
  }
  size_t write(ConnId conn, std::string&& bytes) override {
    if (conn == stalled_) return 0;
    output_[conn] += bytes;
    return bytes.size();
  }
  void close(ConnId conn) override { closed_.push_back(conn); }
  void reset(ConnId conn) override { closed_.push_back(conn); }
  Now now() override { return node_.now(); }

  std::deque<Effect> effects_;
  std::map<uint64_t, sim::ScriptProcess> scripts_;

 protected:
  test::LoneNode node_;
  sim::SimCrypto crypto_{"secret", 1};
  Metrics metrics_;
  Gateway gateway_{{std::chrono::seconds(10)}, *node_, crypto_, *this};
  ConnectionTable table_{{}, *this, metrics_};
  activity::Activity activity_{gateway_, node_.now()};
  Server server_{{"1"}, gateway_, *this, table_, activity_, metrics_};
  std::string secret_;
  size_t system_keys_at_start_ = 0;
  std::map<ConnId, std::string> output_;
  std::vector<ConnId> closed_;
  ConnId stalled_ = 0;  // its client reads nothing
  std::vector<CoreRequest> asked_;
  std::optional<WriteResult> failure_;
  size_t core_requests_ = 0;
  std::optional<Consistency> consistency_;  // of the last read
  bool drops_holder_writes_ = false;
  bool scripts_hang_ = false;
  size_t script_messages_ = 0;           // to processes
  std::function<void()> during_script_;  // once, after the leader has read the keys for a job
};

}  // namespace patronus::redis::fixture
