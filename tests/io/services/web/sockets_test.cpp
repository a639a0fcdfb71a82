// WebSockets of the API: who may open one, and what comes.
#include <gtest/gtest.h>

#include <string>

#include "io/base/limits.h"
#include "io/contract/limits.h"
#include "io/services/web/limits.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::sockets_test {
namespace {

using test::ApiAnswer;
using test::ApiNode;

const std::string kUpgrade =
    "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

class SocketsTest : public ::testing::Test {
 protected:
  ConnId open(const std::string& path, const std::string& headers = {}) {
    const ConnId conn = api_.send("GET /api/v1/ws/" + path, "", kUpgrade + headers);
    head_ = api_.output(conn);
    return conn;
  }
  int status() const { return std::stoi(head_.substr(9, 3)); }
  // What comes within a second.
  std::string messages(ConnId conn) {
    std::string text;
    for (int i = 0; i < 5; ++i) {
      api_.node.pass(std::chrono::milliseconds(200));
      text += api_.output(conn);
    }
    return text;
  }
  std::string create_site(const std::string& name) {
    const ApiAnswer made = api_.ask("POST /api/v1/sites", R"({"name":")" + name + R"(","endpoints":[]})");
    EXPECT_EQ(made.status, 201) << made.body;
    return made.text("id");
  }
  static bool has(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
  }
  static uint64_t revision_in(const std::string& text) {
    const size_t at = text.rfind("\"revision\":");
    return at == std::string::npos ? 0 : std::stoull(text.substr(at + 11));
  }

