// WebSockets: the handshake, and the cases of the Autobahn test suite that concern a server that only sends.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/protocols/websocket/connection.h"
#include "io/protocols/websocket/handshake.h"
#include "io/protocols/websocket/limits.h"

namespace patronus::websocket::websocket_test {
namespace {

http::Request request() {
  http::Request request;
  // The example of RFC 6455 section 1.2.
  request.headers = {{"connection", "keep-alive, Upgrade"},
                     {"upgrade", "WebSocket"},
                     {"sec-websocket-version", "13"},
                     {"sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="}};
  return request;
}

int refusal_without(size_t header, const std::string& instead = {}) {
  http::Request wrong = request();
  wrong.headers[header].value = instead;
  const auto answer = accept(wrong);
  const auto* refusal = answer.if_error();
  return refusal == nullptr ? 101 : refusal->status;
}

TEST(Handshake, ShowsThatTheServerUnderstands) {
  const auto answer = accept(request());
  const auto& response = *answer;
  EXPECT_EQ(response.status, 101);
  EXPECT_EQ(response.headers.back().value, "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
}

TEST(Handshake, RefusesWhatIsNoWebSocket) {
  EXPECT_EQ(refusal_without(0), 426);
  EXPECT_EQ(refusal_without(1, "h2c"), 426);
  EXPECT_EQ(refusal_without(2, "8"), 426);
  EXPECT_EQ(refusal_without(3), 400);
  EXPECT_EQ(refusal_without(3, "c2hvcnQ="), 400);
}

// A client's frame, masked with zeros. `first` has FIN, the reserved bits and the opcode.
std::string frame(int first, std::string_view payload, bool masked = true) {
  std::string bytes(1, static_cast<char>(first));
  const char mask = static_cast<char>(masked ? 0x80 : 0);
  if (payload.size() < 126) {
    bytes += static_cast<char>(mask | static_cast<char>(payload.size()));
  } else {
    bytes += static_cast<char>(mask | 126);
    bytes += static_cast<char>(payload.size() >> 8);
    bytes += static_cast<char>(payload.size() & 0xff);
  }
  return bytes + (masked ? std::string(4, '\0') : "") + std::string(payload);
}

std::string close_frame(int code) {
  return {static_cast<char>(0x88), 2, static_cast<char>(code >> 8), static_cast<char>(code & 0xff)};
}

// What the server sends after this input. It must not depend on how the bytes are split.
std::string reaction(const std::string& input, bool& is_closed) {
  std::string whole;
  for (const size_t piece : {input.size(), size_t{1}, size_t{3}}) {
    Connection connection;
    std::string out;
    for (size_t at = 0; at < input.size(); at += piece) {
      connection.feed(std::string_view(input).substr(at, piece));
      connection.take_output(out);
    }
    if (piece != input.size()) {
      EXPECT_EQ(out, whole);
    }
    whole = out;
    is_closed = connection.is_closed();
  }
  return whole;
}

constexpr int kText = 0x81;
constexpr int kPing = 0x89;

TEST(WebSocket, GoesOnAfterWhatIsValid) {
  const std::string pong = {static_cast<char>(0x8a), 2, 'h', 'i'};
  const std::vector<std::pair<std::string, std::string>> cases{
      {frame(kText, "hello"), ""},
      {frame(kText, ""), ""},
      {frame(0x82, "\xff\xfe"), ""},
      {frame(kPing, "hi"), pong},
      {frame(0x8a, "unasked"), ""},
      // Fragments, with a ping between them and within a character.
      {frame(0x01, "K\xc3") + frame(kPing, "hi") + frame(0x80, "\xb6ln"), pong},
      {frame(0x01, "a") + frame(0x00, "") + frame(0x00, "b") + frame(0x80, ""), ""},
  };
  for (const auto& [input, output] : cases) {
    bool is_closed = false;
    EXPECT_EQ(reaction(input, is_closed), output);
    EXPECT_FALSE(is_closed) << testing::PrintToString(input);
  }
}

TEST(WebSocket, ClosesAfterWhatIsNot) {
  const std::vector<std::pair<std::string, int>> cases{
      {frame(0xc1, "reserved bit"), 1002},
      {frame(0x83, "reserved opcode"), 1002},
      {frame(0x80, "continues nothing"), 1002},
      {frame(0x01, "a") + frame(kText, "another"), 1002},
      {frame(kText, "not masked", false), 1002},
      {frame(kText, "\xce\xba\xe1\xbd\xb9\xed\xa0\x80"), 1007},
      {frame(kText, "cut \xc3"), 1007},
      {frame(kText, std::string(kFrameBytesMax + 1, 'x')), 1009},
      // Control frames are short and whole.
      {frame(kPing, std::string(126, 'x')), 1002},
      {frame(0x09, "part"), 1002},
      {frame(0x88, "x"), 1002},
  };
  for (const auto& [input, code] : cases) {
    bool is_closed = false;
    EXPECT_EQ(reaction(input, is_closed), close_frame(code)) << testing::PrintToString(input.substr(0, 40));
    EXPECT_TRUE(is_closed);
  }
}

TEST(WebSocket, AnswersAClose) {
  bool is_closed = false;
  const std::string normal("\x03\xe8", 2);
  EXPECT_EQ(reaction(frame(0x88, normal), is_closed), close_frame(1000));
  EXPECT_TRUE(is_closed);
  EXPECT_EQ(reaction(frame(0x88, std::string("\x03\xed", 2)), is_closed), close_frame(1002)) << "1005";
}

TEST(WebSocket, WaitsForTheAnswerToItsOwnClose) {
  Connection connection;
  connection.send("one");
  connection.close(CloseCode::kRestart, "bye");
  connection.send("two");
  connection.close(CloseCode::kPolicy, "");
  std::string out;
  connection.take_output(out);
  EXPECT_TRUE(out.ends_with("bye") && out.find("two") == std::string::npos) << testing::PrintToString(out);
  EXPECT_TRUE(connection.is_closing());
  EXPECT_FALSE(connection.is_closed());
  connection.feed(frame(0x88, std::string("\x03\xf4", 2)));
  EXPECT_TRUE(connection.is_closed());
}

TEST(WebSocket, KeepsNoEndlessPongs) {
  Connection connection;
  for (size_t i = 0; i <= 2 * kPongsWaitingMax; ++i) connection.feed(frame(kPing, "hi"));
  EXPECT_TRUE(connection.is_closing());
  std::string out;
  connection.take_output(out);
  EXPECT_LT(out.size(), 4 * kPongsWaitingMax + 125);
  EXPECT_NE(out.find("\x03\xf0too many pings"), std::string::npos);
}

}  // namespace
}  // namespace patronus::websocket::websocket_test
