// Commands of Redis clients as bytes, and replies to them. The errors are those of Redis.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"
#include "core/state/redis/reply_writer.h"
#include "core/state/redis/text.h"
#include "io/protocols/resp/request_reader.h"
#include "io/protocols/resp/words.h"

namespace patronus::redis::redis_protocol_test {
namespace {

constexpr RequestLimits kLimits{100, 20};

using Words = std::vector<std::string>;

// All commands in these bytes, which arrive in pieces of this size. A fault comes last.
std::vector<Words> commands_in(std::string_view bytes, size_t piece, bool is_trusted = true) {
  RequestReader reader(kLimits);
  if (is_trusted) reader.trust();
  std::vector<Words> all;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    reader.feed(bytes.substr(at, piece));
    while (const std::optional<Request> request = reader.next()) {
      all.emplace_back(request->words.begin(), request->words.end());
      if (request->is_too_large) all.back().push_back("too large");
    }
  }
  if (!reader.fault().empty()) all.push_back({reader.fault()});
  return all;
}

void expect_commands(const std::string& bytes, const std::vector<Words>& expected, bool is_trusted = true) {
  for (const size_t piece : {bytes.size(), size_t{1}, size_t{7}})
    EXPECT_EQ(commands_in(bytes, piece, is_trusted), expected)
        << bytes.substr(0, 80) << " in pieces of " << piece;
}

TEST(RedisRequests, AreArraysOrLines) {
  expect_commands("*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n*0\r\n*-1\r\n\r\nget  k\r\nPING\n*1\r\n$0\r\n\r\n",
                  {{"GET", "a\r\nb"}, {"get", "k"}, {"PING"}, {""}});
  expect_commands("set k \"a \\x41\\n\\\"\" 'b \\' c'\r\n", {{"set", "k", "a A\n\"", "b ' c"}});
}

TEST(RedisRequests, FaultsEndTheConnection) {
  const auto fails = [](const std::string& bytes, const std::string& why, bool is_trusted = true) {
    expect_commands(bytes + "PING\r\n", {{"ERR Protocol error: " + why}}, is_trusted);
  };
  fails("*x\r\n", "invalid multibulk length");
  fails("*2147483648\r\n", "invalid multibulk length");
  fails("*1\r\nGET\r\n", "expected '$', got 'G'");
  fails("*1\r\n$-1\r\n", "invalid bulk length");
  fails("*1\r\n$536870913\r\n", "invalid bulk length");
  fails("get \"k\r\n", "unbalanced quotes in request");
  fails("get \"k\"x\r\n", "unbalanced quotes in request");
  fails("*11\r\n", "unauthenticated multibulk length", false);
  fails("*1\r\n$16385\r\n", "unauthenticated bulk length", false);
  fails(std::string(70'000, 'x'), "too big inline request");
  fails("*" + std::string(70'000, '1'), "too big mbulk count string");
}

// The client gets an error, and its next command works.
TEST(RedisRequests, LargeOnesAreIgnored) {
  expect_commands("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$200\r\n" + std::string(200, 'v') + "\r\nPING\r\n",
                  {{"SET", "too large"}, {"PING"}});
  std::string many = "*30\r\n";
  for (int i = 0; i < 30; ++i) many += "$1\r\nx\r\n";
  expect_commands(many + "PING\r\n", {{"x", "too large"}, {"PING"}});
  expect_commands("*1\r\n$101\r\n" + std::string(101, 'v') + "\r\nPING\r\n", {{"", "too large"}, {"PING"}});
}

TEST(RedisRequests, KeepNothingThatIsOver) {
  RequestReader reader(kLimits);
  reader.feed("*2\r\n$4\r\nECHO\r\n$2\r\nh");
  EXPECT_FALSE(reader.next());
  EXPECT_GT(reader.buffered_bytes(), 0U);
  reader.feed("i\r\n");
  EXPECT_TRUE(reader.next());
  EXPECT_FALSE(reader.next());
  EXPECT_EQ(reader.buffered_bytes(), 0U);
}

TEST(RedisRequests, AreFreedWithoutTheNextOne) {
  RequestReader reader(kLimits);
  reader.feed("*2\r\n$4\r\nECHO\r\n$2\r\nhi\r\n");
  EXPECT_EQ(reader.next().value().words[1], "hi");
  reader.release();
  EXPECT_EQ(reader.buffered_bytes(), 0U);
}

TEST(RedisRequests, ALargeOneIsFreedAlthoughAnotherFollows) {
  const std::string value(2'000'000, 'v');
  RequestReader reader({2 * value.size(), 10});
  reader.trust();
  reader.feed("*1\r\n$2000000\r\n" + value + "\r\nPING\r\n");
  EXPECT_EQ(reader.next().value().words[0].size(), value.size());
  reader.release();
  EXPECT_EQ(reader.buffered_bytes(), 6U);
  EXPECT_EQ(reader.next().value().words[0], "PING");
}

TEST(RedisRequests, KeepTheirWordsWhileEarlierInputIsDropped) {
  const std::string value(40, 'v');
  const std::string command = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$40\r\n" + value + "\r\n";
  std::string bytes;
  for (int i = 0; i < 5; ++i) bytes += command;
  for (size_t piece = 1; piece < bytes.size(); ++piece)
    ASSERT_EQ(commands_in(bytes, piece), std::vector<Words>(5, {"SET", "k", value})) << piece;
}

TEST(RedisRequests, OneThatIsTooLargeTakesNoMemoryWhileItArrives) {
  RequestReader reader(kLimits);
  reader.feed("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5000\r\n");
  for (int i = 0; i < 5; ++i) {
    reader.feed(std::string(1000, 'v'));
    EXPECT_FALSE(reader.next());
    EXPECT_EQ(reader.buffered_bytes(), 3U) << "only its name";
  }
}

TEST(RedisReplies, DifferBetweenVersions) {
  const auto written = [](int protocol) {
    std::string text;
    ReplyWriter out(text, protocol);
    out.ok();
    out.error("ERR a\r\nb");
    out.number(-5);
    out.text("x\r\n");
    out.null();
    out.map(1);
    out.prose("hi");
    out.array(0);
    return text;
  };
  const std::string common = "+OK\r\n-ERR a  b\r\n:-5\r\n$3\r\nx\r\n\r\n";
  EXPECT_EQ(written(2), common + "$-1\r\n*2\r\n$2\r\nhi\r\n*0\r\n");
  EXPECT_EQ(written(3), common + "_\r\n%1\r\n=6\r\ntxt:hi\r\n*0\r\n");
}

TEST(RedisWords, AreComparedWithoutCase) {
  EXPECT_TRUE(is_word("KeepTTL", "keepttl"));
  EXPECT_FALSE(is_word("keep", "keepttl"));
  EXPECT_EQ(ascii_lower("SeT-9"), "set-9");
}

}  // namespace
}  // namespace patronus::redis::redis_protocol_test
