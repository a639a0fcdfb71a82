// What real clients do in ordinary use, and etcd accepts.
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "tests/io/services/etcd/grpc_node.h"

namespace patronus::etcd::grpc_habits_test {
namespace {

using namespace std::chrono_literals;
using GrpcHabits = test::GrpcNode;

constexpr const char* kWatchOfA = R"({"create_request":{"key":"YQ=="}})";

TEST_F(GrpcHabits, ThePortAnswersEtcdsPathsInHttp) {
  ConnId conn = 2'000'000;
  const auto answer_to = [&](const std::string& line) {
    server.accept(++conn, {"192.0.2.7"}, api.node.now());
    for (const char byte : line + " HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n") {
      work();
      if (ClientServer* owner = api.table().server_of(conn))
        owner->received(conn, {&byte, 1}, api.node.now());
    }
    return api.answer(conn);
  };
  EXPECT_EQ(answer_to("GET /version").text("etcdserver"), "3.5.24");
  EXPECT_NE(answer_to("GET /health").text("health"), "");
  EXPECT_EQ(answer_to("POST /v3/cluster/member/list").status, 200);
  for (const char* other : {"GET /", "GET /metrics", "POST /api/v1/auth/login"})
    EXPECT_EQ(answer_to(other).status, 404);
}

TEST_F(GrpcHabits, AHalfClosedStreamEndsWithItsLastWatch) {
  Peer& peer = connect();
  Call closed = send(peer, "/v3/watch", kWatchOfA);
  closed.send(R"({"cancel_request":{}})", true);
  Call live = begin(peer, "/v3/watch");
  live.send(kWatchOfA, true);
  work();
  EXPECT_EQ(said(closed), R"({"created":true}{"canceled":true})");
  EXPECT_TRUE(closed.status());
  EXPECT_FALSE(live.status());
}

TEST_F(GrpcHabits, AQuietWatchLearnsWhereToResume) {
  EXPECT_EQ(api.ask("PUT /api/v1/namespaces/etcd", R"({"history_bytes":2000})").status, 201);
  Call quiet = send(connect(), "/v3/watch", kWatchOfA);
  Call of_python(connect().client, "/v3/watch", {{"token", api.token}, {"user-agent", "grpc-python/1.51"}});
  of_python.send(kWatchOfA, false);
  put("b");
  pass(6s);
  EXPECT_EQ(said(quiet), R"({"created":true})") << "the history has its place";
  for (int i = 0; i < 30; ++i) {
    put("b");
    work();
  }
  pass(6s);
  EXPECT_EQ(said(quiet), "{}");
  EXPECT_EQ(said(of_python), R"({"created":true})");
  const Index last = put("b");
  work();
  api.node.send(Drain{true});
  work();
  EXPECT_NE(quiet.take_message().value_or("").find(R"("revision":")" + std::to_string(last.value)),
            std::string::npos);
}

TEST_F(GrpcHabits, ACallEndsAtItsTimeout) {
  Call call(connect().client, "/v3/watch", {{"token", api.token}, {"grpc-timeout", "1500000u"}});
  work();
  pass(1s);
  EXPECT_FALSE(call.status());
  pass(1s);
  EXPECT_EQ(said(call), "4 context deadline exceeded");
}

TEST_F(GrpcHabits, ExtremeNumbersAreTaken) {
  EXPECT_EQ(ask(connect(), "/v3/lease/grant", R"({"ID":1,"TTL":2147483647})"),
            R"({"ID":"1","TTL":"315360000"})");
  const auto compared = [&](const std::string& result) {
    return api.ask(
        "POST /v3/kv/txn",
        R"({"compare":[{"key":"YQ==","target":"CREATE","create_revision":-1,"result":")" + result + "\"}]}");
  };
  EXPECT_EQ(compared("GREATER").text("succeeded"), "true");
  EXPECT_EQ(compared("EQUAL").outcome() + compared("EQUAL").text("succeeded"), "200");
}

}  // namespace
}  // namespace patronus::etcd::grpc_habits_test
