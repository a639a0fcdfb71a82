// Sends each Redis command as every kind of caller. sim/model/permissions.cpp says who must be refused; the
// table of commands only says which commands exist.
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/text.h"
#include "io/services/redis/node_commands.h"
#include "io/services/redis/server.h"
#include "sim/model/permissions.h"
#include "tests/io/services/callers.h"

namespace patronus::redis::redis_permissions_test {
namespace {

using sim::model::permits;
using sim::model::Rank;
using sim::model::Rights;
using test::TestCaller;

// In upper case. The model has one right for all subcommands of a command that the node answers itself.
std::set<std::string> commands() {
  std::set<std::string> all;
  for (const auto& [name, entry] : command_catalog()) {
    if (entry.info.run != nullptr || find_node_command(name) != nullptr) all.insert(ascii_upper(name));
  }
  all.erase("CONFIG");
  all.insert({"CONFIG|GET", "CONFIG|SET"});
  return all;
}

// A command with enough words. Rights are checked before their meaning. No pop waits for this time.
std::string line_of(std::string command) {
  if (command == "CONFIG|SET") return "CONFIG SET notify-keyspace-events Ex";
  std::vector<std::string_view> args{command};
  if (const size_t bar = command.find('|'); bar != std::string::npos) {
    command[bar] = ' ';
    args = {args[0].substr(0, bar), args[0].substr(bar + 1)};
  }
  const CommandInfo* info = find_command(args);
  const int count = std::abs((info != nullptr ? *info : find_node_command(args[0])->info).words);
  std::string line = command;
  for (auto i = std::ssize(args); i < count; ++i) line += " k";
  return line;
}

// The first word of an error; empty for any other reply.
std::string error_in(const std::string& reply) {
  EXPECT_FALSE(reply.empty());
  return reply.starts_with('-') ? reply.substr(1, reply.find(' ') - 1) : "";
}

class RedisPermissions : public ::testing::Test, private Gateway::Core, private test::IdlePorts {
 protected:
  // Ends the connection before, and begins another one.
  void connect() {
    if (conn_ != 0) server_.ended(conn_);
    server_.accept(++conn_, {"192.0.2.7", true}, now());
  }
  // Returns the rights of the connection. Users have none here.
  Rights log_in(const TestCaller& caller, const std::string& command = "AUTH bot ") {
    connect();
    if (caller.secret.empty()) return {};
    EXPECT_EQ(error_in(say(command + caller.secret)), caller.rights.is_token ? "" : "WRONGPASS")
        << caller.name;
    return caller.rights.is_token ? caller.rights : Rights{};
  }
  std::string say(const std::string& line) {
    server_.received(conn_, line + "\r\n", now());
    do {
      for (CoreRequest& request : std::exchange(asked_, {})) {
        auto* write = std::get_if<ClientWrite>(&request);
        if (write == nullptr || !std::holds_alternative<RedisHolderOp>(write->op)) ++core_requests_;
        // There is no process for scripts here, and what they call is checked by itself.
        if (auto* commands = write != nullptr ? std::get_if<RedisOp>(&write->op) : nullptr)
          commands->has_scripts = false;
        std::visit(
            [&](auto& submitted) {
              gateway_.answered(submitted.request, api_.node.ask(submitted).value(), now());
            },
            request);
      }
      activity_.serve(now());
      server_.flush(now());
    } while (!asked_.empty() || server_.deadline() <= now().mono);
    return std::exchange(output_, {});
  }
  // Sends the command. Returns true if the model permits it.
  bool check(const Rights& rights, const std::string& command, const std::string& space) {
    const bool is_shared = command.contains("PUB") || command.ends_with("SUBSCRIBE") ||
                           command == "CONFIG|SET" || command == "MONITOR";
    const bool is_permitted = permits(rights, "redis " + command, is_shared ? "redis" : space);
    const size_t before = core_requests_;
    const std::string reply = say(command == "AUTH" ? "AUTH " + spare_.secret : line_of(command));
    const char* refusal = rights.rank == Rank::kNobody ? "NOAUTH" : "NOPERM";
    const std::string code = error_in(reply);
    EXPECT_EQ(code.starts_with("NOAUTH") || code == "NOPERM" ? code : "", is_permitted ? "" : refusal)
        << command << " in " << space << ": " << reply;
    EXPECT_TRUE(is_permitted || core_requests_ == before) << command << " in " << space << " was submitted";
    return is_permitted;
  }

