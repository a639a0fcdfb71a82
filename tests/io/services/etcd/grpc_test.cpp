// etcd's API over gRPC: what only this encoding has. tests/e2e/etcd/test_etcd_differential.py compares it
// with etcd.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "io/protocols/grpc/limits.h"
#include "io/protocols/grpc/protobuf.h"
#include "io/services/endpoints.h"
#include "io/services/etcd/limits.h"
#include "io/services/etcd/rpc/methods.h"
#include "tests/io/services/etcd/grpc_node.h"
#include "tests/mutant_guard.h"

namespace patronus::etcd::grpc_test {
namespace {

using namespace std::chrono_literals;
using Grpc = test::GrpcNode;

constexpr const char* kKeyA = R"({"key":"YQ=="})";
constexpr const char* kAllKeys = R"({"key":"AA==","range_end":"AA==")";

std::string watch_of(const std::string& fields) {
  return R"({"create_request":{"key":"YQ==")" + fields + "}}";
}
std::string from(Index revision) { return R"(,"start_revision":)" + std::to_string(revision.value); }

std::vector<picojson::value> messages_of(sim::GrpcCall& call) {
  std::vector<picojson::value> all;
  while (const std::optional<std::string> message = call.take_message())
    picojson::parse(all.emplace_back(), *message);
  return all;
}

TEST_F(Grpc, EachMethodHasAnOperationAndOthersSayWhatToUse) {
  std::set<std::string_view> paths;
  for (const api::Endpoint& endpoint : api::endpoints()) paths.insert(endpoint.path);
  for (const Method& method : methods()) EXPECT_TRUE(paths.contains(method.path)) << method.name;
  Peer& peer = connect();
  const int32_t call = peer.client.begin("/etcdserverpb.Maintenance/Snapshot", {});
  work();
  const grpc::Status status = peer.client.status(call).value_or(grpc::Status{});
  EXPECT_EQ(status.code, grpc::Code::kUnimplemented);
  EXPECT_TRUE(status.text.ends_with("use patronusctl snapshot")) << status.text;
}

TEST_F(Grpc, WatchesComeAndGoOnOneStream) {
  const Index first = put("a");
  Call stream = send(connect(), "/v3/watch", watch_of(""));
  for (const std::string& message :
       {watch_of(R"(,"watch_id":1)"), watch_of(R"(,"watch_id":1)"), watch_of(R"(,"range_end":"YQ==")"),
        watch_of(from(first)), std::string(R"({"cancel_request":{"watch_id":1}})")})
    stream.send(message, false);
  work();
  EXPECT_EQ(
      said(stream),
      R"({"created":true}{"created":true,"watch_id":"1"})"
      R"({"cancel_reason":"mvcc: duplicate watch ID provided on the WatchStream","canceled":true,"created":true,"watch_id":"-1"})"
      R"({"cancel_reason":"mvcc: watcher range is empty","canceled":true,"created":true,"watch_id":"-1"})"
      R"({"created":true,"watch_id":"2"}{"canceled":true,"watch_id":"1"})"
      R"({"events":[{"kv":{"key":"YQ==","version":"1"}}],"watch_id":"2"})");
  const Index second = put("a");
  work();
  EXPECT_EQ(messages_of(stream).size(), 2U);
  ASSERT_EQ(api.ask("POST /v3/kv/compaction", R"({"revision":)" + std::to_string(second.value) + "}").status,
            200);
  stream.send(watch_of(from(first)), true);
  work();
  EXPECT_EQ(said(stream), R"({"created":true,"watch_id":"3"}{"canceled":true,"compact_revision":")" +
                              std::to_string(second.value) + R"(","watch_id":"3"})");
  put("a");
  work();
  EXPECT_EQ(messages_of(stream).size(), 2U) << "the others go on, also after the client's last message";
}

