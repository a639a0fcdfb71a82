// What a client that follows keys is sent, and from where it may resume.
#include "io/services/keys/watch.h"

#include <gtest/gtest.h>

#include <string>

#include "core/state/kv/key_rows.h"
#include "io/protocols/http/connection.h"
#include "tests/io/services/api_node.h"
#include "tests/mutant_guard.h"

namespace patronus::api::watch_test {
namespace {

http::Request request(std::vector<http::QueryParam> query = {}, const std::string& last_event = "") {
  http::Request request;
  request.segments = {"api", "v1", "state", "demo", "watch"};
  request.route = "/api/v1/state/{namespace}/watch";
  request.query = std::move(query);
  if (!last_event.empty()) request.headers.push_back({"last-event-id", last_event});
  return request;
}

void put(ChangeLog& log, const std::string& ns, const std::string& key, uint64_t revision) {
  const Item item({key, "v", "text/plain", 0, {}, Index{revision}, Index{revision}, 1});
  log.add(ns, {Index{revision}, {}, item}, Registry());
}

TEST(Watch, BeginsAfterTheClientsLastEvent) {
  ChangeLog log;
  const auto seen = [&](const http::Request& asked) { return understand_watch(asked, log, Index{9})->seen; };
  EXPECT_EQ(seen(request()), Index{9});
  EXPECT_EQ(seen(request({{"from_revision", "5"}})), Index{4});
  EXPECT_EQ(seen(request({{"from_revision", "5"}}, "7")), Index{7})
      << "a browser that connects again sends both";
  for (const char* wrong : {"0", "x", "-1", ""}) {
    const auto answer = understand_watch(request({{"from_revision", wrong}}), log, Index{9});
    ASSERT_FALSE(answer.ok()) << wrong;
    EXPECT_EQ(answer.error().status, 400);
  }
}

TEST(Watch, IsRefusedIfChangesWereCompacted) {
  ChangeLog log;
  log.forget(Index{5}, Registry());
  EXPECT_EQ(understand_watch(request({}, "4"), log, Index{9}).error().status, 410);
  EXPECT_TRUE(understand_watch(request({}, "5"), log, Index{9}).ok());
  const test::MutantGuard mutant("kIgnoreCompaction");
  EXPECT_TRUE(understand_watch(request({}, "4"), log, Index{9}).ok());
}

// After `patronusctl node recover` or a restore of a lost cluster, revisions are used again.
TEST(Watch, IsRefusedAfterRevisionsThatWereLost) {
  const ChangeLog log;
  const auto status = [&](const http::Request& asked) {
    const auto read = understand_watch(asked, log, Index{9});
    return read.ok() ? 200 : read.error().status;
  };
  EXPECT_EQ(status(request({}, "9")), 200);
  EXPECT_EQ(status(request({}, "10")), 410);
  EXPECT_EQ(status(request({{"from_revision", "10"}})), 200) << "the next change";
  EXPECT_EQ(status(request({{"from_revision", "11"}})), 410);
}

TEST(Watch, GetsTheEventsOfItsKeysWithOneIdForEachRevision) {
  ChangeLog log;
  put(log, "demo", "a1", 3);
  put(log, "demo", "a2", 3);
  put(log, "other", "a3", 4);
  put(log, "demo", "b", 5);
  log.add("demo", {Index{6}, Item(KeyView{"a1"}), {}}, Registry());
  WatchList watch{{{"demo", "a", {}}}, Index{}};
  const std::string events = next_events(watch, log, Index{8}, 10'000);
  EXPECT_EQ(events,
            "event: put\ndata: "
            "{\"key\":\"a1\",\"value\":\"v\",\"content_type\":\"text/plain\",\"create_revision\":3,"
            "\"mod_revision\":3,\"version\":1}\n\n"
            "event: put\ndata: "
            "{\"key\":\"a2\",\"value\":\"v\",\"content_type\":\"text/plain\",\"create_revision\":3,"
            "\"mod_revision\":3,\"version\":1}\nid: 3\n\n"
            "event: delete\ndata: {\"key\":\"a1\",\"mod_revision\":6}\nid: 6\n\n");
  EXPECT_EQ(watch.seen, Index{8});
  EXPECT_EQ(next_events(watch, log, Index{8}, 10'000), "");
}

TEST(Watch, GetsNoMoreAtATimeThanItReads) {
  ChangeLog log;
  for (uint64_t revision = 1; revision <= 9; ++revision) put(log, "demo", "k", revision);
  WatchList watch{{{"demo", "", {}}}, Index{}};
  (void)next_events(watch, log, Index{9}, 1);
  EXPECT_EQ(watch.seen, Index{1});
}

TEST(Watch, EndsAfterItsUserWasDisabled) {
  test::ApiNode api;
  api.write(CreateUserOp{"v", "v@example.org", "V", UserRole::kViewer, "stored", false});
  api.write(OpenSessionOp{"sv", "v", 1, test::ApiNode::kHourMs, test::ApiNode::kHourMs, "", ""});
  const ConnId watch = api.send("GET /api/v1/state/demo/watch", "",
                                "Authorization: Bearer " + api.token_of("v", "sv", "viewer") + "\r\n");
  const auto sees_later_write = [&] {
    constexpr auto kStep = std::chrono::milliseconds(200);
    for (Duration time{}; time <= limits::kWatchProgressInterval; time += kStep) {
      api.work();
      api.node.pass(kStep);
    }
    EXPECT_LT(api.ask("PUT /api/v1/state/demo/secret", "x").status, 300);
    api.node.pass(kStep);
    return api.output(watch).find("\"secret\"") != std::string::npos;
  };
  EXPECT_TRUE(sees_later_write());
  EXPECT_EQ(api.ask("PUT /api/v1/users/v", R"({"disabled":true})").status, 200);
  EXPECT_FALSE(sees_later_write());
}

http::Request list_request(const std::string& body) {
  http::Request request;
  request.segments = {"api", "v1", "state", "watch"};
  request.headers.push_back({"content-type", "application/json"});
  request.body = body;
  return request;
}

// The client may watch all namespaces but "closed".
Checked<WatchList> understand_list(const http::Request& request, const ChangeLog& log, Index applied) {
  const auto check = [](std::string_view ns) {
    return ns == "closed" ? std::optional(Problem::forbidden("forbidden", "")) : std::nullopt;
  };
  return understand_watches({request}, check, log, applied);
}

TEST(WatchLists, SayToWhichWatchesAChangeBelongs) {
  ChangeLog log;
  put(log, "a", "x1", 3);
  put(log, "b", "x1", 4);
  put(log, "b", "y", 5);
  put(log, "c", "x1", 6);
  auto read = understand_list(
      list_request(R"({"watches":[{"namespace":"a","from_revision":1},{"namespace":"b","prefix":"x",
                   "from_revision":2},{"namespace":"b","from_revision":5}]})"),
      log, Index{9});
  ASSERT_TRUE(read.ok()) << read.error().detail;
  auto& watched = *read;
  EXPECT_EQ(watched.seen, Index{});
  const std::string events = next_events(watched, log, Index{9}, 10'000);
  EXPECT_NE(events.find(R"({"watches":[0],"namespace":"a","key":"x1")"), std::string::npos) << events;
  EXPECT_NE(events.find(R"({"watches":[1],"namespace":"b","key":"x1")"), std::string::npos) << events;
  EXPECT_NE(events.find(R"({"watches":[2],"namespace":"b","key":"y")"), std::string::npos) << events;
  EXPECT_EQ(events.find(R"("namespace":"c")"), std::string::npos) << events;
}

TEST(WatchLists, ResumeEachWatchFromWhereItBegan) {
  const ChangeLog log;
  http::Request again = list_request(R"({"watches":[{"namespace":"a","from_revision":3},{"namespace":"b"},
                                     {"namespace":"c","from_revision":8}]})");
  again.headers.push_back({"last-event-id", "5"});
  const auto read = understand_list(again, log, Index{9});
  const auto& watched = *read;
  EXPECT_EQ(watched.seen, Index{5});
  EXPECT_EQ(watched.all[0].from, Index{6});
  EXPECT_EQ(watched.all[1].from, Index{6});
  EXPECT_EQ(watched.all[2].from, Index{8});
}

TEST(WatchLists, AreRefusedWhole) {
  ChangeLog log;
  log.forget(Index{5}, Registry());
  const auto status = [&](const std::string& body) {
    const auto read = understand_list(list_request(body), log, Index{9});
    return read.ok() ? 200 : read.error().status;
  };
  EXPECT_EQ(status(R"({"watches":[{"namespace":"a"}]})"), 200);
  EXPECT_EQ(status(R"({"watches":[]})"), 422);
  EXPECT_EQ(status(R"({"watches":[{"namespace":"_x"}]})"), 422);
  EXPECT_EQ(status(R"({"watches":[{"namespace":"a"},{"prefix":"b"}]})"), 400);
  EXPECT_EQ(status(R"({"watches":[{"namespace":"a"},{"namespace":"b","from_revision":5}]})"), 410);
  EXPECT_EQ(status(R"({"watches":[{"namespace":"a"},{"namespace":"closed"}]})"), 403);
}

std::string ask(http::Connection& connection, const std::string& version) {
  connection.feed(Instant{}, "GET /x HTTP/" + version + "\r\nHost: a\r\n\r\n");
  const std::optional<http::Incoming> incoming = connection.next_request();
  http::Response response;
  response.streams = true;
  response.body = "one";
  connection.respond(Instant{}, WallTime{0}, incoming->id, std::move(response));
  return connection.take_output();
}

TEST(StreamedAnswer, IsSentInChunksUntilItIsFinished) {
  http::Connection connection({}, Instant{});
  const std::string head = ask(connection, "1.1");
  EXPECT_NE(head.find("Transfer-Encoding: chunked\r\n"), std::string::npos) << head;
  EXPECT_EQ(head.find("Content-Length"), std::string::npos);
  EXPECT_TRUE(head.ends_with("\r\n\r\n3\r\none\r\n"));
  connection.on_written(Instant{}, head.size());
  EXPECT_FALSE(connection.wants_close());
  EXPECT_EQ(connection.deadline(), Instant::never()) << "a silent stream is not idle";
  connection.append(Instant{}, "and two");
  connection.finish(Instant{});
  const std::string rest = connection.take_output();
  EXPECT_EQ(rest, "7\r\nand two\r\n0\r\n\r\n");
  connection.on_written(Instant{}, rest.size());
  EXPECT_TRUE(connection.wants_close());
  connection.append(Instant{}, "late");
  EXPECT_FALSE(connection.has_output());
}

TEST(StreamedAnswer, EndsWithTheConnectionForOldClients) {
  http::Connection connection({}, Instant{});
  EXPECT_TRUE(ask(connection, "1.0").ends_with("\r\n\r\none"));
  connection.append(Instant{}, "two");
  EXPECT_EQ(connection.take_output(), "two");
}

TEST(StreamedAnswer, EndsWhenTheClientLeaves) {
  http::Connection connection({}, Instant{});
  (void)ask(connection, "1.1");
  connection.end_of_input(Instant{});
  EXPECT_TRUE(connection.wants_close());
}

TEST(OtherProtocol, TakesTheConnectionOver) {
  http::Connection connection({}, Instant{});
  connection.feed(Instant{}, "GET /x HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n");
  http::Response response;
  response.status = 101;
  response.headers.push_back({"Upgrade", "echo"});
  response.streams = true;
  connection.respond(Instant{}, WallTime{0}, connection.next_request()->id, std::move(response));
  EXPECT_TRUE(connection.is_taken_over());
  const std::string head = connection.take_output();
  EXPECT_TRUE(head.starts_with("HTTP/1.1 101 Switching Protocols\r\nUpgrade: echo\r\n")) << head;
  EXPECT_NE(head.find("Connection: Upgrade\r\n"), std::string::npos) << head;
  EXPECT_EQ(head.find("Content-Length"), std::string::npos) << head;
  EXPECT_EQ(head.find("chunked"), std::string::npos) << head;
  connection.append(Instant{}, "raw");
  EXPECT_EQ(connection.take_output(), "raw");
  connection.finish(Instant{});
  connection.on_written(Instant{}, head.size() + 3);
  EXPECT_TRUE(connection.wants_close());
}

TEST(OtherProtocol, WaitsForTheResponse) {
  http::Connection connection({}, Instant{});
  connection.feed(Instant{}, "GET /x HTTP/1.1\r\nHost: a\r\n\r\nearly");
  http::Response response;
  response.status = 101;
  response.streams = true;
  connection.respond(Instant{}, WallTime{0}, connection.next_request()->id, std::move(response));
  EXPECT_FALSE(connection.is_taken_over());
  EXPECT_TRUE(connection.wants_close());
}

}  // namespace
}  // namespace patronus::api::watch_test