 private:
  void on_session_used(const std::string&) override {}
  void on_request(CoreRequest&& request) override { asked_.push_back(std::move(request)); }
  size_t write(ConnId, std::string&& bytes) override {
    output_ += bytes;
    return bytes.size();
  }
  Now now() override { return api_.node.now(); }

 protected:
  test::ApiNode api_;
  std::string admin_ = std::exchange(api_.token, "");
  test::Callers callers_{api_, {{"redis"}, {"redis-1"}, {"red", "redis-10"}, {"a", "redis", "redis-1"}}};

 private:
  TestCaller spare_ = callers_.token(Rank::kViewer, {});
  Metrics metrics_;
  Gateway gateway_{{std::chrono::seconds(1)}, *api_.node, api_.crypto, *this};
  ConnectionTable table_{{}, *this, metrics_};
  activity::Activity activity_{gateway_, api_.node.now()};
  Server server_{{"1"}, gateway_, *this, table_, activity_, metrics_};
  ConnId conn_ = 0;
  std::string output_;
  std::vector<CoreRequest> asked_;
  size_t core_requests_ = 0;
};

TEST_F(RedisPermissions, TheModelListsExactlyTheCommandsThatExist) {
  std::set<std::string> listed;
  for (const std::string& action : sim::model::actions()) {
    if (action.starts_with("redis ")) listed.insert(action.substr(action.find(' ') + 1));
  }
  EXPECT_EQ(listed, commands());
}

TEST_F(RedisPermissions, EachCommandServesExactlyTheCallersThatTheModelPermits) {
  const std::set<std::string> all = commands();
  for (const TestCaller& caller : callers_.all) {
    SCOPED_TRACE(caller.name);
    for (const std::string& command : all) {
      for (const std::string space : {"redis", "redis-1"}) {
        const Rights rights = log_in(caller);
        if (space == "redis-1" && error_in(say("SELECT 1")) == "NOAUTH") continue;
        if (command == "EXEC" || command == "DISCARD") (void)check(rights, "MULTI", space);
        (void)check(rights, command, space);
      }
    }
  }
}

TEST_F(RedisPermissions, HelloAuthenticatesLikeAuth) {
  for (const TestCaller& caller : callers_.all) {
    SCOPED_TRACE(caller.name);
    (void)check(log_in(caller, "HELLO 3 AUTH bot "), "SET", "redis");
  }
}

TEST_F(RedisPermissions, OneRefusedCommandDiscardsATransaction) {
  for (const TestCaller& caller : callers_.all) {
    SCOPED_TRACE(caller.name);
    for (const char* command : {"GET", "SET"}) {
      const Rights rights = log_in(caller);
      if (!check(rights, "MULTI", "redis")) continue;
      const Index before = (*api_.node).store().applied();
      const bool reads = check(rights, "EXISTS", "redis");
      const bool is_permitted = check(rights, command, "redis") && reads;
      EXPECT_EQ(error_in(say("EXEC")), is_permitted ? "" : "EXECABORT") << command;
      EXPECT_TRUE(is_permitted || (*api_.node).store().applied() == before) << command;
    }
  }
}

TEST_F(RedisPermissions, AConnectionLosesItsRightsWhenItsTokenIsRevokedOrExpires) {
  for (const std::string& command : commands()) {
    for (const bool expires : {false, true}) {
      const TestCaller caller = callers_.token(Rank::kAdmin, {}, 10);
      (void)log_in(caller);
      if (command == "EXEC") {
        EXPECT_EQ(say("MULTI\r\nSET k 1"), "+OK\r\n+QUEUED\r\n");
      }
      expires ? api_.node.pass(std::chrono::milliseconds(10)) : callers_.revoke(caller);
      (void)check({}, command, "redis");
    }
  }
}

}  // namespace
}  // namespace patronus::redis::redis_permissions_test