  ApiNode api_;
  std::string head_;
};

TEST_F(SocketsTest, EventsArriveOnceAndCanBeResumed) {
  const ConnId conn = open("events");
  EXPECT_EQ(status(), 101) << head_;
  EXPECT_TRUE(has(head_, "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n")) << head_;
  const std::string first = create_site("Bern");
  const std::string heard = messages(conn);
  EXPECT_TRUE(has(heard, R"("type":"site")") && has(heard, R"("action":"create","id":")" + first)) << heard;
  EXPECT_TRUE(has(heard, R"("type":"audit")")) << "for administrators: " << heard;
  const std::string second = create_site("Basel");
  const std::string next = messages(conn);
  EXPECT_TRUE(has(next, second) && !has(next, first)) << next;

  const std::string resumed =
      messages(open("events?from_revision=" + std::to_string(revision_in(heard) + 1)));
  const std::string all = head_ + resumed;
  EXPECT_TRUE(has(all, second) && !has(all, first)) << all;
  EXPECT_FALSE(has(all, R"("type":"reset")")) << all;
}

// A search finds only the latest records. A client that lacks others must not continue as if it had all.
// The node finds the old site's event together with the token's, and the client gets only the latter.
TEST_F(SocketsTest, AClientThatResumesIsToldTheNextRevision) {
  create_site("Bern");
  const uint64_t seen = (*api_.node).store().applied().value;
  ASSERT_EQ(api_.ask("POST /api/v1/tokens", R"({"name":"bot","role":"viewer"})").status, 201);
  const std::string revision = std::to_string((*api_.node).store().applied().value);
  const ConnId conn = open("events?from_revision=" + std::to_string(seen + 1));
  const std::string heard = head_ + messages(conn);
  EXPECT_TRUE(has(heard, "token.create") && !has(heard, "Bern")) << heard;
  EXPECT_TRUE(has(heard, "},\"revision\":" + revision + "}")) << heard;
}

TEST_F(SocketsTest, AClientIsToldThatItLacksEvents) {
  const ConnId conn = open("events");
  const uint64_t revision = (*api_.node).store().applied().value;
  for (size_t i = 0; i <= limits::kEventsKept / 2; ++i) {
    const std::string id = "v" + std::to_string(i);
    api_.write(CreateUserOp{id, id + "@example.org", "V", UserRole::kViewer, "stored", false});
  }
  const std::string heard = messages(conn);
  EXPECT_TRUE(has(heard, "too slow; reconnect")) << heard.substr(0, 1'000);
  const ConnId next = open("events?from_revision=" + std::to_string(revision + 1));
  const std::string first = head_ + messages(next);
  EXPECT_TRUE(has(first, R"("type":"reset")")) << first.substr(0, 1'000);
}

TEST_F(SocketsTest, OnlyAdministratorsGetAuditRecords) {
  api_.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "stored", false});
  api_.write(OpenSessionOp{"s2", "v", 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
  const ConnId conn = open("events", "Authorization: Bearer " + api_.token_of("v", "s2", "viewer") + "\r\n");
  EXPECT_EQ(status(), 101) << head_;
  const std::string site = create_site("Bern");
  ASSERT_EQ(api_.ask("POST /api/v1/tokens", R"({"name":"bot","role":"viewer"})").status, 201);
  const std::string heard = messages(conn);
  EXPECT_TRUE(has(heard, site) && !has(heard, R"("type":"audit")")) << heard;
  EXPECT_GT(revision_in(heard), 0U) << "it can resume, although it doesn't get the last event";
}

TEST_F(SocketsTest, MeasurementsComeEverySecond) {
  const ConnId conn = open("metrics");
  EXPECT_EQ(status(), 101) << head_;
  (void)messages(conn);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(has(messages(conn), R"("type":"cluster")"));
}

TEST_F(SocketsTest, ATicketWorksOnce) {
  const std::string session(22, 'A');  // a ticket is only made for a real session's id
  api_.write(OpenSessionOp{session, "u", 1, ApiNode::kHourMs, ApiNode::kHourMs, "", ""});
  api_.token = api_.token_of("u", session, "admin");
  const std::string ticket = api_.ask("POST /api/v1/ws/ticket").text("ticket");
  const std::string token = std::exchange(api_.token, "");
  (void)open("events?ticket=" + ticket);
  EXPECT_EQ(status(), 101) << head_;
  (void)open("events?ticket=" + ticket);
  EXPECT_EQ(status(), 401);
  {
    const test::MutantGuard guard("kUseCodesTwice");
    (void)open("events?ticket=" + ticket);
    EXPECT_EQ(status(), 101);
  }
  (void)open("events?ticket=" + ticket + "x");
  EXPECT_EQ(status(), 401);
  api_.token = token;
  const std::string late = api_.ask("POST /api/v1/ws/ticket").text("ticket");
  api_.token.clear();
  for (Duration passed{}; passed <= limits::kSocketTicketLife; passed += std::chrono::milliseconds(400))
    api_.node.pass(std::chrono::milliseconds(400));
  (void)open("events?ticket=" + late);
  EXPECT_EQ(status(), 401);
}

TEST_F(SocketsTest, OthersAreRefused) {
  const std::string token = std::exchange(api_.token, "");
  (void)open("events");
  EXPECT_EQ(status(), 401);
  const ApiAnswer plain = api_.ask("GET /api/v1/ws/events");
  EXPECT_EQ(plain.status, 426);
  EXPECT_EQ(plain.header("Sec-WebSocket-Version"), "13");
  api_.token = token;
  (void)open("events?from_revision=0");
  EXPECT_EQ(status(), 400);
}

TEST_F(SocketsTest, AClientThatAnswersNoPingIsToldWhyItsConnectionEnds) {
  const ConnId silent = open("metrics");
  const ConnId alive = open("metrics");
  std::string text;
  std::string other;
  for (int i = 0; i < 27; ++i) {
    text += messages(silent);
    other += api_.output(alive);
    api_.receive(alive, std::string("\x8a\x80\0\0\0\0", 6));
  }
  EXPECT_TRUE(has(text, "\x03\xf3no response to pings"))
      << testing::PrintToString(text.substr(text.size() / 2));
  EXPECT_FALSE(has(other, "no response to pings"));
}

TEST_F(SocketsTest, PingsAndTheLastFrameAreAnswered) {
  const std::pair<std::string, std::string> cases[] = {{{"\x88\x82\0\0\0\0\x03\xe8", 8}, "\x88\x02\x03\xe8"},
                                                       {{"\x81\x00", 2}, "\x88\x02\x03\xea"}};  // no mask
  for (const auto& [last, close] : cases) {
    const ConnId conn = open("events");
    api_.receive(conn, std::string("\x81\x81\0\0\0\0x\x89\x82\0\0\0\0hi", 15));
    EXPECT_EQ(api_.output(conn), "\x8a\x02hi");
    api_.receive(conn, last);
    EXPECT_EQ(api_.output(conn), close);
    EXPECT_EQ(api_.services().view.metrics.http_connections, 0U);
  }
}

TEST_F(SocketsTest, EndWhenTheNodeStops) {
  const ConnId conn = open("metrics");
  api_.dispatcher().set_draining(true);
  EXPECT_TRUE(has(messages(conn), "\x03\xf4this node is shutting down"));
  for (int i = 0; i < 2; ++i) (void)messages(conn);
  EXPECT_EQ(api_.services().view.metrics.http_connections, 0U);
}

TEST_F(SocketsTest, EndWithTheirSession) {
  const ConnId conn = open("events");
  api_.write(EndSessionsOp{"", "s", ""});
  std::string text;
  for (int i = 0; i < 6; ++i) text += messages(conn);
  EXPECT_TRUE(has(text, "\x03\xf0the session or token has expired or been revoked"))
      << testing::PrintToString(text);
}

TEST_F(SocketsTest, NoEventFollowsTheEndOfTheSession) {
  const ConnId conn = open("events");
  api_.write(EndSessionsOp{"u", "s", ""});
  api_.write(CreateUserOp{"v", "secret@example.org", "V", UserRole::kViewer, "password", false});
  const std::string text = messages(conn);
  EXPECT_FALSE(has(text, "secret@example.org"));
  EXPECT_TRUE(has(text, "the session or token has expired or been revoked"));
}

}  // namespace
}  // namespace patronus::api::sockets_test
