// How streams take turns, and which of them a change wakes.
#include "io/node/streams/streams.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/base/limits.h"
#include "io/node/gateway/watch_index.h"

namespace patronus::streams_test {
namespace {

constexpr Now kNow{Instant{1'000'000}, WallTime{0}};

// Sends `left` messages of a thousand bytes.
class Counter final : public Stream {
 public:
  Counter(int left, int& turns) : left_(left), turns_(turns) {}
  Next turn(const Turn& turn, std::string& out) override {
    ++turns_;
    if (turn.drains) return Next::kEnd;
    for (; left_ > 0 && out.size() < turn.room; --left_) out += std::string(1000, 'x');
    return left_ > 0 ? Next::kContinue : Next::kWait;
  }

 private:
  int left_;
  int& turns_;
};

class StreamsTest : public ::testing::Test {
 protected:
  void begin(ConnId conn, int messages) {
    auto& http = *(https_[conn] = std::make_unique<http::Connection>(http::Limits{}, kNow.mono));
    http.feed(kNow.mono, "GET /x HTTP/1.1\r\nHost: a\r\n\r\n");
    http::Response response;
    response.streams = true;
    http.respond(kNow.mono, kNow.wall, http.next_request()->id, std::move(response));
    read(conn);
    streams_.add(conn, http, std::make_unique<Counter>(messages, turns_[conn]), {&shares_, "user", "user"});
  }
  // The client reads everything.
  size_t read(ConnId conn) {
    const size_t size = https_.at(conn)->take_output().size();
    https_.at(conn)->on_written(kNow.mono, size);
    streams_.written(conn);
    return size;
  }

  std::map<ConnId, std::unique_ptr<http::Connection>> https_;
  std::map<ConnId, int> turns_;
  std::vector<ConnId> touched_;
  WorkMeter meter_;
  Shares shares_{limits::kHttpStreamsDefault};
  Streams streams_{meter_, [this](ConnId conn) { touched_.push_back(conn); }};
};

TEST_F(StreamsTest, ASlowReaderGetsNoMoreThanItsBudget) {
  begin(1, 1'000);
  begin(2, 10);
  for (int i = 0; i < 100; ++i) {
    streams_.wake(1);
    streams_.serve(kNow, false);
  }
  EXPECT_EQ(streams_.deadline(), Instant::never()) << "a client that doesn't read costs no turns";
  EXPECT_LT(https_.at(1)->unwritten(), 2 * limits::kStreamUnwrittenMax);
  EXPECT_GT(read(2), 10'000U);
  size_t total = 0;
  for (int i = 0; i < 100; ++i) {
    total += read(1);
    streams_.serve(kNow, false);
  }
  EXPECT_GT(total, 1'000'000U);
}

TEST_F(StreamsTest, AllEndWhenTheNodeDrains) {
  begin(1, 1'000);
  begin(2, 0);
  streams_.serve(kNow, false);
  streams_.serve(kNow, true);
  EXPECT_EQ(streams_.size(), 0U);
  for (const auto& [conn, http] : https_) EXPECT_FALSE(http->is_streaming()) << conn;
  EXPECT_EQ(touched_.back(), 2U);
}

TEST_F(StreamsTest, AClientThatLeavesIsForgotten) {
  begin(1, 0);
  streams_.remove(1);
  streams_.remove(1);
  streams_.serve(kNow, false);
  EXPECT_EQ(turns_[1], 0);
}

TEST(WatchIndex, FindsThePrefixesOfAKey) {
  WatchIndex index;
  const auto found = [&](const std::string& ns, const std::string& key) {
    std::set<ConnId> streams;
    index.find(ns, key, streams);
    return std::vector<ConnId>(streams.begin(), streams.end());
  };
  index.add(1, "a", "");
  index.add(2, "a", "ke");
  index.add(3, "a", "key/long");
  index.add(4, "b", "ke");
  index.add(5, "a", "ke");
  EXPECT_EQ(found("a", "key"), (std::vector<ConnId>{1, 2, 5}));
  EXPECT_EQ(found("a", "other"), std::vector<ConnId>{1});
  EXPECT_EQ(found("a", "key/longer"), (std::vector<ConnId>{1, 2, 3, 5}));
  EXPECT_EQ(found("c", "key"), std::vector<ConnId>{});
  index.remove(2, "a", "ke");
  index.remove(2, "a", "ke");
  index.remove(9, "x", "y");
  EXPECT_EQ(found("a", "key"), (std::vector<ConnId>{1, 5}));
  index.remove(1, "a", "");
  index.remove(3, "a", "key/long");
  index.remove(5, "a", "ke");
  index.remove(4, "b", "ke");
  EXPECT_TRUE(index.empty());
}

TEST_F(StreamsTest, ManyShareTheTurnsOfTheEventLoop) {
  constexpr ConnId kMany = 100;
  for (ConnId conn = 1; conn <= kMany; ++conn) begin(conn, 1'000);
  const auto served = [this] {
    return std::count_if(https_.begin(), https_.end(),
                         [](const auto& one) { return one.second->unwritten() > 1'000; });
  };
  streams_.serve(kNow, false);
  EXPECT_LT(served(), kMany / 2);
  while (streams_.deadline() == Instant{}) streams_.serve(kNow, false);
  EXPECT_EQ(served(), kMany);
}

}  // namespace
}  // namespace patronus::streams_test
