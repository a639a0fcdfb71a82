// The owner of a connection allows or refuses a body before it is read.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "io/protocols/http/connection.h"
#include "tests/io/protocols/http/requests.h"

namespace patronus::http::http_body_judge_test {
namespace {

using namespace requests;

TEST(HttpBodyJudge, AnswersWithoutABody) {
  Connection c(Limits{}, at(0));
  c.feed(at(0), "HEAD / HTTP/1.1\r\nHost: h\r\n\r\n" + get("/") + get("/") + get("/"));
  EXPECT_EQ(c.next_request()->request.method, Method::kHead);
  answer(c, 1, "12345");
  EXPECT_EQ(write(c), "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n" + std::string(kDate) + "\r\n");
  for (const int status : {204, 304}) {
    Response r;
    r.status = status;
    c.respond(at(0), kWall, status == 204 ? 2 : 3, std::move(r));
  }
  EXPECT_EQ(write(c), "HTTP/1.1 204 No Content\r\n" + std::string(kDate) +
                          "\r\nHTTP/1.1 304 Not Modified\r\n" + std::string(kDate) + "\r\n");
  Response impossible;
  impossible.status = 100;
  c.respond(at(0), kWall, 4, std::move(impossible));
  EXPECT_EQ(write(c).substr(0, 12), "HTTP/1.1 500");
}

TEST(HttpBodyJudge, HeaderAndBodyTimeouts) {
  Connection c(Limits{}, at(0));
  c.feed(at(3), "GET / HT");
  EXPECT_EQ(c.deadline(), at(10));
  c.on_time(at(10));
  EXPECT_EQ(write(c).substr(0, 12), "HTTP/1.1 408");
  EXPECT_TRUE(c.wants_close());

  Connection d(Limits{}, at(0));
  d.feed(at(3), get("/1") + "G");
  EXPECT_EQ(d.deadline(), at(13));
  for (int i = 0; i < 9; ++i) d.feed(at(4 + i), "E");
  EXPECT_EQ(d.deadline(), at(13));  // sending byte by byte doesn't extend the timeout
  d.on_time(at(13));
  EXPECT_EQ(write(d), "");
  answer(d, 1);
  EXPECT_NE(write(d).find("HTTP/1.1 408"), std::string::npos);
  EXPECT_TRUE(d.wants_close());

  Connection e(Limits{}, at(0));
  e.feed(at(3), "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 3\r\n\r\n");
  EXPECT_EQ(e.deadline(), at(33));
  e.feed(at(20), "a");
  e.on_time(at(33));
  EXPECT_EQ(write(e).substr(0, 12), "HTTP/1.1 408");
  EXPECT_TRUE(e.wants_close());
}

// Checks bodies like a server that knows one client: that client may send up to `bytes_max`, others get 401.
void judge(Connection& c, std::vector<std::string>& judged, size_t bytes_max) {
  c.set_body_judge([&judged, bytes_max](const Request& head) -> Result<size_t, Response> {
    judged.push_back(head.target);
    if (head.header("authorization") != nullptr) return bytes_max;
    Response refusal;
    refusal.status = 401;
    return refusal;
  });
}

TEST(HttpBodyJudge, RefusesABodyBeforeItComes) {
  std::vector<std::string> judged;
  Connection c(Limits{}, at(0));
  judge(c, judged, 100);
  c.feed(at(0), "PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 50\r\nExpect: 100-continue\r\n\r\n");
  EXPECT_FALSE(c.next_request());
  const std::string out = write(c);
  EXPECT_TRUE(out.starts_with("HTTP/1.1 401 ")) << out;
  EXPECT_NE(out.find("Connection: close\r\n"), std::string::npos);
  EXPECT_EQ(out.find("100 Continue"), std::string::npos);
  EXPECT_TRUE(c.wants_close());
  c.feed(at(0), std::string(50, 'x') + get("/b"));
  EXPECT_FALSE(c.next_request());
  EXPECT_EQ(c.buffered_bytes(), 0U);
}

TEST(HttpBodyJudge, AsksForABodyThatIsAllowed) {
  std::vector<std::string> judged;
  Connection c(Limits{}, at(0));
  judge(c, judged, 100);
  c.feed(at(0),
         "PUT /a HTTP/1.1\r\nHost: h\r\nAuthorization: x\r\nContent-Length: 50\r\nExpect: "
         "100-continue\r\n\r\n");
  EXPECT_EQ(write(c), "HTTP/1.1 100 Continue\r\n\r\n");
  c.feed(at(0), std::string(20, 'x'));
  c.feed(at(0), std::string(30, 'x'));
  ASSERT_TRUE(c.next_request());
  EXPECT_EQ(judged, std::vector<std::string>{"/a"});
}

// A body that arrives together with its headers is already in memory.
TEST(HttpBodyJudge, ABodyThatIsThereIsNotJudged) {
  std::vector<std::string> judged;
  Connection c(Limits{}, at(0));
  judge(c, judged, 1);
  c.feed(at(0), "PUT /a HTTP/1.1\r\nHost: h\r\nContent-Length: 5\r\n\r\nhello");
  ASSERT_TRUE(c.next_request());
  EXPECT_TRUE(judged.empty());
}

TEST(HttpBodyJudge, ABodyMayBeNoLargerThanItsJudgeSays) {
  const std::string head = "PUT /a HTTP/1.1\r\nHost: h\r\nAuthorization: x\r\n";
  const std::vector<std::vector<std::string>> too_large{
      {head + "Content-Length: 101\r\n\r\n"},
      {head + "Transfer-Encoding: chunked\r\n\r\n65\r\n"},
      {head + "Transfer-Encoding: chunked\r\n\r\n", "60\r\n" + std::string(96, 'x') + "\r\n", "5\r\n"}};
  for (const std::vector<std::string>& pieces : too_large) {
    std::vector<std::string> judged;
    Connection c(Limits{}, at(0));
    judge(c, judged, 100);
    for (const std::string& piece : pieces) c.feed(at(0), piece);
    EXPECT_TRUE(write(c).starts_with("HTTP/1.1 413 ")) << pieces.front();
  }
  std::vector<std::string> judged;
  Connection c(Limits{}, at(0));
  judge(c, judged, 100);
  c.feed(at(0), head + "Content-Length: 100\r\n\r\n");
  c.feed(at(0), std::string(100, 'x'));
  EXPECT_TRUE(c.next_request());
}

}  // namespace
}  // namespace patronus::http::http_body_judge_test