TEST_F(Grpc, ProgressIsToldOnlyWhenNoWatchLacksAChange) {
  const Index first = put("a", 50'000);
  for (int i = 0; i < 5; ++i) put("a", 50'000);
  const auto is_progress_last = [&] {
    Call stream = begin(connect(), "/v3/watch");
    stream.send(watch_of(from(first)), false);
    stream.send(R"({"progress_request":{}})", false);
    work();
    return messages_of(stream).back().get("watch_id").to_str() == "-1";
  };
  EXPECT_TRUE(is_progress_last());
  Call ahead = send(connect(), "/v3/watch", watch_of(from(Index{1'000}) + R"(,"progress_notify":true)"));
  ahead.send(R"({"progress_request":{}})", false);
  pass(limits::kWatchProgressInterval + 1s);
  EXPECT_EQ(said(ahead), R"({"created":true})") << "its client would resume before its own revision";
  const test::MutantGuard mutant("kProgressTooEarly");
  EXPECT_FALSE(is_progress_last());
}

TEST_F(Grpc, ALargeRevisionComesInFragmentsIfTheWatchWantsThem) {
  for (const char* key : {"a1", "a2", "a3"}) put(key, 700'000);
  Call whole = send(connect(), "/v3/watch", watch_of(R"(,"range_end":"Yg==","prev_kv":true)"));
  Call parts =
      send(connect(), "/v3/watch", watch_of(R"(,"range_end":"Yg==","prev_kv":true,"fragment":true)"));
  EXPECT_EQ(ask(connect(), "/v3/kv/deleterange", kAllKeys + std::string("}")), R"({"deleted":"3"})");
  const auto shape = [](Call& call) {
    std::string text;
    for (const picojson::value& message : messages_of(call)) {
      if (message.contains("events"))
        text += std::to_string(message.get("events").get<picojson::array>().size()) +
                (message.contains("fragment") ? "+" : "");
    }
    return text;
  };
  EXPECT_EQ(shape(whole), "3");
  EXPECT_EQ(shape(parts), "2+1");
}

TEST_F(Grpc, ALargeRangeIsOneMessageOfOneRevision) {
  for (const char* key : {"a", "b", "c", "d", "e", "f"}) put(key, 900'000);
  put("bb");
  Call call = begin(connect({"192.0.2.7"}, 500'000), "/v3/kv/range");
  call.send(kAllKeys + std::string(R"(,"limit":6})"), true);
  for (int i = 0; i < 5; ++i) turn();
  ASSERT_FALSE(call.status());
  put("e", 1);
  put("dd", 1);
  work();
  const std::vector<picojson::value> messages = messages_of(call);
  ASSERT_EQ(messages.size(), 1U);
  std::string found;
  for (const picojson::value& key : messages[0].get("kvs").get<picojson::array>())
    found += key.get("key").to_str() +
             (key.contains("value") && key.get("value").to_str().size() == 1'200'000 ? " " : "- ");
  EXPECT_EQ(found, "YQ== Yg== YmI=- Yw== ZA== ZQ== ");
  EXPECT_EQ(messages[0].get("count").to_str() + messages[0].get("more").to_str() + said(call), "7true");
}

TEST_F(Grpc, ATransactionReadsEarlierRevisions) {
  const std::string first = std::to_string(put("a").value);
  put("a");
  Peer& peer = connect();
  const std::string txn = R"({"success":[{"request_range":{"key":"YQ==","revision":)" + first +
                          R"(}},{"request_put":{"key":"YQ=="}},{"request_range":{"key":"YQ=="}}]})";
  EXPECT_EQ(
      ask(peer, "/v3/kv/txn", txn),
      R"({"responses":[{"response_range":{"count":"1","kvs":[{"key":"YQ==","version":"1"}]}},{"response_put":{}},)"
      R"({"response_range":{"count":"1","kvs":[{"key":"YQ==","version":"3"}]}}],"succeeded":true})");
  EXPECT_EQ(ask(peer, "/v3/kv/compaction", R"({"revision":)" + std::to_string(put("b").value) + "}"), "{}");
  EXPECT_EQ(ask(peer, "/v3/kv/txn", txn), "11 etcdserver: mvcc: required revision has been compacted");
  EXPECT_EQ(ask(peer, "/v3/kv/range", kKeyA), R"({"count":"1","kvs":[{"key":"YQ==","version":"3"}]})");
}

TEST_F(Grpc, OneStreamRenewsManyLeases) {
  ASSERT_EQ(api.ask("POST /v3/lease/grant", R"({"ID":1,"TTL":60})").status, 200);
  Call stream = begin(connect(), "/v3/lease/keepalive");
  std::string expected;
  for (size_t i = 0; i < limits::kGrpcRequestsOfCallMax; ++i) {
    stream.send(R"({"ID":1})", false);
    stream.send(R"({"ID":2})", false);
    expected += R"({"ID":"1","TTL":"60"}{"ID":"2"})";
  }
  work();
  EXPECT_EQ(said(stream), expected);
  EXPECT_FALSE(stream.status());
  stream.send(R"({"ID":2})", true);
  work();
  EXPECT_EQ(said(stream), R"({"ID":"2"})");
  EXPECT_TRUE(stream.status());
}

class GrpcLocks : public test::GrpcNode {
 protected:
  GrpcLocks() {
    for (const std::string id : {"1", "2", "3"})
      api.ask("POST /v3/lease/grant", R"({"TTL":60,"ID":)" + id + "}");
  }
  Call lock(int lease) {
    return send(connect(), "/v3/lock/lock", R"({"name":"bA==","lease":)" + std::to_string(lease) + "}");
  }
  void revoke(int lease) {
    api.ask("POST /v3/lease/revoke", R"({"ID":)" + std::to_string(lease) + "}");
    work();
  }
};

TEST_F(GrpcLocks, WaitersTakeTurnsUnlessTheyLeaveOrLoseTheirLease) {
  Call first = lock(1);
  Call second = lock(2);
  Call gone = lock(0);
  Call third = lock(3);
  EXPECT_EQ(said(first) + said(second) + said(third), R"({"key":"bC8x"})");
  gone.cancel();
  revoke(2);
  EXPECT_EQ(said(second) + said(third), "2 mutex: session is expired");
  EXPECT_EQ(ask(connect(), "/v3/lock/unlock", R"({"key":"bC8x"})"), "{}");
  EXPECT_EQ(said(third), R"({"key":"bC8z"})");
}

TEST_F(GrpcLocks, ARequestThatWasGivenUpLeavesThePlaceOfItsRepetition) {
  const auto keeps_place = [&](int lease) {
    Call earlier = lock(lease);
    const Call repeated = lock(lease);
    earlier.cancel();
    work();
    return !repeated.status();
  };
  (void)lock(1);
  EXPECT_TRUE(keeps_place(2));
  const test::MutantGuard mutant("kWithdrawRepeated");
  EXPECT_FALSE(keeps_place(3));
}

TEST_F(GrpcLocks, AWinnerKeepsItsRepetitionFromWithdrawing) {
  (void)lock(1);
  Call waiter = lock(2);
  const Index repeated = put("l/2");  // as a request at another node does
  revoke(1);
  EXPECT_EQ(said(waiter), R"({"key":"bC8y"})");
  EXPECT_GT((*api.node).store().get("etcd", "l/2").value().mod_revision, repeated);
}

TEST_F(GrpcLocks, InADrainOnlyThoseKeepTheirPlaceWhoCanNameIt) {
  for (const int lease : {1, 2, 0}) (void)lock(lease);
  api.node.send(Drain{true});
  api.dispatcher().set_draining(true);
  work();
  EXPECT_EQ(api.ask("POST /v3/kv/range", kAllKeys + std::string("}")).text("count"), "2");
}

TEST_F(GrpcLocks, AnObserverIsToldEachLeaderAndValue) {
  const auto campaign = [&](const std::string& fields) {
    return send(connect(), "/v3/election/campaign", R"({"name":"bA==",)" + fields + "}");
  };
  Call first = campaign(R"("lease":1,"value":"eA==")");
  Call observer = send(connect(), "/v3/election/observe", R"({"name":"bA=="})");
  Call second = campaign(R"("lease":2)");
  const std::string leader = R"({"leader":)" + messages_of(first).at(0).get("leader").serialize() + "}";
  EXPECT_EQ(ask(connect(), "/v3/election/proclaim", leader) + said(second), "{}");
  EXPECT_EQ(ask(connect(), "/v3/election/resign", leader), "{}");
  EXPECT_EQ(said(second), R"({"leader":{"key":"bC8y","lease":"2","name":"bA=="}})");
  EXPECT_EQ(ask(connect(), "/v3/election/proclaim", leader), "2 election: not leader");
  EXPECT_EQ(
      said(observer),
      R"({"kv":{"key":"bC8x","lease":"1","value":"eA==","version":"1"}})"
      R"({"kv":{"key":"bC8x","lease":"1","version":"2"}}{"kv":{"key":"bC8y","lease":"2","version":"1"}})");
}

TEST_F(Grpc, ACertificateStandsForItsTokenInItsNamespace) {
  const std::string id =
      api.ask("POST /api/v1/tokens", R"({"name":"k","role":"operator","etcd_namespace":"own"})").text("id");
  const std::string key(limits::kKeyNameBytes, 'a');
  ASSERT_EQ(api.ask("POST /api/v1/tokens/" + id + "/certificates", R"({"key":")" + key + "\"}").status, 204);
  put("a");
  const std::string admin = std::exchange(api.token, "");
  Peer& peer = connect({"192.0.2.7", true, false, id, key});
  EXPECT_EQ(ask(peer, "/v3/kv/range", kKeyA), "{}");
  EXPECT_EQ(ask(peer, "/v3/kv/put", kKeyA), "{}");
  EXPECT_TRUE((*api.node).store().get("own", "a"));
  Call stream = send(peer, "/v3/watch", watch_of(""));
  constexpr const char* kUnknown = "16 etcdserver: invalid auth token";
  EXPECT_EQ(ask(connect({"192.0.2.7", true, false, id, std::string(limits::kKeyNameBytes, 'b')}),
                "/v3/kv/range", kKeyA),
            kUnknown);
  EXPECT_EQ(ask(connect(), "/v3/kv/range", kKeyA), "3 etcdserver: user name is empty");
  api.token = admin;
  ASSERT_EQ(api.ask("DELETE /api/v1/tokens/" + id).status, 204);
  api.token.clear();
  (void)api.node.write(DeleteOp{"own", "a", {}});
  EXPECT_EQ(ask(peer, "/v3/kv/range", kKeyA), kUnknown);
  EXPECT_EQ(said(stream), R"({"created":true}14 this node closed the stream; try again)");
}

TEST_F(Grpc, WithoutTlsOnlyTheHealthIsTold) {
  Peer& peer = connect({"192.0.2.7", false, true});
  EXPECT_TRUE(ask(peer, "/v3/kv/range", kKeyA).starts_with("9 this port requires TLS"));
  Call health = send(peer, "/health/ready", "{}");
  pass(3s);
  EXPECT_EQ(said(health), R"({"status":"SERVING"})");
  (void)send(peer, "/health/ready", "{}");
  EXPECT_EQ(ask(peer, "/health/ready", "{}"), "8 this connection already has a health watch");
}

TEST_F(Grpc, ADrainSendsClientsAwayAndEndsTheirStreams) {
  Peer& peer = connect();
  Call stream = send(peer, "/v3/watch", watch_of(""));
  Call crossing = begin(peer, "/v3/kv/put");
  work();
  api.node.send(Drain{true});
  work();
  EXPECT_TRUE(peer.client.is_sent_away());
  EXPECT_EQ(said(stream), R"({"created":true}14 this node is draining; connect to another node)");
  pass(2 * limits::kGrpcFarewellDelay);
  crossing.send(kKeyA, true);
  work();
  EXPECT_EQ(said(crossing), "{}");
  EXPECT_TRUE(server.may_end());
}

TEST_F(Grpc, AStreamThatIsNotReadHoldsLittleAndDelaysNobody) {
  Peer& slow = connect({"192.0.2.8"}, 1'000);
  Call stalled = send(slow, "/v3/watch", watch_of(""));
  Call other = send(connect(), "/v3/watch", watch_of(""));
  slow.reads = false;
  for (int i = 0; i < 50; ++i) {
    put("a", 20'000);
    work();
  }
  EXPECT_EQ(messages_of(other).size(), 51U);
  EXPECT_LT(api.table().held_bytes(), 2 * limits::kStreamUnwrittenMax);
  slow.reads = true;
  work();
  size_t events = 0;
  for (const picojson::value& message : messages_of(stalled))
    events += message.contains("events") ? message.get("events").get<picojson::array>().size() : 0;
  EXPECT_EQ(events, 50U);
}

TEST_F(Grpc, MetadataCountsAsHeld) {
  Peer& peer = connect();
  (void)peer.client.begin("/etcdserverpb.Lease/LeaseKeepAlive", {{"token", std::string(10'000, 'a')}});
  work();
  EXPECT_GT(api.table().held_bytes(), 10'000U);
}

TEST_F(Grpc, AResponseThatIsNotTakenIsDropped) {
  put("a", 500'000);
  Call call = send(connect({"192.0.2.8"}, 0), "/v3/kv/range", kKeyA);
  pass(1s);
  pass(limits::kGrpcTimeout - 1s);
  EXPECT_GT(api.table().held_bytes(), 500'000U);
  pass(2s);
  EXPECT_EQ(api.table().held_bytes(), 0U);
  EXPECT_TRUE(call.status());
}

TEST_F(Grpc, ACallAboveALimitIsRefusedAndItsConnectionGoesOn) {
  Peer& peer = connect();
  const auto refusal = [&](const grpc::Client::Metadata& metadata,
                           const std::optional<std::string>& message) {
    const int32_t call = peer.client.begin("/etcdserverpb.KV/Put", metadata);
    if (message) peer.client.send(call, *message, true);
    work();
    if (!message) pass(limits::kGrpcTimeout + 1s);
    return peer.client.status(call).value_or(grpc::Status{}).text;
  };
  const grpc::Client::Metadata login{{"token", api.token}};
  EXPECT_EQ(refusal({{"a", std::string(limits::kGrpcHeaderBytesMax, 'a')}}, ""),
            "the metadata exceeds 16384 bytes");
  EXPECT_EQ(refusal(login, std::string(limits::kGrpcMessageBytesMax + 1, 'a')),
            "the message exceeds the limit of 2097152 bytes");
  EXPECT_TRUE(refusal(login, "\x0a\x7f").starts_with("the message is not valid protobuf"));
  EXPECT_EQ(refusal(login, "\x08\x01"), "key is not of the expected type");
  EXPECT_EQ(refusal(login, std::nullopt), "timed out waiting for the request");
  EXPECT_EQ(ask(peer, "/v3/kv/put", kKeyA), "{}");
  EXPECT_EQ(api.table().held_bytes(), 0U);
}

TEST_F(Grpc, AClientThatCancelsWithoutEndOrNeverGreetsIsDisconnected) {
  Peer& peer = connect();
  uint32_t resets = 0;
  for (; server.owns(peer.conn) && resets < 2 * limits::kGrpcResetsAtOnce; resets += 256) {
    std::vector<int32_t> calls(256);
    for (int32_t& call : calls) call = peer.client.begin("/etcdserverpb.KV/Put", {});
    work();
    for (const int32_t call : calls) peer.client.cancel(call);
    work();
  }
  EXPECT_EQ(resets, limits::kGrpcResetsAtOnce + 256);
  server.accept(1, {"192.0.2.9"}, api.node.now());
  pass(limits::kGrpcGreetingTimeout + 1s);
  EXPECT_FALSE(server.owns(1));
}

// As Go's KeepAliveOnce() does.
TEST_F(Grpc, AClientMayCancelAnyNumberOfAnsweredCalls) {
  Peer& peer = connect();
  for (uint32_t resets = 0; resets < 2 * limits::kGrpcResetsAtOnce; resets += 256) {
    std::vector<int32_t> calls(256);
    for (int32_t& call : calls) {
      call = peer.client.begin("/grpc.health.v1.Health/Check", {});
      peer.client.send(call, "", true);
    }
    peer.reads = false;
    work();
    for (const int32_t call : calls) peer.client.cancel(call);
    work();
    peer.reads = true;
    work();
    ASSERT_TRUE(server.owns(peer.conn));
  }
}

class GrpcRoom : public test::GrpcNode {
 protected:
  GrpcRoom() : GrpcNode({.grpc = {3, 100'000, 100'000}}) {}
};

TEST_F(GrpcRoom, TheClientThatHoldsMostLosesIt) {
  Peer& modest = connect();
  const Peer& oldest = connect({"192.0.2.8"});
  Peer& reader = connect({"192.0.2.8"}, 1'000);
  Peer& writer = connect({"192.0.2.8"});
  EXPECT_FALSE(server.owns(oldest.conn));
  put("a", 200'000);
  reader.reads = false;
  (void)send(reader, "/v3/kv/range", kKeyA);
  EXPECT_FALSE(server.owns(reader.conn));
  for (int i = 0; i < 200; ++i) (void)writer.client.begin("/etcdserverpb.KV/Put", {});
  work();
  EXPECT_FALSE(server.owns(writer.conn));
  EXPECT_EQ(ask(modest, "/v3/kv/put", kKeyA), "{}");
  EXPECT_TRUE(api.table().shortage(api.node.now().mono)->limit.starts_with("calls that are incomplete"));
}

TEST_F(GrpcRoom, AConnectionBeyondTheLimitIsToldWhyAndClosed) {
  Peer& first = connect();
  for (Peer* peer : {&first, &connect(), &connect()}) EXPECT_EQ(ask(*peer, "/v3/kv/put", kKeyA), "{}");
  Peer& excess = connect();
  EXPECT_EQ(ask(excess, "/v3/kv/put", kKeyA), "14 etcdserver: too many connections for this application");
  pass(2 * limits::kGrpcFarewellDelay);
  EXPECT_FALSE(server.owns(excess.conn));
  EXPECT_EQ(ask(first, "/v3/kv/put", kKeyA), "{}");
}

}  // namespace
}  // namespace patronus::etcd::grpc_test
