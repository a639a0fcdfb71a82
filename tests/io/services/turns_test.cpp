// One turn of the event loop does a bounded amount of work for clients, and nobody's answer is lost by that.
#include <gtest/gtest.h>

#include <string>

#include "io/base/limits.h"
#include "tests/io/services/api_node.h"

namespace patronus::turns_test {
namespace {

constexpr size_t kClients = 12;
constexpr size_t kValueBytes = 900'000;

// Asks this from all clients at once, and checks what each turn sends.
void expect_turns(const std::string& line, const std::string& body, size_t clients = kClients) {
  test::ApiNode api;
  ASSERT_EQ(api.ask("PUT /api/v1/state/etcd/a", std::string(kValueBytes, 'x')).status, 201);
  for (size_t i = 0; i < clients; ++i) api.send(line, body);
  size_t answered = 0;
  for (size_t turns = 0; answered < clients; ++turns) {
    // A response that is more work than a turn is paid for by the next ones.
    ASSERT_LT(turns, clients * 2 * kValueBytes / limits::kJsonBytesWrittenPerWork / limits::kTurnWork)
        << line;
    size_t bytes = 0;
    for (const auto& [conn, sent] : api.one_turn()) {
      bytes += sent.size();
      if (sent.starts_with("HTTP/1.1 200")) ++answered;
    }
    // What came before the flush, and what was left for it.
    EXPECT_LT(bytes, 2 * (limits::kTurnWork * limits::kRedisBytesPerWork + 2 * kValueBytes)) << line;
  }
}

TEST(Turns, LargeResponsesAreSpreadOverThem) {
  expect_turns("GET /api/v1/state/etcd", "");
  expect_turns("GET /api/v1/state/etcd/a", "");
  expect_turns("POST /v3/kv/range", R"({"key":"YQ=="})");
  expect_turns("GET /api/v1/openapi.json", "", 100);
}

TEST(Turns, AnotherUserDoesNotWaitForAllOfThem) {
  test::ApiNode api;
  ASSERT_EQ(api.ask("PUT /api/v1/state/app/a", std::string(kValueBytes, 'x')).status, 201);
  const std::string other = api.ask("POST /api/v1/tokens", R"({"name":"b","role":"viewer"})").text("token");
  for (size_t i = 0; i < kClients; ++i) api.send("GET /api/v1/state/app");
  const ConnId late = api.send("GET /api/v1/state/app", "", "Authorization: Bearer " + other + "\r\n");
  const auto sent = api.one_turn();
  EXPECT_TRUE(sent.contains(late));
  EXPECT_LT(sent.size(), kClients);
}

TEST(Turns, ReadsAtAnOldRevisionCountWhatTheyPass) {
  test::ApiNode api;
  ASSERT_EQ(api.ask("PUT /api/v1/state/etcd/a", "old").status, 201);
  const Store& store = (*api.node).store();
  const std::string read =
      R"({"request_range":{"key":"YQ==","revision":)" + std::to_string(store.applied().value) + "}}";
  EditOp later{"etcd", {{.key = "a"}}};
  for (int i = 0; i < 5'000; ++i) later.edits.push_back({.key = std::to_string(i)});
  ASSERT_TRUE(api.node.write(later));
  std::string reads = read;
  for (int i = 1; i < 100; ++i) reads += "," + read;
  const ConnId conn = api.send("POST /v3/kv/txn", R"({"success":[)" + reads + "]}");
  std::string response;
  int turns = 0;
  for (; response.empty() && turns < 100; ++turns) {
    const Work before = store.meter().done();
    response = api.one_turn()[conn];
    EXPECT_LT(store.meter().done() - before, 2 * limits::kTurnWork);
  }
  EXPECT_GT(turns, 10);
  size_t found = 0;
  for (size_t at = response.find("b2xk"); at != std::string::npos; at = response.find("b2xk", at + 1))
    ++found;
  EXPECT_EQ(found, 100U);
}

}  // namespace
}  // namespace patronus::turns_test
